# Every value, with its default. values.schema.json refuses what is not here.
# global.imageRegistry and global.imagePullSecrets of an umbrella chart are followed too.

# For `condition: moldau.enabled` of an umbrella chart. This chart does not look at it.
enabled: true

# true: the platform gives Pods their user and group. false: 10001. auto: true on OpenShift.
assignedIds: auto

# Image of the operator, and unless nodeImage is given of the clusters' nodes.
image:
  repository: localhost/moldau
  # As `./dev image` builds it. Empty: the chart's appVersion.
  tag: dev
  # sha256:...
  digest: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Image of brokers and controllers whose Cluster names none, e.g. registry/moldau:0.1.0. Empty: the operator's.
nodeImage: ""

# One operator acts, the others wait for its lease.
replicas: 1

# Namespaces whose Clusters, Topics and Users the operator cares for. Empty: all of them, with a ClusterRole. Otherwise it
# gets a Role in each and no rights beyond; the namespaces must exist. spec.rack needs more: labels of Nodes.
watchNamespaces: []

crds:
  # Installs and upgrades the custom resource definitions. They are kept when the release is uninstalled:
  # deleting them would delete every Cluster, Topic and User.
  enabled: true

rbac:
  create: true
  # Lets who may view or edit a namespace do so with its Clusters, Topics and Users.
  aggregate: true
  # An admission policy that keeps the operator from Secrets of others. auto: from Kubernetes 1.30 on, unless the release
  # has nothing else outside namespaces.
  guardSecrets: auto
  # With watchNamespaces: rights to Routes and TLSRoutes too.
  routes: false

serviceAccount:
  create: true
  # Empty: the release's name.
  name: ""
  annotations: {}

resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 128Mi

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""

# Beside more than one operator.
podDisruptionBudget:
  enabled: true

# Lets nothing in but health and metrics.
networkPolicy:
  enabled: true
  # Who may read metrics, as in NetworkPolicy's `from`. Empty: everybody.
  metricsFrom: []

metrics:
  # For the Prometheus operator. `clusters` also scrapes the brokers and controllers.
  podMonitor:
    enabled: false
    clusters: true
    interval: 30s
    labels: {}
  # The operator's metrics by a Service, for those who prefer it. Not beside podMonitor.
  serviceMonitor:
    enabled: false
    interval: 30s
    labels: {}
  prometheusRule:
    enabled: false
    labels: {}
  # ConfigMaps for Grafana's sidecar.
  dashboards:
    enabled: false
    # Empty: the release's.
    namespace: ""
    labels:
      grafana_dashboard: "1"
    annotations: {}
