apiVersion: 1
providers:
  - name: MatrixKV
    type: file
    options: {path: /etc/grafana/dashboards}
