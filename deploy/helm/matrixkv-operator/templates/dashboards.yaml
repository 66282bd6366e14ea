{{- /*
One ConfigMap per dashboard, because a client-side `kubectl apply` limits an object to 256 KiB.
matrixkv.json becomes NAME-dashboard, and matrixkv-nodes.json becomes NAME-dashboard-nodes.
*/ -}}
{{- if .Values.monitoring.dashboard }}
{{- range $path, $_ := .Files.Glob "dashboards/*.json" }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "operator.fullname" $ }}-dashboard{{ base $path | trimPrefix "matrixkv" | trimSuffix ".json" }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "operator.labels" $ | nindent 4 }}
    grafana_dashboard: "1"
data:
  {{ base $path }}: |-
    {{- $.Files.Get $path | nindent 4 }}
{{- end }}
{{- end }}
