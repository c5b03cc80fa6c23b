# A topic of the cluster "demo". Deleting this resource keeps the topic and its records.
apiVersion: moldau.dev/v1
kind: Topic
metadata:
  name: orders
spec:
  clusterRef: {name: demo}
  partitions: 6
  replicationFactor: 3
  config:
    retention.ms: "604800000"
