apiVersion: v2
name: matrixkv-operator
description: The Kubernetes operator for MatrixKV, a strongly consistent key-value store.
type: application
# The chart is released with MatrixKV and has the same version.
version: 0.3.0
appVersion: 0.3.0
# ValidatingAdmissionPolicy v1 requires Kubernetes 1.30.
kubeVersion: ">=1.30.0-0"
keywords: [database, key-value, raft, operator]
