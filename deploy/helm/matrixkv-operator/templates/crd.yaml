{{- /* The CRDs are templates, because Helm never upgrades the files in a chart's crds/ directory. */ -}}
{{- if .Values.crds.install }}
{{- range list "clusters" "backups" "restores" "keyspaces" }}
---
{{ $.Files.Get (printf "files/matrixkv%s.yaml" .) }}
{{- end }}
{{- end }}
