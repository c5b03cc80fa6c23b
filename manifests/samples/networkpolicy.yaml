# For an open cluster; a locked one gets such a policy from the operator.
# Who may talk to the cluster demo: clients to 9092, monitoring to 9644, its own nodes and the operator to the rest.
# Change the operator's namespace if it is another.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: demo
spec:
  podSelector:
    matchLabels: {moldau.dev/cluster: demo}
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: 9092, protocol: TCP}
        - {port: 9644, protocol: TCP}
    - from:
        - podSelector:
            matchLabels: {moldau.dev/cluster: demo}
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: moldau-system}
          podSelector:
            matchLabels: {app.kubernetes.io/name: moldau, app.kubernetes.io/component: operator}
      ports:
        - {port: 9091, protocol: TCP}
        - {port: 9094, protocol: TCP}
