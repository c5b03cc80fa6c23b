# `docker compose up` builds Moldau from this clone, and runs one node and its gateway without authentication.
#
#                                           On this machine          In other containers of this project
#   Kafka clients                           127.0.0.1:9092           moldau:19092
#   Console, REST API and schema registry   http://127.0.0.1:8081    http://moldau:8081
services:
  moldau:
    build: .
    image: localhost/moldau:dev
    pull_policy: build
    command: moldau dev --log-format text --gateway-set http.listen=0.0.0.0:8081
    ports: ["127.0.0.1:9092:9092", "127.0.0.1:8081:8081"]
    volumes: ["data:/var/lib/moldau"]
    environment:
      MOLDAU_DATA_DIR: /var/lib/moldau
      MOLDAU_HTTP_LISTEN: 0.0.0.0:9644
      MOLDAU_LISTENERS: HOST://:9092,INNER://:19092
      MOLDAU_ADVERTISED_LISTENERS: HOST://127.0.0.1:9092,INNER://moldau:19092
      MOLDAU_LISTENER_SECURITY_PROTOCOL_MAP: HOST:PLAINTEXT,INNER:PLAINTEXT
    healthcheck:
      test: [CMD, moldau, ready, --http-port, "8081"]
      interval: 5s
volumes:
  data:
    name: moldau-data  # `./dev up` uses the same volume when it runs in a container.
