# Backs up the cluster demo every night, encrypted, and keeps two weeks.
# docs/operate/kubernetes-backup.md shows how to create the two Secrets.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVBackup
metadata: {name: nightly}
spec:
  cluster: demo
  schedule: "0 3 * * *"
  keep: 14
  destination:
    s3: {bucket: backups, prefix: prod/demo, region: eu-central-1, credentialsSecret: s3}
  encryptionKey: {secretName: backup-key}
