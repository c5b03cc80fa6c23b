# Source: moldau/templates/networkpolicy.yaml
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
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
# Source: moldau/templates/poddisruptionbudget.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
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
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: moldau
      app.kubernetes.io/instance: moldau
      app.kubernetes.io/component: operator
---
# Source: moldau/templates/serviceaccount.yaml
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
automountServiceAccountToken: false
---
# Source: moldau/templates/rbac.yaml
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [moldau-operator]
    verbs: [get, update]
---
# Source: moldau/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: moldau
  namespace: orders
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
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
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [create]
---
# Source: moldau/templates/rbac.yaml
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: moldau-lease
subjects:
  - kind: ServiceAccount
    name: moldau
    namespace: moldau-system
---
# Source: moldau/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: moldau
  namespace: orders
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: moldau
subjects:
  - kind: ServiceAccount
    name: moldau
    namespace: moldau-system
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
  replicas: 2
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
      serviceAccountName: moldau
      automountServiceAccountToken: true
      terminationGracePeriodSeconds: 30
      imagePullSecrets:
        - name: registry
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: registry.example/moldau:0.1.0-7
          imagePullPolicy: IfNotPresent
          command: [/usr/bin/moldau-operator]
          args:
            - --image=registry.example/moldau-node:0.1.0
            - --operator-image=registry.example/moldau:0.1.0-7
            - --http-port=9644
            - --namespace=payments,orders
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
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: moldau
                    app.kubernetes.io/instance: moldau
                    app.kubernetes.io/component: operator
