apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVKeyspace
metadata: {name: red}
spec: {cluster: demo, quota: 256Mi}
---
apiVersion: matrixkv.io/v1alpha1
kind: MatrixKVKeyspace
metadata: {name: blue}
spec: {cluster: demo, quota: 256Mi}
