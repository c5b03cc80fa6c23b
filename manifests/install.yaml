# Installs the operator. Generated from charts/moldau by charts/install_manifest.py; do not edit. Apply the CRDs first:
#   kubectl apply -f manifests/crds && kubectl apply -f manifests/install.yaml
apiVersion: v1
kind: Namespace
metadata:
  name: moldau-system
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: moldau
  namespace: moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: moldau
      app.kubernetes.io/instance: moldau
      app.kubernetes.io/component: operator
  policyTypes: [Ingress]
  ingress:
    - ports:
        - {port: http, protocol: TCP}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: moldau
  namespace: moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: moldau
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
rules:
  - apiGroups: [moldau.dev]
    resources: [clusters, topics, users, schemas, clusterlinks, connects, connectors]
    verbs: [get, list, watch, patch]
  - apiGroups: [moldau.dev]
    resources: [clusters/status, topics/status, users/status, schemas/status, clusterlinks/status,
      connects/status, connectors/status]
    verbs: [patch]
  - apiGroups: [moldau.dev]
    resources: [clusters/finalizers, topics/finalizers, users/finalizers, schemas/finalizers, clusterlinks/finalizers,
      connects/finalizers, connectors/finalizers]
    verbs: [update]
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims, services, configmaps]
    verbs: [get, list, watch, create, patch, delete]
  # If the prefixes of tenants overlap, the operator compares a new namespace's age with that of the topics.
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [get]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [get, list, watch, create, patch, delete]
  # The operator has no get, list or watch on Secrets. The admission policy limits these verbs to Moldau's own Secrets.
  - apiGroups: [""]
    resources: [secrets]
    verbs: [create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list, watch, create, patch, delete]
  # Only a Connect, or a Cluster with spec.gateway or spec.tieredStorage.serviceAccount, needs the next four rules.
  - apiGroups: [apps]
    resources: [deployments]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [networking.k8s.io]
    resources: [ingresses]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [""]
    resources: [serviceaccounts]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [moldau.dev]
    resources: [users]
    verbs: [create, delete]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [tlsroutes]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [route.openshift.io]
    resources: [routes]
    verbs: [list, watch, create, patch, delete]
  - apiGroups: [route.openshift.io]
    resources: [routes/custom-host]
    verbs: [create, update]
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
  # The operator reads a broker's rack and external address from its Kubernetes Node.
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
  # It reads the volume of a Pod that cannot be scheduled, to find out whether that volume's Node is gone.
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: moldau-view
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [moldau.dev]
    resources: [clusters, topics, users, schemas, clusterlinks, connects, connectors]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: moldau-edit
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [moldau.dev]
    resources: [clusters, topics, users, schemas, clusterlinks, connects, connectors]
    verbs: [create, update, patch, delete, deletecollection]
  - apiGroups: [moldau.dev]
    resources: [clusters/scale, connects/scale, connectors/scale]
    verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: moldau
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: moldau
subjects:
  - kind: ServiceAccount
    name: moldau
    namespace: moldau-system
---
# This Role is for leader election.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: moldau-lease
  namespace: moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [moldau-operator]
    verbs: [get, update]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: moldau-lease
  namespace: moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: moldau-lease
subjects:
  - kind: ServiceAccount
    name: moldau
    namespace: moldau-system
---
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
      annotations:
        cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: tmp
    spec:
      serviceAccountName: moldau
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
