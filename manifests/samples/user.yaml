# A user of the cluster demo. Its password and all else that a client needs is in the Secret of the same name.
apiVersion: moldau.dev/v1
kind: User
metadata:
  name: shop
spec:
  clusterRef: {name: demo}
  rights:
    produce: [orders]
    consume: [orders]
    groups: ["shop*"]
