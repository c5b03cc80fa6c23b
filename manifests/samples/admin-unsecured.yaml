# A Pod that runs the command line against the unsecured cluster "demo". For a secured one, use admin.yaml.
#   kubectl exec admin -- moldau cluster health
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
      env: [{name: MOLDAU_BROKERS, value: "demo-bootstrap:9092"}]
      resources:
        requests: {cpu: 10m, memory: 32Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
