apiVersion: kafka.strimzi.io/v1beta2
kind: Kafka
metadata: {name: shop}
spec:
  kafka:
    version: 4.1.0
    jvmOptions: {-Xmx: 4g}
    authorization: {type: simple}
    listeners:
      - {name: tls, port: 9093, type: internal, tls: true, authentication: {type: scram-sha-512}}
      - {name: outer, port: 9095, type: nodeport, tls: true, authentication: {type: tls}}
    config: {min.insync.replicas: 2, num.io.threads: 16}
  cruiseControl: {}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaNodePool
metadata: {name: all, labels: {strimzi.io/cluster: shop}}
spec:
  replicas: 3
  roles: [controller, broker]
  storage:
    type: jbod
    volumes: [{id: 0, type: persistent-claim, size: 100Gi, class: fast}]
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaTopic
metadata: {name: orders, labels: {strimzi.io/cluster: shop}}
spec: {topicName: Orders_v1, partitions: 6, replicas: 3, config: {retention.ms: 7200000}}
---
apiVersion: kafka.strimzi.io/v1beta2
kind: KafkaUser
metadata: {name: billing, labels: {strimzi.io/cluster: shop}}
spec:
  authentication: {type: scram-sha-512}
  authorization:
    type: simple
    acls:
      - {resource: {type: topic, name: Orders, patternType: prefix}, operations: [Read, Describe]}
      - {resource: {type: group, name: audit}, operations: [Read], type: deny}
  quotas: {consumerByteRate: 1048576}
