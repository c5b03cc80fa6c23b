# This file configures a controller. For a cluster on several machines, read
# /usr/share/doc/moldau/docs/guide/install.md before the first start.
# All settings are listed in /usr/share/doc/moldau/docs/reference/configs.md
node.id: 1
controller.quorum.voters: 1@127.0.0.1:9094
moldau.grpc.listen: 127.0.0.1:9094
moldau.http.listen: 127.0.0.1:9645
moldau.data.dir: /var/lib/moldau-controller
