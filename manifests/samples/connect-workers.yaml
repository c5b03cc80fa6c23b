# Kafka Connect workers for the Cluster "demo". connector.yaml has connectors for them.
apiVersion: moldau.dev/v1
kind: Connect
metadata:
  name: workers
spec:
  clusterRef: {name: demo}
  restricted: true  # The workers get no rights to the groups of other Connects, and acls cannot ask for everything.
  replicas: 1
  resources:
    requests: {cpu: 100m, memory: 512Mi}
  config:
    key.converter: org.apache.kafka.connect.storage.StringConverter
    value.converter: org.apache.kafka.connect.storage.StringConverter
    plugin.discovery: service_load  # Workers start faster, but miss old plugins that have no service manifest.
  acls:  # These are for the connectors. The operator adds what the workers themselves need.
    produce: [lines]
    consume: [lines]
