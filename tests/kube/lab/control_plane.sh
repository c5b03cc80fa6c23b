#!/usr/bin/env bash
# The control plane: process 1 of its own network, pid and mount namespaces.
. "$(dirname "$0")/env.sh"
cd "$KUBELAB_DIR/cp" || exit
prepare_ipv6
ip link set lo up
# A bridge without a MAC address takes the lowest of its ports, which changes when a node dies or returns.
ip link add br0 address 02:00:00:00:00:01 type bridge forward_delay 0
ip addr add $CP_IP/$BITS dev br0
ip link set br0 up
ip route add $ANY dev br0 # the services' addresses need some route
# The API server cannot ask an etcd before 3.4.31 for its revision. Unless etcd reports it unasked, `kubectl get -w` fails.
run etcd etcd --data-dir "$PWD/etcd" --unsafe-no-fsync --logger zap --log-level warn \
  --experimental-watch-progress-notify-interval 1s
until (: </dev/tcp/127.0.0.1/2379) 2>/dev/null; do sleep 0.05; done
run apiserver kube-apiserver --advertise-address $CP_IP --etcd-servers http://127.0.0.1:2379 \
  --cert-dir "$PWD" --token-auth-file tokens.csv --authorization-mode Node,RBAC --allow-privileged \
  --service-cluster-ip-range $SERVICES --enable-aggregator-routing \
  --service-account-issuer https://kubernetes.default.svc --service-account-key-file sa.key \
  --service-account-signing-key-file sa.key --enable-admission-plugins NodeRestriction \
  --kubelet-preferred-address-types InternalIP \
  --feature-gates MutatingAdmissionPolicy=true --runtime-config admissionregistration.k8s.io/v1beta1=true \
  --default-not-ready-toleration-seconds 30 --default-unreachable-toleration-seconds 30
until [ -s apiserver.crt ] && kubectl --kubeconfig admin.conf get --raw /readyz >/dev/null 2>&1; do sleep 0.1; done
run controller-manager kube-controller-manager --kubeconfig kcm.conf --leader-elect=false --bind-address 127.0.0.1 \
  --kube-api-qps 200 --kube-api-burst 400 --concurrent-namespace-syncs 20 \
  --use-service-account-credentials --service-account-private-key-file sa.key --root-ca-file apiserver.crt \
  --node-monitor-grace-period 16s
run scheduler kube-scheduler --kubeconfig scheduler.conf --leader-elect=false --kube-api-qps 200 \
  --kube-api-burst 400 --bind-address 127.0.0.1
run provisioner python3 "$HERE/provisioner.py" admin.conf "$KUBELAB_DIR/pv"
# Answers, also negative ones, are cached for 30 s, as in many real clusters.
cat >Corefile <<END
.:53 {
  errors
  kubernetes cluster.local {
    kubeconfig $PWD/admin.conf
    ttl 30
  }
  cache 30
}
END
run dns coredns -conf Corefile
wait
