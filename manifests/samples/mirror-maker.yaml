# MirrorMaker 2 copies topics, records and consumer group offsets from the secured cluster "demo" to the secured cluster
# "small" and keeps their names. For another source cluster, replace the first User and the lines that start with `source.`.
apiVersion: moldau.dev/v1
kind: User
metadata:
  name: mirror-source
spec:
  clusterRef: {name: demo}
  acls:
    consume: ["*"]
    allow:
      - {topic: "*", operations: [DescribeConfigs]}
      - {group: "*", operations: [Describe]}
---
apiVersion: moldau.dev/v1
kind: User
metadata:
  name: mirror-target
spec:
  clusterRef: {name: small}
  acls:
    produce: ["*"]
    consume: ["*"]
    groups: ["*"]
    allow: [{topic: "*", operations: [Alter, AlterConfigs]}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mirror
data:
  mirror.properties: |
    config.providers=dir
    config.providers.dir.class=org.apache.kafka.common.config.provider.DirectoryConfigProvider
    config.providers.dir.param.allowed.paths=/etc/moldau
    plugin.discovery=service_load
    clusters=source,target
    source->target.enabled=true
    replication.policy.class=org.apache.kafka.connect.mirror.IdentityReplicationPolicy
    sync.group.offsets.enabled=true
    # The User resources manage the ACLs, and nothing is written to the source cluster.
    sync.topic.acls.enabled=false
    emit.heartbeats.enabled=false
    offset-syncs.topic.location=target
    # -1 selects the target cluster's default.
    replication.factor=-1
    checkpoints.topic.replication.factor=-1
    heartbeats.topic.replication.factor=-1
    offset-syncs.topic.replication.factor=-1
    config.storage.replication.factor=-1
    offset.storage.replication.factor=-1
    status.storage.replication.factor=-1
    source.bootstrap.servers=demo-bootstrap:9092
    source.security.protocol=SASL_SSL
    source.sasl.mechanism=SCRAM-SHA-512
    source.sasl.jaas.config=${dir:/etc/moldau/source:sasl.jaas.config}
    source.ssl.truststore.type=PEM
    source.ssl.truststore.location=/etc/moldau/source/ca.crt
    target.bootstrap.servers=small-bootstrap:9092
    target.security.protocol=SASL_SSL
    target.sasl.mechanism=SCRAM-SHA-512
    target.sasl.jaas.config=${dir:/etc/moldau/target:sasl.jaas.config}
    target.ssl.truststore.type=PEM
    target.ssl.truststore.location=/etc/moldau/target/ca.crt
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mirror
spec:
  selector:
    matchLabels: {app: mirror}
  template:
    metadata:
      labels: {app: mirror}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: mirror
          image: apache/kafka:4.3.1
          command: [java, -Xmx512m, -Dlog4j2.level=INFO, -cp, "/opt/kafka/libs/*"]
          args: [org.apache.kafka.connect.mirror.MirrorMaker, /etc/mirror/mirror.properties]
          resources:
            requests: {cpu: 100m, memory: 512Mi}
          volumeMounts:
            - {name: config, mountPath: /etc/mirror}
            - {name: source, mountPath: /etc/moldau/source}
            - {name: target, mountPath: /etc/moldau/target}
          securityContext:
            runAsNonRoot: true
            runAsUser: 1000  # remove this line on OpenShift
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
      volumes:
        - {name: config, configMap: {name: mirror}}
        - {name: source, secret: {secretName: mirror-source}}
        - {name: target, secret: {secretName: mirror-target}}
