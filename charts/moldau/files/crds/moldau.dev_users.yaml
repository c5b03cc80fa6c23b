# Made by `moldau-operator crd` from operator/types: do not change it here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/name: moldau
  name: users.moldau.dev
spec:
  group: moldau.dev
  names:
    categories:
    - moldau
    kind: User
    listKind: UserList
    plural: users
    shortNames:
    - mu
    singular: user
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - description: Whether it is as wanted.
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
      name: Ready
      type: string
    - description: Its Cluster.
      jsonPath: ".spec.clusterRef.name"
      name: Cluster
      type: string
    - description: How it says who it is.
      jsonPath: ".spec.authentication.type"
      name: Type
      type: string
    - description: As brokers know it.
      jsonPath: ".status.username"
      name: Username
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
        description: Somebody who may use a locked Moldau cluster.
        properties:
          apiVersion:
            type: string
          kind:
            type: string
          metadata:
            type: object
          spec:
            description: What is wanted.
            properties:
              authentication:
                default:
                  type: scram-sha-512
                description: How it says who it is.
                properties:
                  password:
                    description: "One's own. Not given: the operator makes one."
                    properties:
                      valueFrom:
                        description: Where it is.
                        properties:
                          secretKeyRef:
                            description: A Secret with the label moldau.dev/shared.
                            properties:
                              key:
                                description: Its key.
                                maxLength: 253
                                type: string
                              name:
                                description: Its name.
                                maxLength: 253
                                pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                                type: string
                            required:
                            - name
                            - key
                            type: object
                        required:
                        - secretKeyRef
                        type: object
                    required:
                    - valueFrom
                    type: object
                  passwordOverlap:
                    default: "1d"
                    description: How long the password before a change still counts.
                    maxLength: 6
                    pattern: "^[0-9]{1,5}[smhd]$"
                    type: string
                  serviceAccountName:
                    description: "In the User's namespace; the User's name when not given."
                    maxLength: 253
                    pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                    type: string
                  type:
                    default: scram-sha-512
                    description: "A password, a certificate, the token of a ServiceAccount, or something that others give it: then it has only rights and quotas."
                    enum:
                    - scram-sha-512
                    - tls
                    - serviceAccount
                    - external
                    type: string
                type: object
                x-kubernetes-validations:
                - message: "spec.authentication: type cannot be changed; make another User"
                  rule: "has(self.type) == has(oldSelf.type) && (!has(self.type) || self.type == oldSelf.type)"
                - message: "spec.authentication: serviceAccountName cannot be changed; make another User"
                  rule: "has(self.serviceAccountName) == has(oldSelf.serviceAccountName) && (!has(self.serviceAccountName) || self.serviceAccountName == oldSelf.serviceAccountName)"
              clusterRef:
                description: The Cluster.
                properties:
                  name:
                    description: Its name.
                    maxLength: 253
                    pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                    type: string
                  namespace:
                    description: "If another: the Cluster must name this one in spec.security.userNamespaces."
                    maxLength: 253
                    pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: "spec.clusterRef: name cannot be changed; make another User"
                  rule: "has(self.name) == has(oldSelf.name) && (!has(self.name) || self.name == oldSelf.name)"
                - message: "spec.clusterRef: namespace cannot be changed; make another User"
                  rule: "has(self.__namespace__) == has(oldSelf.__namespace__) && (!has(self.__namespace__) || self.__namespace__ == oldSelf.__namespace__)"
              listener:
                description: "The listener that the Secret names; the first that takes its type when not given."
                maxLength: 12
                type: string
              quotas:
                description: On each broker.
                properties:
                  consumerByteRate:
                    description: Bytes a second.
                    format: int32
                    minimum: 1
                    type: integer
                  controllerMutationRate:
                    description: Partitions made or deleted a second.
                    format: int32
                    minimum: 1
                    type: integer
                  producerByteRate:
                    description: Bytes a second.
                    format: int32
                    minimum: 1
                    type: integer
                  requestPercentage:
                    description: "Time in handlers; 100 is one core."
                    format: int32
                    minimum: 1
                    type: integer
                type: object
              rights:
                description: "All that it may do. A name that ends with * is a prefix."
                properties:
                  admin:
                    description: Everything.
                    type: boolean
                  allow:
                    description: Single operations.
                    items:
                      properties:
                        cluster:
                          description: The cluster itself.
                          type: boolean
                        group:
                          description: A group.
                          maxLength: 249
                          pattern: "^(\\*|[^* ][^*]*\\*?)$"
                          type: string
                        host:
                          description: Only from this address.
                          maxLength: 45
                          type: string
                        operations:
                          description: By Kafka's names.
                          items:
                            enum:
                            - All
                            - Read
                            - Write
                            - Create
                            - Delete
                            - Alter
                            - Describe
                            - ClusterAction
                            - DescribeConfigs
                            - AlterConfigs
                            - IdempotentWrite
                            type: string
                          maxItems: 11
                          minItems: 1
                          type: array
                        topic:
                          description: A topic.
                          maxLength: 249
                          pattern: "^(\\*|[^* ][^*]*\\*?)$"
                          type: string
                        transactionalId:
                          description: A transactional id.
                          maxLength: 249
                          pattern: "^(\\*|[^* ][^*]*\\*?)$"
                          type: string
                      required:
                      - operations
                      type: object
                    maxItems: 200
                    type: array
                  consume:
                    description: Topics that it may read.
                    items:
                      maxLength: 249
                      pattern: "^(\\*|[^* ][^*]*\\*?)$"
                      type: string
                    maxItems: 200
                    type: array
                  deny:
                    description: Operations that nothing else allows.
                    items:
                      properties:
                        cluster:
                          description: The cluster itself.
                          type: boolean
                        group:
                          description: A group.
                          maxLength: 249
                          pattern: "^(\\*|[^* ][^*]*\\*?)$"
                          type: string
                        host:
                          description: Only from this address.
                          maxLength: 45
                          type: string
                        operations:
                          description: By Kafka's names.
                          items:
                            enum:
                            - All
                            - Read
                            - Write
                            - Create
                            - Delete
                            - Alter
                            - Describe
                            - ClusterAction
                            - DescribeConfigs
                            - AlterConfigs
                            - IdempotentWrite
                            type: string
                          maxItems: 11
                          minItems: 1
                          type: array
                        topic:
                          description: A topic.
                          maxLength: 249
                          pattern: "^(\\*|[^* ][^*]*\\*?)$"
                          type: string
                        transactionalId:
                          description: A transactional id.
                          maxLength: 249
                          pattern: "^(\\*|[^* ][^*]*\\*?)$"
                          type: string
                      required:
                      - operations
                      type: object
                    maxItems: 200
                    type: array
                  groups:
                    description: Groups that it may join.
                    items:
                      maxLength: 249
                      pattern: "^(\\*|[^* ][^*]*\\*?)$"
                      type: string
                    maxItems: 200
                    type: array
                  produce:
                    description: Topics that it may write to and create.
                    items:
                      maxLength: 249
                      pattern: "^(\\*|[^* ][^*]*\\*?)$"
                      type: string
                    maxItems: 200
                    type: array
                  transactionalIds:
                    description: Transactional ids that it may use.
                    items:
                      maxLength: 249
                      pattern: "^(\\*|[^* ][^*]*\\*?)$"
                      type: string
                    maxItems: 200
                    type: array
                type: object
              secretName:
                description: "The Secret to make; the User's name when not given."
                maxLength: 253
                pattern: "^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$"
                type: string
              username:
                description: "Its name in the cluster, where that is not the resource's. Only in the Cluster's namespace."
                maxLength: 255
                pattern: "^[!-~][ -~]*$"
                type: string
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: "spec: username cannot be changed; make another User"
              rule: "has(self.username) == has(oldSelf.username) && (!has(self.username) || self.username == oldSelf.username)"
            - message: "spec: secretName cannot be changed; make another User"
              rule: "has(self.secretName) == has(oldSelf.secretName) && (!has(self.secretName) || self.secretName == oldSelf.secretName)"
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
              certificatesExpire:
                description: When the certificate in the Secret ends.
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
              formerPasswordExpires:
                description: Until when the password before counts.
                type: string
              message:
                description: "What matters most, in one line."
                maxLength: 32768
                type: string
              observedGeneration:
                description: Of which spec it speaks.
                format: int64
                type: integer
              secret:
                description: What the application mounts.
                type: string
              username:
                description: As brokers know it.
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
