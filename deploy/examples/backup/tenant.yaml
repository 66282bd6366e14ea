# Gives the MatrixKVKeyspace tenant of the namespace team-a its own continuous backup. Apply it in the
# namespace of the cluster. All such backups share one pod.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVBackup
metadata: {name: team-a}
spec:
  cluster: demo
  keyspace: team-a/tenant
  continuous: {}
  keep: 30
  destination:
    s3: {bucket: team-a-backups, region: eu-central-1, credentialsSecret: team-a-s3}
  encryptionKey: {secretName: team-a-key}
