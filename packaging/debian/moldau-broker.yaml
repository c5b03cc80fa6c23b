# This file configures a broker. For a cluster on several machines, read
# /usr/share/doc/moldau/docs/guide/install.md before the first start.
# All settings are listed in /usr/share/doc/moldau/docs/reference/configs.md
node.id: 1
controller.quorum.voters: 1@127.0.0.1:9094
listeners: PLAINTEXT://127.0.0.1:9092
moldau.data.dir: /var/lib/moldau-broker
