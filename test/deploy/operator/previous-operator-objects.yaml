# The objects that the operator of commit eb52e34 applied for a cluster with four data pods and
# whenDeleted: Delete. Tests of the migration start from them. Do not regenerate this file.
- apiVersion: v1
  kind: ServiceAccount
  metadata:
    name: demo
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: 2e5fcb57598d921e
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  automountServiceAccountToken: false
- apiVersion: v1
  kind: Service
  metadata:
    name: demo-peers
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: 29360f93113c2dfc
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  spec:
    clusterIP: None
    publishNotReadyAddresses: true
    selector:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
    ports:
      - name: http
        port: 8080
        protocol: TCP
        targetPort: http
      - name: peer
        port: 9080
        protocol: TCP
        targetPort: peer
- apiVersion: v1
  kind: Service
  metadata:
    name: demo
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: 5d99a061c15964ff
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  spec:
    type: ClusterIP
    selector:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/component: data
    ports:
      - name: http
        port: 8080
        protocol: TCP
        targetPort: http
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: demo-prophet
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: 1b97613452027aab
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  spec:
    minAvailable: 2
    selector:
      matchLabels:
        app.kubernetes.io/name: matrixkv
        app.kubernetes.io/instance: demo
        app.kubernetes.io/component: prophet
    unhealthyPodEvictionPolicy: AlwaysAllow
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata:
    name: demo-data
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: 16f12800ad8a5972
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  spec:
    minAvailable: 3
    selector:
      matchLabels:
        app.kubernetes.io/name: matrixkv
        app.kubernetes.io/instance: demo
        app.kubernetes.io/component: data
    unhealthyPodEvictionPolicy: AlwaysAllow
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: demo-prophet
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: f69b125b65911166
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  data:
    MATRIXKV_CLUSTER_ID: demo-id
    MATRIXKV_ROLES: prophet
    MATRIXKV_INITIAL_PROPHET: demo-prophet-0=demo-prophet-0.demo-peers.migrated.svc:9080,demo-prophet-1=demo-prophet-1.demo-peers.migrated.svc:9080,demo-prophet-2=demo-prophet-2.demo-peers.migrated.svc:9080
    MATRIXKV_MAX_REPLICAS: "3"
    MATRIXKV_STORE_DOWN_AFTER: 300000ms
    MATRIXKV_LISTEN: "[::]:9080"
    MATRIXKV_HTTP: "[::]:8080"
    MATRIXKV_DATA_DIR: /data/matrixkv
    MATRIXKV_LOG_FORMAT: json
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: demo-prophet
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: 05a986c869eb9d37
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  spec:
    replicas: 3
    serviceName: demo-peers
    podManagementPolicy: Parallel
    updateStrategy:
      type: OnDelete
    persistentVolumeClaimRetentionPolicy:
      whenDeleted: Delete
      whenScaled: Retain
    selector:
      matchLabels:
        app.kubernetes.io/name: matrixkv
        app.kubernetes.io/instance: demo
        app.kubernetes.io/component: prophet
    template:
      metadata:
        labels:
          app.kubernetes.io/name: matrixkv
          app.kubernetes.io/instance: demo
          app.kubernetes.io/managed-by: matrixkv-operator
          app.kubernetes.io/component: prophet
        annotations:
          matrixkv.io/config-hash: 621e3ed776404a1d
          prometheus.io/scrape: "true"
          prometheus.io/port: "8080"
          prometheus.io/path: /metrics
      spec:
        serviceAccountName: demo
        automountServiceAccountToken: false
        enableServiceLinks: false
        terminationGracePeriodSeconds: 35
        securityContext:
          runAsNonRoot: true
          runAsUser: 10001
          runAsGroup: 10001
          fsGroup: 10001
          fsGroupChangePolicy: OnRootMismatch
          seccompProfile:
            type: RuntimeDefault
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: kubernetes.io/hostname
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: matrixkv
                app.kubernetes.io/instance: demo
                app.kubernetes.io/component: prophet
          - maxSkew: 1
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: matrixkv
                app.kubernetes.io/instance: demo
                app.kubernetes.io/component: prophet
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                podAffinityTerm:
                  topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      app.kubernetes.io/name: matrixkv
                      app.kubernetes.io/instance: demo
                      app.kubernetes.io/component: prophet
        containers:
          - name: node
            image: matrixkv/matrixkv:0.1.0
            imagePullPolicy: IfNotPresent
            envFrom:
              - configMapRef:
                  name: demo-prophet
            env:
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    apiVersion: v1
                    fieldPath: metadata.name
              - name: NODE_NAME
                valueFrom:
                  fieldRef:
                    apiVersion: v1
                    fieldPath: spec.nodeName
              - name: ZONE
                valueFrom:
                  fieldRef:
                    apiVersion: v1
                    fieldPath: metadata.labels['topology.kubernetes.io/zone']
              - name: MATRIXKV_NAME
                value: $(POD_NAME)
              - name: MATRIXKV_ADVERTISE
                value: $(POD_NAME).demo-peers.migrated.svc:9080
              - name: MATRIXKV_HTTP_ADVERTISE
                value: $(POD_NAME).demo-peers.migrated.svc:8080
              - name: MATRIXKV_LABELS
                value: zone=$(ZONE),host=$(NODE_NAME)
            ports:
              - name: http
                containerPort: 8080
                protocol: TCP
              - name: peer
                containerPort: 9080
                protocol: TCP
            startupProbe:
              httpGet:
                path: /livez
                port: http
              periodSeconds: 1
              failureThreshold: 3600
            livenessProbe:
              httpGet:
                path: /livez
                port: http
              periodSeconds: 10
              timeoutSeconds: 5
              failureThreshold: 6
            readinessProbe:
              httpGet:
                path: /readyz
                port: http
              periodSeconds: 2
              timeoutSeconds: 2
              failureThreshold: 2
            lifecycle:
              preStop:
                sleep:
                  seconds: 5
            terminationMessagePolicy: FallbackToLogsOnError
            resources:
              requests:
                cpu: 100m
                memory: 256Mi
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities:
                drop:
                  - ALL
            volumeMounts:
              - name: data
                mountPath: /data
    volumeClaimTemplates:
      - apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          name: data
          labels:
            app.kubernetes.io/name: matrixkv
            app.kubernetes.io/instance: demo
            app.kubernetes.io/component: prophet
            matrixkv.io/cluster-id: demo-id
        spec:
          accessModes:
            - ReadWriteOnce
          volumeMode: Filesystem
          resources:
            requests:
              storage: 2Gi
- apiVersion: v1
  kind: ConfigMap
  metadata:
    name: demo-data
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: bc038694ef35ed4e
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  data:
    MATRIXKV_CLUSTER_ID: demo-id
    MATRIXKV_ROLES: data
    MATRIXKV_INITIAL_PROPHET: demo-prophet-0=demo-prophet-0.demo-peers.migrated.svc:9080,demo-prophet-1=demo-prophet-1.demo-peers.migrated.svc:9080,demo-prophet-2=demo-prophet-2.demo-peers.migrated.svc:9080
    MATRIXKV_MAX_REPLICAS: "3"
    MATRIXKV_STORE_DOWN_AFTER: 300000ms
    MATRIXKV_LISTEN: "[::]:9080"
    MATRIXKV_HTTP: "[::]:8080"
    MATRIXKV_DATA_DIR: /data/matrixkv
    MATRIXKV_LOG_FORMAT: json
- apiVersion: apps/v1
  kind: StatefulSet
  metadata:
    name: demo-data
    namespace: migrated
    labels:
      app.kubernetes.io/name: matrixkv
      app.kubernetes.io/instance: demo
      app.kubernetes.io/managed-by: matrixkv-operator
    annotations:
      matrixkv.io/spec-hash: 856faae243549f4f
    ownerReferences:
      - apiVersion: matrixkv.io/v1alpha1
        kind: MatrixKVCluster
        name: demo
        uid: CLUSTER_UID
        controller: true
        blockOwnerDeletion: true
  spec:
    replicas: 4
    serviceName: demo-peers
    podManagementPolicy: Parallel
    updateStrategy:
      type: OnDelete
    persistentVolumeClaimRetentionPolicy:
      whenDeleted: Delete
      whenScaled: Delete
    selector:
      matchLabels:
        app.kubernetes.io/name: matrixkv
        app.kubernetes.io/instance: demo
        app.kubernetes.io/component: data
    template:
      metadata:
        labels:
          app.kubernetes.io/name: matrixkv
          app.kubernetes.io/instance: demo
          app.kubernetes.io/managed-by: matrixkv-operator
          app.kubernetes.io/component: data
        annotations:
          matrixkv.io/config-hash: 8545e62c83fa46b3
          prometheus.io/scrape: "true"
          prometheus.io/port: "8080"
          prometheus.io/path: /metrics
      spec:
        serviceAccountName: demo
        automountServiceAccountToken: false
        enableServiceLinks: false
        terminationGracePeriodSeconds: 35
        securityContext:
          runAsNonRoot: true
          runAsUser: 10001
          runAsGroup: 10001
          fsGroup: 10001
          fsGroupChangePolicy: OnRootMismatch
          seccompProfile:
            type: RuntimeDefault
        topologySpreadConstraints:
          - maxSkew: 1
            topologyKey: kubernetes.io/hostname
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: matrixkv
                app.kubernetes.io/instance: demo
                app.kubernetes.io/component: data
          - maxSkew: 1
            topologyKey: topology.kubernetes.io/zone
            whenUnsatisfiable: ScheduleAnyway
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: matrixkv
                app.kubernetes.io/instance: demo
                app.kubernetes.io/component: data
        affinity:
          podAntiAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                podAffinityTerm:
                  topologyKey: kubernetes.io/hostname
                  labelSelector:
                    matchLabels:
                      app.kubernetes.io/name: matrixkv
                      app.kubernetes.io/instance: demo
                      app.kubernetes.io/component: data
        containers:
          - name: node
            image: matrixkv/matrixkv:0.1.0
            imagePullPolicy: IfNotPresent
            envFrom:
              - configMapRef:
                  name: demo-data
            env:
              - name: POD_NAME
                valueFrom:
                  fieldRef:
                    apiVersion: v1
                    fieldPath: metadata.name
              - name: NODE_NAME
                valueFrom:
                  fieldRef:
                    apiVersion: v1
                    fieldPath: spec.nodeName
              - name: ZONE
                valueFrom:
                  fieldRef:
                    apiVersion: v1
                    fieldPath: metadata.labels['topology.kubernetes.io/zone']
              - name: MATRIXKV_NAME
                value: $(POD_NAME)
              - name: MATRIXKV_ADVERTISE
                value: $(POD_NAME).demo-peers.migrated.svc:9080
              - name: MATRIXKV_HTTP_ADVERTISE
                value: $(POD_NAME).demo-peers.migrated.svc:8080
              - name: MATRIXKV_LABELS
                value: zone=$(ZONE),host=$(NODE_NAME)
            ports:
              - name: http
                containerPort: 8080
                protocol: TCP
              - name: peer
                containerPort: 9080
                protocol: TCP
            startupProbe:
              httpGet:
                path: /livez
                port: http
              periodSeconds: 1
              failureThreshold: 3600
            livenessProbe:
              httpGet:
                path: /livez
                port: http
              periodSeconds: 10
              timeoutSeconds: 5
              failureThreshold: 6
            readinessProbe:
              httpGet:
                path: /readyz
                port: http
              periodSeconds: 2
              timeoutSeconds: 2
              failureThreshold: 2
            lifecycle:
              preStop:
                sleep:
                  seconds: 5
            terminationMessagePolicy: FallbackToLogsOnError
            resources:
              requests:
                cpu: 100m
                memory: 256Mi
            securityContext:
              allowPrivilegeEscalation: false
              readOnlyRootFilesystem: true
              capabilities:
                drop:
                  - ALL
            volumeMounts:
              - name: data
                mountPath: /data
    volumeClaimTemplates:
      - apiVersion: v1
        kind: PersistentVolumeClaim
        metadata:
          name: data
          labels:
            app.kubernetes.io/name: matrixkv
            app.kubernetes.io/instance: demo
            app.kubernetes.io/component: data
            matrixkv.io/cluster-id: demo-id
        spec:
          accessModes:
            - ReadWriteOnce
          volumeMode: Filesystem
          resources:
            requests:
              storage: 1Gi
