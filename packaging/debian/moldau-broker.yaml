# A broker. For several machines see /usr/share/doc/moldau/docs/install.md before the first start.
# All settings: /usr/share/doc/moldau/docs/reference/configs.md
node.id: 1
controller.quorum.voters: 1@127.0.0.1:9094
listeners: PLAINTEXT://127.0.0.1:9092
moldau.data.dir: /var/lib/moldau-broker
