apiVersion: v2
name: api-server
description: A kube-apiserver for evaluation, on the MatrixKVKeyspace that has the name of the release
version: 1.0.0
