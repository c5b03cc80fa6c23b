# A cluster with a bucket, and a topic that keeps a day on local disks and a year in the bucket.
# The Secret s3-credentials has the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.
apiVersion: moldau.dev/v1
kind: Cluster
metadata:
  name: demo
spec:
  controllers:
    resources:
      requests: {cpu: 50m, memory: 64Mi}
  brokers:
    resources:
      requests: {cpu: 100m, memory: 128Mi}
  tieredStorage:
    bucket: example-kafka
    prefix: demo
    region: eu-central-1
    credentials: {secretName: s3-credentials}
  config:
    # For a week, a restore can undo the deletion of records and topics.
    moldau.s3.deleted.retention.ms: 604800000
---
apiVersion: moldau.dev/v1
kind: Topic
metadata:
  name: events
spec:
  clusterRef: {name: demo}
  partitions: 6
  config:
    remote.storage.enable: true
    local.retention.ms: 86400000
    retention.ms: 31536000000
