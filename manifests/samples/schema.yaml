# The schema of the values in the topic "orders". The Cluster "demo" needs spec.gateway.
apiVersion: moldau.dev/v1
kind: Schema
metadata:
  name: orders-value
spec:
  clusterRef: {name: demo}
  type: AVRO
  compatibility: BACKWARD
  schema: |
    {"type": "record", "name": "Order", "fields": [
      {"name": "id", "type": "long"},
      {"name": "item", "type": "string"}]}
