# One controller and one broker: to try things out. Nothing is kept twice.
apiVersion: moldau.dev/v1
kind: Cluster
metadata:
  name: small
spec:
  security: {enabled: true}
  updatePolicy: {followOperator: false}  # an update of the operator restarts nothing; spec.version does
  controllers:
    replicas: 1
    storage: {size: 1Gi}
  brokers:
    replicas: 1
    storage: {size: 1Gi}
