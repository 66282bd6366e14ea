{{- define "operator.testHook" -}}
helm.sh/hook: test
helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
{{- end }}

{{/* The operator's placement. Its anti-affinity could leave no Node for another pod. */}}
{{- define "operator.testPlacement" -}}
nodeSelector: {{ .Values.nodeSelector | default dict | toJson }}
tolerations: {{ .Values.tolerations | default list | toJson }}
affinity: {{ omit (.Values.affinity | default dict) "podAntiAffinity" | toJson }}
{{- end }}

{{/* The smallest possible cluster. The test deletes it and its volumes afterwards. */}}
{{- define "operator.testSpec" -}}
{{- /* spec.version must be a version, so the pod template names the image. */ -}}
{{- $version := regexFind "^[0-9]+[.][0-9]+[.][0-9]+(-[0-9A-Za-z.-]+)?" (.Values.image.tag | default "") -}}
version: {{ $version | default .Chart.AppVersion | quote }}
image:
  pullPolicy: {{ .Values.image.pullPolicy }}
  pullSecrets: {{ toJson .Values.image.pullSecrets }}
replication: 1
prophet: &node
  replicas: 1
  storage: {size: 256Mi}
  resources: {requests: {cpu: 50m, memory: 160Mi}}
  # The test stores one key, which must succeed even if the Node's disk is nearly full.
  config: {disk-crowded-percent: 97, disk-full-percent: 98, disk-exhausted-percent: 99, ballast: 0}
  template:
    # Prometheus would report the deletion of this cluster as an outage.
    metadata: {labels: {matrixkv.io/unmonitored: "true"}}
    spec:
      containers: [{name: node, image: {{ include "operator.image" . | quote }}}]
      {{- include "operator.testPlacement" . | nindent 6 }}
data: *node
persistentVolumeClaimRetentionPolicy: {whenDeleted: Delete}
{{- if not (include "operator.managesSecrets" .) }}
tls: {mode: Disabled}
{{- end }}
{{- end }}

{{- $name := printf "%s-test" (include "operator.fullname" .) }}
{{- $namespace := include "operator.testNamespace" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
  annotations:
    {{- include "operator.testHook" . | nindent 4 }}
    helm.sh/hook-weight: "-1"
{{- /* The operator may get its pull secrets from an existing ServiceAccount. */}}
{{- with (lookup "v1" "ServiceAccount" .Release.Namespace (include "operator.serviceAccount" .)).imagePullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
  annotations:
    {{- include "operator.testHook" . | nindent 4 }}
    helm.sh/hook-weight: "-1"
rules:
  - apiGroups: [matrixkv.io]
    resources: [matrixkvclusters]
    resourceNames: [{{ include "operator.testCluster" . }}]
    verbs: [get{{ if not .Values.test.cluster }}, create, patch, delete{{ end }}]
  {{- if not .Values.test.cluster }}
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  {{- end }}
  {{- if include "operator.managesSecrets" . }}
  # The test connects with the operator's certificate.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [{{ include "operator.testCluster" . }}-trust]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [{{ include "operator.testCluster" . }}-operator]
    verbs: [get]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ $name }}
  namespace: {{ $namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
  annotations:
    {{- include "operator.testHook" . | nindent 4 }}
    helm.sh/hook-weight: "-1"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ $name }}}
subjects:
  - {kind: ServiceAccount, name: {{ $name }}, namespace: {{ .Release.Namespace }}}
---
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/name: {{ $name }}
    app.kubernetes.io/instance: {{ .Release.Name }}
    # The NetworkPolicy of a cluster admits the pods of this namespace that have this label.
    app.kubernetes.io/part-of: matrixkv
  annotations:
    helm.sh/hook: test
    # Stop the pod as soon as Helm times out, while it still has permission to delete its cluster.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-output-log-policy: hook-failed
spec:
  serviceAccountName: {{ $name }}
  restartPolicy: Never
  # Leaves time to delete the cluster after SIGTERM.
  terminationGracePeriodSeconds: 60
  {{- with .Values.image.pullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- include "operator.testPlacement" . | nindent 2 }}
  {{- with .Values.priorityClassName }}
  priorityClassName: {{ . }}
  {{- end }}
  securityContext:
    {{- include "operator.podSecurityContext" . | nindent 4 }}
  containers:
    - name: check
      image: {{ include "operator.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      command: [node, /app/dist/operator/install-check.js]
      args:
        - --namespace={{ $namespace }}
        - --cluster={{ include "operator.testCluster" . }}
        - --timeout={{ .Values.test.timeout }}
        {{- if not .Values.test.cluster }}
        - {{ printf "--make=%s" (include "operator.testSpec" . | fromYaml | toJson) | squote }}
        {{- end }}
      resources:
        requests: {cpu: 50m, memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
