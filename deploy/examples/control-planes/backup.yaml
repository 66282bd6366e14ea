# Saves every change of the keyspace red to a volume.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec:
  accessModes: [ReadWriteOnce]    # The restore mounts it too. Use ReadWriteMany if they may run on different Nodes.
  resources: {requests: {storage: 1Gi}}
---
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVBackup
metadata: {name: red}
spec:
  cluster: demo
  keyspace: red
  continuous: {}
  destination:
    persistentVolumeClaim: {claimName: backups, path: red}
