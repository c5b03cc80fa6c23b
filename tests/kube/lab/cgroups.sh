# The cgroups of a lab's nodes, in version 1 and 2. env.sh sources this file.
# The name depends on the whole path, so that removing the cgroup can hit neither another lab nor the host's services.
CGROUP=kubelab-$(cksum <<<"$KUBELAB_DIR" | cut -d' ' -f1)
has_cgroup2() { [ -e /sys/fs/cgroup/cgroup.controllers ]; }

# delegate DIRECTORY: gives the children of a version 2 cgroup the controllers that a kubelet needs. The kernel refuses
# this while the cgroup has processes of its own, unless it is the host's root.
delegate() {
  echo "+cpu +cpuset +memory +pids" >"$1/cgroup.subtree_control" ||
    { echo "The cgroup $1 cannot pass on its controllers. In a container, it must have no processes." >&2; return 1; }
}

# remove_cgroups PATH: removes a cgroup with all that is below it. Containers end a moment after their node.
remove_cgroups() {
  local roots=(/sys/fs/cgroup/*/"$1") _
  if has_cgroup2; then roots=("/sys/fs/cgroup/$1"); fi
  if [ -e "${roots[0]}/cgroup.kill" ]; then echo 1 >"${roots[0]}/cgroup.kill"; fi
  for _ in $(seq 50); do
    find "${roots[@]}" -depth -type d -exec rmdir {} + 2>/dev/null || true
    [ -n "$(ls -d "${roots[@]}" 2>/dev/null)" ] || break
    sleep 0.1
  done
}

# create_cgroups NODE
create_cgroups() {
  local c g
  remove_cgroups "$CGROUP/$1" # What a killed node has left would make the next kubelet start slowly.
  if has_cgroup2; then
    mkdir -p "/sys/fs/cgroup/$CGROUP/$1"
    # systemd cannot take a controller away from the root while a child passes it on.
    delegate /sys/fs/cgroup && delegate "/sys/fs/cgroup/$CGROUP"
    return
  fi
  for c in cpu cpuacct cpuset memory devices freezer blkio pids systemd; do
    for g in "$CGROUP" "$CGROUP/$1"; do
      g=/sys/fs/cgroup/$c/$g
      mkdir -p "$g"
      if [ $c = cpuset ]; then for f in cpus mems; do cat "$g/../cpuset.$f" >"$g/cpuset.$f"; done; fi
    done
  done
}

# enter_cgroups NUMBER: called first by a node's script, which it may start again. Sets POD_CGROUP.
# In version 2, the kubelet and runc enable controllers from the root downwards. A cgroup namespace makes the node's
# cgroup their root, so they leave the host's tree alone. The node's own processes move to a leaf beside the Pods.
enter_cgroups() {
  POD_CGROUP=/$CGROUP/n$1
  has_cgroup2 || return 0
  if [ -z "${KUBELAB_IN_CGROUP:-}" ]; then
    echo 0 >"/sys/fs/cgroup$POD_CGROUP/cgroup.procs" || return
    KUBELAB_IN_CGROUP=1 exec unshare --cgroup "$0" "$1"
  fi
  POD_CGROUP=/pods
  umount --lazy /sys/fs/cgroup && mount -t cgroup2 cgroup2 /sys/fs/cgroup &&
    mkdir /sys/fs/cgroup/{system,pods} && echo 0 >/sys/fs/cgroup/system/cgroup.procs &&
    delegate /sys/fs/cgroup && delegate /sys/fs/cgroup/pods
}
