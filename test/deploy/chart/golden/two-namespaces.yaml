---
# Source: matrixkv-operator/templates/deployment.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: matrixkv-operator
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  minAvailable: 1
  # A pod that cannot start must not block a Node drain.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      app.kubernetes.io/name: matrixkv-operator
      app.kubernetes.io/instance: matrixkv-operator
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: matrixkv-operator
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: matrixkv-operator.matrixkv-system
  namespace: orders
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
rules:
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
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: matrixkv-operator.matrixkv-system
  namespace: carts
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
rules:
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
---
# Source: matrixkv-operator/templates/rbac.yaml
# The Lease for leader election among the operator's replicas.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: matrixkv-operator-lease
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
rules:
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [matrixkv-operator]
    verbs: [get, update, patch]
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: matrixkv-operator.matrixkv-system
  namespace: orders
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: matrixkv-operator.matrixkv-system}
subjects:
  - kind: ServiceAccount
    name: matrixkv-operator
    namespace: matrixkv-system
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: matrixkv-operator.matrixkv-system
  namespace: carts
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: matrixkv-operator.matrixkv-system}
subjects:
  - kind: ServiceAccount
    name: matrixkv-operator
    namespace: matrixkv-system
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: matrixkv-operator-lease
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: matrixkv-operator-lease}
subjects:
  - kind: ServiceAccount
    name: matrixkv-operator
    namespace: matrixkv-system
---
# Source: matrixkv-operator/templates/deployment.yaml
apiVersion: apps/v1
kind: Deployment
metadata:
  name: matrixkv-operator
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: matrixkv-operator
      app.kubernetes.io/instance: matrixkv-operator
  template:
    metadata:
      labels:
        app.kubernetes.io/instance: matrixkv-operator
        app.kubernetes.io/managed-by: Helm
        app.kubernetes.io/name: matrixkv-operator
        app.kubernetes.io/part-of: matrixkv
        app.kubernetes.io/version: 0.3.0
        helm.sh/chart: matrixkv-operator-0.3.0
        matrixkv.io/operator: "true"
      annotations:
        kubectl.kubernetes.io/default-container: operator
    spec:
      serviceAccountName: matrixkv-operator
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: operator
          image: "matrixkv/matrixkv:0.3.0"
          imagePullPolicy: IfNotPresent
          command: [node, /app/dist/operator/main.js]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: MATRIXKV_OPERATOR_WATCH_NAMESPACES
              value: "orders,carts"
            - name: MATRIXKV_OPERATOR_WATCH_NODES
              value: "false"
            - name: MATRIXKV_OPERATOR_IMAGE_REPOSITORY
              value: "matrixkv/matrixkv"
            - name: MATRIXKV_OPERATOR_LEASE_NAME
              value: matrixkv-operator
            - name: MATRIXKV_OPERATOR_LOG_LEVEL
              value: info
            - name: MATRIXKV_OPERATOR_POD_MONITORS
              value: "true"
            - name: MATRIXKV_OPERATOR_POD_MONITOR_LABELS
              value: "{\"release\":\"prometheus\"}"
            - name: MATRIXKV_OPERATOR_POD_MONITOR_INTERVAL
              value: "30s"
            - name: MATRIXKV_OPERATOR_METRICS_FROM
              value: "[]"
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
            limits:
              memory: 512Mi
            requests:
              cpu: 50m
              memory: 128Mi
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
              app.kubernetes.io/name: matrixkv-operator
              app.kubernetes.io/instance: matrixkv-operator
          matchLabelKeys: [pod-template-hash]
---
# Source: matrixkv-operator/templates/pod-monitors.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: matrixkv-operator
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/version: 0.3.0
    helm.sh/chart: matrixkv-operator-0.3.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: matrixkv-operator
      app.kubernetes.io/instance: matrixkv-operator
  podMetricsEndpoints:
    - port: http
      interval: 30s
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
# Source: matrixkv-operator/templates/pod-monitors.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: matrixkv-operator-clusters
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/version: 0.3.0
    helm.sh/chart: matrixkv-operator-0.3.0
    release: prometheus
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
    matchNames:
      - orders
      - carts
  podTargetLabels: [app.kubernetes.io/instance, app.kubernetes.io/component]
  podMetricsEndpoints:
    - port: http
      interval: 30s
      relabelings:
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_container_name], regex: node}
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: matrixkv_cluster
        # The pod's name is the node's name. Unlike the address, it survives a restart.
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
---
# Source: matrixkv-operator/templates/pod-monitors.yaml
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: matrixkv-operator-backups
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/version: 0.3.0
    helm.sh/chart: matrixkv-operator-0.3.0
    release: prometheus
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: matrixkv-backup
  namespaceSelector:
    matchNames:
      - orders
      - carts
  podMetricsEndpoints:
    # Only the pods of continuous backups have this port.
    - port: metrics
      interval: 30s
      relabelings:
        - {action: keep, sourceLabels: [__meta_kubernetes_pod_container_name], regex: mkv}
        # The alert names a backup by its job, which is then the name of the MatrixKVBackup.
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_label_app_kubernetes_io_instance]
          targetLabel: job
        - {action: replace, sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance}
---
# Source: matrixkv-operator/templates/tests/install-check.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: matrixkv-operator-test
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-1"
---
# Source: matrixkv-operator/templates/tests/install-check.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: matrixkv-operator-test
  namespace: orders
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-1"
rules:
  - apiGroups: [matrixkv.io]
    resources: [matrixkvclusters]
    resourceNames: [demo]
    verbs: [get]
  # The test connects with the operator's certificate.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [demo-trust]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [demo-operator]
    verbs: [get]
---
# Source: matrixkv-operator/templates/tests/install-check.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: matrixkv-operator-test
  namespace: orders
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-weight: "-1"
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: matrixkv-operator-test}
subjects:
  - {kind: ServiceAccount, name: matrixkv-operator-test, namespace: matrixkv-system}
---
# Source: matrixkv-operator/templates/tests/install-check.yaml
apiVersion: v1
kind: Pod
metadata:
  name: matrixkv-operator-test
  namespace: matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator-test
    app.kubernetes.io/instance: matrixkv-operator
    # The NetworkPolicy of a cluster admits the pods of this namespace that have this label.
    app.kubernetes.io/part-of: matrixkv
  annotations:
    helm.sh/hook: test
    # Stop the pod as soon as Helm times out, while it still has permission to delete its cluster.
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-output-log-policy: hook-failed
spec:
  serviceAccountName: matrixkv-operator-test
  restartPolicy: Never
  # Leaves time to delete the cluster after SIGTERM.
  terminationGracePeriodSeconds: 60
  nodeSelector: {}
  tolerations: []
  affinity: {}
  securityContext:
    runAsNonRoot: true
    runAsUser: 10001
    runAsGroup: 10001
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: check
      image: "matrixkv/matrixkv:0.3.0"
      imagePullPolicy: IfNotPresent
      command: [node, /app/dist/operator/install-check.js]
      args:
        - --namespace=orders
        - --cluster=demo
        - --timeout=4m
      resources:
        requests: {cpu: 50m, memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
