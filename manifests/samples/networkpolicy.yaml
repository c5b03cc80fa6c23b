# This policy is for an unsecured cluster. For a secured cluster the operator creates one.
# In the cluster "demo", it opens port 9092 to clients, 9644 to monitoring, and the rest to the nodes and the operator.
# Change the operator's namespace below if you installed it elsewhere.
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
