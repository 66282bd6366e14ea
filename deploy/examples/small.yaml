# A cluster for evaluation, small enough for Kubernetes on a laptop:
#
#   kubectl apply -f small.yaml
#   kubectl wait mkv/demo --for=condition=Ready --timeout=5m
#
# Three Prophet nodes (the default) place the shards. Four data nodes store three replicas of each shard,
# so if one is lost permanently, its shards are re-replicated to the other three.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVCluster
metadata:
  name: demo
spec:
  version: 0.3.0
  prophet:
    storage: {size: 256Mi}
    resources:
      requests: {cpu: 50m, memory: 160Mi}
    # In kind and minikube all volumes share the host's disk, which may be nearly full. These settings raise
    # the disk thresholds and reserve no ballast.
    config: {disk-crowded-percent: 97, disk-full-percent: 98, disk-exhausted-percent: 99, ballast: 0}
  data:
    replicas: 4
    storage: {size: 1Gi}
    resources:
      requests: {cpu: 50m, memory: 200Mi}
    config: {disk-crowded-percent: 97, disk-full-percent: 98, disk-exhausted-percent: 99, ballast: 0}
