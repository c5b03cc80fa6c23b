# Three nodes of Apache Kafka with both roles, to be converted by `moldau config import`.
x-shared: &shared
  CLUSTER_ID: bW9sZGF1LWNvbXBvc2UtMQ
  KAFKA_PROCESS_ROLES: broker,controller
  KAFKA_CONTROLLER_QUORUM_VOTERS: 0@kafka-1:9093,1@kafka-2:9093,2@kafka-3:9093
  KAFKA_CONTROLLER_LISTENER_NAMES: QUORUM
  KAFKA_LISTENERS: INNER://:19092,QUORUM://:9093,OUTER://:9092
  KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: QUORUM:PLAINTEXT,INNER:PLAINTEXT,OUTER:PLAINTEXT
  KAFKA_INTER_BROKER_LISTENER_NAME: INNER
  KAFKA_LOG_DIRS: /tmp/kraft
  KAFKA_HEAP_OPTS: -Xmx1g
services:
  kafka-1:
    image: apache/kafka:4.1.0
    ports: ["9092:9092"]
    healthcheck:
      test: /opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list
    environment:
      <<: *shared
      KAFKA_NODE_ID: 0
      KAFKA_ADVERTISED_LISTENERS: INNER://kafka-1:19092,OUTER://localhost:9092
  kafka-2:
    image: apache/kafka:4.1.0
    ports: ["9192:9092"]
    healthcheck:
      test: /opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list
    environment:
      <<: *shared
      KAFKA_NODE_ID: 1
      KAFKA_ADVERTISED_LISTENERS: INNER://kafka-2:19092,OUTER://localhost:9192
  kafka-3:
    image: apache/kafka:4.1.0
    ports: ["9292:9092"]
    healthcheck:
      test: /opt/kafka/bin/kafka-topics.sh --bootstrap-server localhost:9092 --list
    environment:
      <<: *shared
      KAFKA_NODE_ID: 2
      KAFKA_ADVERTISED_LISTENERS: INNER://kafka-3:19092,OUTER://localhost:9292
