# This Pod consumes the topic "orders" as the user "shop". See its output with `kubectl logs -f client`. To produce:
#   kubectl exec -i client -- moldau produce orders
apiVersion: v1
kind: Pod
metadata:
  name: client
spec:
  enableServiceLinks: false
  containers:
    - name: client
      image: localhost/moldau:dev  # use the same image as the operator
      command: [moldau, consume, orders, --from, beginning]
      env: [{name: MOLDAU_PROFILE, value: /etc/moldau/user/client.properties}]
      volumeMounts: [{name: user, mountPath: /etc/moldau/user}]
      resources:
        requests: {cpu: 10m, memory: 32Mi}
      securityContext:
        runAsNonRoot: true
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
        seccompProfile: {type: RuntimeDefault}
  volumes: [{name: user, secret: {secretName: shop}}]
