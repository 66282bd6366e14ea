# Verifies the directory demo of the PVC backups before a restore, with the key of schedule.yaml.
# Change the arguments to list, prune or delete backups.
apiVersion: batch/v1
kind: Job
metadata: {name: verify}
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      securityContext: {runAsNonRoot: true, runAsUser: 10001, runAsGroup: 10001, fsGroup: 10001, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: mkv
          image: matrixkv/matrixkv:0.3.0
          command: [mkv, backup, verify, /backups/demo, --key-file, /key/key]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: backups, mountPath: /backups}, {name: key, mountPath: /key}]
      volumes:
        - {name: backups, persistentVolumeClaim: {claimName: backups}}
        - {name: key, secret: {secretName: backup-key}}
