# One controller and one broker, for trying things out. Data is not replicated.
apiVersion: moldau.dev/v1
kind: Cluster
metadata:
  name: small
spec:
  security: {enabled: true}
  updatePolicy: {followOperator: false}  # upgrading the operator restarts no Pod; set spec.version to upgrade the nodes
  controllers:
    replicas: 1
    storage: {size: 1Gi}
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  brokers:
    replicas: 1
    storage: {size: 1Gi}
    resources:
      requests: {cpu: 100m, memory: 128Mi}
