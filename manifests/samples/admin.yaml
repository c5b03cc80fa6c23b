# An administrator of the cluster "demo", and a Pod that runs the command line as that user:
#   kubectl exec admin -- moldau cluster health
# Anyone who can read the Secret "admin" or exec into this Pod has every permission in the cluster.
apiVersion: moldau.dev/v1
kind: User
metadata:
  name: admin
spec:
  clusterRef: {name: demo}
  acls: {admin: true}
---
apiVersion: v1
kind: Pod
metadata:
  name: admin
spec:
  enableServiceLinks: false
  containers:
    - name: admin
      image: localhost/moldau:dev  # use the operator's image
      command: [moldau, cluster, health, --watch]
      env: [{name: MOLDAU_PROFILE, value: /etc/moldau/user/client.properties}]
      volumeMounts: [{name: user, mountPath: /etc/moldau/user}]
      resources:
        requests: {cpu: 10m, memory: 32Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
  volumes: [{name: user, secret: {secretName: admin}}]
