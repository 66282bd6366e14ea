# Saves every change of the keyspace in ../keyspace/tenant.yaml.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVBackup
metadata: {name: tenant}
spec:
  cluster: demo
  keyspace: tenant
  continuous: {}
  destination:
    s3: {bucket: backups, prefix: prod/tenant, region: eu-central-1, credentialsSecret: s3}
  encryptionKey: {secretName: backup-key}
