# A Kafka Connect worker for the secured cluster "demo". Add your connectors' topics to the User's ACLs.
# Anyone who reaches the REST API acts as this User, so it listens only inside the Pod. To reach it:
#   kubectl port-forward deployment/connect 8083
# With more than one worker, the API must listen on the Pod's address; protect it with a NetworkPolicy.
apiVersion: moldau.dev/v1
kind: User
metadata:
  name: connect
spec:
  clusterRef: {name: demo}
  acls:
    produce: ["connect-*", orders]
    consume: ["connect-*", orders]
    groups: ["connect*"]
    allow: [{topic: "connect-*", operations: [DescribeConfigs]}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: connect
data:
  connect.properties: |
    config.providers=dir
    config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
    config.providers.dir.param.allowed.paths=/etc/moldau
    plugin.discovery=service_load
    listeners=http://127.0.0.1:8083
    bootstrap.servers=demo-bootstrap:9092
    group.id=connect
    config.storage.topic=connect-configs
    offset.storage.topic=connect-offsets
    status.storage.topic=connect-status
    key.converter=org.apache.kafka.connect.storage.StringConverter
    value.converter=org.apache.kafka.connect.storage.StringConverter
    security.protocol=SASL_SSL
    sasl.mechanism=SCRAM-SHA-512
    sasl.jaas.config=${dir:/etc/moldau/user:sasl.jaas.config}
    ssl.truststore.type=PEM
    ssl.truststore.location=/etc/moldau/user/ca.crt
    producer.security.protocol=SASL_SSL
    producer.sasl.mechanism=SCRAM-SHA-512
    producer.sasl.jaas.config=${dir:/etc/moldau/user:sasl.jaas.config}
    producer.ssl.truststore.type=PEM
    producer.ssl.truststore.location=/etc/moldau/user/ca.crt
    consumer.security.protocol=SASL_SSL
    consumer.sasl.mechanism=SCRAM-SHA-512
    consumer.sasl.jaas.config=${dir:/etc/moldau/user:sasl.jaas.config}
    consumer.ssl.truststore.type=PEM
    consumer.ssl.truststore.location=/etc/moldau/user/ca.crt
    admin.security.protocol=SASL_SSL
    admin.sasl.mechanism=SCRAM-SHA-512
    admin.sasl.jaas.config=${dir:/etc/moldau/user:sasl.jaas.config}
    admin.ssl.truststore.type=PEM
    admin.ssl.truststore.location=/etc/moldau/user/ca.crt
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: connect
spec:
  selector:
    matchLabels: {app: connect}
  template:
    metadata:
      labels: {app: connect}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: connect
          image: apache/kafka:4.3.1
          command: [java, -Xmx512m, -Dlog4j2.level=INFO, -cp, "/opt/kafka/libs/*"]
          args: [org.apache.kafka.connect.cli.ConnectDistributed, /etc/connect/connect.properties]
          resources:
            requests: {cpu: 100m, memory: 512Mi}
          volumeMounts:
            - {name: config, mountPath: /etc/connect}
            - {name: user, mountPath: /etc/moldau/user}
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000  # remove this line on OpenShift
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      volumes:
        - {name: config, configMap: {name: connect}}
        - {name: user, secret: {secretName: connect}}
