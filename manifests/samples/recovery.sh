# These Bash functions belong to docs/operations/kubernetes-recovery.md. They act on the Cluster $CLUSTER in kubectl's
# current namespace. NODES is one Pod's name, or the word `brokers` or `controllers`.

CLUSTER=${CLUSTER:-demo}
TOOLS_IMAGE=${TOOLS_IMAGE:-busybox:1.37.0-musl}  # Its /bin/busybox must be linked statically.
TOOLS_USER=${TOOLS_USER-10001}                   # Set it to "" if the platform assigns the IDs, as OpenShift does.

# moldau ARGUMENT... runs the command line in the admin Pod.
moldau() { kubectl exec admin -- moldau "$@"; }

# nodes NODES prints the names of their Pods, whether they run or not.
nodes() {
  case $1 in
    brokers | controllers)
      kubectl get pvc -l "moldau.dev/cluster=$CLUSTER,app.kubernetes.io/component=${1%s},!moldau.dev/volume" \
        -o 'jsonpath={range .items[*]}{.metadata.name} {.metadata.annotations.moldau\.dev/state}{"\n"}{end}' |
        sed -n '/ retired$/!s/^data-\(.*\) .*/\1/p' ;;
    *) kubectl get pvc "data-$1" >/dev/null && echo "$1" ;;
  esac
}

# stop_nodes NODES stops them without a safety check, in addition to those that are stopped already.
stop_nodes() {
  local stopped which
  case $1 in
    brokers | controllers) which=(-l "moldau.dev/cluster=$CLUSTER,app.kubernetes.io/component=${1%s}") ;;
    *) nodes "$1" >/dev/null && which=(-l "moldau.dev/cluster=$CLUSTER" --field-selector "metadata.name=$1") ;;
  esac || return
  if [ "$(kubectl get pod "${which[@]}" -o 'jsonpath={.items[*].spec.volumes[?(@.name=="data")].emptyDir}')" ]; then
    echo "$1: the storage is ephemeral, so a stop would delete the data" >&2
    return 1
  fi
  stopped=$(cluster_field '.metadata.annotations.moldau\.dev/stop-nodes') &&
    kubectl annotate --overwrite "cluster.moldau.dev/$CLUSTER" "moldau.dev/stop-nodes=${stopped:+$stopped,}$1" &&
    kubectl wait --for=delete pod "${which[@]}" --timeout=10m
}

# open_volumes NODES stops them, and puts a tools Pod in the place of each.
open_volumes() {
  local pod
  stop_nodes "$1" || return
  # The operator creates the PVCs of missing controllers.
  while [ "$1" = controllers ] && [ "$(nodes "$1" | wc -l)" -lt "$(cluster_field .spec.controllers.replicas)" ]; do
    echo "waiting for the controllers' PVCs" >&2
    sleep 2
  done
  for pod in $(nodes "$1"); do
    [ "$(kubectl get pod -l "moldau.dev/tools=$CLUSTER" --field-selector "metadata.name=$pod" -o name 2>/dev/null)" ] ||
      tools_pod "$pod" | kubectl create -f - || return
  done
  kubectl wait --for=condition=Ready pod -l "moldau.dev/tools=$CLUSTER" --timeout=10m
}

# start_nodes removes the tools Pods, and starts all stopped nodes.
start_nodes() {
  kubectl delete pod -l "moldau.dev/tools=$CLUSTER" &&
    kubectl annotate "cluster.moldau.dev/$CLUSTER" moldau.dev/stop-nodes-
}

# on NODES SCRIPT runs a script in their tools Pods, one after another, until it fails.
on() {
  local pod pods stdin=true
  [ ! -t 0 ] || stdin=false  # Otherwise kubectl would swallow the lines that were pasted after this command.
  pods=$(nodes "$1") || return
  for pod in ${pods:?there are no $1}; do kubectl exec --stdin=$stdin "$pod" -c tools -- sh -ec "$2" || return; done
}

# save NODES PATHS copies files from each tools Pod to $BACKUP/POD.tar. It never overwrites an archive.
save() {
  local pod pods archive
  mkdir -p "${BACKUP:?}" && pods=$(nodes "$1") || return
  for pod in ${pods:?there are no $1}; do
    archive=$BACKUP/$pod.tar
    [ ! -e "$archive" ] || { echo "$archive exists; set BACKUP to another directory" >&2; return 1; }
    on "$pod" "tar -cf - $2" >"$archive.part" && tar -tf "$archive.part" >/dev/null && mv "$archive.part" "$archive" ||
      return
  done
}

# upload POD FILE copies a file to data/upload in the tools Pod. containerd can cut the input of `kubectl exec` short
# without an error, above all if the command ends at once (containerd issues 12734 and 13934).
upload() {
  local size attempt
  size=$(wc -c <"$2") || return
  for attempt in 1 2 3; do
    on "$1" "cat >data/upload && sleep 1 && [ \$(wc -c <data/upload) -eq $((size)) ] ||
      { rm -f data/upload; false; }" <"$2" && return
  done
  echo "$1: $2 did not arrive completely in $attempt attempts" >&2
  return 1
}

# has_other_leader POD TOPIC PARTITION fails unless another broker leads the partition, and so has all its records.
has_other_leader() {
  moldau partition list "$2" | grep -E "^[^ ]+ +$3 +[0-9]" | grep -Eqv "^[^ ]+ +$3 +${1##*-} " && return
  echo "$1: no other broker leads $2-$3, so this replica may be the only complete one" >&2
  return 1
}

# copy_topic SOURCE TOPIC replaces the files of all replicas of those partitions that have a directory in SOURCE.
copy_topic() {
  local pod replicas replica copied= checkpoint=log-start-offset-checkpoint
  for pod in $(nodes brokers); do
    replicas=$(on "$pod" 'find */logs -maxdepth 1') || return
    for replica in $(echo "$replicas" | grep -E "/${2//./\\.}-[0-9]+$"); do
      [ -d "$1/${replica##*/}" ] || { echo "$pod $replica: skipped, because it is not in $1"; continue; }
      (
        set -o pipefail
        # The last member of the archive proves that all of it has arrived.
        end=$(mktemp -d) && trap 'rm -r "$end"' EXIT && touch "$end/complete" && cd "$1/${replica##*/}" || exit
        tar -cf - * $([ ! -f .moldau-local-start ] || echo .moldau-local-start) \
          $([ ! -f ../$checkpoint ] || echo -C .. $checkpoint) -C "$end" complete |
          on "$pod" "cd $replica; rm -f * .moldau-local-start; tar -xf -; sleep 1; rm complete; rm -f partition.metadata"
      ) || { echo "$pod $replica: the copy is incomplete; repeat copy_topic before you start the nodes" >&2; return 1; }
      echo "$pod $replica: copied"
      copied=yes
    done
  done
  [ "$copied" ] || { echo "no partition of $2 is both in $1 and on a broker" >&2; return 1; }
}

cluster_field() { kubectl get "cluster.moldau.dev/$CLUSTER" -o "jsonpath={$1}"; }

# tools_pod POD prints the tools Pod of a node. It has the name of the node's Pod, so the two can never exist at once,
# but none of its labels. It is scheduled like the node, because its machine decides where a new volume is created.
tools_pod() {
  local pool id pools claim name mounts= volumes= label=moldau.dev
  read -r pool id <<<"$(kubectl get pvc "data-$1" \
    -o 'jsonpath={.metadata.labels.moldau\.dev/pool} {.metadata.labels.moldau\.dev/node-id}')"
  case $pool in
    broker | controller) pools=.spec.${pool}s ;;
    *) pools=".spec.brokerPools[?(@.name=='$pool')]" ;;
  esac
  for claim in $(kubectl get pvc -l "$label/cluster=$CLUSTER,$label/pool=$pool,$label/node-id=$id" -o name); do
    name=data${claim#*/data-$1}
    mounts+=", {name: $name, mountPath: /volumes/$name}"
    volumes+=", {name: $name, persistentVolumeClaim: {claimName: ${claim#*/}}}"
  done
  cat <<END
apiVersion: v1
kind: Pod
metadata:
  name: $1
  labels: {moldau.dev/tools: "$CLUSTER"}
spec:
  automountServiceAccountToken: false
  enableServiceLinks: false
  imagePullSecrets: $(cluster_field "$pools.template.imagePullSecrets")
  nodeSelector: $(cluster_field "$pools.template.nodeSelector")
  tolerations: $(cluster_field "$pools.template.tolerations")
  affinity:
    nodeAffinity: $(cluster_field "$pools.template.affinity.nodeAffinity")
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: &tools {matchLabels: {moldau.dev/tools: "$CLUSTER"}}}
        - weight: 100
          podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, labelSelector: *tools}
  securityContext:
    runAsNonRoot: true
    runAsUser: $TOOLS_USER
    runAsGroup: $TOOLS_USER
    fsGroup: $TOOLS_USER
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile: {type: RuntimeDefault}
  initContainers:
    - name: busybox
      image: $TOOLS_IMAGE
      command: [sh, -ec, "cp /bin/busybox /tools; /tools/busybox --install -s /tools"]
      volumeMounts: [{name: tools, mountPath: /tools}]
      resources: &resources $(cluster_field "$pools.resources")
      securityContext: &restricted {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
  containers:
    - name: tools
      image: $(kubectl get pod admin -o 'jsonpath={.spec.containers[0].image}')
      command: [/tools/sh, -c, "trap 'exit 0' TERM; while :; do sleep 3600 & wait; done"]
      env: [{name: PATH, value: "/usr/bin:/tools"}]
      workingDir: /volumes
      volumeMounts: [{name: tools, mountPath: /tools}$mounts]
      resources: *resources
      securityContext: *restricted
  volumes: [{name: tools, emptyDir: {}}$volumes]
END
}
