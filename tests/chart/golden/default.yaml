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
# CustomResourceDefinition/clusterlinks.moldau.dev: manifests/crds
---
# CustomResourceDefinition/clusters.moldau.dev: manifests/crds
---
# CustomResourceDefinition/connectors.moldau.dev: manifests/crds
---
# CustomResourceDefinition/connects.moldau.dev: manifests/crds
---
# CustomResourceDefinition/schemas.moldau.dev: manifests/crds
---
# CustomResourceDefinition/topics.moldau.dev: manifests/crds
---
# CustomResourceDefinition/users.moldau.dev: manifests/crds
---
# Source: moldau/templates/rbac.yaml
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
# Source: moldau/templates/rbac.yaml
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [moldau.dev]
    resources: [clusters, topics, users, schemas, clusterlinks, connects, connectors]
    verbs: [get, list, watch]
---
# Source: moldau/templates/rbac.yaml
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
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
# Source: moldau/templates/rbac.yaml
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
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: moldau
subjects:
  - kind: ServiceAccount
    name: moldau
    namespace: moldau-system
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
---
# Source: moldau/templates/crd-guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: moldau-crds.moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
  annotations:
    helm.sh/resource-policy: keep
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: [v1]
        resources: [customresourcedefinitions]
        resourceNames:
          - clusterlinks.moldau.dev
          - clusters.moldau.dev
          - connectors.moldau.dev
          - connects.moldau.dev
          - schemas.moldau.dev
          - topics.moldau.dev
          - users.moldau.dev
        operations: [UPDATE]
  matchConditions:
    - name: loses-fields
      expression: >-
        !oldObject.spec.versions.all(was, object.spec.versions.all(now, now.name != was.name ||
        [was.schema.openAPIV3Schema.?items.orValue(was.schema.openAPIV3Schema).?properties.orValue({})].all(old6,
        [now.schema.openAPIV3Schema.?items.orValue(now.schema.openAPIV3Schema).?properties.orValue({})].all(new6,
        old6.all(key6, key6 in new6 &&
        [old6[key6].?items.orValue(old6[key6]).?properties.orValue({})].all(old5,
        [new6[key6].?items.orValue(new6[key6]).?properties.orValue({})].all(new5,
        old5.all(key5, key5 in new5 &&
        [old5[key5].?items.orValue(old5[key5]).?properties.orValue({})].all(old4,
        [new5[key5].?items.orValue(new5[key5]).?properties.orValue({})].all(new4,
        old4.all(key4, key4 in new4 &&
        [old4[key4].?items.orValue(old4[key4]).?properties.orValue({})].all(old3,
        [new4[key4].?items.orValue(new4[key4]).?properties.orValue({})].all(new3,
        old3.all(key3, key3 in new3 &&
        [old3[key3].?items.orValue(old3[key3]).?properties.orValue({})].all(old2,
        [new3[key3].?items.orValue(new3[key3]).?properties.orValue({})].all(new2,
        old2.all(key2, key2 in new2 &&
        [old2[key2].?items.orValue(old2[key2]).?properties.orValue({})].all(old1,
        [new2[key2].?items.orValue(new2[key2]).?properties.orValue({})].all(new1,
        old1.all(key1, key1 in new1))))))))))))))))))))
  validations:
    - expression: "false"
      reason: Forbidden
      message: >-
        the CRD was kept as it is, because the older one would delete fields from your resources. If this is a Helm
        rollback, everything else was rolled back, and the earlier operator runs with the newer CRDs
---
# Source: moldau/templates/guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: moldau.moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], resources: [secrets], operations: [CREATE, UPDATE, DELETE]}
  matchConditions:
    - name: by-the-operator
      expression: request.userInfo.username == "system:serviceaccount:moldau-system:moldau"
  variables:
    - {name: secret, expression: "oldObject == null ? object : oldObject"}
    - {name: labels, expression: "variables.secret.metadata.?labels.orValue({})"}
  validations:
    - expression: >-
        ("moldau.dev/cluster" in variables.labels && variables.secret.type == "Opaque") ||
        (request.dryRun && variables.labels[?"moldau.dev/shared"].orValue("") == "true")
      reason: Forbidden
      message: the Moldau operator does not manage this Secret, and may read it only if it has the label moldau.dev/shared=true
---
# Source: moldau/templates/crd-guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: moldau-crds.moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
  annotations:
    helm.sh/resource-policy: keep
spec:
  policyName: moldau-crds.moldau-system
  validationActions: [Deny]
---
# Source: moldau/templates/guard.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: moldau.moldau-system
  labels:
    app.kubernetes.io/name: moldau
    app.kubernetes.io/instance: moldau
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: "0.4.0"
    app.kubernetes.io/part-of: moldau
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: moldau-0.4.0
spec:
  policyName: moldau.moldau-system
  validationActions: [Deny]
