# The Prometheus of the monitoring profile. The dashboards and alerts select by the target labels
# matrixkv_cluster and instance.

global:
  scrape_interval: 5s
  evaluation_interval: 5s

rule_files: [alerts.yaml]

scrape_configs:
  - job_name: matrixkv
    static_configs:
      - targets: ['node0:8080', 'node1:8081', 'node2:8082', 'node3:8083']
        labels: {matrixkv_cluster: compose}
    relabel_configs:
      # The host name is the node's name.
      - {source_labels: [__address__], regex: '(.+):\d+', target_label: instance}
