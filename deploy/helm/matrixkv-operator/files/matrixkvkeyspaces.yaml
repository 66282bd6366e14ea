# The MatrixKVKeyspace CRD. docs/reference/crd-keyspace.md is generated from this file by `npm run gen`.
# matrixkvclusters.yaml explains the length limits.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: matrixkvkeyspaces.matrixkv.io
  annotations:
    # Without this, uninstalling the chart would delete the CRD and all its resources.
    helm.sh/resource-policy: keep
spec:
  group: matrixkv.io
  scope: Namespaced
  names:
    kind: MatrixKVKeyspace
    listKind: MatrixKVKeyspaceList
    plural: matrixkvkeyspaces
    singular: matrixkvkeyspace
    shortNames: [mkvkeyspace]
    categories: [matrixkv]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.cluster}
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: State, type: string, jsonPath: .status.state}
        - {name: Size, type: string, jsonPath: .status.usage.size}
        - {name: Quota, type: string, jsonPath: .status.usage.quota}
        - {name: Keys, type: integer, jsonPath: .status.usage.keys, priority: 1}
        - {name: Requests/s, type: integer, jsonPath: .status.usage.requestsPerSecond, priority: 1}
        - {name: Backup, type: string, jsonPath: '.status.conditions[?(@.type=="BackedUp")].reason'}
        - {name: Saved, type: date, jsonPath: .status.restorable.until}
        - {name: Oldest, type: date, jsonPath: .status.restorable.from, priority: 1}
        - {name: Protected, type: string, jsonPath: '.status.conditions[?(@.type=="Protected")].status', priority: 1}
        - {name: Moving, type: string, jsonPath: '.status.conditions[?(@.type=="Moving")].reason'}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A keyspace, with an address and a Secret for etcd clients. By default, deleting it deletes no data.
          required: [spec]
          x-kubernetes-validations:
            # The Service is NAME-etcd, and its name may have 63 characters.
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$') && size(self.metadata.name) <= 58
              message: 'metadata.name must start with a letter, and have at most 58 characters from a-z, 0-9 and -'
            - rule: >-
                self.spec.cluster == oldSelf.spec.cluster || !has(oldSelf.status) || !has(oldSelf.status.conditions)
                || has(oldSelf.status.cluster) || oldSelf.status.conditions.exists(c, c.reason in ['ClusterNotFound', 'ClusterVersionTooLow'])
              fieldPath: .spec.cluster
              message: 'is immutable, because only a keyspace in the namespace of its cluster can move, once status.cluster names that cluster'
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: The cluster and the settings of the keyspace.
              required: [cluster]
              properties:
                cluster:
                  type: string
                  maxLength: 104
                  description: >-
                    The MatrixKVCluster that stores the keyspace: its name, or NAMESPACE/NAME if it is in another namespace and lists this
                    one in allowedNamespaces. A change moves the keyspace to another cluster of its own namespace. A cluster of another
                    namespace is immutable, unless the reason of Ready is ClusterNotFound or ClusterVersionTooLow.
                  x-kubernetes-validations:
                    - rule: self.matches('^([a-z0-9][-a-z0-9]{0,62}/)?[a-z]([-a-z0-9]{0,38}[a-z0-9])?$')
                      message: 'must be the name of a MatrixKVCluster in the same namespace, or NAMESPACE/NAME'
                quota:
                  x-kubernetes-int-or-string: true
                  maxLength: 32
                  description: The limit on the keys and values of all stored revisions. If omitted, a new keyspace gets 2Gi, and an existing one keeps its quota.
                  x-kubernetes-validations:
                    - rule: >-
                        isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('64Ki'))
                        && !quantity(string(self)).isGreaterThan(quantity('8Gi'))
                      message: 'must be a size from 64Ki to 8Gi, such as 512Mi'
                retention:
                  type: string
                  maxLength: 16
                  description: Older revisions are compacted, and 0s leaves compaction to the clients. If omitted, a new keyspace gets 1h, and an existing one keeps its retention.
                  x-kubernetes-validations:
                    - rule: self.matches('^([0-9]+(s|m|h))+$') && duration(self) >= duration('0s')
                      message: 'must be a duration such as 0s, 30m or 24h'
                maxRequestBytes:
                  x-kubernetes-int-or-string: true
                  maxLength: 32
                  description: The limit on the size of a request, like --max-request-bytes of etcd. If omitted, a new keyspace gets 1.5Mi, and an existing one keeps its limit.
                  x-kubernetes-validations:
                    - rule: >-
                        isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('1536Ki'))
                        && !quantity(string(self)).isGreaterThan(quantity('10Mi'))
                      message: 'must be a size from 1.5Mi to 10Mi, such as 4Mi'
                maxTxnOps:
                  type: integer
                  minimum: 128
                  maximum: 1024
                  description: The limit on the operations of a transaction, like --max-txn-ops of etcd. If omitted, a new keyspace gets 128, and an existing one keeps its limit.
                clientAuthority:
                  type: boolean
                  description: >-
                    Publishes a certificate authority of this keyspace only, with its key, in the Secret NAME-etcd-ca, and enables
                    etcd's authentication. Kamaji needs it. Turning it off revokes the authority. The cluster must require TLS.
                reclaimPolicy:
                  type: string
                  enum: [Retain, Delete]
                  default: Retain
                  description: What deleting this resource does to its keyspace. Retain keeps the data and ends all logins. Delete deletes the keyspace.
                adoptExisting:
                  type: boolean
                  description: >-
                    Adopts a keyspace that already has data. Unless it was migrated, this erases its etcd passwords and client authorities.
                    It has no effect in a cluster of another namespace, whose administrator decides.
            status:
              type: object
              # Without it, kstatus takes a resource that the operator has not seen for ready.
              default: {observedGeneration: -1}
              description: The observed state, written by the operator.
              properties:
                observedGeneration: {type: integer, format: int64, description: The metadata.generation that this status describes. It is -1 until the operator has seen the resource.}
                state: {type: string, description: 'The state that mkv and the console show, such as Available, Full or ReadOnly, or else the reason of Ready.'}
                usage:
                  type: object
                  description: Approximate figures. Large changes show after about a minute, and changes of a tenth within five. For exact ones, use the metrics.
                  required: [size, quota, keys, requestsPerSecond, observedAt]
                  properties:
                    size: {type: string, description: 'What counts against the quota, such as 12Mi.'}
                    quota: {type: string, description: The quota in effect.}
                    keys: {type: integer, format: int64, description: The number of keys.}
                    requestsPerSecond: {type: integer, format: int64, description: The request rate over a few seconds.}
                    observedAt: {type: string, format: date-time, description: When the figures were last rewritten.}
                cluster: {type: string, description: 'The cluster that has the keyspace, if it is in this namespace. It differs from spec.cluster until a move has switched.'}
                movingTo: {type: string, description: The cluster to which the keyspace is moving.}
                movingFrom: {type: string, description: 'The cluster from which the keyspace has moved, until its copy there is deleted.'}
                restorable:
                  type: object
                  description: The period that the backups of the keyspace cover. It is refreshed every five minutes, and absent if no backup is known to hold the keyspace.
                  properties:
                    from: {type: string, format: date-time, description: The oldest moment that can be restored.}
                    gaplessFrom: {type: string, format: date-time, description: 'With a continuous backup, every moment from this one to until can be restored.'}
                    until: {type: string, format: date-time, description: The newest moment that is known to be saved.}
                conditions:
                  type: array
                  maxItems: 16
                  description: The conditions of the resource.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316, description: 'Ready, Full, BackedUp, Protected or Moving.'}
                      status: {type: string, enum: ['True', 'False', Unknown], description: Whether the condition holds.}
                      observedGeneration: {type: integer, format: int64, minimum: 0, description: The metadata.generation that the condition describes.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      reason: {type: string, minLength: 1, maxLength: 1024, description: 'A stable identifier of the cause, for scripts and alerts.'}
                      message: {type: string, maxLength: 32768, description: A human-readable explanation. Its wording may change.}
