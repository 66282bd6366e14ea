# Returns the keyspace of continuous.yaml to a moment, in place.
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVRestore
metadata: {name: tenant-1}
spec:
  cluster: demo
  keyspace: tenant
  replace: true
  at: "2027-01-03T12:30:00Z"
  source:
    s3: {bucket: backups, prefix: prod/tenant, region: eu-central-1, credentialsSecret: s3}
  encryptionKey: {secretName: backup-key}
