# One node, for this machine alone: systemctl enable --now moldau
# All settings: /usr/share/doc/moldau/docs/reference/configs.md
moldau.data.dir: /var/lib/moldau
listeners: PLAINTEXT://127.0.0.1:9092
