{{- /*
The dashboards and alerts select by the target labels matrixkv_cluster, matrixkv_operator, namespace and
instance. The Prometheus Operator adds namespace, and drops finished pods.
*/ -}}
{{- if include "operator.podMonitors" . }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.monitoringLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      {{- include "operator.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      interval: {{ .Values.monitoring.interval }}
      # Keeps the namespace label of the operator's metrics, which is that of each cluster.
      honorLabels: true
      relabelings:
        # A sidecar may also have a port named http.
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_container_name], regex: operator}
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: matrixkv_operator
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "operator.fullname" . }}-clusters
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.monitoringLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/managed-by: matrixkv-operator
    # Pods with TLS need their cluster's certificate, so the operator creates a PodMonitor for them.
    matchExpressions:
      - {key: matrixkv.io/tls, operator: DoesNotExist}
      - {key: matrixkv.io/unmonitored, operator: DoesNotExist}
  namespaceSelector:
    {{- if .Values.watchNamespaces }}
    matchNames:
      {{- toYaml .Values.watchNamespaces | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  podTargetLabels: [app.kubernetes.io/instance, app.kubernetes.io/component]
  podMetricsEndpoints:
    - port: http
      interval: {{ .Values.monitoring.interval }}
      relabelings:
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_container_name], regex: node}
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: matrixkv_cluster
        # The pod's name is the node's name. Unlike the address, it survives a restart.
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "operator.fullname" . }}-backups
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.monitoringLabels" . | nindent 4 }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: matrixkv-backup
  namespaceSelector:
    {{- if .Values.watchNamespaces }}
    matchNames:
      {{- toYaml .Values.watchNamespaces | nindent 6 }}
    {{- else }}
    any: true
    {{- end }}
  podMetricsEndpoints:
    # Only the pods of continuous backups have this port.
    - port: metrics
      interval: {{ .Values.monitoring.interval }}
      relabelings:
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_container_name], regex: mkv}
        # The alert names a backup by its job, which is then the name of the MatrixKVBackup.
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: job
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
{{- end }}
