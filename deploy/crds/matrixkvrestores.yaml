# The MatrixKVRestore CRD. docs/reference/crd-backup.md is generated from this file by `npm run gen`.
# matrixkvclusters.yaml explains the length limits and the schema of quantities.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: matrixkvrestores.matrixkv.io
  annotations:
    # Without this, uninstalling the chart would delete the CRD and all its resources.
    helm.sh/resource-policy: keep
spec:
  group: matrixkv.io
  scope: Namespaced
  names:
    kind: MatrixKVRestore
    listKind: MatrixKVRestoreList
    plural: matrixkvrestores
    singular: matrixkvrestore
    shortNames: [mkvrestore]
    categories: [matrixkv]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.cluster}
        - {name: Keyspace, type: string, jsonPath: .spec.keyspace, priority: 1}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Complete")].reason'}
        - {name: Backup, type: string, jsonPath: .status.restored.name}
        - {name: Keys, type: integer, jsonPath: .status.restored.keys}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: One restore of a backup into a new MatrixKVCluster, or of one keyspace into a running one. Deleting it deletes no data.
          required: [spec]
          x-kubernetes-validations:
            # The Job is NAME-restore, and its name may have 63 characters.
            - rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$') && size(self.metadata.name) <= 55
              message: 'metadata.name must have at most 55 characters from a-z, 0-9 and -'
            - rule: self.spec == oldSelf.spec || !has(oldSelf.status) || !has(oldSelf.status.phase) || oldSelf.status.phase != 'Completed'
              fieldPath: .spec
              message: 'is immutable once the restore has completed: to restore again, create a new MatrixKVRestore'
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: What to restore, and into which cluster. A change replaces the Job, also after a failure. Immutable once the restore has completed.
              required: [cluster, source]
              x-kubernetes-validations:
                - rule: has(self.keyspace) || !(has(self.__as__) || has(self.replace) || (has(self.at) && self.at != 'latest') || has(self.atRevision))
                  message: 'must have keyspace to use as, replace, atRevision, or at with a time'
                - rule: '!has(self.withUsers) || has(self.__as__)'
                  message: 'must have as to use withUsers'
                - rule: '!has(self.at) || !has(self.atRevision)'
                  message: 'must not have both at and atRevision'
                - rule: '!has(self.keyspace) || !(has(self.versionsAbove) || self.skipUsers)'
                  message: 'must not have versionsAbove or skipUsers with keyspace, because they apply only to a cluster'
              properties:
                cluster:
                  type: string
                  maxLength: 40
                  description: The MatrixKVCluster to fill. Without keyspace, it must never have been written to.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: 'must be the name of a MatrixKVCluster in the same namespace'
                source:
                  type: object
                  description: Where the backups are stored.
                  x-kubernetes-validations:
                    - rule: has(self.s3) != has(self.persistentVolumeClaim)
                      message: 'must have either s3 or persistentVolumeClaim'
                  properties:
                    s3:
                      type: object
                      required: [bucket]
                      description: A bucket of Amazon S3 or of a compatible store.
                      x-kubernetes-validations:
                        - rule: has(self.credentialsSecret) != has(self.serviceAccountName)
                          message: 'must have either credentialsSecret, or serviceAccountName for workload identity'
                      properties:
                        bucket:
                          type: string
                          maxLength: 63
                          description: The name of the bucket, which must exist.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9][-a-z0-9.]+[a-z0-9]$')
                              message: 'must be a bucket name such as my-backups, without s3:// or a path'
                        prefix:
                          type: string
                          maxLength: 512
                          description: The folder in the bucket, such as prod/demo.
                          x-kubernetes-validations:
                            - rule: self.matches('^[^/]+(/[^/]+)*/?$') && !self.matches('(^|/)[.][.]?(/|$)')
                              message: 'must be a relative path such as prod/demo, without . or .. segments'
                        endpoint:
                          type: string
                          maxLength: 512
                          description: The URL of a store other than Amazon S3. Requests to it use path-style addressing.
                          x-kubernetes-validations:
                            - rule: self.matches('^https?://[^@/?# ]+(/[^@?# ]*)?$')
                              message: 'must be a URL such as https://s3.example.com, without credentials or a query'
                        region: {type: string, minLength: 1, maxLength: 64, default: us-east-1, description: The region of the bucket.}
                        credentialsSecret:
                          type: string
                          maxLength: 253
                          description: A Secret with the keys AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally AWS_SESSION_TOKEN.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of an object in the same namespace'
                        serviceAccountName:
                          type: string
                          maxLength: 253
                          description: The ServiceAccount of the pod, if it gets its credentials through workload identity.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of an object in the same namespace'
                        caConfigMap:
                          type: string
                          maxLength: 253
                          description: A ConfigMap whose key ca.crt has the private authority of the endpoint.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of an object in the same namespace'
                    persistentVolumeClaim:
                      type: object
                      required: [claimName]
                      description: A volume, which should not share its storage with the cluster.
                      properties:
                        claimName:
                          type: string
                          maxLength: 253
                          description: The name of the PVC.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of an object in the same namespace'
                        path:
                          type: string
                          maxLength: 512
                          description: The directory on the volume, such as prod/demo.
                          x-kubernetes-validations:
                            - rule: self.matches('^[^/]+(/[^/]+)*/?$') && !self.matches('(^|/)[.][.]?(/|$)')
                              message: 'must be a relative path such as prod/demo, without . or .. segments'
                backup:
                  type: string
                  maxLength: 128
                  description: The name of the backup. Defaults to the one that the cluster has begun to restore, or else the newest, for a keyspace with all changes that were saved after it. Required if the location holds backups of several clusters. The restore of a keyspace prefers those of its own cluster, except with at set to latest.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9][-A-Za-z0-9._:]*$')
                      message: 'must be a name from `mkv backup list`'
                encryptionKey:
                  type: object
                  required: [secretName]
                  description: The key of an encrypted backup.
                  properties:
                    secretName:
                      type: string
                      maxLength: 253
                      description: The Secret that holds the key.
                      x-kubernetes-validations:
                        - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                          message: 'must be the name of an object in the same namespace'
                    key:
                      type: string
                      maxLength: 253
                      default: key
                      description: The entry of the Secret. It holds at least 32 random bytes, or their base64 or hex.
                      x-kubernetes-validations:
                        - rule: self.matches('^[-._a-zA-Z0-9]+$')
                          message: 'must be the name of an entry of the Secret, not its value'
                keyspace:
                  type: string
                  maxLength: 58
                  description: Restores only this keyspace of the backup, while the cluster serves. NAMESPACE/NAME stands for the keyspace of that MatrixKVKeyspace.
                  x-kubernetes-validations:
                    - rule: self.matches('^([a-z0-9][-a-z0-9]*/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: 'must be the name of a keyspace, or NAMESPACE/NAME of a MatrixKVKeyspace'
                as:
                  type: string
                  maxLength: 58
                  description: Restores the keyspace under this name instead of its own.
                  x-kubernetes-validations:
                    - rule: self.matches('^([a-z0-9][-a-z0-9]*/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: 'must be the name of a keyspace, or NAMESPACE/NAME of a MatrixKVKeyspace'
                # No default, because that would change the spec of existing resources, and replace their Jobs.
                withUsers: {type: boolean, description: 'Gives the copy of as the etcd users and passwords of the backup, including those that were deleted since.'}
                replace: {type: boolean, description: 'Replaces the content of the keyspace if it exists. Its settings, Service and certificates stay. Such a restore fails if no pod runs for 30 minutes.'}
                at:
                  type: string
                  maxLength: 40
                  description: Returns the keyspace to this time, such as "2027-01-03T12:30:00Z", or to latest. It needs a continuous backup, and a time in the future fails the restore. Without at, atRevision and backup, everything that was saved is restored. With backup, latest adds the later changes, also to the keyspaces of a whole cluster.
                  x-kubernetes-validations:
                    - rule: self.matches('^(latest|[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9]{2}:[0-9]{2}:[0-9]{2}([.][0-9]+)?(Z|[-+][0-9]{2}:[0-9]{2}))$')
                      message: 'must be a time with its zone, such as "2027-01-03T12:30:00Z", or latest'
                atRevision:
                  type: integer
                  format: int64
                  minimum: 1
                  maximum: 9007199254740991
                  description: Returns the keyspace to this revision, which is a resourceVersion of Kubernetes. It needs a continuous backup.
                versionsAbove:
                  type: integer
                  format: int64
                  minimum: 0
                  maximum: 9007199254740991
                  description: All restored keys get a version above this one. Required if the clock is behind the backup.
                skipUsers: {type: boolean, default: false, description: 'Omits the users, roles and tokens of the cluster. Each keyspace still gets its own users back.'}
                pod:
                  type: object
                  description: The resources, scheduling and metadata of the pod that runs mkv.
                  properties:
                    resources:
                      type: object
                      description: The resources of the container. If omitted, it requests 100m CPU and 256Mi of memory.
                      properties:
                        requests:
                          type: object
                          description: Resource requests by name. Each value is a quantity such as 0.5, 500m or 200Mi.
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            not: {pattern: '^\b$', minimum: 1, maximum: 0}
                            maxLength: 32
                            minimum: 0
                            pattern: '(a quantity such as 0.5, 500m or 200Mi){0}^\s*\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?\s*$'
                        limits:
                          type: object
                          description: Resource limits by name. Each value is a quantity such as 0.5, 500m or 200Mi.
                          maxProperties: 16
                          additionalProperties:
                            x-kubernetes-preserve-unknown-fields: true
                            not: {pattern: '^\b$', minimum: 1, maximum: 0}
                            maxLength: 32
                            minimum: 0
                            pattern: '(a quantity such as 0.5, 500m or 200Mi){0}^\s*\+?([0-9]+(\.[0-9]*)?|\.[0-9]+)([KMGTPE]i|[numkMGTPE]|[eE][+-]?[0-9]+)?\s*$'
                    nodeSelector:
                      type: object
                      maxProperties: 64
                      description: As in a PodSpec.
                      additionalProperties: {type: string, maxLength: 63}
                    affinity: {type: object, x-kubernetes-preserve-unknown-fields: true, description: As in a PodSpec.}
                    tolerations:
                      type: array
                      maxItems: 64
                      description: As in a PodSpec.
                      items: {type: object, x-kubernetes-preserve-unknown-fields: true}
                    priorityClassName: {type: string, maxLength: 253, description: As in a PodSpec.}
                    labels:
                      type: object
                      maxProperties: 64
                      description: Additional labels. They cannot replace those of the operator.
                      additionalProperties:
                        type: string
                        maxLength: 63
                        pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                    annotations:
                      type: object
                      maxProperties: 64
                      description: Additional annotations, such as one that disables a service mesh's sidecar.
                      additionalProperties: {type: string, maxLength: 4096}
            status:
              type: object
              # Without it, kstatus takes a resource that the operator has not seen for ready.
              default: {observedGeneration: -1}
              description: The observed state, written by the operator.
              properties:
                observedGeneration: {type: integer, format: int64, description: The metadata.generation that this status describes. It is -1 until the operator has seen the resource.}
                phase: {type: string, enum: [Pending, Running, Completed, Failed], description: 'Completed is final, and so is Failed until the spec changes.'}
                startedAt: {type: string, format: date-time, description: When the first Job was created.}
                restored:
                  type: object
                  description: The backup that was restored.
                  properties:
                    job: {type: string, maxLength: 253, description: The name of the Job.}
                    completedAt: {type: string, format: date-time, description: When the Job completed.}
                    name: {type: string, maxLength: 4096, description: 'The name of the backup. Like the next fields, it is absent if the pod was deleted before the operator saw it.'}
                    takenAt: {type: string, format: date-time, description: The moment whose data the backup holds.}
                    keys: {type: integer, format: int64, description: The number of keys.}
                    sizeBytes: {type: integer, format: int64, description: The size of the backup.}
                    revision: {type: integer, format: int64, description: The revision to which the keyspace was restored.}
                lastFailure:
                  type: object
                  description: The most recent failure. It stays after a later success.
                  properties:
                    job: {type: string, maxLength: 253, description: The name of the Job.}
                    time: {type: string, format: date-time, description: When it failed.}
                    reason: {type: string, maxLength: 1024, description: 'AlreadyRestored, CommandFailed, PodFailed, PodNotStarted, ResultLost, or the reason of the Job, such as DeadlineExceeded.'}
                    message: {type: string, maxLength: 32768, description: The cause.}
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
                      type: {type: string, maxLength: 316, description: 'Complete, Reconciling until the restore ends, Stalled after a failure, Expiring while a restore with replace waits for a pod, or Applicable once the cluster was seen unrestored.'}
                      status: {type: string, enum: ['True', 'False', Unknown], description: Whether the condition holds.}
                      observedGeneration: {type: integer, format: int64, minimum: 0, description: The metadata.generation that the condition describes.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      reason: {type: string, minLength: 1, maxLength: 1024, description: 'A stable identifier of the cause, for scripts and alerts.'}
                      message: {type: string, maxLength: 32768, description: A human-readable explanation. Its wording may change.}
