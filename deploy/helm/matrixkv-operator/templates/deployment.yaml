apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicas }}
  selector:
    matchLabels:
      {{- include "operator.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "operator.podLabels" . | nindent 8 }}
      annotations:
        {{- include "operator.podAnnotations" . | nindent 8 }}
    spec:
      serviceAccountName: {{ include "operator.serviceAccount" . }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . }}
      {{- end }}
      securityContext:
        {{- include "operator.podSecurityContext" . | nindent 8 }}
      containers:
        - name: operator
          image: {{ include "operator.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command: [node, /app/dist/operator/main.js]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: MATRIXKV_OPERATOR_WATCH_NAMESPACES
              value: {{ join "," .Values.watchNamespaces | quote }}
            - name: MATRIXKV_OPERATOR_WATCH_NODES
              value: {{ .Values.rbac.readNodes | quote }}
            - name: MATRIXKV_OPERATOR_IMAGE_REPOSITORY
              value: {{ .Values.image.repository | trimSuffix "@sha256" | quote }}
            - name: MATRIXKV_OPERATOR_LEASE_NAME
              value: {{ include "operator.fullname" . }}
            - name: MATRIXKV_OPERATOR_LOG_LEVEL
              value: {{ .Values.logLevel }}
            - name: MATRIXKV_OPERATOR_POD_MONITORS
              value: {{ ne .Values.monitoring.podMonitors "Never" | quote }}
            - name: MATRIXKV_OPERATOR_POD_MONITOR_LABELS
              value: {{ .Values.monitoring.podMonitorLabels | default dict | toJson | quote }}
            - name: MATRIXKV_OPERATOR_POD_MONITOR_INTERVAL
              value: {{ .Values.monitoring.interval | quote }}
            - name: MATRIXKV_OPERATOR_METRICS_FROM
              value: {{ .Values.networkPolicy.metricsFrom | default list | toJson | quote }}
            {{- if include "operator.platformAssignsUserIds" . }}
            - name: MATRIXKV_OPERATOR_PLATFORM_ASSIGNS_USER_IDS
              value: "true"
            {{- end }}
          ports:
            - {name: http, containerPort: 8080}
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
      # A standby is useful only on a different Node.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "operator.selector" . | nindent 14 }}
          matchLabelKeys: [pod-template-hash]
      {{- with .Values.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- if gt (int .Values.replicas) 1 }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "operator.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels:
    {{- include "operator.labels" . | nindent 4 }}
spec:
  minAvailable: 1
  # A pod that cannot start must not block a Node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "operator.selector" . | nindent 6 }}
{{- end }}
