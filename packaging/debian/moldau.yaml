# This file configures a single node that only this machine can reach. Start it with: systemctl enable --now moldau
# All settings are listed in /usr/share/doc/moldau/docs/reference/configs.md
moldau.data.dir: /var/lib/moldau
listeners: PLAINTEXT://127.0.0.1:9092
