{{- /* The rules contain Prometheus' own templates, so the file must not pass through tpl. */ -}}
{{- $file := .Files.Get "files/alerts.yaml" | fromYaml }}
{{- $settings := .Values.monitoring.alerts | default dict }}
{{- $names := list }}
{{- range $group := $file.groups }}
  {{- $rules := list }}
  {{- range $rule := $group.rules }}
    {{- $names = append $names $rule.alert }}
    {{- $own := get $settings $rule.alert | default dict }}
    {{- $_ := mergeOverwrite $rule.labels ($.Values.monitoring.alertLabels | default dict) ($own.labels | default dict) }}
    {{- if dig "enabled" true $own }}
      {{- $rules = append $rules $rule }}
    {{- end }}
  {{- end }}
  {{- $_ := set $group "rules" $rules }}
{{- end }}
{{- range $name, $_ := $settings }}
  {{- if not (has $name $names) }}
    {{- fail (printf "monitoring.alerts: there is no alert %s. Use one of %s" $name (uniq $names | join ", ")) }}
  {{- end }}
{{- end }}
{{- if include "operator.prometheusRule" . }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.monitoringLabels" . | nindent 4 }}
spec:
  {{- toYaml $file | nindent 2 }}
{{- end }}
