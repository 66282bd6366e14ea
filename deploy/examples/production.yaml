# A production cluster with all commonly used fields. Omitted fields have defaults;
# `kubectl explain mkv.spec --recursive` and docs/reference/crd.md list all fields.
# It needs the namespace `orders`, the StorageClass `fast-ssd`, the PriorityClass `database`,
# and zone labels on the Nodes.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVCluster
metadata:
  name: orders
  namespace: orders
spec:
  # The image tag. Set a newer one to start a rolling upgrade.
  version: 0.3.0

  # image:
  #   repository: registry.example.com/matrixkv
  #   pullSecrets: [{name: registry}]

  # The default: TLS, authentication and a NetworkPolicy that admits only this namespace, the operator and
  # Prometheus. The operator renews the certificates. See docs/operate/kubernetes-security.md.
  tls: {mode: Require}

  # Replicas per shard; immutable. 3 tolerates the loss of one node or zone, and 5 the loss of two.
  replication: 3

  # Prophet places the shards. Its nodes store no user data and need few resources.
  prophet:
    replicas: 3
    storage: {size: 4Gi, storageClassName: fast-ssd}
    resources:
      requests: {cpu: 250m, memory: 512Mi}
      limits: {memory: 512Mi}
    template:
      spec:
        # Spread strictly across zones: a pod stays Pending rather than share a zone.
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: DoNotSchedule
            labelSelector:
              matchLabels: {app.kubernetes.io/instance: orders, app.kubernetes.io/component: prophet}

  data:
    # Two per zone, so a lost node's shards can be re-replicated in the same zone. To scale later, run
    # `kubectl scale mkv orders --replicas=9`. A node is drained before it is removed.
    replicas: 6
    # You can change both later: the operator expands the volumes, or replaces them one at a time.
    storage: {size: 200Gi, storageClassName: fast-ssd}
    resources:
      requests: {cpu: "2", memory: 8Gi}
      # No CPU limit: throttling delays heartbeats, which causes needless leader elections.
      limits: {memory: 8Gi}
    # Node options, without the leading dashes.
    config:
      copy-rate: 256MiB
    template:
      metadata:
        annotations: {example.com/team: orders}
      spec:
        priorityClassName: database
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: DoNotSchedule
            labelSelector:
              matchLabels: {app.kubernetes.io/instance: orders, app.kubernetes.io/component: data}

  # How to handle a node that stays down. Keep downAfter longer than a Node reboot takes, or every reboot
  # causes re-replication followed by a rebalance.
  failover:
    # With Manual, the operator replaces no volume or Prophet member and waits for an administrator.
    mode: Automatic
    # After this time, Prophet re-replicates the node's shards to other nodes.
    downAfter: 5m
    # After this further time, the operator replaces an unusable volume if no data depends on it.
    replaceAfter: 15m

  # Keep the PVCs when the cluster is deleted. Delete a PVC after a scale-in has drained its store.
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Delete}

  # The API server rejects `kubectl delete` until this is set to false.
  deletionProtection: true
