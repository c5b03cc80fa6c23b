# A controller. For several machines see /usr/share/doc/moldau/docs/install.md before the first start.
# All settings: /usr/share/doc/moldau/docs/reference/configs.md
node.id: 1
controller.quorum.voters: 1@127.0.0.1:9094
moldau.grpc.listen: 127.0.0.1:9094
moldau.http.listen: 127.0.0.1:9645
moldau.data.dir: /var/lib/moldau-controller
