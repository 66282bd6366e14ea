# An etcd in the cluster demo, with the Service and the Secret tenant-etcd.
# docs/operate/kubernetes-keyspaces.md shows how a kube-apiserver mounts the Secret.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVKeyspace
metadata: {name: tenant}
spec:
  cluster: demo
  quota: 512Mi
  retention: 0s    # A kube-apiserver compacts by itself.
