# Made by `moldau-operator crd` from operator/types: do not change it here.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: "Prune=false,Delete=false"
    kustomize.toolkit.fluxcd.io/prune: disabled
  labels:
    app.kubernetes.io/name: moldau
  name: topics.moldau.dev
spec:
  group: moldau.dev
  names:
    categories:
    - moldau
    kind: Topic
    listKind: TopicList
    plural: topics
    shortNames:
    - mt
    singular: topic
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
    - description: How many there are.
      jsonPath: ".status.partitions"
      name: Partitions
      type: integer
    - description: Of each partition.
      jsonPath: ".status.replicationFactor"
      name: Replicas
      type: integer
    - description: Its name in the cluster.
      jsonPath: ".status.topicName"
      name: Topic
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
        description: A topic of a Moldau cluster.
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
              clusterRef:
                description: "The Cluster, in the same namespace. Cannot be changed."
                properties:
                  name:
                    description: Its name.
                    maxLength: 253
                    minLength: 1
                    type: string
                required:
                - name
                type: object
                x-kubernetes-validations:
                - message: "spec.clusterRef: cannot be changed"
                  rule: "self.name == oldSelf.name"
              config:
                additionalProperties:
                  x-kubernetes-preserve-unknown-fields: true
                description: "The topic's configs, by Kafka's names. Those that are not named here are left as they are."
                maxProperties: 100
                type: object
              deletionPolicy:
                default: Retain
                description: "Retain leaves the topic and its records when the resource is deleted; Delete deletes them."
                enum:
                - Retain
                - Delete
                type: string
              partitions:
                description: "How many; the cluster's default when not given. May grow, never fall."
                format: int32
                maximum: 10000
                minimum: 1
                type: integer
              replicationFactor:
                description: "Replicas of each partition; the cluster's default when not given."
                format: int32
                maximum: 100
                minimum: 1
                type: integer
              topicName:
                description: "The topic's name in the cluster, where it is not the resource's own. Cannot be changed."
                maxLength: 249
                pattern: "^[a-zA-Z0-9._-]+$"
                type: string
            required:
            - clusterRef
            type: object
            x-kubernetes-validations:
            - message: "spec.topicName: cannot be changed; make another Topic"
              rule: "has(self.topicName) == has(oldSelf.topicName) && (!has(self.topicName) || self.topicName == oldSelf.topicName)"
            - message: "spec.partitions: cannot be lowered, records would be lost"
              rule: "!has(self.partitions) || !has(oldSelf.partitions) || self.partitions >= oldSelf.partitions"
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
              configKeys:
                description: "Configs that the operator has set, and will reset when they leave the spec."
                items:
                  type: string
                type: array
                x-kubernetes-list-type: set
              message:
                description: "What matters most, in one line."
                maxLength: 32768
                type: string
              observedGeneration:
                description: Of which spec it speaks.
                format: int64
                type: integer
              partitions:
                description: How many there are.
                format: int32
                type: integer
              replicationFactor:
                description: Replicas of each partition.
                format: int32
                type: integer
              topicId:
                description: The topic's identity in the cluster.
                type: string
              topicName:
                description: The topic's name in the cluster.
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
