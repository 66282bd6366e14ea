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
kind: ClusterRole
metadata:
  name: matrixkv-operator.matrixkv-system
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
kind: ClusterRole
metadata:
  name: matrixkv-operator.matrixkv-system.nodes
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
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
# Source: matrixkv-operator/templates/user-roles.yaml
# Kubernetes aggregates these rules into the built-in roles view, edit and admin.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: matrixkv-operator.matrixkv-system.view
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
    rbac.authorization.k8s.io/aggregate-to-view: "true"
rules:
  - apiGroups: [matrixkv.io]
    resources: [matrixkvclusters, matrixkvclusters/status, matrixkvbackups, matrixkvrestores, matrixkvkeyspaces]
    verbs: [get, list, watch]
---
# Source: matrixkv-operator/templates/user-roles.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: matrixkv-operator.matrixkv-system.edit
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
rules:
  - apiGroups: [matrixkv.io]
    resources: [matrixkvclusters, matrixkvclusters/scale, matrixkvbackups, matrixkvrestores, matrixkvkeyspaces]
    verbs: [get, list, watch, create, update, patch, delete, deletecollection]
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: matrixkv-operator.matrixkv-system
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: matrixkv-operator.matrixkv-system}
subjects:
  - kind: ServiceAccount
    name: matrixkv-operator
    namespace: matrixkv-system
---
# Source: matrixkv-operator/templates/rbac.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: matrixkv-operator.matrixkv-system.nodes
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: matrixkv-operator.matrixkv-system.nodes}
subjects:
  - kind: ServiceAccount
    name: matrixkv-operator
    namespace: matrixkv-system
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
        prometheus.io/path: /metrics
        prometheus.io/port: "8080"
        prometheus.io/scrape: "true"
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
              value: ""
            - name: MATRIXKV_OPERATOR_WATCH_NODES
              value: "true"
            - name: MATRIXKV_OPERATOR_IMAGE_REPOSITORY
              value: "matrixkv/matrixkv"
            - name: MATRIXKV_OPERATOR_LEASE_NAME
              value: matrixkv-operator
            - name: MATRIXKV_OPERATOR_LOG_LEVEL
              value: info
            - name: MATRIXKV_OPERATOR_POD_MONITORS
              value: "true"
            - name: MATRIXKV_OPERATOR_POD_MONITOR_LABELS
              value: "{}"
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
# Source: matrixkv-operator/templates/deletion-protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: matrixkv-operator.matrixkv-system.deletion-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [matrixkv.io]
        apiVersions: ["*"]
        resources: [matrixkvclusters]
        operations: [DELETE]
  validations:
    - expression: "!oldObject.spec.?deletionProtection.orValue(false)"
      messageExpression: >-
        'spec.deletionProtection is true. To delete this cluster, first run: ' +
        'kubectl patch mkv ' + oldObject.metadata.name + ' -n ' + oldObject.metadata.namespace
        + ' --type merge -p \'{"spec":{"deletionProtection":false}}\''
    # Orphaning deletes no PVC. A terminating namespace loses its PVCs anyway, and must not get stuck.
    - expression: >-
        oldObject.spec.?persistentVolumeClaimRetentionPolicy.?whenDeleted.orValue('Retain') != 'Retain'
        || !oldObject.?status.?volumesDeletedWithCluster.orValue(false)
        || request.?options.?propagationPolicy.orValue('') == 'Orphan'
        || namespaceObject.status.phase == 'Terminating'
      message: >-
        whenDeleted is Retain, but the PVCs still have owner references that would delete them with the
        cluster. Make sure that the operator is running and spec.paused is false, and retry when
        status.volumesDeletedWithCluster is false
---
# Source: matrixkv-operator/templates/deletion-protection.yaml
# Evaluated once per MatrixKVCluster in the namespace: the request for a Namespace carries its own name
# as its namespace, which selects the parameters.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: matrixkv-operator.matrixkv-system.namespace-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  # Fail would block every namespace while the API server cannot resolve the CRD, which lasts up to 30 s
  # after an installation or a restart. The policy for PVCs keeps the data during that time.
  failurePolicy: Ignore
  paramKind: {apiVersion: matrixkv.io/v1alpha1, kind: MatrixKVCluster}
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [namespaces]
        operations: [DELETE]
  validations:
    - expression: "!params.spec.?deletionProtection.orValue(false)"
      messageExpression: >-
        'The namespace contains MatrixKVCluster ' + params.metadata.name
        + ', whose spec.deletionProtection is true. To delete the namespace and all its data, first run: ' +
        'kubectl patch mkv ' + params.metadata.name + ' -n ' + params.metadata.namespace
        + ' --type merge -p \'{"spec":{"deletionProtection":false}}\''
---
# Source: matrixkv-operator/templates/deletion-protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: matrixkv-operator.matrixkv-system.volume-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  # The API server applies objectSelector before it resolves parameters, so other PVCs never fail.
  failurePolicy: Fail
  paramKind: {apiVersion: matrixkv.io/v1alpha1, kind: MatrixKVCluster}
  matchConstraints:
    objectSelector:
      matchLabels: {app.kubernetes.io/name: matrixkv}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        resources: [persistentvolumeclaims]
        operations: [DELETE]
  matchConditions:
    - name: belongs-to-protected-cluster
      expression: >-
        params.spec.?deletionProtection.orValue(false)
        && oldObject.metadata.labels[?'app.kubernetes.io/instance'].orValue('') == params.metadata.name
  variables:
    - name: status
      expression: >-
        authorizer.group('matrixkv.io').resource('matrixkvclusters').subresource('status')
        .namespace(params.metadata.namespace).name(params.metadata.name)
  validations:
    # The last line recognizes the operator of another release by its role. Administrators and the
    # garbage collector may patch the status too, but their wildcards also include delete.
    - expression: >-
        oldObject.metadata.?annotations[?'matrixkv.io/allow-deletion'].orValue('') == 'true'
        || request.userInfo.username == 'system:serviceaccount:matrixkv-system:matrixkv-operator'
        || (variables.status.check('patch').allowed() && !variables.status.check('delete').allowed())
      messageExpression: >-
        'The PVC belongs to MatrixKVCluster ' + params.metadata.name
        + ', whose spec.deletionProtection is true. To delete this one volume, first run: kubectl annotate pvc '
        + oldObject.metadata.name + ' -n ' + params.metadata.namespace + ' matrixkv.io/allow-deletion=true'
---
# Source: matrixkv-operator/templates/deletion-protection.yaml
# Deleting a CRD deletes its objects without admission checks, and a policy cannot look up clusters in
# all namespaces. So the CRD is protected whether or not a protected cluster exists.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: matrixkv-operator.matrixkv-system.crd-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apiextensions.k8s.io]
        apiVersions: ["*"]
        resources: [customresourcedefinitions]
        operations: [DELETE]
  validations:
    # Not resourceNames: a deletecollection request has no name.
    - expression: oldObject.metadata.name != 'matrixkvclusters.matrixkv.io'
      message: >-
        Deleting this CRD deletes every MatrixKVCluster, including those with spec.deletionProtection.
        To do so, first run: helm uninstall matrixkv-operator -n matrixkv-system
---
# Source: matrixkv-operator/templates/deletion-protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: matrixkv-operator.matrixkv-system.deletion-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  policyName: matrixkv-operator.matrixkv-system.deletion-protection
  validationActions: [Deny]
---
# Source: matrixkv-operator/templates/deletion-protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: matrixkv-operator.matrixkv-system.namespace-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  policyName: matrixkv-operator.matrixkv-system.namespace-protection
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
# Source: matrixkv-operator/templates/deletion-protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: matrixkv-operator.matrixkv-system.volume-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  policyName: matrixkv-operator.matrixkv-system.volume-protection
  paramRef: {selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
---
# Source: matrixkv-operator/templates/deletion-protection.yaml
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: matrixkv-operator.matrixkv-system.crd-protection
  labels:
    app.kubernetes.io/name: matrixkv-operator
    app.kubernetes.io/instance: matrixkv-operator
    app.kubernetes.io/version: "0.3.0"
    app.kubernetes.io/part-of: matrixkv
    app.kubernetes.io/managed-by: Helm
    helm.sh/chart: matrixkv-operator-0.3.0
spec:
  policyName: matrixkv-operator.matrixkv-system.crd-protection
  validationActions: [Deny]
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
rules:
  - apiGroups: [matrixkv.io]
    resources: [matrixkvclusters]
    resourceNames: [test-matrixkv-operator]
    verbs: [get, create, patch, delete]
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  # The test connects with the operator's certificate.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [test-matrixkv-operator-trust]
    verbs: [get]
  - apiGroups: [""]
    resources: [secrets]
    resourceNames: [test-matrixkv-operator-operator]
    verbs: [get]
---
# Source: matrixkv-operator/templates/tests/install-check.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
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
        - --namespace=matrixkv-system
        - --cluster=test-matrixkv-operator
        - --timeout=4m
        - '--make={"data":{"config":{"ballast":0,"disk-crowded-percent":97,"disk-exhausted-percent":99,"disk-full-percent":98},"replicas":1,"resources":{"requests":{"cpu":"50m","memory":"160Mi"}},"storage":{"size":"256Mi"},"template":{"metadata":{"labels":{"matrixkv.io/unmonitored":"true"}},"spec":{"affinity":{},"containers":[{"image":"matrixkv/matrixkv:0.3.0","name":"node"}],"nodeSelector":{},"tolerations":[]}}},"image":{"pullPolicy":"IfNotPresent","pullSecrets":[]},"persistentVolumeClaimRetentionPolicy":{"whenDeleted":"Delete"},"prophet":{"config":{"ballast":0,"disk-crowded-percent":97,"disk-exhausted-percent":99,"disk-full-percent":98},"replicas":1,"resources":{"requests":{"cpu":"50m","memory":"160Mi"}},"storage":{"size":"256Mi"},"template":{"metadata":{"labels":{"matrixkv.io/unmonitored":"true"}},"spec":{"affinity":{},"containers":[{"image":"matrixkv/matrixkv:0.3.0","name":"node"}],"nodeSelector":{},"tolerations":[]}}},"replication":1,"version":"0.3.0"}'
      resources:
        requests: {cpu: 50m, memory: 64Mi}
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: {drop: [ALL]}
