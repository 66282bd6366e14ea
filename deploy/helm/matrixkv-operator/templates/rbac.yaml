{{- /* The operator's permissions in each watched namespace. */ -}}
{{- define "operator.rules" -}}
- apiGroups: [matrixkv.io]
  resources: [matrixkvclusters]
  verbs: [get, list, watch, update, patch]
- apiGroups: [matrixkv.io]
  resources: [matrixkvclusters/status]
  verbs: [get, patch]
# OpenShift requires this permission to create objects with blockOwnerDeletion.
- apiGroups: [matrixkv.io]
  resources: [matrixkvclusters/finalizers]
  verbs: [update]
# The operator patches a pod only to annotate it: against pruning, and to have its certificate refreshed.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  resources: [persistentvolumeclaims]
  verbs: [get, list, watch, patch, delete]
- apiGroups: [""]
  resources: [services, configmaps, serviceaccounts]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [apps]
  resources: [statefulsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [get, list, watch, create, patch, delete]
# The operator patches a backup only to record its tenant in an annotation.
- apiGroups: [matrixkv.io]
  resources: [matrixkvbackups]
  verbs: [get, list, watch, patch]
# The operator patches a restore only to record its result in an annotation.
- apiGroups: [matrixkv.io]
  resources: [matrixkvrestores]
  verbs: [get, list, watch, patch]
# The operator patches a keyspace only for its finalizer and its annotations.
- apiGroups: [matrixkv.io]
  resources: [matrixkvkeyspaces]
  verbs: [get, list, watch, patch]
- apiGroups: [matrixkv.io]
  resources: [matrixkvbackups/status, matrixkvrestores/status, matrixkvkeyspaces/status]
  verbs: [patch]
# OpenShift requires delete to adopt a CronJob.
- apiGroups: [batch]
  resources: [cronjobs]
  verbs: [get, list, watch, create, patch, delete]
# A continuous backup runs in a Deployment. OpenShift requires delete to adopt one.
- apiGroups: [apps]
  resources: [deployments]
  verbs: [get, list, create, patch, delete]
# The operator patches a Job only to adopt it, and deletes one only if it is stuck or its spec was corrected.
- apiGroups: [batch]
  resources: [jobs]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [events.k8s.io]
  resources: [events]
  verbs: [create, patch]
{{- if include "operator.managesSecrets" . }}
# Only keyspaces and clusters with TLS have these objects. The operator reads them by name, and cannot list them.
- apiGroups: [""]
  resources: [secrets]
  verbs: [get, create, patch, delete]
- apiGroups: [networking.k8s.io]
  resources: [networkpolicies]
  verbs: [get, create, patch, delete]
- apiGroups: [cert-manager.io]
  resources: [certificates]
  verbs: [get, create, patch, delete]
- apiGroups: [monitoring.coreos.com]
  resources: [podmonitors]
  verbs: [get, create, patch, delete]
{{- end }}
{{- end }}

{{- define "operator.subjects" -}}
- kind: ServiceAccount
  name: {{ include "operator.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
{{- end }}

{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "operator.serviceAccount" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
  {{- with .Values.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
{{- end }}
{{- range .Values.watchNamespaces }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "operator.globalName" $ }}
  namespace: {{ . }}
  labels:
    {{- include "operator.labels" $ | nindent 4 }}
rules:
  {{- include "operator.rules" $ | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "operator.globalName" $ }}
  namespace: {{ . }}
  labels:
    {{- include "operator.labels" $ | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "operator.globalName" $ }}}
subjects:
  {{- include "operator.subjects" $ | nindent 2 }}
---
{{- else }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "operator.globalName" . }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
rules:
  {{- include "operator.rules" . | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "operator.globalName" . }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ include "operator.globalName" . }}}
subjects:
  {{- include "operator.subjects" . | nindent 2 }}
---
{{- end }}
# The Lease for leader election among the operator's replicas.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "operator.fullname" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [{{ include "operator.fullname" . }}]
    verbs: [get, update, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "operator.fullname" . }}-lease
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ include "operator.fullname" . }}-lease}
subjects:
  {{- include "operator.subjects" . | nindent 2 }}
{{- if .Values.rbac.readNodes }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "operator.globalName" . }}.nodes
  labels:
    {{- include "operator.labels" . | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get, list, watch]
  - apiGroups: [""]
    resources: [persistentvolumes]
    verbs: [get]
  - apiGroups: [storage.k8s.io]
    resources: [storageclasses]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ include "operator.globalName" . }}.nodes
  labels:
    {{- include "operator.labels" . | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ include "operator.globalName" . }}.nodes}
subjects:
  {{- include "operator.subjects" . | nindent 2 }}
{{- end }}
