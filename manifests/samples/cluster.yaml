# Three controllers and three brokers, spread over nodes, with persistent volumes of the default storage class.
apiVersion: moldau.dev/v1
kind: Cluster
metadata:
  name: demo
spec:
  security: {enabled: true}
  updatePolicy: {followOperator: false}  # an update of the operator restarts nothing; spec.version does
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
