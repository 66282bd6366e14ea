{{- if .Values.rbac.extendUserRoles }}
# Kubernetes aggregates these rules into the built-in roles view, edit and admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "operator.globalName" . }}.view
  labels:
    {{- include "operator.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [matrixkv.io]
    resources: [matrixkvclusters, matrixkvclusters/status, matrixkvbackups, matrixkvrestores, matrixkvkeyspaces]
    verbs: [get, list, watch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ include "operator.globalName" . }}.edit
  labels:
    {{- include "operator.labels" . | nindent 4 }}
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [matrixkv.io]
    resources: [matrixkvclusters, matrixkvclusters/scale, matrixkvbackups, matrixkvrestores, matrixkvkeyspaces]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
{{- end }}
