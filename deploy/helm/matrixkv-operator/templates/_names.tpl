{{/* In a subchart, .Chart.Name is the alias, which need not be a valid name for an object. */}}
{{- define "operator.name" -}}
{{- .Values.nameOverride | default (.Chart.Name | lower | replace "_" "-") | trunc 40 | trimSuffix "-" -}}
{{- end }}

{{/* The release name, with the chart name appended unless the release name already contains it. */}}
{{- define "operator.fullname" -}}
{{- $name := include "operator.name" . -}}
{{- if .Values.fullnameOverride -}}
{{- .Values.fullnameOverride | trunc 40 | trimSuffix "-" -}}
{{- else if contains $name .Release.Name -}}
{{- .Release.Name | trunc 40 | trimSuffix "-" -}}
{{- else -}}
{{- printf "%s-%s" (.Release.Name | trunc 20 | trimSuffix "-") $name | trunc 40 | trimSuffix "-" -}}
{{- end -}}
{{- end }}

{{/* For cluster-scoped objects, whose names must differ between releases in different namespaces. */}}
{{- define "operator.globalName" -}}
{{- printf "%s.%s" (include "operator.fullname" .) .Release.Namespace -}}
{{- end }}

{{- define "operator.serviceAccount" -}}
{{- if .Values.serviceAccount.create -}}
{{- .Values.serviceAccount.name | default (include "operator.fullname" .) -}}
{{- else -}}
{{- .Values.serviceAccount.name | default "default" -}}
{{- end -}}
{{- end }}

{{/* image.tag is a tag, a digest, or TAG@DIGEST. */}}
{{- define "operator.image" -}}
{{- if regexMatch ":[^/]*$" .Values.image.repository -}}
{{- fail "image.repository must not have a tag or digest: put it in image.tag" -}}
{{- end -}}
{{- $tag := .Values.image.tag | default .Chart.AppVersion | trimPrefix "@" -}}
{{- if hasPrefix "sha256:" $tag -}}
{{- $tag = printf "%s@%s" .Chart.AppVersion $tag -}}
{{- end -}}
{{- printf "%s:%s" .Values.image.repository $tag -}}
{{- end }}

{{- define "operator.selector" -}}
app.kubernetes.io/name: {{ include "operator.name" . }}
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "operator.labels" -}}
{{ include "operator.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/part-of: matrixkv
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/*
Non-empty if the operator may read and write Secrets. The value is absent after `helm upgrade
--reuse-values` from an older chart, and `default` would also replace false.
*/}}
{{- define "operator.managesSecrets" -}}
{{- if dig "manageSecrets" true .Values.rbac -}}
yes
{{- end -}}
{{- end }}

{{/* Non-empty if the chart should create PodMonitors. Some collectors install only a few CRDs of the group. */}}
{{- define "operator.podMonitors" -}}
{{- $mode := .Values.monitoring.podMonitors -}}
{{- if or (eq $mode "Always") (and (eq $mode "Auto") (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PodMonitor")) -}}
yes
{{- end -}}
{{- end }}

{{/*
Non-empty if the chart should create the PrometheusRule. Auto also needs the PodMonitors, because the
rules select by their target labels. The value is absent after `helm upgrade --reuse-values` from an older
chart.
*/}}
{{- define "operator.prometheusRule" -}}
{{- $mode := .Values.monitoring.prometheusRule | default "Auto" -}}
{{- $isServed := .Capabilities.APIVersions.Has "monitoring.coreos.com/v1/PrometheusRule" -}}
{{- if or (eq $mode "Always") (and (eq $mode "Auto") $isServed (include "operator.podMonitors" .)) -}}
yes
{{- end -}}
{{- end }}

{{/* The labels of the PodMonitors and the PrometheusRule, by which a Prometheus selects them. */}}
{{- define "operator.monitoringLabels" -}}
{{- $labels := include "operator.labels" . | fromYaml -}}
{{- mergeOverwrite $labels (.Values.monitoring.podMonitorLabels | default dict) | toYaml -}}
{{- end }}

{{/*
podLabels replace the chart's labels, except those that a selector needs. The NetworkPolicy of a cluster
with TLS admits the operator by matrixkv.io/operator.
*/}}
{{- define "operator.podLabels" -}}
{{- $labels := include "operator.labels" . | fromYaml -}}
{{- $selected := set (include "operator.selector" . | fromYaml) "matrixkv.io/operator" "true" -}}
{{- mergeOverwrite $labels (.Values.podLabels | default dict) $selected | toYaml -}}
{{- end }}

{{- define "operator.podAnnotations" -}}
{{- $annotations := dict "kubectl.kubernetes.io/default-container" "operator" -}}
{{- if not (include "operator.podMonitors" .) -}}
{{- $scrape := dict "prometheus.io/scrape" "true" "prometheus.io/port" "8080" "prometheus.io/path" "/metrics" -}}
{{- $annotations = merge $annotations $scrape -}}
{{- end -}}
{{- mergeOverwrite $annotations (.Values.podAnnotations | default dict) | toYaml -}}
{{- end }}

{{/*
Non-empty when pods must leave their user and group IDs to the platform. Auto keeps the fixed IDs of an
existing release, because a change restarts the pods of every cluster.
*/}}
{{- define "operator.platformAssignsUserIds" -}}
{{- $mode := .Values.platformAssignsUserIds | default "Auto" -}}
{{- if eq $mode "Always" -}}
yes
{{- else if and (eq $mode "Auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1") -}}
{{- $existing := lookup "apps/v1" "Deployment" .Release.Namespace (include "operator.fullname" .) -}}
{{- if not (dig "spec" "template" "spec" "securityContext" "runAsUser" 0 $existing) -}}
yes
{{- end -}}
{{- end -}}
{{- end }}

{{- define "operator.podSecurityContext" -}}
runAsNonRoot: true
{{- if not (include "operator.platformAssignsUserIds" .) }}
runAsUser: 10001
runAsGroup: 10001
{{- end }}
seccompProfile: {type: RuntimeDefault}
{{- end }}

{{- define "operator.testNamespace" -}}
{{- first (append .Values.watchNamespaces .Release.Namespace) -}}
{{- end }}

{{- define "operator.testCluster" -}}
{{- .Values.test.cluster | default (printf "test-%s" (include "operator.fullname" .) | trunc 40 | trimSuffix "-") -}}
{{- end }}
