# Values of the MatrixKV operator chart. All are optional: `helm install matrixkv-operator <this chart>`.
# values.schema.json rejects unknown names and wrong types. It accepts `enabled` and `global` for a parent
# chart, and no template reads them.

image:
  # Also the default for clusters without spec.image.repository. Their tag is their spec.version.
  repository: matrixkv/matrixkv
  # Defaults to the chart's appVersion. To pin the operator's image, append a digest: 0.3.0@sha256:...
  tag: ""
  pullPolicy: IfNotPresent
  # For the operator and `helm test`, such as [{name: my-registry}]. Clusters use spec.image.pullSecrets.
  pullSecrets: []

# The namespaces to watch, which must exist. The operator gets permissions in these namespaces only.
# If empty, it watches all namespaces.
watchNamespaces: []

crds:
  # Installs and upgrades the CRDs. Uninstalling the chart never removes them. Set to false if
  # they are managed elsewhere, such as by another release of this chart. To adopt a CRD that kubectl
  # installed, pass --take-ownership --force-conflicts to Helm once.
  install: true

rbac:
  # Lets the operator read Nodes, PersistentVolumes and StorageClasses, to detect lost Nodes and to check a
  # change of storage. These kinds are cluster-scoped, so this creates a ClusterRole even with watchNamespaces.
  readNodes: true
  # Lets the operator read and write Secrets in the watched namespaces, which keyspaces and TLS need.
  # It cannot list Secrets, but Kubernetes lets it read any Secret there whose name it knows.
  manageSecrets: true
  # Adds permissions for clusters, keyspaces, backups and restores to the built-in roles view, edit and admin.
  extendUserRoles: true

deletionProtection:
  # Admission policies that reject the deletion of a cluster with `deletionProtection: true`, of its
  # namespace and its PVCs, and of the CRD.
  install: true

# Whether to omit runAsUser, runAsGroup and fsGroup from the pods of the operator and of all clusters:
# Auto, Always or Never. Auto omits them on OpenShift, unless this release already has fixed IDs.
# A change restarts all clusters.
platformAssignsUserIds: Auto

# Operator replicas. One is the leader, and the others are standbys.
replicas: 2

# debug, info, warn or error
logLevel: info

resources:
  requests: {cpu: 50m, memory: 128Mi}
  limits: {memory: 512Mi}

serviceAccount:
  create: true
  # Defaults to the name of the operator's Deployment, or to "default" if create is false.
  name: ""
  annotations: {}

# Settings for the operator's pods. Labels and annotations replace the chart's own, except the labels that
# selectors need: app.kubernetes.io/name, app.kubernetes.io/instance and matrixkv.io/operator.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

networkPolicy:
  # Allows ingress to the operator only on its metrics and health port. Clusters are not affected.
  install: false
  # Where Prometheus runs, in the format of a NetworkPolicy's `from`. Only these sources may scrape the
  # operator, and clusters with TLS admit them too. If empty, all sources may scrape the operator, and
  # such clusters admit pods whose app.kubernetes.io/name is prometheus or prometheus-agent.
  metricsFrom: []

monitoring:
  # Whether to create PodMonitors for the operator, clusters and backups: Auto, Always or Never. Auto creates
  # them if their CRD is installed. Otherwise, scrape by the pods' prometheus.io annotations.
  # A cluster with TLS gets its own PodMonitor from the operator, with the same labels and interval.
  podMonitors: Auto
  # Whether to create a PrometheusRule with the alerts in files/alerts.yaml: Auto, Always or Never. Auto
  # creates it along with the PodMonitors if its CRD is installed.
  prometheusRule: Auto
  # Labels for all alerts, such as {team: storage}.
  alertLabels: {}
  # Disables or labels single alerts, by their names in docs/reference/alerts.md. For example:
  # {MatrixKVHotShard: {enabled: false}, MatrixKVBackupStale: {labels: {severity: critical}}}
  alerts: {}
  # The labels by which your Prometheus selects the PodMonitors and the PrometheusRule. kube-prometheus-stack
  # ignores both unless they have the name of its Helm release, such as {release: kube-prometheus-stack}.
  podMonitorLabels: {}
  # The scrape interval of the PodMonitors. The alerts and dashboards need at most 1m.
  interval: 30s
  # Creates a ConfigMap for each dashboard, with the label grafana_dashboard that Grafana's sidecar selects.
  dashboard: true

# `helm test` writes and reads a key. Its pods use the operator's image, nodeSelector, tolerations and
# affinity, except podAntiAffinity.
test:
  # An existing MatrixKVCluster to test, in the first of watchNamespaces or else in the release namespace.
  # If empty, the test creates a small cluster and then deletes it with its volumes.
  cluster: ""
  # How long the test waits for the cluster. Helm has its own --timeout, which defaults to 5m.
  timeout: 4m

nameOverride: ""
fullnameOverride: ""
