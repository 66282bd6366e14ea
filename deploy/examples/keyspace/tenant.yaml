# An etcd in the cluster demo, with the Service and the Secret tenant-etcd.
# docs/operate/kubernetes-keyspaces.md shows how a kube-apiserver mounts the Secret.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVKeyspace
metadata: {name: tenant}
spec:
  cluster: demo
  quota: 512Mi
  retention: 1h    # Not 0s: a burst of updates would block all writes until the kube-apiserver compacts.
