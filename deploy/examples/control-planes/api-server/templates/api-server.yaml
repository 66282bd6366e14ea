apiVersion: v1
kind: Service
metadata: {name: {{ .Release.Name }}}
spec:
  selector: {control-plane: {{ .Release.Name }}}
  ports: [{port: {{ .Values.port }}, targetPort: 6443}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: {{ .Release.Name }}}
spec:
  selector:
    matchLabels: {control-plane: {{ .Release.Name }}}
  template:
    metadata:
      labels: {control-plane: {{ .Release.Name }}}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: kube-apiserver
          image: {{ .Values.image }}
          env:
            - name: ENDPOINTS
              valueFrom: {secretKeyRef: {name: {{ .Release.Name }}-etcd, key: endpoints}}
          command:
            - kube-apiserver
            # These four flags connect it to the keyspace.
            - --etcd-servers=$(ENDPOINTS)
            - --etcd-cafile=/etcd/ca.crt
            - --etcd-certfile=/etcd/tls.crt
            - --etcd-keyfile=/etcd/tls.key
            - --tls-cert-file=/credentials/tls.crt
            - --tls-private-key-file=/credentials/tls.key
            - --token-auth-file=/credentials/tokens.csv
            - --authorization-mode=RBAC
            - --service-account-issuer=https://{{ .Release.Name }}
            - --service-account-key-file=/credentials/accounts.key
            - --service-account-signing-key-file=/credentials/accounts.key
            - --service-cluster-ip-range=10.97.0.0/16
          readinessProbe:
            httpGet: {path: /readyz, port: 6443, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: 150m, memory: 300Mi}
          volumeMounts:
            - {name: etcd, mountPath: /etcd, readOnly: true}
            - {name: credentials, mountPath: /credentials, readOnly: true}
      volumes:
        - {name: etcd, secret: {secretName: {{ .Release.Name }}-etcd}}
        - {name: credentials, secret: {secretName: {{ .Release.Name }}}}
