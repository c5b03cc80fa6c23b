# Source: moldau/templates/monitors.yaml
apiVersion: v1
kind: Service
metadata:
  name: moldau-metrics
  namespace: moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
  ports:
    - {name: http, port: 9644, targetPort: http, protocol: TCP}
---
# Source: moldau/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: moldau
  namespace: moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
spec:
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: moldau
      app.kubernetes.io/instance: moldau
      app.kubernetes.io/component: operator
  strategy:
    type: RollingUpdate
    rollingUpdate: {maxSurge: 1, maxUnavailable: 0}
  template:
    metadata:
      labels:
        app.kubernetes.io/name: moldau
        app.kubernetes.io/instance: moldau
        app.kubernetes.io/component: operator
        app.kubernetes.io/version: "0.4.0"
        app.kubernetes.io/part-of: moldau
        app.kubernetes.io/managed-by: Helm
        helm.sh/chart: moldau-0.4.0
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
    spec:
      serviceAccountName: theirs
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: localhost/moldau:dev
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/moldau-operator]
          args:
            - --image=localhost/moldau:dev
            - --http-port=9644
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
          ports:
            - {name: http, containerPort: 9644, protocol: TCP}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: 30
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          resources:
            limits:
              memory: 128Mi
            requests:
              cpu: 10m
              memory: 32Mi
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tmp
          emptyDir: {sizeLimit: 16Mi}
---
# Source: moldau/templates/monitors.yaml
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: moldau
  namespace: moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: moldau
      app.kubernetes.io/instance: moldau
      app.kubernetes.io/component: operator
  endpoints:
    - port: http
      path: /metrics
      interval: 30s
      relabelings:
        - {targetLabel: component, replacement: operator}
