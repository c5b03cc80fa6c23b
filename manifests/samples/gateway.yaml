# A secured cluster with two replicas of the HTTP gateway behind an Ingress. Change the host and the Secret to your own.
apiVersion: moldau.dev/v1
kind: Cluster
metadata:
  name: demo
spec:
  security: {enabled: true}
  controllers:
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  brokers:
    resources:
      requests: {cpu: 100m, memory: 128Mi}
  gateway:
    replicas: 2
    console: ReadOnly
    resources:
      requests: {cpu: 50m, memory: 64Mi}
    ingress:
      host: kafka.example.com
      tlsSecretName: kafka-example-com
