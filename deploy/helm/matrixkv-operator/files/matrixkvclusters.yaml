# The MatrixKVCluster CRD. docs/reference/crd.md is generated from this file by `npm run gen`.
#
# The API server does all validation, so there is no webhook that could be unavailable. Strings and lists have
# maximum lengths because the API server rejects CEL rules whose cost it cannot bound. Object defaults are
# written out in full, because a rule sees them before the defaults of their fields are applied.
#
# No schema type accepts both 0.5 and 500m, so resource quantities have no type. Their `not` holds a schema
# that no string and no number satisfies, which leaves exactly those two types. CEL rules cannot read such
# fields, so the hint for the error message is a group in the pattern that is repeated zero times.
#
# CEL rules do not run after a type error either. For `version`, an `enum` under `anyOf` adds the hint, and
# the CEL rule keeps the hint from being a valid value.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: matrixkvclusters.matrixkv.io
  annotations:
    # Without this, uninstalling the chart would delete the CRD and with it every cluster.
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
        - {name: Protected, type: string, jsonPath: '.status.conditions[?(@.type=="Protected")].status'}
        - {name: TLS, type: string, jsonPath: .status.tls.mode, priority: 1}
        - {name: Operation, type: string, jsonPath: .status.operation.type, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          type: object
          description: A MatrixKV cluster, a strongly consistent key-value store.
          required: [spec]
          x-kubernetes-validations:
            # Services are named after the cluster, and pod names and labels append up to 23 characters.
            - rule: self.metadata.name.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$') && size(self.metadata.name) <= 40
              message: 'metadata.name must start with a letter, end with a letter or digit, and have at most 40 characters from a-z, 0-9 and -'
            - rule: "!self.metadata.name.endsWith('-peers')"
              message: 'metadata.name must not end in -peers, which could collide with the peer Service of another cluster'
            # Clients in other namespaces dial the cluster's Service, and such a name would select a keyspace.
            - rule: "!self.metadata.name.endsWith('-etcd') || !has(self.spec.allowedNamespaces) || size(self.spec.allowedNamespaces) == 0"
              fieldPath: .spec.allowedNamespaces
              message: 'needs a cluster whose name does not end in -etcd'
            # The status has neither version until the cluster has bootstrapped.
            - rule: >-
                self.spec.replication == oldSelf.spec.replication || !has(oldSelf.status)
                || !(has(oldSelf.status.clusterVersion) || has(oldSelf.status.version))
              fieldPath: .spec.replication
              message: 'is immutable once the cluster has bootstrapped: restore the previous value, or create a new cluster and restore a backup into it'
            - rule: >-
                !has(self.spec.awaitRestore) || !self.spec.awaitRestore || (has(oldSelf.spec.awaitRestore) && oldSelf.spec.awaitRestore)
                || !has(oldSelf.status) || !(has(oldSelf.status.clusterVersion) || has(oldSelf.status.version))
                || (has(oldSelf.status.conditions) && oldSelf.status.conditions.exists(c, c.type == 'Restored' && c.reason == 'Empty'))
              fieldPath: .spec.awaitRestore
              message: 'can be turned on only until the first write, because a restore needs an empty cluster: create a new cluster'
            # A cluster that serves has the right ID, and another one would cut the operator off from its nodes.
            - rule: >-
                !has(self.spec.clusterID) || (has(oldSelf.spec.clusterID) && self.spec.clusterID == oldSelf.spec.clusterID)
                || !has(oldSelf.status) || !has(oldSelf.status.clusterID) || self.spec.clusterID == oldSelf.status.clusterID
                || oldSelf.spec.suspend || !has(oldSelf.status.conditions)
                || !oldSelf.status.conditions.exists(c, c.type == 'Available' && c.status == 'True')
              fieldPath: .spec.clusterID
              message: 'must equal status.clusterID while the cluster is available: to use volumes with another ID, first set spec.suspend'
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata: {type: object}
            spec:
              type: object
              description: The desired state of the cluster.
              required: [version, data]
              x-kubernetes-validations:
                - rule: self.data.replicas >= self.replication
                  fieldPath: .data.replicas
                  message: 'must be at least spec.replication, because each replica of a shard needs its own data node'
                - rule: "!has(self.allowedNamespaces) || size(self.allowedNamespaces) == 0 || !has(self.tls) || self.tls.mode == 'Require'"
                  fieldPath: .allowedNamespaces
                  message: 'needs the TLS mode Require, because no other cluster isolates its keyspaces'
              properties:
                version:
                  type: string
                  maxLength: 64
                  description: The MatrixKV version, which is also the image tag. A change starts a rolling upgrade.
                  anyOf:
                    - enum: ['a version with three parts, such as 0.1.0 (YAML reads 0.1 as a number)']
                    - {minimum: 1, maximum: 0}
                  x-kubernetes-validations:
                    - rule: self.matches('^[0-9]+[.][0-9]+[.][0-9]+(-[0-9A-Za-z.-]+)?$')
                      message: 'must be a full version such as 0.1.0, without a leading v'
                clusterID:
                  type: string
                  maxLength: 80
                  description: >-
                    The cluster ID that is stored on the volumes. The operator generates one by default. Set it only for
                    volumes from another cluster, or after `mkv recover`, which prints the new ID.
                  x-kubernetes-validations:
                    - rule: self.matches('^[A-Za-z0-9][A-Za-z0-9._-]*$')
                      message: 'must be a cluster ID such as demo-1a2b3c4d: copy it from `mkv recover`'
                image:
                  type: object
                  default: {}
                  description: The container image of the nodes.
                  properties:
                    repository:
                      type: string
                      minLength: 1
                      maxLength: 255
                      description: The image name without a tag. Defaults to the repository that the operator was installed with.
                    pullPolicy:
                      type: string
                      enum: [Always, IfNotPresent, Never]
                      default: IfNotPresent
                      description: The imagePullPolicy of the node container.
                    pullSecrets:
                      type: array
                      maxItems: 8
                      description: Secrets for pulling the image, in the namespace of the cluster.
                      items:
                        type: object
                        required: [name]
                        properties:
                          name: {type: string, minLength: 1, maxLength: 253, description: The name of the Secret.}
                replication:
                  type: integer
                  enum: [1, 3, 5]
                  default: 3
                  description: Replicas per shard. 3 tolerates the loss of one node, and 5 the loss of two. Immutable once the cluster has bootstrapped.
                prophet:
                  type: object
                  default: {replicas: 3, storage: {size: 2Gi}}
                  description: The Prophet nodes, which place the shards. They store no user data and need few resources.
                  properties:
                    replicas:
                      type: integer
                      enum: [1, 3, 5]
                      default: 3
                      description: The number of Prophet members. The operator adds or removes one at a time, without downtime.
                    storage:
                      type: object
                      default: {size: 2Gi}
                      description: The volume of each pod.
                      properties:
                        size:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          default: 2Gi
                          description: The size of each volume, at least 64Mi. A larger size expands the volumes. With a smaller size, or storage that cannot expand, the operator replaces them one at a time.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('64Mi'))
                              message: 'must be a size of at least 64Mi, such as 20Gi'
                        storageClassName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: The StorageClass of the volumes. If omitted, new volumes get the default class. After a change, the operator replaces the volumes one at a time.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of a StorageClass: see `kubectl get storageclasses`'
                    resources:
                      type: object
                      description: >-
                        The resources of the node container. If omitted, it requests 100m CPU and 256Mi of memory. Avoid a
                        CPU limit, because throttling delays heartbeats.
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
                    config:
                      type: object
                      maxProperties: 64
                      description: 'Node options without the leading dashes, such as shard-capacity: 64MiB.'
                      additionalProperties: {x-kubernetes-int-or-string: true, maxLength: 4096}
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$'))
                          message: 'keys must be option names without the leading dashes, such as shard-capacity'
                        - rule: >-
                            !self.exists(key, key in ['name', 'data-dir', 'cluster-id', 'roles', 'listen', 'advertise', 'http',
                            'http-advertise', 'initial-prophet', 'join', 'labels', 'exit-with-parent'])
                          message: 'must not contain options that the operator sets, such as name, roles, cluster-id, labels or an address'
                        - rule: "!('max-replicas' in self) && !('store-down-after' in self)"
                          message: 'must not contain max-replicas or store-down-after: use spec.replication and spec.failover.downAfter'
                        - rule: >-
                            !self.exists(key, key in ['tls', 'tls-dir', 'auth', 'service-account-keys',
                            'service-account-issuer', 'service-account-audience'])
                          message: 'must not contain tls, tls-dir, auth or a service-account option: use spec.tls'
                        - rule: "!('await-restore' in self)"
                          message: 'must not contain await-restore: use spec.awaitRestore'
                    template:
                      type: object
                      description: >-
                        Merged into the generated pod template like a strategic merge patch. The name of the MatrixKV container
                        is node. The operator rejects a template that removes something that the node needs.
                      properties:
                        metadata:
                          type: object
                          description: Additional pod metadata.
                          properties:
                            labels:
                              type: object
                              description: Additional pod labels.
                              additionalProperties:
                                type: string
                                maxLength: 63
                                pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                            annotations:
                              type: object
                              description: Additional pod annotations.
                              additionalProperties: {type: string}
                        # The PodSpec schema would take 400 KB. The operator reports the errors that Kubernetes returns.
                        spec:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          description: Any PodSpec fields, such as affinity, tolerations, priorityClassName or sidecars.
                data:
                  type: object
                  required: [storage]
                  description: The data nodes, which store the keys and values.
                  properties:
                    replicas:
                      type: integer
                      minimum: 1
                      maximum: 200
                      default: 3
                      description: >-
                        The number of data nodes. Use at least one more than spec.replication, so that the shards of a
                        lost node can be re-replicated. A node is drained before it is removed.
                    storage:
                      type: object
                      required: [size]
                      description: The volume of each pod.
                      properties:
                        size:
                          x-kubernetes-int-or-string: true
                          maxLength: 32
                          description: The size of each volume, at least 64Mi. A larger size expands the volumes. With a smaller size, or storage that cannot expand, the operator replaces them one at a time.
                          x-kubernetes-validations:
                            - rule: isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('64Mi'))
                              message: 'must be a size of at least 64Mi, such as 20Gi'
                        storageClassName:
                          type: string
                          minLength: 1
                          maxLength: 253
                          description: The StorageClass of the volumes. If omitted, new volumes get the default class. After a change, the operator replaces the volumes one at a time.
                          x-kubernetes-validations:
                            - rule: self.matches('^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                              message: 'must be the name of a StorageClass: see `kubectl get storageclasses`'
                    resources:
                      type: object
                      description: >-
                        The resources of the node container. If omitted, it requests 100m CPU and 256Mi of memory, which
                        suits only an evaluation. For production, set the memory request and limit to at least 1Gi. Avoid a
                        CPU limit, because throttling delays heartbeats.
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
                    config:
                      type: object
                      maxProperties: 64
                      description: 'Node options without the leading dashes, such as shard-capacity: 64MiB.'
                      additionalProperties: {x-kubernetes-int-or-string: true, maxLength: 4096}
                      x-kubernetes-validations:
                        - rule: self.all(key, key.matches('^[a-z]([-a-z0-9]*[a-z0-9])?$'))
                          message: 'keys must be option names without the leading dashes, such as shard-capacity'
                        - rule: >-
                            !self.exists(key, key in ['name', 'data-dir', 'cluster-id', 'roles', 'listen', 'advertise', 'http',
                            'http-advertise', 'initial-prophet', 'join', 'labels', 'exit-with-parent'])
                          message: 'must not contain options that the operator sets, such as name, roles, cluster-id, labels or an address'
                        - rule: "!('max-replicas' in self) && !('store-down-after' in self)"
                          message: 'must not contain max-replicas or store-down-after: use spec.replication and spec.failover.downAfter'
                        - rule: >-
                            !self.exists(key, key in ['tls', 'tls-dir', 'auth', 'service-account-keys',
                            'service-account-issuer', 'service-account-audience'])
                          message: 'must not contain tls, tls-dir, auth or a service-account option: use spec.tls'
                        - rule: "!('await-restore' in self)"
                          message: 'must not contain await-restore: use spec.awaitRestore'
                    template:
                      type: object
                      description: >-
                        Merged into the generated pod template like a strategic merge patch. The name of the MatrixKV container
                        is node. The operator rejects a template that removes something that the node needs.
                      properties:
                        metadata:
                          type: object
                          description: Additional pod metadata.
                          properties:
                            labels:
                              type: object
                              description: Additional pod labels.
                              additionalProperties:
                                type: string
                                maxLength: 63
                                pattern: '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$'
                            annotations:
                              type: object
                              description: Additional pod annotations.
                              additionalProperties: {type: string}
                        # The PodSpec schema would take 400 KB. The operator reports the errors that Kubernetes returns.
                        spec:
                          type: object
                          x-kubernetes-preserve-unknown-fields: true
                          description: Any PodSpec fields, such as affinity, tolerations, priorityClassName or sidecars.
                failover:
                  type: object
                  default: {mode: Automatic, downAfter: 5m, replaceAfter: 15m}
                  description: How the cluster handles a node that stays down.
                  x-kubernetes-validations:
                    - rule: duration(self.replaceAfter) >= duration(self.downAfter)
                      fieldPath: .replaceAfter
                      message: must not be shorter than downAfter, so that re-replication has time to finish first
                  properties:
                    mode:
                      type: string
                      enum: [Automatic, Manual]
                      default: Automatic
                      description: >-
                        With Manual, the operator replaces no volume and no Prophet member, and the status shows the
                        commands to run instead. Prophet re-replicates shards in both modes.
                    downAfter:
                      type: string
                      maxLength: 16
                      default: 5m
                      description: How long a store may be unreachable before it is marked down and its shards are re-replicated.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+(s|m|h))+$') && duration(self) >= duration('10s')
                          message: 'must be a duration of at least 10s, such as 90s, 5m or 1h30m'
                    replaceAfter:
                      type: string
                      maxLength: 16
                      default: 15m
                      description: >-
                        How long a store or Prophet member must be down before the operator replaces its unreachable or
                        corrupt volume with an empty one. A volume is replaced only if no data depends on it.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+(s|m|h))+$')
                          message: 'must be a duration such as 90s, 15m or 1h30m'
                tls:
                  type: object
                  description: >-
                    TLS and authentication. By default the operator creates a certificate authority and renews all
                    certificates. Without this field, a new cluster gets the defaults, and a running one keeps its mode.
                    If that is not Require, it also keeps its version.
                  x-kubernetes-validations:
                    - rule: "!has(self.issuerRef) || self.issuerRef.kind == 'Issuer' || self.sharedIssuer"
                      fieldPath: .sharedIssuer
                      message: 'must be true for any kind but Issuer: first make sure that no other namespace can get a certificate with a matrixkv:// URI from it'
                    - rule: "!has(self.issuerRef) || duration(self.certificateDuration) >= duration('1h')"
                      fieldPath: .certificateDuration
                      message: 'must be at least 1h with issuerRef, which is the minimum of cert-manager'
                    # Clients that work with Prefer would otherwise lose their connections without warning.
                    - rule: >-
                        oldSelf.mode != 'Prefer' || self.mode != 'Require'
                        || !self.networkPolicy.enabled || has(self.networkPolicy.clients)
                      fieldPath: .networkPolicy
                      message: 'Require adds a NetworkPolicy that blocks other namespaces: list them in clients, set clients to [] if there are none, or set enabled to false'
                  properties:
                    mode:
                      type: string
                      enum: [Require, Prefer, Disabled]
                      default: Require
                      description: >-
                        Require accepts only TLS and authenticates every client. Prefer also accepts plain text and
                        authenticates nobody: use it while the clients of a running cluster move to TLS and tokens.
                        With Disabled, anyone who reaches a pod can read and write all keys. A change restarts each pod,
                        twice if it passes through Prefer.
                    hosts:
                      type: array
                      maxItems: 32
                      description: Additional DNS names and IP addresses for the node certificate, such as that of a load balancer.
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        maxLength: 253
                        x-kubernetes-validations:
                          - rule: isIP(self) || self.matches('^([*][.])?[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
                            message: 'must be a lowercase DNS name or an IP address, without a scheme or port'
                    certificateDuration:
                      type: string
                      maxLength: 16
                      default: 2160h
                      description: The lifetime of a certificate. It is renewed after two thirds of it, without a restart.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+(s|m|h))+$') && duration(self) >= duration('10m') && duration(self) <= duration('8760h')
                          message: 'must be a duration from 10m to 8760h, such as 720h'
                    authorityGeneration:
                      type: integer
                      minimum: 1
                      default: 1
                      description: Change this number to replace the operator's certificate authority and all keys. It has no effect with issuerRef.
                    trustOverlap:
                      type: string
                      maxLength: 16
                      default: 24h
                      description: >-
                        The time that clients get to load a changed ca.crt. Nodes present a new authority this long after it
                        was published, and trust the old one for this long afterwards.
                      x-kubernetes-validations:
                        - rule: self.matches('^([0-9]+(s|m|h))+$')
                          message: 'must be a duration such as 5m or 24h'
                    issuerRef:
                      type: object
                      required: [name]
                      description: A cert-manager issuer that signs the certificates in place of the operator. It must provide ca.crt.
                      properties:
                        name: {type: string, minLength: 1, maxLength: 253, description: The name of the issuer.}
                        kind: {type: string, minLength: 1, maxLength: 63, default: Issuer, description: 'Issuer, ClusterIssuer or the kind of an external issuer.'}
                        group: {type: string, minLength: 1, maxLength: 253, default: cert-manager.io, description: The API group of the issuer.}
                    sharedIssuer:
                      type: boolean
                      default: false
                      description: >-
                        Permits an issuer that may serve other namespaces. Anyone who gets a certificate with this cluster's
                        URI from it has full access, so an approval policy must prevent that.
                    networkPolicy:
                      type: object
                      default: {enabled: true}
                      description: >-
                        With Require, a NetworkPolicy admits only the cluster's namespace, allowedNamespaces, the operator,
                        Prometheus and the listed clients. It does not restrict egress.
                      properties:
                        enabled: {type: boolean, default: true, description: Whether the operator creates the NetworkPolicy.}
                        clients:
                          type: array
                          maxItems: 64
                          description: Other sources that may connect, in the format of a NetworkPolicy's from.
                          items:
                            type: object
                            x-kubernetes-validations:
                              - rule: has(self.ipBlock) != (has(self.namespaceSelector) || has(self.podSelector))
                                message: 'must have either ipBlock, or at least one of namespaceSelector and podSelector'
                            properties:
                              namespaceSelector:
                                type: object
                                description: Selects namespaces. {} selects all.
                                properties:
                                  matchLabels:
                                    type: object
                                    description: Labels that must all match.
                                    additionalProperties: {type: string, maxLength: 63}
                                  matchExpressions:
                                    type: array
                                    maxItems: 16
                                    description: Requirements that must all hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string, maxLength: 317, description: The name of the label.}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist], description: How the label is compared.}
                                        values:
                                          type: array
                                          maxItems: 64
                                          description: The values for In and NotIn.
                                          items: {type: string, maxLength: 63}
                              podSelector:
                                type: object
                                description: Selects pods in those namespaces.
                                properties:
                                  matchLabels:
                                    type: object
                                    description: Labels that must all match.
                                    additionalProperties: {type: string, maxLength: 63}
                                  matchExpressions:
                                    type: array
                                    maxItems: 16
                                    description: Requirements that must all hold.
                                    items:
                                      type: object
                                      required: [key, operator]
                                      properties:
                                        key: {type: string, maxLength: 317, description: The name of the label.}
                                        operator: {type: string, enum: [In, NotIn, Exists, DoesNotExist], description: How the label is compared.}
                                        values:
                                          type: array
                                          maxItems: 64
                                          description: The values for In and NotIn.
                                          items: {type: string, maxLength: 63}
                              ipBlock:
                                type: object
                                required: [cidr]
                                description: Selects addresses, such as those of clients outside Kubernetes.
                                properties:
                                  cidr: {type: string, maxLength: 49, description: 'An address range, such as 10.0.0.0/16.'}
                                  except:
                                    type: array
                                    maxItems: 16
                                    description: Ranges to exclude.
                                    items: {type: string, maxLength: 49}
                allowedNamespaces:
                  type: array
                  maxItems: 1000
                  description: >-
                    Other namespaces whose MatrixKVKeyspaces may use this cluster, which must require TLS. Removing one revokes its
                    access, and keeps its data.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [name]
                  items:
                    type: object
                    required: [name]
                    properties:
                      name:
                        type: string
                        maxLength: 63
                        description: The name of the namespace.
                        x-kubernetes-validations:
                          - rule: self.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
                            message: 'must be the name of a namespace'
                      maxQuota:
                        x-kubernetes-int-or-string: true
                        maxLength: 32
                        description: The highest quota of each of its keyspaces. A higher one is lowered to it. If omitted, there is no cap.
                        x-kubernetes-validations:
                          - rule: >-
                              isQuantity(string(self)) && !quantity(string(self)).isLessThan(quantity('64Ki'))
                              && !quantity(string(self)).isGreaterThan(quantity('8Gi'))
                            message: 'must be a size from 64Ki to 8Gi, such as 512Mi'
                persistentVolumeClaimRetentionPolicy:
                  type: object
                  default: {whenDeleted: Retain, whenScaled: Delete}
                  description: When the PVCs of the cluster are deleted.
                  properties:
                    whenDeleted:
                      type: string
                      enum: [Retain, Delete]
                      default: Retain
                      description: Whether the PVCs are deleted together with the cluster.
                    whenScaled:
                      type: string
                      enum: [Retain, Delete]
                      default: Delete
                      description: Whether a PVC is deleted after a scale-in has removed its store or Prophet member.
                deletionProtection:
                  type: boolean
                  default: false
                  description: >-
                    Rejects the deletion of the cluster, its namespace and its PVCs, except a PVC annotated with
                    matrixkv.io/allow-deletion=true. Enforced by the admission policies of the Helm chart.
                awaitRestore:
                  type: boolean
                  description: >-
                    A new cluster rejects clients until a backup is restored into it. Afterwards the field has no effect,
                    and removing it restarts no pod.
                suspend:
                  type: boolean
                  default: false
                  description: Stops all pods and keeps the volumes.
                paused:
                  type: boolean
                  default: false
                  description: Pauses reconciliation. The operator only updates the status and makes changes that protect PVCs.
            status:
              type: object
              # Without it, kstatus takes a resource that the operator has not seen for ready.
              default: {observedGeneration: -1}
              description: The observed state of the cluster, written by the operator.
              properties:
                observedGeneration:
                  type: integer
                  format: int64
                  description: The metadata.generation that this status describes. It is -1 until the operator has seen the resource.
                clusterID: {type: string, maxLength: 80, description: The cluster ID in use.}
                version:
                  type: string
                  maxLength: 64
                  description: The version that all nodes run. During an upgrade, this is still the old version.
                clusterVersion:
                  type: integer
                  description: >-
                    The cluster version. Prophet raises it once every node supports a higher one, and then rejects
                    older nodes.
                selector:
                  type: string
                  maxLength: 512
                  description: The label selector of the data pods, for the scale subresource.
                endpoints:
                  type: object
                  description: The addresses of the cluster's Services.
                  properties:
                    client: {type: string, maxLength: 512, description: The host and port for clients.}
                    prophet: {type: string, maxLength: 512, description: The host and peer port of the headless Service.}
                prophet:
                  type: object
                  description: The Prophet pods and members.
                  properties:
                    replicas: {type: integer, description: The number of pods.}
                    readyReplicas: {type: integer, description: The number of Ready pods.}
                    updatedReplicas: {type: integer, description: The number of pods with the newest template.}
                    leader: {type: string, maxLength: 253, description: The pod of the last known Prophet leader.}
                    members:
                      type: array
                      maxItems: 14
                      description: The last known members of Prophet.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [id, state]
                        properties:
                          id: {type: string, maxLength: 32, description: The member ID. A replacement gets a new one.}
                          pod: {type: string, maxLength: 253, description: The pod of the member.}
                          state:
                            type: string
                            enum: [Voter, Learner, Pending, Leaving]
                            description: A new member is Pending until its pod joins, and a Learner until it has caught up.
                          since: {type: string, format: date-time, description: When the operator first saw this state.}
                          downSince:
                            type: string
                            format: date-time
                            description: When the operator first saw the member down. Absent while it is up.
                data:
                  type: object
                  description: The data pods.
                  properties:
                    replicas: {type: integer, description: The number of pods.}
                    readyReplicas: {type: integer, description: The number of Ready pods.}
                    updatedReplicas: {type: integer, description: The number of pods with the newest template.}
                stores:
                  type: array
                  maxItems: 400
                  description: The last known stores, including up to 10 removed ones.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [id]
                  items:
                    type: object
                    required: [id, state]
                    properties:
                      id: {type: string, maxLength: 32, description: The store ID. A new volume gets a new one.}
                      pod: {type: string, maxLength: 253, description: The pod of the store.}
                      state:
                        type: string
                        enum: [Up, Disconnected, Down, Draining, Removed]
                        description: A store that misses heartbeats is Disconnected, and Down after spec.failover.downAfter.
                      since: {type: string, format: date-time, description: When the operator first saw this state.}
                tls:
                  type: object
                  description: The state of TLS. Absent for a cluster without it.
                  properties:
                    mode:
                      type: string
                      enum: ['Off', Prefer, Require]
                      description: The weakest mode that any pod runs.
                    audience: {type: string, maxLength: 128, description: The audience that service account tokens must have.}
                    expiresAt: {type: string, format: date-time, description: When the first of the certificates expires.}
                    rotation:
                      type: string
                      enum: [Trusting, Switching, Retiring]
                      description: >-
                        The step of an authority replacement: nodes and clients load the new authority, the certificates
                        change, and the old authority awaits its removal. Absent at other times.
                    authorities:
                      type: array
                      description: The authorities in ca.crt of the ConfigMap NAME-trust.
                      x-kubernetes-list-type: atomic
                      items:
                        type: object
                        required: [fingerprint]
                        properties:
                          fingerprint: {type: string, maxLength: 95, description: The SHA-256 fingerprint of its certificate.}
                          expiresAt: {type: string, format: date-time, description: When it expires.}
                          trustedSince: {type: string, format: date-time, description: When the operator first saw it in ca.crt.}
                          unusedSince: {type: string, format: date-time, description: When the operator first saw that no certificate depends on it.}
                quotas:
                  type: object
                  description: The quotas of all keyspaces, if there are any. Overcommit is normal, and affects no condition.
                  properties:
                    total: {type: string, maxLength: 32, description: The sum of the quotas.}
                    capacity: {type: string, maxLength: 32, description: The data that the stores can hold with all its replicas.}
                    overcommitted: {type: boolean, description: Whether the sum exceeds the capacity.}
                leavingPod:
                  type: string
                  maxLength: 253
                  description: The data pod that the operator is draining for a scale-in.
                volumesDeletedWithCluster:
                  type: boolean
                  description: Whether any PVC has, or is about to get, an owner reference that deletes it with the cluster.
                operation:
                  type: object
                  description: The operation in progress. The operator runs one at a time.
                  properties:
                    type:
                      type: string
                      maxLength: 32
                      description: ScaleIn, Upgrade, Replace, MoveVolume, AddMember, RemoveMember or ReplaceMember.
                    pod: {type: string, maxLength: 253, description: The pod that the operation affects.}
                    step: {type: string, maxLength: 64, description: 'The current step, such as Draining or Restarting.'}
                    startedAt: {type: string, format: date-time, description: When the operation on this pod started.}
                conditions:
                  type: array
                  maxItems: 16
                  description: The conditions of the cluster. Ready summarizes Available, Progressing and Degraded.
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, lastTransitionTime, reason, message]
                    properties:
                      type: {type: string, maxLength: 316, description: 'Ready, Available, Progressing, Degraded, Protected, Stalled while only a person can help, TLSReady for a cluster with TLS, or Restored for an empty or restored one.'}
                      status: {type: string, enum: ['True', 'False', Unknown], description: Whether the condition holds.}
                      observedGeneration:
                        type: integer
                        format: int64
                        minimum: 0
                        description: The metadata.generation that the condition describes.
                      lastTransitionTime: {type: string, format: date-time, description: When the status last changed.}
                      reason:
                        type: string
                        minLength: 1
                        maxLength: 1024
                        pattern: '^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$'
                        description: A stable identifier of the cause, for scripts and alerts.
                      message: {type: string, maxLength: 32768, description: A human-readable explanation. Its wording may change.}
