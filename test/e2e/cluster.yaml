# The kind cluster of `npm run e2e`. With four workers, each of the four stores has its own
# Node, so a spare is left when one fails.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
networking:
  kubeProxyMode: nftables # The kube-proxy image supports no other mode.
runtimeConfig: {admissionregistration.k8s.io/v1beta1: "true"}
featureGates:
  MutatingAdmissionPolicy: true # For kamaji/local-images.yaml.
  PodTopologyLabelsAdmission: true # Pods get the zone label of their node, as they do by default from 1.35 on.
nodes:
- role: control-plane
- role: worker
  labels: {topology.kubernetes.io/zone: zone-1}
- role: worker
  labels: {topology.kubernetes.io/zone: zone-2}
- role: worker
  labels: {topology.kubernetes.io/zone: zone-3}
- role: worker
  labels: {topology.kubernetes.io/zone: zone-3}
kubeadmConfigPatches:
- |
  kind: KubeletConfiguration
  failCgroupV1: false
  nodeLeaseDurationSeconds: 20
- |
  kind: ClusterConfiguration
  controllerManager:
    extraArgs: # A lost machine is noticed after 20 s instead of 50.
      node-monitor-grace-period: 20s
      node-monitor-period: 2s
  etcd:
    local:
      extraArgs:
        unsafe-no-fsync: "true"
