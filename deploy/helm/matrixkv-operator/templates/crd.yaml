{{- /* The CRD is a template, because Helm never upgrades the files in a chart's crds/ directory. */ -}}
{{- if .Values.crds.install }}
{{ .Files.Get "files/matrixkvclusters.yaml" }}
{{- end }}
