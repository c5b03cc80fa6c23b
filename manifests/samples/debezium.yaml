# Streams the PostgreSQL table "orders" into the topic "shop.public.orders" of the Cluster "demo", exactly once.
# The database needs wal_level=logical, and a user who may replicate and create a publication. Store its password first:
#   kubectl create secret generic shop-database --from-literal=password=PASSWORD
#   kubectl label secret shop-database moldau.dev/shared=true
apiVersion: moldau.dev/v1
kind: Connect
metadata:
  name: cdc
spec:
  clusterRef: {name: demo}
  restricted: true
  replicas: 2
  resources:
    requests: {cpu: 100m, memory: 512Mi}
  exactlyOnce: true
  metrics: {enabled: true}  # The port 9404 serves Debezium's lag, among others.
  acls:
    produce: ["shop.*"]
  plugins:
    - name: debezium
      maven:
        artifacts: ["io.debezium:debezium-connector-postgres:3.7.1.Final"]
---
apiVersion: moldau.dev/v1
kind: Topic
metadata:
  name: shop.public.orders
spec:
  clusterRef: {name: demo}
  partitions: 3
---
apiVersion: moldau.dev/v1
kind: Connector
metadata:
  name: shop
spec:
  connectRef: {name: cdc}
  class: io.debezium.connector.postgresql.PostgresConnector
  config:
    database.hostname: postgres
    database.user: shop
    database.dbname: shop
    plugin.name: pgoutput
    table.include.list: public.orders
    topic.prefix: shop
    exactly.once.support: required
    key.converter: org.apache.kafka.connect.json.JsonConverter
    key.converter.schemas.enable: "false"
    value.converter: org.apache.kafka.connect.json.JsonConverter
    value.converter.schemas.enable: "false"
  secretConfig:
    database.password: {name: shop-database, key: password}
