# The MatrixKVBackup CRD. docs/reference/crd-backup.md is generated from this file by `npm run gen`.
# matrixkvclusters.yaml explains the length limits and the schema of quantities.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: matrixkvbackups.matrixkv.io
  annotations:
    # Without this, uninstalling the chart would delete the CRD and all its resources.
    helm.sh/resource-policy: keep
spec:
  group: matrixkv.io
  scope: Namespaced
  names:
    kind: MatrixKVBackup
    listKind: MatrixKVBackupList
    plural: matrixkvbackups
    singular: matrixkvbackup
    shortNames: [mkvbackup]
    categories: [matrixkv]
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources:
        status: {}
      additionalPrinterColumns:
        - {name: Cluster, type: string, jsonPath: .spec.cluster}
        - {name: Schedule, type: string, jsonPath: .spec.schedule}
        - {name: Keyspace, type: string, jsonPath: .spec.keyspace, priority: 1}
        - {name: Reason, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].reason'}
        - {name: Stale, type: string, jsonPath: '.status.conditions[?(@.type=="Stale")].status'}
        - {name: Last backup, type: date, jsonPath: .status.lastBackup.takenAt}
        - {name: Keys, type: integer, jsonPath: .status.lastBackup.keys}
        - {name: From, type: date, jsonPath: .status.restorable.from}
        - {name: Until, type: date, jsonPath: .status.restorable.until}
        - {name: Verified, type: string, jsonPath: '.status.conditions[?(@.type=="Verified")].reason'}
        - {name: Bytes, type: integer, jsonPath: .status.lastBackup.sizeBytes, priority: 1}
        - {name: Backup, type: string, jsonPath: .status.lastBackup.name, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: Scheduled or continuous backups of a MatrixKVCluster, or of one keyspace. Deleting it deletes no backup.
          required: [spec]
          x-kubernetes-validations:
            # The CronJob is NAME-backup, and its name may have 52 characters.
            - rule: self.metadata.name.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$') && size(self.metadata.name) <= 45
              message: 'metadata.name must have at most 45 characters from a-z, 0-9 and -'
            - rule: self.spec.cluster == oldSelf.spec.cluster || (!has(self.spec.continuous) && (!has(oldSelf.status) || !has(oldSelf.status.lastBackup)))
              fieldPath: .spec.cluster
              message: 'is immutable after the first backup, and with continuous: create another MatrixKVBackup, with its own destination'
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: What to back up, where to, and when.
              required: [cluster, destination]
              x-kubernetes-validations:
                - rule: has(self.schedule) != has(self.continuous)
                  message: 'must have either schedule or continuous'
                - rule: has(self.continuous) == has(oldSelf.continuous)
                  message: 'cannot change between schedule and continuous: create another MatrixKVBackup'
                - rule: has(self.keyspace) == has(oldSelf.keyspace) && (!has(self.keyspace) || self.keyspace == oldSelf.keyspace)
                  fieldPath: .keyspace
                  message: 'is immutable: create another MatrixKVBackup'
              properties:
                cluster:
                  type: string
                  maxLength: 40
                  description: The MatrixKVCluster to back up. Immutable after the first backup, and with continuous.
                  x-kubernetes-validations:
                    - rule: self.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$')
                      message: 'must be the name of a MatrixKVCluster in the same namespace'
                keyspace:
                  type: string
                  maxLength: 58
                  description: >-
                    The only MatrixKVKeyspace to back up. With a name, the pod uses its certificate instead of an administrator's. With
                    NAMESPACE/NAME, it may be in any namespace, and continuous backups share a pod. Immutable.
                  x-kubernetes-validations:
                    - rule: self.matches('^([a-z0-9][-a-z0-9]*/)?[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                      message: 'must be the name of a MatrixKVKeyspace in the same namespace, or NAMESPACE/NAME'
                continuous:
                  type: object
                  description: Saves every change of the keyspace, or of all keyspaces, for a restore to any moment. It covers neither native keys nor the users of the cluster. Use it instead of schedule.
                  properties:
                    fullEvery:
                      type: string
                      maxLength: 16
                      default: 24h
                      description: How often each keyspace gets a full backup.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+(s|m|h))+$') && duration(self) >= duration('1m')
                          message: 'must be a duration of at least 1m, such as 6h'
                destination:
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
                encryptionKey:
                  type: object
                  required: [secretName]
                  description: Encrypts the backups. Keep a copy of the key outside Kubernetes, because a restore needs it.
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
                schedule:
                  type: string
                  maxLength: 128
                  description: When backups start, in the cron syntax of a CronJob, such as "0 3 * * *" or "@hourly".
                  x-kubernetes-validations:
                    - rule: self.matches('^(@(hourly|daily|midnight|weekly|monthly|yearly|annually)|([^ ]*[^ ,] ){4}[^ ]*[^ ,])$')
                      message: 'must be five fields with single spaces, such as "0 3 * * *", or @hourly, @daily, @weekly, @monthly or @yearly'
                    - rule: >-
                        size(self.split(' ')) != 5 || self.split(' ')[0]
                        .matches('(?i)^(([*]|([0-5]?[0-9])(-([0-5]?[0-9]))?)(/[1-9][0-9]?)?(,|$))+$')
                      message: 'must have a minute from 0 to 59 in field 1, or *, a range, a list or a step'
                    - rule: >-
                        size(self.split(' ')) != 5 || self.split(' ')[1]
                        .matches('(?i)^(([*]|([01]?[0-9]|2[0-3])(-([01]?[0-9]|2[0-3]))?)(/[1-9][0-9]?)?(,|$))+$')
                      message: 'must have an hour from 0 to 23 in field 2, or *, a range, a list or a step'
                    - rule: >-
                        size(self.split(' ')) != 5 || self.split(' ')[2]
                        .matches('(?i)^(([*]|(0?[1-9]|[12][0-9]|3[01])(-(0?[1-9]|[12][0-9]|3[01]))?)(/[1-9][0-9]?)?(,|$))+$')
                      message: 'must have a day of the month from 1 to 31 in field 3, or *, a range, a list or a step'
                    - rule: >-
                        size(self.split(' ')) != 5 || self.split(' ')[3]
                        .matches('(?i)^(([*]|(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)(-(0?[1-9]|1[0-2]|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec))?)(/[1-9][0-9]?)?(,|$))+$')
                      message: 'must have a month from 1 to 12 or JAN to DEC in field 4, or *, a range, a list or a step'
                    - rule: >-
                        size(self.split(' ')) != 5 || self.split(' ')[4]
                        .matches('(?i)^(([*]|([0-6]|sun|mon|tue|wed|thu|fri|sat)(-([0-6]|sun|mon|tue|wed|thu|fri|sat))?)(/[1-9][0-9]?)?(,|$))+$')
                      message: 'must have a day of the week from 0 to 6 or SUN to SAT in field 5, or *, a range, a list or a step'
                timeZone:
                  type: string
                  maxLength: 64
                  default: UTC
                  description: The time zone of the schedule.
                  x-kubernetes-validations:
                    # The conversion fails for a zone that the API server does not know.
                    - rule: self.matches('^[A-Z][-+_/A-Za-z0-9]*$') && self != 'Local' && timestamp('2026-01-01T00:00:00Z').getHours(self) >= 0
                      message: 'must be a name from the tz database, such as Europe/Berlin'
                suspend: {type: boolean, default: false, description: 'Starts no more scheduled backups, but lets a running one finish. Stops a continuous backup.'}
                keep:
                  type: integer
                  minimum: 1
                  maximum: 100000
                  default: 7
                  description: The number of backups to keep. Each successful run deletes the older ones of this resource. A continuous backup keeps a window of keep times fullEvery.
                rate:
                  type: string
                  maxLength: 16
                  description: The most bytes to read per second, such as 50MB, or unlimited. Defaults to 50MB.
                  x-kubernetes-validations:
                    - rule: self.matches('^(unlimited|[1-9][0-9]{0,5}[MG]i?B|[1-9][0-9]{1,5}Ki?B)$')
                      message: 'must be a size such as 50MB or 64MiB, or unlimited'
                timeout:
                  type: string
                  maxLength: 16
                  default: 6h
                  description: How long a scheduled run may take, including its retries. A run that hangs blocks later ones for this long.
                  x-kubernetes-validations:
                    - rule: self.matches('^([0-9]+(s|m|h))+$') && duration(self) >= duration('1s')
                      message: 'must be a duration such as 30m or 6h'
                verifyEvery:
                  type: string
                  maxLength: 16
                  default: 24h
                  description: How often a Job downloads and checks everything that the destination can restore. 0s turns that off.
                  x-kubernetes-validations:
                    - rule: self.matches('^([0-9]+(s|m|h))+$') && (duration(self) == duration('0s') || duration(self) >= duration('1m'))
                      message: 'must be 0s, or a duration of at least 1m, such as 168h'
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
                lastBackup:
                  type: object
                  description: The most recent successful backup. A continuous backup has none.
                  properties:
                    job: {type: string, maxLength: 253, description: The name of the Job.}
                    completedAt: {type: string, format: date-time, description: When the Job completed.}
                    name: {type: string, maxLength: 4096, description: 'The name of the backup. Like the next fields, it is absent if the pod was deleted before the operator saw it.'}
                    takenAt: {type: string, format: date-time, description: The moment whose data the backup holds.}
                    oldestTakenAt: {type: string, format: date-time, description: The moment of the oldest complete backup that the schedule kept.}
                    keys: {type: integer, format: int64, description: The number of keys.}
                    sizeBytes: {type: integer, format: int64, description: The size of the backup.}
                    incomplete: {type: boolean, description: The backup lacks native keys or keyspaces that could not be read.}
                    missingKeyspaces: {type: array, maxItems: 10, items: {type: string, maxLength: 253}, description: The first ten missing keyspaces.}
                    missingKeyspaceCount: {type: integer, format: int64, description: The number of missing keyspaces.}
                lastFailure:
                  type: object
                  description: The most recent failure. It stays after a later success. A continuous backup has none.
                  properties:
                    job: {type: string, maxLength: 253, description: The name of the Job.}
                    time: {type: string, format: date-time, description: When it failed.}
                    reason: {type: string, maxLength: 1024, description: 'CommandFailed, PodFailed, PodNotStarted, or the reason of the Job, such as DeadlineExceeded.'}
                    message: {type: string, maxLength: 32768, description: The cause.}
                location: {type: string, maxLength: 2048, description: The destination that restorable and lastVerification describe.}
                restorable:
                  type: object
                  description: The period that the backups cover. With several keyspaces, from is the oldest moment of any, and the other fields apply to all that are not behind.
                  properties:
                    from: {type: string, format: date-time, description: The oldest moment that can be restored.}
                    gaplessFrom: {type: string, format: date-time, description: 'With a continuous backup, every moment from this one to until can be restored.'}
                    until: {type: string, format: date-time, description: The newest moment that is known to be saved.}
                lastVerification:
                  type: object
                  description: The most recent verification that reached a result.
                  properties:
                    completedAt: {type: string, format: date-time, description: When its Job ended.}
                    backups: {type: integer, format: int64, description: The number of backups that it verified.}
                    keyspaces: {type: integer, format: int64, description: The number of keyspaces that it verified.}
                    damage: {type: string, maxLength: 32768, description: The first problem. Absent if the destination is intact.}
                    damagedKeyspaces: {type: array, maxItems: 10, items: {type: string, maxLength: 253}, description: The first ten damaged keyspaces.}
                    damagedKeyspaceCount: {type: integer, format: int64, description: The number of damaged keyspaces. Absent if the damage may concern any.}
                nextVerificationAt: {type: string, format: date-time, description: When the next verification is due.}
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
                      type: {type: string, maxLength: 316, description: 'Ready, Stale, Verified, Stalled after a failure, Incomplete while some data is not saved, PruningPaused, or Orphaned after the deletion of its MatrixKVKeyspace.'}
                      status: {type: string, enum: ['True', 'False', Unknown], description: Whether the condition holds.}
                      observedGeneration: {type: integer, format: int64, minimum: 0, description: The metadata.generation that the condition describes.}
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      reason: {type: string, minLength: 1, maxLength: 1024, description: 'A stable identifier of the cause, for scripts and alerts.'}
                      message: {type: string, maxLength: 32768, description: A human-readable explanation. Its wording may change.}
