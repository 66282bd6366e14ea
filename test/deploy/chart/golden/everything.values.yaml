# Sets the values that the other two files leave at their defaults.
image:
  repository: registry.example.com/matrixkv
  tag: 0.3.0-rc.1
  pullPolicy: Always
  pullSecrets: [{name: registry}]
crds: {install: false}
rbac: {manageSecrets: false}
replicas: 1
logLevel: debug
resources: {requests: {cpu: 100m, memory: 256Mi}}
serviceAccount: {name: keeper, annotations: {example.com/role: keeper}}
podLabels: {team: storage}
podAnnotations: {example.com/note: hello}
nodeSelector: {kubernetes.io/os: linux}
tolerations: [{key: system, operator: Exists}]
affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [system]}]}]}}}
priorityClassName: system-cluster-critical
networkPolicy:
  install: true
  metricsFrom: [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
monitoring: {podMonitors: Never, prometheusRule: Never, interval: 10s, dashboard: false}
test: {timeout: 90s}
fullnameOverride: kv
