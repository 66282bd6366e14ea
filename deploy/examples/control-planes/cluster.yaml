# A cluster for evaluation, like ../small.yaml.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVCluster
metadata: {name: demo}
spec:
  version: 0.3.0
  prophet:
    storage: {size: 256Mi}
    resources:
      requests: {cpu: 50m, memory: 160Mi}
    config: {disk-crowded-percent: 97, disk-full-percent: 98, disk-exhausted-percent: 99, ballast: 0}
  data:
    replicas: 3
    storage: {size: 1Gi}
    resources:
      requests: {cpu: 100m, memory: 512Mi}
    config: {disk-crowded-percent: 97, disk-full-percent: 98, disk-exhausted-percent: 99, ballast: 0}
