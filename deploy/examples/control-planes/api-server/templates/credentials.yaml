{{- /* An upgrade of the release replaces all of them. */}}
{{- $authority := genCA .Release.Name 365 }}
{{- $server := genSignedCert .Release.Name (list "127.0.0.1") (list .Release.Name) 365 $authority }}
{{- $token := randAlphaNum 32 -}}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}}
stringData:
  tls.crt: {{ quote $server.Cert }}
  tls.key: {{ quote $server.Key }}
  accounts.key: {{ genPrivateKey "ecdsa" | quote }}
  tokens.csv: {{ $token }},admin,admin,system:masters
  kubeconfig: |
    apiVersion: v1
    kind: Config
    current-context: hosted
    contexts: [{name: hosted, context: {cluster: hosted, user: admin}}]
    users: [{name: admin, user: {token: "{{ $token }}"}}]
    clusters:
      - name: hosted
        cluster:
          server: https://127.0.0.1:{{ .Values.port }}
          certificate-authority-data: {{ b64enc $authority.Cert }}
