# Made by `moldau-operator crd` from operator/types: do not change it here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/name: moldau
  name: clusters.moldau.dev
spec:
  group: moldau.dev
  names:
    categories:
    - moldau
    kind: Cluster
    listKind: ClusterList
    plural: clusters
    shortNames:
    - mc
    singular: cluster
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Whether it serves.
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: Ready
      type: string
    - description: What all nodes run.
      jsonPath: ".status.version"
      name: Version
      type: string
    - description: Ready of wanted.
      jsonPath: ".status.brokersReady"
      name: Brokers
      type: string
    - description: Whether only its users get in.
      jsonPath: ".status.conditions[?(@.type==\"Locked\")].status"
      name: Locked
      type: string
    - description: Ready of wanted.
      jsonPath: ".status.controllersReady"
      name: Controllers
      priority: 1
      type: string
    - description: The cluster's identity.
      jsonPath: ".status.clusterId"
      name: Cluster-Id
      priority: 1
      type: string
    - description: What matters most.
      jsonPath: ".status.message"
      name: Status
      type: string
    - description: Since it was created.
      jsonPath: ".metadata.creationTimestamp"
      name: Age
      type: date
    name: v1
    schema:
      openAPIV3Schema:
        description: "A Moldau cluster: brokers and controllers that Kafka clients talk to."
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            default: {}
            description: What is wanted.
            properties:
              brokerPools:
                description: "More pools of brokers, with other resources or storage."
                items:
                  properties:
                    name:
                      description: "The pool's name, part of its Pods' names."
                      maxLength: 16
                      pattern: "^[a-z]([a-z0-9-]*[a-z0-9])?$"
                      type: string
                    replicas:
                      default: 3
                      description: How many brokers.
                      format: int32
                      maximum: 200
                      minimum: 1
                      type: integer
                    resources:
                      description: Processor and memory of each node.
                      properties:
                        limits:
                          additionalProperties:
                            anyOf:
                            - type: integer
                            - type: string
                            pattern: "^([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|[eE][+-]?[0-9]+)?$"
                            x-kubernetes-int-or-string: true
                          description: What it may use at most.
                          type: object
                        requests:
                          additionalProperties:
                            anyOf:
                            - type: integer
                            - type: string
                            pattern: "^([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|[eE][+-]?[0-9]+)?$"
                            x-kubernetes-int-or-string: true
                          description: What the scheduler sets aside.
                          type: object
                      type: object
                    storage:
                      default: {}
                      description: The persistent volume of each node.
                      properties:
                        annotations:
                          additionalProperties:
                            maxLength: 4096
                            type: string
                          description: More annotations of the claims.
                          type: object
                        class:
                          description: "The StorageClass of new volumes; the default one when not given."
                          maxLength: 253
                          minLength: 1
                          type: string
                        labels:
                          additionalProperties:
                            maxLength: 63
                            type: string
                          description: More labels of the claims.
                          type: object
                        size:
                          default: "10Gi"
                          description: "How large, as \"10Gi\". Volumes grow where the class allows it, and never shrink."
                          maxLength: 20
                          pattern: "^[1-9][0-9]*([KMGTPE]i?|k)?$"
                          type: string
                      type: object
                    template:
                      default: {}
                      description: "More of the Pods, under Kubernetes' names. A change restarts them, one by one."
                      properties:
                        affinity:
                          description: "As in a Pod. When not given, nodes prefer different hosts."
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        annotations:
                          additionalProperties:
                            maxLength: 65536
                            type: string
                          description: More annotations.
                          type: object
                        container:
                          description: "Laid over the node's container in the same way: env, volumeMounts."
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        imagePullSecrets:
                          description: Secrets to pull the image with.
                          items:
                            properties:
                              name:
                                maxLength: 253
                                type: string
                            required:
                            - name
                            type: object
                          type: array
                          x-kubernetes-list-map-keys:
                          - name
                          x-kubernetes-list-type: map
                        labels:
                          additionalProperties:
                            maxLength: 4096
                            type: string
                          description: More labels. Those of the operator win.
                          type: object
                        nodeSelector:
                          additionalProperties:
                            maxLength: 4096
                            type: string
                          description: Labels that a Node must have.
                          type: object
                        pod:
                          description: "Laid over the Pod's spec: securityContext, volumes, more containers. Lists of named items are merged by name."
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        priorityClassName:
                          description: As in a Pod.
                          maxLength: 253
                          type: string
                        terminationGracePeriodSeconds:
                          default: 60
                          description: How long a node may take to hand over its leaderships and end.
                          format: int32
                          maximum: 3600
                          minimum: 5
                          type: integer
                        tolerations:
                          description: As in a Pod.
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          type: array
                          x-kubernetes-list-type: atomic
                        topologySpreadConstraints:
                          description: As in a Pod.
                          items:
                            type: object
                            x-kubernetes-preserve-unknown-fields: true
                          type: array
                          x-kubernetes-list-type: atomic
                      type: object
                  required:
                  - name
                  type: object
                  x-kubernetes-validations:
                  - message: "spec.brokerPools[].name: broker and controller are taken"
                    rule: "!(self.name in ['broker', 'controller'])"
                maxItems: 8
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              brokers:
                default: {}
                description: "The brokers, as a pool named broker."
                properties:
                  replicas:
                    default: 3
                    description: How many brokers.
                    format: int32
                    maximum: 200
                    minimum: 1
                    type: integer
                  resources:
                    description: Processor and memory of each node.
                    properties:
                      limits:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|[eE][+-]?[0-9]+)?$"
                          x-kubernetes-int-or-string: true
                        description: What it may use at most.
                        type: object
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|[eE][+-]?[0-9]+)?$"
                          x-kubernetes-int-or-string: true
                        description: What the scheduler sets aside.
                        type: object
                    type: object
                  storage:
                    default: {}
                    description: The persistent volume of each node.
                    properties:
                      annotations:
                        additionalProperties:
                          maxLength: 4096
                          type: string
                        description: More annotations of the claims.
                        type: object
                      class:
                        description: "The StorageClass of new volumes; the default one when not given."
                        maxLength: 253
                        minLength: 1
                        type: string
                      labels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        description: More labels of the claims.
                        type: object
                      size:
                        default: "10Gi"
                        description: "How large, as \"10Gi\". Volumes grow where the class allows it, and never shrink."
                        maxLength: 20
                        pattern: "^[1-9][0-9]*([KMGTPE]i?|k)?$"
                        type: string
                    type: object
                  template:
                    default: {}
                    description: "More of the Pods, under Kubernetes' names. A change restarts them, one by one."
                    properties:
                      affinity:
                        description: "As in a Pod. When not given, nodes prefer different hosts."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      annotations:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: More annotations.
                        type: object
                      container:
                        description: "Laid over the node's container in the same way: env, volumeMounts."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      imagePullSecrets:
                        description: Secrets to pull the image with.
                        items:
                          properties:
                            name:
                              maxLength: 253
                              type: string
                          required:
                          - name
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      labels:
                        additionalProperties:
                          maxLength: 4096
                          type: string
                        description: More labels. Those of the operator win.
                        type: object
                      nodeSelector:
                        additionalProperties:
                          maxLength: 4096
                          type: string
                        description: Labels that a Node must have.
                        type: object
                      pod:
                        description: "Laid over the Pod's spec: securityContext, volumes, more containers. Lists of named items are merged by name."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      priorityClassName:
                        description: As in a Pod.
                        maxLength: 253
                        type: string
                      terminationGracePeriodSeconds:
                        default: 60
                        description: How long a node may take to hand over its leaderships and end.
                        format: int32
                        maximum: 3600
                        minimum: 5
                        type: integer
                      tolerations:
                        description: As in a Pod.
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                        x-kubernetes-list-type: atomic
                      topologySpreadConstraints:
                        description: As in a Pod.
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              config:
                additionalProperties:
                  x-kubernetes-preserve-unknown-fields: true
                description: "Configs of all brokers, by Kafka's names. What can change while brokers run does; the rest restarts them, one by one."
                maxProperties: 200
                type: object
              controllers:
                default: {}
                description: "The controllers: the quorum that holds the metadata."
                properties:
                  replicas:
                    default: 3
                    description: "How many: 1, 3 or 5."
                    enum:
                    - 1
                    - 3
                    - 5
                    format: int32
                    type: integer
                  resources:
                    description: Processor and memory of each node.
                    properties:
                      limits:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|[eE][+-]?[0-9]+)?$"
                          x-kubernetes-int-or-string: true
                        description: What it may use at most.
                        type: object
                      requests:
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          pattern: "^([0-9]+(\\.[0-9]*)?|\\.[0-9]+)(([KMGTPE]i)|[numkMGTPE]|[eE][+-]?[0-9]+)?$"
                          x-kubernetes-int-or-string: true
                        description: What the scheduler sets aside.
                        type: object
                    type: object
                  storage:
                    default: {}
                    description: The persistent volume of each node.
                    properties:
                      annotations:
                        additionalProperties:
                          maxLength: 4096
                          type: string
                        description: More annotations of the claims.
                        type: object
                      class:
                        description: "The StorageClass of new volumes; the default one when not given."
                        maxLength: 253
                        minLength: 1
                        type: string
                      labels:
                        additionalProperties:
                          maxLength: 63
                          type: string
                        description: More labels of the claims.
                        type: object
                      size:
                        default: "10Gi"
                        description: "How large, as \"10Gi\". Volumes grow where the class allows it, and never shrink."
                        maxLength: 20
                        pattern: "^[1-9][0-9]*([KMGTPE]i?|k)?$"
                        type: string
                    type: object
                  template:
                    default: {}
                    description: "More of the Pods, under Kubernetes' names. A change restarts them, one by one."
                    properties:
                      affinity:
                        description: "As in a Pod. When not given, nodes prefer different hosts."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      annotations:
                        additionalProperties:
                          maxLength: 65536
                          type: string
                        description: More annotations.
                        type: object
                      container:
                        description: "Laid over the node's container in the same way: env, volumeMounts."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      imagePullSecrets:
                        description: Secrets to pull the image with.
                        items:
                          properties:
                            name:
                              maxLength: 253
                              type: string
                          required:
                          - name
                          type: object
                        type: array
                        x-kubernetes-list-map-keys:
                        - name
                        x-kubernetes-list-type: map
                      labels:
                        additionalProperties:
                          maxLength: 4096
                          type: string
                        description: More labels. Those of the operator win.
                        type: object
                      nodeSelector:
                        additionalProperties:
                          maxLength: 4096
                          type: string
                        description: Labels that a Node must have.
                        type: object
                      pod:
                        description: "Laid over the Pod's spec: securityContext, volumes, more containers. Lists of named items are merged by name."
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      priorityClassName:
                        description: As in a Pod.
                        maxLength: 253
                        type: string
                      terminationGracePeriodSeconds:
                        default: 60
                        description: How long a node may take to hand over its leaderships and end.
                        format: int32
                        maximum: 3600
                        minimum: 5
                        type: integer
                      tolerations:
                        description: As in a Pod.
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                        x-kubernetes-list-type: atomic
                      topologySpreadConstraints:
                        description: As in a Pod.
                        items:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                type: object
              deletionPolicy:
                default: Retain
                description: "Retain keeps the volumes of nodes that go, and of a Cluster that is deleted: applied again it finds its data. Delete deletes them."
                enum:
                - Retain
                - Delete
                type: string
              image:
                description: "The image to run, instead of the operator's for that version."
                maxLength: 512
                minLength: 1
                type: string
              ipFamilyPolicy:
                description: Of all Services.
                enum:
                - SingleStack
                - PreferDualStack
                - RequireDualStack
                type: string
              listeners:
                default:
                - name: client
                  port: 9092
                  type: internal
                description: "Where clients connect. The first one is that of the Service <name>-bootstrap."
                items:
                  properties:
                    advertisedHost:
                      description: "What clients are told, with {nodeId} for the broker's number, instead of the address that Kubernetes gives. Not of internal listeners."
                      maxLength: 253
                      pattern: "^[A-Za-z0-9.{}-]+$"
                      type: string
                    advertisedPort:
                      description: "What clients are told for broker 0; each broker adds its number, except behind routes (443 by default). Not of internal listeners."
                      format: int32
                      maximum: 65000
                      minimum: 1
                      type: integer
                    alternativeNames:
                      description: More names and addresses for the brokers' certificates.
                      items:
                        maxLength: 253
                        pattern: "^[A-Za-z0-9.:*-]+$"
                        type: string
                      maxItems: 32
                      type: array
                    annotations:
                      additionalProperties:
                        maxLength: 4096
                        type: string
                      description: "Of the Services, for load balancers."
                      maxProperties: 32
                      type: object
                    authentication:
                      description: "How clients of a locked cluster say who they are; scram when not given."
                      enum:
                      - scram
                      - tls
                      - serviceAccount
                      - oauth
                      type: string
                    bootstrapAnnotations:
                      additionalProperties:
                        maxLength: 4096
                        type: string
                      description: Of the Service and route at which clients begin.
                      maxProperties: 32
                      type: object
                    bootstrapHost:
                      description: The name at which clients begin.
                      maxLength: 253
                      pattern: "^[A-Za-z0-9.:*-]+$"
                      type: string
                    brokerAnnotations:
                      additionalProperties:
                        maxLength: 4096
                        type: string
                      description: "Of each broker's Service and route, with {nodeId} for its number."
                      maxProperties: 32
                      type: object
                    certificate:
                      description: "A certificate of one's own, as cert-manager keeps it."
                      properties:
                        authority:
                          description: "Who signs it, as PEM, for the Secrets of Users. Not given: a public authority."
                          maxLength: 32768
                          type: string
                        secretName:
                          description: A Secret with tls.crt and tls.key. Only brokers read it.
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          type: string
                      required:
                      - secretName
                      type: object
                    clientAuthority:
                      description: "Who signs the certificates of clients, instead of the cluster's authority."
                      properties:
                        secretName:
                          description: A Secret with ca.crt.
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          type: string
                      required:
                      - secretName
                      type: object
                    externalTrafficPolicy:
                      description: As in a Service. Local keeps the addresses of clients.
                      enum:
                      - Cluster
                      - Local
                      type: string
                    gateway:
                      description: The Gateway of a tlsRoute. It must pass TLS through.
                      properties:
                        name:
                          description: Its name.
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          type: string
                        namespace:
                          description: "Its namespace, if another."
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          type: string
                        routeVersion:
                          default: v1
                          description: The version of TLSRoute that is installed.
                          enum:
                          - v1
                          - v1alpha2
                          type: string
                        sectionName:
                          description: One of its listeners.
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                          type: string
                      required:
                      - name
                      type: object
                    labels:
                      additionalProperties:
                        maxLength: 4096
                        type: string
                      description: Of the Services and routes.
                      maxProperties: 32
                      type: object
                    loadBalancerClass:
                      description: As in a Service.
                      maxLength: 253
                      type: string
                    loadBalancerSourceRanges:
                      description: As in a Service.
                      items:
                        maxLength: 64
                        type: string
                      maxItems: 256
                      type: array
                    name:
                      description: Its name.
                      maxLength: 12
                      pattern: "^[a-z][a-z0-9]*$"
                      type: string
                    networkPolicyPeers:
                      description: "Who may connect, as `from` of a NetworkPolicy. Not given: everybody."
                      items:
                        type: object
                        x-kubernetes-preserve-unknown-fields: true
                      type: array
                      x-kubernetes-list-type: atomic
                    nodeAddress:
                      description: "Which address of its machine a broker tells; InternalIP when not given."
                      enum:
                      - InternalIP
                      - ExternalIP
                      type: string
                    nodePort:
                      description: "The machines' port at which clients begin; each broker adds its number."
                      format: int32
                      maximum: 65000
                      minimum: 1
                      type: integer
                    oauth:
                      description: Whose tokens are taken.
                      properties:
                        audience:
                          description: The claim aud.
                          maxLength: 1024
                          minLength: 1
                          type: string
                        issuer:
                          description: The claim iss.
                          maxLength: 1024
                          minLength: 1
                          type: string
                        jwksUrl:
                          description: Where its keys are.
                          maxLength: 1024
                          pattern: "^https?://.+$"
                          type: string
                      required:
                      - jwksUrl
                      - issuer
                      - audience
                      type: object
                    port:
                      description: Where the brokers listen.
                      format: int32
                      maximum: 32767
                      minimum: 1024
                      type: integer
                    tls:
                      description: "false: logins without TLS, as under a mesh that encrypts."
                      type: boolean
                    type:
                      default: internal
                      description: "internal: from within the Kubernetes cluster. nodePort, loadBalancer: from outside, with a Service for each broker. route: by OpenShift's router. tlsRoute: by a Gateway."
                      enum:
                      - internal
                      - nodePort
                      - loadBalancer
                      - route
                      - tlsRoute
                      type: string
                  required:
                  - name
                  - port
                  type: object
                  x-kubernetes-validations:
                  - message: "spec.listeners[].port: 9091, 9094 and 9644 are used by the cluster itself"
                    rule: "!(self.port in [9091, 9094, 9644])"
                  - message: "spec.listeners[].name: internal, controller and http are taken"
                    rule: "!(self.name in ['internal', 'controller', 'http'])"
                  - message: "spec.listeners[].advertisedHost, advertisedPort: not of internal listeners"
                    rule: "self.type != 'internal' || (!has(self.advertisedHost) && !has(self.advertisedPort))"
                maxItems: 6
                minItems: 1
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
                x-kubernetes-validations:
                - message: "spec.listeners[].port: two listeners have the same"
                  rule: "self.all(a, self.exists_one(b, b.port == a.port))"
                - message: "spec.listeners[0].type: the first listener must be internal"
                  rule: "self[0].type == 'internal'"
              metrics:
                default: {}
                description: "What /metrics of the nodes, on port 9644, is to say and to whom. A change restarts them, one by one."
                properties:
                  kafkaNames:
                    default: false
                    description: "Also by the names of Kafka's JMX exporter, for boards and alerts that know those: moldau.metrics.kafka.names of spec.config."
                    type: boolean
                  scrapeAnnotations:
                    default: false
                    description: "Pods bear prometheus.io/scrape, port and path, for a Prometheus that looks for these instead of PodMonitors."
                    type: boolean
                type: object
              networkPolicy:
                description: "A NetworkPolicy that leaves 9091 and 9094 to the nodes and the operator. It allows the listeners' ports, also where another policy does not."
                properties:
                  enabled:
                    description: "Not given: once the cluster is locked, or when peers are named."
                    type: boolean
                  metricsPeers:
                    description: "Who may read 9644, as `from` of a NetworkPolicy. Not given: everybody."
                    items:
                      type: object
                      x-kubernetes-preserve-unknown-fields: true
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
              rack:
                description: Spreads replicas over racks.
                properties:
                  topologyKey:
                    description: The label of Nodes that is a broker's rack.
                    maxLength: 317
                    minLength: 1
                    type: string
                required:
                - topologyKey
                type: object
              security:
                description: "Locks the cluster: TLS between all parts and to clients, logins, and rights by User. Without it everybody may do everything."
                properties:
                  authority:
                    default: {}
                    description: Who signs the certificates.
                    properties:
                      lifetime:
                        default: "3650d"
                        description: Of the next that the operator makes. It is replaced after two thirds.
                        maxLength: 6
                        pattern: "^[0-9]{1,5}[smhd]$"
                        type: string
                      overlap:
                        default: "365d"
                        description: "How long one that was replaced stays trusted: the time that clients have to restart."
                        maxLength: 6
                        pattern: "^[0-9]{1,5}[smhd]$"
                        type: string
                      secretName:
                        description: "One's own: a Secret with tls.crt, tls.key, its root in ca.crt, and the label moldau.dev/shared. Not given: the operator makes one."
                        maxLength: 253
                        pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                        type: string
                    type: object
                  certificateLifetime:
                    default: "365d"
                    description: Of nodes and users. They are renewed after two thirds.
                    maxLength: 6
                    pattern: "^[0-9]{1,5}[smhd]$"
                    type: string
                  enabled:
                    default: true
                    description: Whether it is locked. A cluster that runs changes in three rolls.
                    type: boolean
                  plainClients:
                    default: UntilMoved
                    description: "Clients without a login, who may do everything. UntilMoved: a cluster that was open takes them until none has come for plainClientsQuiet; a new one never does."
                    enum:
                    - UntilMoved
                    - Allow
                    - Refuse
                    type: string
                  plainClientsQuiet:
                    default: "1h"
                    description: How long no broker must have seen one.
                    maxLength: 6
                    pattern: "^[0-9]{1,5}[smhd]$"
                    type: string
                  userNamespaces:
                    description: Other namespaces whose Users are let in.
                    items:
                      properties:
                        name:
                          description: "Its name, or * for all."
                          maxLength: 63
                          minLength: 1
                          type: string
                        prefix:
                          description: "Its Users get rights only to names that begin so; {namespace} is its name. Not given: they may give themselves every right."
                          maxLength: 200
                          type: string
                      required:
                      - name
                      type: object
                    maxItems: 500
                    type: array
                    x-kubernetes-list-map-keys:
                    - name
                    x-kubernetes-list-type: map
                type: object
              updatePolicy:
                default: {}
                description: When Pods may be restarted for a change. Lost Pods come back in any case.
                properties:
                  finalize:
                    default: Automatic
                    description: "Who finalizes the level of a new release, after which earlier releases cannot run here. Automatic: the operator. Manual: `moldau cluster upgrade finalize`."
                    enum:
                    - Automatic
                    - Manual
                    type: string
                  finalizeAfterSeconds:
                    default: 300
                    description: How long every node must have been ready with the new release before the operator finalizes.
                    format: int32
                    maximum: 2592000
                    minimum: 0
                    type: integer
                  followOperator:
                    default: true
                    description: "false: without version and image, nodes keep the image that they have when the operator is updated."
                    type: boolean
                  maintenanceWindow:
                    description: Restarts begin only then.
                    properties:
                      days:
                        description: "Days of the week; every day when not given."
                        items:
                          enum:
                          - Sunday
                          - Monday
                          - Tuesday
                          - Wednesday
                          - Thursday
                          - Friday
                          - Saturday
                          type: string
                        maxItems: 7
                        type: array
                        x-kubernetes-list-type: set
                      minutes:
                        description: How long.
                        format: int32
                        maximum: 1440
                        minimum: 10
                        type: integer
                      start:
                        description: "Time of the day, UTC, as \"22:30\"."
                        maxLength: 5
                        pattern: "^([01][0-9]|2[0-3]):[0-5][0-9]$"
                        type: string
                    required:
                    - start
                    - minutes
                    type: object
                  maxUnavailable:
                    default: 1
                    description: "How many brokers may be away at once for a restart: never two of one rack, and each only when the controllers say that no partition suffers. Controllers go one at a time."
                    format: int32
                    maximum: 50
                    minimum: 1
                    type: integer
                  paused:
                    default: false
                    description: No restarts while true.
                    type: boolean
                type: object
              version:
                description: "The version to run: the tag of the operator's image for nodes. Without it and without image, nodes run the operator's own version and are updated with it."
                maxLength: 64
                pattern: "^[A-Za-z0-9_][A-Za-z0-9_.-]*$"
                type: string
            type: object
          status:
            default:
              conditions:
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The operator has not seen this resource yet.
                reason: NotReconciled
                status: Unknown
                type: Ready
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The operator has not seen this resource yet.
                reason: NotReconciled
                status: Unknown
                type: Progressing
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The operator has not seen this resource yet.
                reason: NotReconciled
                status: Unknown
                type: Degraded
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The operator has not seen this resource yet.
                reason: NotReconciled
                status: Unknown
                type: UpgradeBlocked
              - lastTransitionTime: "1970-01-01T00:00:00Z"
                message: The operator has not seen this resource yet.
                reason: NotReconciled
                status: Unknown
                type: Stable
            description: "What there is. Written by the operator, which never reads it to learn what exists."
            properties:
              activeController:
                description: The controller that leads.
                format: int32
                type: integer
              bootstrapServers:
                description: For clients within the Kubernetes cluster.
                type: string
              brokers:
                description: The brokers of all pools.
                properties:
                  ready:
                    description: How many are ready.
                    format: int32
                    type: integer
                  replicas:
                    description: How many there are.
                    format: int32
                    type: integer
                  updated:
                    description: How many run what is wanted.
                    format: int32
                    type: integer
                type: object
              brokersReady:
                description: "As \"3/3\"."
                type: string
              clusterId:
                description: "The cluster's identity, kept on its volumes."
                type: string
              conditions:
                description: How it is. All of them are always there.
                items:
                  properties:
                    lastTransitionTime:
                      description: When status changed last.
                      format: date-time
                      type: string
                    message:
                      description: For people.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: Of which spec it speaks.
                      format: int64
                      type: integer
                    reason:
                      description: One word of a documented list.
                      type: string
                    status:
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: "Ready, Progressing, Degraded, UpgradeBlocked, Stable, Reconciling, Stalled; of a Cluster also Locked."
                      type: string
                  required:
                  - type
                  - status
                  - reason
                  - message
                  - lastTransitionTime
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              controllers:
                description: The controllers.
                properties:
                  ready:
                    description: How many are ready.
                    format: int32
                    type: integer
                  replicas:
                    description: How many there are.
                    format: int32
                    type: integer
                  updated:
                    description: How many run what is wanted.
                    format: int32
                    type: integer
                type: object
              controllersReady:
                description: "As \"3/3\"."
                type: string
              image:
                description: The image that is wanted.
                type: string
              imageLevels:
                description: "The images that were tried here last, with the newest level that each knows."
                items:
                  properties:
                    image:
                      type: string
                    level:
                      format: int32
                      type: integer
                  required:
                  - image
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - image
                x-kubernetes-list-type: map
              labelSelector:
                description: "Of the Pods of spec.brokers, for the scale subresource."
                type: string
              level:
                description: "The finalized level of moldau.version: an image must know it to run here."
                format: int32
                type: integer
              listeners:
                description: Where clients connect.
                items:
                  properties:
                    bootstrapServers:
                      description: For clients of this listener.
                      type: string
                    name:
                      type: string
                  required:
                  - name
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - name
                x-kubernetes-list-type: map
              message:
                description: "What matters most, in one line."
                maxLength: 32768
                type: string
              observedGeneration:
                description: Of which spec it speaks.
                format: int64
                type: integer
              replicas:
                description: "Brokers of spec.brokers, for the scale subresource."
                format: int32
                type: integer
              security:
                description: Of a locked cluster.
                properties:
                  authorities:
                    description: "How many are trusted: more than one around a change."
                    format: int32
                    type: integer
                  authorityExpires:
                    description: When the authority that signs ends.
                    type: string
                  certificatesExpire:
                    description: When the first certificate of a node ends.
                    type: string
                  revision:
                    description: Changes when the Secrets of Users must.
                    type: string
                type: object
              version:
                description: "What all nodes run; empty while they differ."
                type: string
            type: object
        type: object
        x-kubernetes-validations:
        - message: "metadata.name: at most 30 characters, without dots: Pods are named after it"
          rule: "self.metadata.name.size() <= 30 && !self.metadata.name.contains('.')"
    served: true
    storage: true
    subresources:
      scale:
        labelSelectorPath: ".status.labelSelector"
        specReplicasPath: ".spec.brokers.replicas"
        statusReplicasPath: ".status.replicas"
      status: {}
