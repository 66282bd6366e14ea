# Restores the newest backup of schedule.yaml into a new cluster that has `awaitRestore: true`.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVRestore
metadata: {name: demo}
spec:
  cluster: demo
  source:
    s3: {bucket: backups, prefix: prod/demo, region: eu-central-1, credentialsSecret: s3}
  encryptionKey: {secretName: backup-key}
