# A user of the cluster "demo". The operator writes its password and client configuration to a Secret of the same name.
apiVersion: moldau.dev/v1
kind: User
metadata:
  name: shop
spec:
  clusterRef: {name: demo}
  acls:
    produce: [orders]
    consume: [orders]
    groups: ["shop*"]
