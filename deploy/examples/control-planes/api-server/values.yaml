image: registry.k8s.io/kube-apiserver:v1.34.4
# The port of the Service. The kubeconfig expects `kubectl port-forward` on the same one.
port: 6443
