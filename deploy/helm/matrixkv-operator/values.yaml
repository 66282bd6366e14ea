# Values of the MatrixKV operator. Each works as it is: `helm install matrixkv-operator <this chart>`.
# A misspelt name or a wrong type is refused (values.schema.json).

image:
  # Also the default for clusters that name no image of their own; their tag is their spec.version.
  repository: matrixkv/matrixkv
  # Empty: the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  # Of the operator alone, as [{name: my-registry}]. Clusters have spec.image.pullSecrets.
  pullSecrets: []

# Namespaces whose clusters are looked after; they must exist. Empty: all. The operator gets rights in
# these namespaces only.
watchNamespaces: []

crds:
  # Installs and upgrades the definition of MatrixKVCluster. Uninstalling never removes it. Set to false
  # if somebody else installs it, such as another release of this chart. Where kubectl has installed it
  # before, Helm takes it over once with --take-ownership --force-conflicts.
  install: true

rbac:
  # The operator may read Nodes, to learn zones and why a pod is stuck. They belong to no namespace, so
  # this takes a ClusterRole even with watchNamespaces.
  readNodes: true
  # Whoever may view, edit or administer a namespace may do so with its MatrixKVClusters.
  extendUserRoles: true

deletionProtection:
  # Admission policies that reject the deletion of a cluster with `deletionProtection: true`, of its
  # namespace and its PVCs, and of the CRD.
  install: true

# Omits runAsUser, runAsGroup and fsGroup from the pods of the operator and of all clusters. Auto: on
# OpenShift, unless this release already has fixed IDs; Always; Never. A change restarts all clusters.
platformAssignsUserIds: Auto

# One works, the others wait to take over.
replicas: 2

# debug, info, warn or error
logLevel: info

resources:
  requests: {cpu: 50m, memory: 128Mi}
  limits: {memory: 512Mi}

serviceAccount:
  create: true
  # Empty: the name of the release.
  name: ""
  annotations: {}

# Laid onto the operator's pods.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

networkPolicy:
  # Lets others reach nothing but the metrics and health of the operator. Databases are not affected.
  install: false
  # Who may read them, as `from` of a NetworkPolicy. Empty: everybody.
  metricsFrom: []

monitoring:
  # PodMonitors for the operator and all its clusters. Auto: if the Prometheus operator is there; Always;
  # Never. Pods carry prometheus.io annotations for a Prometheus without that operator.
  podMonitors: Auto
  # Labels that your Prometheus selects PodMonitors by, such as {release: kube-prometheus-stack}.
  podMonitorLabels: {}
  interval: 30s
  # A ConfigMap that Grafana's sidecar finds by its label grafana_dashboard.
  dashboard: true

# `helm test` writes and reads a key.
test:
  # A MatrixKVCluster to use, in the first of watchNamespaces or else in the release's namespace. Empty:
  # the test makes a small one and deletes it with its volumes.
  cluster: ""
  # How long the test waits for its cluster. Helm itself gives up after 5m, or its --timeout.
  timeout: 4m

nameOverride: ""
fullnameOverride: ""
