# Three controllers and three brokers, spread over Kubernetes Nodes, with PVCs of the default StorageClass.
apiVersion: moldau.dev/v1
kind: Cluster
metadata:
  name: demo
spec:
  security: {enabled: true}
  updatePolicy: {followOperator: false}  # upgrading the operator restarts no Pod; set spec.version to upgrade the nodes
  controllers:
    replicas: 3
    storage: {size: 2Gi}
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  brokers:
    replicas: 3
    storage: {size: 10Gi}
    resources:
      requests: {cpu: 100m, memory: 128Mi}
  config:
    min.insync.replicas: "2"
    default.replication.factor: "3"
