# What a MatrixKVCluster may say. `kubectl explain mkv.spec --recursive` shows it in a cluster.
#
# The API server checks everything itself, so there is no webhook that could be down. Texts and lists have
# lengths because it refuses rules whose cost it cannot bound. Defaults of whole objects are written out in
# full: a rule sees them before the defaults of their fields are filled in.
#
# No schema type takes both 0.5 and 500m, so quantities of resources have none. Their `not` holds a schema
# that no string and no number satisfies, which leaves exactly those two types. Rules cannot read such
# fields, and do not run after a type error. There, an `enum` under `anyOf` puts advice into the error
# message; other constraints keep its text from being a valid value.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: matrixkvclusters.matrixkv.io
  annotations:
    # Without it, uninstalling the chart would delete the clusters of everybody.
    helm.sh/resource-policy: keep
spec:
  group: matrixkv.io
  scope: Namespaced
  names:
    kind: MatrixKVCluster
    listKind: MatrixKVClusterList
    plural: matrixkvclusters
    singular: matrixkvcluster
    shortNames: [mkv]
    categories: [matrixkv]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
        scale:
          specReplicasPath: .spec.data.replicas
          statusReplicasPath: .status.data.replicas
          labelSelectorPath: .status.selector
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Prophet, type: integer, jsonPath: .status.prophet.readyReplicas}
        - {name: Data, type: integer, jsonPath: .status.data.readyReplicas}
        - {name: Desired, type: integer, jsonPath: .spec.data.replicas}
        - {name: Version, type: string, jsonPath: .status.version}
        - {name: Operation, type: string, jsonPath: .status.operation.type, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A MatrixKV cluster, a strongly consistent key-value store.
          required: [spec]
          x-kubernetes-validations:
            # Services are named after it, and pods and their labels add up to 23 characters.
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$') && size(self.metadata.name) <= 40
              message: 'metadata.name names Services and pods: use at most 40 of a-z, 0-9 and -, a letter first'
            - rule: "!self.metadata.name.endsWith('-peers')"
              message: 'metadata.name must not end in -peers, as the Service of another cluster may: choose another'
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              required: [version, data]
              x-kubernetes-validations:
                - rule: self.data.replicas >= self.replication
                  fieldPath: .data.replicas
                  message: 'each replica of a shard needs a data node of its own: write at least spec.replication'
              properties:
                version:
                  type: string
                  maxLength: 64
                  description: Version of MatrixKV, which is also the tag of its image. A change is rolled out.
                  anyOf:
                    - enum: ['a version with three parts, such as 0.1.0 (YAML reads 0.1 as a number)']
                    - {minimum: 1, maximum: 0}
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]+[.][0-9]+[.][0-9]+(-[0-9A-Za-z.-]+)?$')
                      message: 'is the tag of the image: write a whole version such as 0.1.0, without v'
                clusterID:
                  type: string
                  maxLength: 80
                  description: >-
                    What the disks say whose they are; made up when absent. Only for volumes that come from
                    elsewhere, or went through `mkv recover`, which prints it.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9._-]*$')
                      message: 'is not a cluster id: copy it from `mkv recover`, such as demo-1a2b3c4d'
                image:
                  type: object
                  default: {}
                  properties:
                    repository:
                      type: string
                      minLength: 1
                      maxLength: 255
                      description: Image without its tag. Default, the one that the operator was installed with.
                    pullPolicy: {type: string, enum: [Always, IfNotPresent, Never], default: IfNotPresent}
                    pullSecrets:
                      type: array
                      maxItems: 8
                      items:
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, minLength: 1, maxLength: 253}
                replication:
                  type: integer
                  enum: [1, 3, 5]
                  default: 3
                  description: Replicas of each shard. 3 outlive the loss of one node, 5 that of two.
                  x-kubernetes-validations:
                    - rule: self == oldSelf
                      message: 'is fixed when a cluster is made: write it as it was, or make a new cluster'
                prophet:
                  type: object
                  default: {replicas: 3, storage: {size: 2Gi}}
                  description: The nodes that place the shards. They hold no keys and stay small.
                  properties:
                    replicas:
                      type: integer
                      enum: [1, 3, 5]
                      default: 3
                      description: Members of Prophet. The operator adds or removes one at a time while the cluster serves.
                    storage:
                      type: object
                      default: {size: 2Gi}
                      x-kubernetes-validations:
                        - rule: >-
                            has(self.storageClassName) == has(oldSelf.storageClassName)
                            && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                          message: 'storageClassName is fixed when a cluster is made: write it as it was'
                      properties:
                        size:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          default: 2Gi
                          description: Of each volume. May grow, and shrink as long as the volume has not grown yet.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('64Mi'))
                              message: 'is not a size of at least 64Mi: write one such as 20Gi'
                        storageClassName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: Default, the StorageClass that is the default of the Kubernetes cluster.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'is not the name of a StorageClass: write one from `kubectl get storageclasses`'
                    resources:
                      type: object
                      description: As of any container. A CPU limit makes heartbeats late, so better set none.
                      properties:
                        requests:
                          type: object
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            not: {pattern: '^\b$', minimum: 1, maximum: 0}
                            maxLength: 32
                            anyOf:
                              - enum: ['a quantity that is not negative, such as 0.5, 500m or 200Mi']
                              - minimum: 0
                                pattern: '^\s*\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?\s*$'
                        limits:
                          type: object
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            not: {pattern: '^\b$', minimum: 1, maximum: 0}
                            maxLength: 32
                            anyOf:
                              - enum: ['a quantity that is not negative, such as 0.5, 500m or 200Mi']
                              - minimum: 0
                                pattern: '^\s*\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?\s*$'
                    config:
                      type: object
                      maxProperties: 64
                      description: 'Options of the node program without the dashes in front, such as shard-capacity: 64MiB.'
                      additionalProperties: {x-kubernetes-int-or-string: true, maxLength: 4096}
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$'))
                          message: 'has a name that no option has: write it without dashes in front, such as shard-capacity'
                        - rule: >-
                            !self.exists(key, key in ['name', 'data-dir', 'cluster-id', 'roles', 'listen', 'advertise', 'http',
                            'http-advertise', 'initial-prophet', 'join', 'labels', 'exit-with-parent'])
                          message: 'sets what the operator sets (name, addresses, roles, cluster-id, labels…): remove that'
                        - rule: "!('max-replicas' in self) && !('store-down-after' in self)"
                          message: 'has options with a field of their own: write spec.replication, spec.failover.downAfter'
                    template:
                      type: object
                      description: Laid over the pod template that the operator makes.
                      properties:
                        metadata:
                          type: object
                          properties:
                            labels:
                              type: object
                              additionalProperties:
                                type: string
                                maxLength: 63
                                pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                            annotations: {type: object, additionalProperties: {type: string}}
                        # A whole pod spec: its schema alone would be 400 KB. The operator reports what Kubernetes refuses.
                        spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
                data:
                  type: object
                  required: [storage]
                  description: The nodes that hold the keys.
                  properties:
                    replicas:
                      type: integer
                      minimum: 1
                      maximum: 200
                      default: 3
                      description: >-
                        One more than spec.replication is a spare, onto which shards are repaired while a node is lost.
                    storage:
                      type: object
                      required: [size]
                      x-kubernetes-validations:
                        - rule: >-
                            has(self.storageClassName) == has(oldSelf.storageClassName)
                            && (!has(self.storageClassName) || self.storageClassName == oldSelf.storageClassName)
                          message: 'storageClassName is fixed when a cluster is made: write it as it was'
                      properties:
                        size:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          description: Of each volume. May grow, and shrink as long as the volume has not grown yet.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('64Mi'))
                              message: 'is not a size of at least 64Mi: write one such as 20Gi'
                        storageClassName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: Default, the StorageClass that is the default of the Kubernetes cluster.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'is not the name of a StorageClass: write one from `kubectl get storageclasses`'
                    resources:
                      type: object
                      description: As of any container. A CPU limit makes heartbeats late, so better set none.
                      properties:
                        requests:
                          type: object
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            not: {pattern: '^\b$', minimum: 1, maximum: 0}
                            maxLength: 32
                            anyOf:
                              - enum: ['a quantity that is not negative, such as 0.5, 500m or 200Mi']
                              - minimum: 0
                                pattern: '^\s*\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?\s*$'
                        limits:
                          type: object
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            not: {pattern: '^\b$', minimum: 1, maximum: 0}
                            maxLength: 32
                            anyOf:
                              - enum: ['a quantity that is not negative, such as 0.5, 500m or 200Mi']
                              - minimum: 0
                                pattern: '^\s*\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?\s*$'
                    config:
                      type: object
                      maxProperties: 64
                      description: 'Options of the node program without the dashes in front, such as shard-capacity: 64MiB.'
                      additionalProperties: {x-kubernetes-int-or-string: true, maxLength: 4096}
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$'))
                          message: 'has a name that no option has: write it without dashes in front, such as shard-capacity'
                        - rule: >-
                            !self.exists(key, key in ['name', 'data-dir', 'cluster-id', 'roles', 'listen', 'advertise', 'http',
                            'http-advertise', 'initial-prophet', 'join', 'labels', 'exit-with-parent'])
                          message: 'sets what the operator sets (name, addresses, roles, cluster-id, labels…): remove that'
                        - rule: "!('max-replicas' in self) && !('store-down-after' in self)"
                          message: 'has options with a field of their own: write spec.replication, spec.failover.downAfter'
                    template:
                      type: object
                      description: Laid over the pod template that the operator makes.
                      properties:
                        metadata:
                          type: object
                          properties:
                            labels:
                              type: object
                              additionalProperties:
                                type: string
                                maxLength: 63
                                pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                            annotations: {type: object, additionalProperties: {type: string}}
                        # A whole pod spec: its schema alone would be 400 KB. The operator reports what Kubernetes refuses.
                        spec: {type: object, x-kubernetes-preserve-unknown-fields: true}
                failover:
                  type: object
                  default: {mode: Automatic, downAfter: 5m, replaceAfter: 15m}
                  description: What happens when a data node stays away.
                  x-kubernetes-validations:
                    - rule: duration(self.replaceAfter) >= duration(self.downAfter)
                      fieldPath: .replaceAfter
                      message: must not be shorter than downAfter, as repair by the other nodes comes first
                  properties:
                    mode:
                      type: string
                      enum: [Automatic, Manual]
                      default: Automatic
                      description: Manual never deletes a volume; a person decides.
                    downAfter:
                      type: string
                      maxLength: 16
                      default: 5m
                      description: After so long its replicas are made anew on the others.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+(s|m|h))+$') && duration(self) >= duration('10s')
                          message: 'is not a time of at least 10s: write one such as 90s, 5m or 1h30m'
                    replaceAfter:
                      type: string
                      maxLength: 16
                      default: 15m
                      description: After so long it may get a new, empty volume, if no data depends on the old one.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+(s|m|h))+$')
                          message: 'is not a time: write one such as 90s, 15m or 1h30m'
                persistentVolumeClaimRetentionPolicy:
                  type: object
                  default: {whenDeleted: Retain, whenScaled: Delete}
                  description: Whether PVCs are deleted with the cluster, and after a scale-in has drained their stores.
                  properties:
                    whenDeleted: {type: string, enum: [Retain, Delete], default: Retain}
                    whenScaled: {type: string, enum: [Retain, Delete], default: Delete}
                deletionProtection:
                  type: boolean
                  default: false
                  description: >-
                    Rejects the deletion of the cluster, its namespace and its PVCs, except a PVC annotated with
                    matrixkv.io/allow-deletion=true. Enforced by the admission policies of the Helm chart.
                suspend:
                  type: boolean
                  default: false
                  description: Stops all pods and keeps the volumes.
                paused:
                  type: boolean
                  default: false
                  description: The operator only reports, and makes no change except those that keep PVCs from being deleted.
            status:
              type: object
              properties:
                observedGeneration: {type: integer, format: int64}
                clusterID: {type: string, maxLength: 80}
                version:
                  type: string
                  maxLength: 64
                  description: What runs on every node, which during an upgrade is still the old one.
                clusterVersion:
                  type: integer
                  description: Prophet raises it once every node supports a higher one. Older nodes are then rejected.
                selector: {type: string, maxLength: 512}
                endpoints:
                  type: object
                  properties:
                    client: {type: string, maxLength: 512}
                    prophet: {type: string, maxLength: 512}
                prophet:
                  type: object
                  properties:
                    replicas: {type: integer}
                    readyReplicas: {type: integer}
                    updatedReplicas: {type: integer}
                    leader: {type: string, maxLength: 253}
                    members:
                      type: array
                      maxItems: 14
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [id, state]
                        properties:
                          id: {type: string, maxLength: 32}
                          pod: {type: string, maxLength: 253}
                          state: {type: string, enum: [Voter, Learner, Pending, Leaving]}
                          since: {type: string, format: date-time}
                          downSince: {type: string, format: date-time}
                data:
                  type: object
                  properties:
                    replicas: {type: integer}
                    readyReplicas: {type: integer}
                    updatedReplicas: {type: integer}
                stores:
                  type: array
                  maxItems: 400
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [id]
                  items:
                    type: object
                    required: [id, state]
                    properties:
                      id: {type: string, maxLength: 32}
                      pod: {type: string, maxLength: 253}
                      state: {type: string, enum: [Up, Disconnected, Down, Draining, Removed]}
                      since: {type: string, format: date-time}
                leavingPod:
                  type: string
                  maxLength: 253
                  description: Is being emptied, as fewer pods are wanted.
                volumesDeletedWithCluster:
                  type: boolean
                  description: Some PVC has an owner reference that deletes it together with the cluster.
                operation:
                  type: object
                  description: The one change that is under way; the next begins when it is done.
                  properties:
                    type: {type: string, maxLength: 32}
                    pod: {type: string, maxLength: 253}
                    step: {type: string, maxLength: 64}
                    startedAt: {type: string, format: date-time}
                conditions:
                  type: array
                  maxItems: 16
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316}
                      status: {type: string, enum: ['True', 'False', Unknown]}
                      observedGeneration: {type: integer, format: int64, minimum: 0}
                      lastTransitionTime: {type: string, format: date-time}
                      reason: {type: string, minLength: 1, maxLength: 1024, pattern: '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$'}
                      message: {type: string, maxLength: 32768}
