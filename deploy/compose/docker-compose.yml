# Four nodes on this machine: node0, node1 and node2 hold data and run Prophet; node3 only holds data.
#
#   docker compose -f deploy/compose/docker-compose.yml up      Ctrl-C stops it; `down --volumes` deletes the data
#
# With `--profile monitoring` before `up` and `down`, it also runs Grafana on http://127.0.0.1:3000 and
# Prometheus on http://127.0.0.1:9090.
#
# The first start builds the image. Set MATRIXKV_IMAGE to use an existing image instead.
#
# The nodes serve HTTP and gRPC on 127.0.0.1:8080 to 8083, without TLS or authentication: every user of this
# machine, and every container on the Compose network, has full access. docs/operate/security.md shows how to
# protect a cluster. The file also works with `docker-compose` 1.29.

x-node: &node
  image: ${MATRIXKV_IMAGE:-matrixkv/matrixkv:0.3.0}
  build: ../..
  restart: unless-stopped
  stop_grace_period: 30s
  read_only: true
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']
  healthcheck:
    test: [CMD, node, -e, "fetch('http://' + process.env.MATRIXKV_HTTP + '/readyz').then((response) => process.exit(response.ok ? 0 : 1), () => process.exit(1))"]
    interval: 10s
    timeout: 5s
    start_period: 30s

x-environment: &environment
  MATRIXKV_CLUSTER_ID: compose
  MATRIXKV_ROLES: prophet,data
  MATRIXKV_INITIAL_PROPHET: node0=node0:9080,node1=node1:9080,node2=node2:9080
  # The nodes listen on all addresses of their containers, but the ports are published only on loopback.
  MATRIXKV_UNPROTECTED: 'true'
  # For demos, the replicas of a lost node are re-replicated after seconds. The default is five minutes.
  MATRIXKV_STORE_DOWN_AFTER: 10s
  MATRIXKV_PREPARE_AFTER: 10s
  # All nodes share this machine's disk, which may well be 90% full.
  MATRIXKV_DISK_CROWDED_PERCENT: '97'
  MATRIXKV_DISK_FULL_PERCENT: '98'
  MATRIXKV_DISK_EXHAUSTED_PERCENT: '99'
  MATRIXKV_BALLAST: '0'

x-monitoring: &monitoring
  profiles: [monitoring]
  restart: unless-stopped
  cap_drop: [ALL]
  security_opt: ['no-new-privileges:true']

services:
  node0:
    <<: *node
    ports: ['127.0.0.1:8080:8080']
    volumes: ['node0:/data']
    environment:
      <<: *environment
      MATRIXKV_NAME: node0
      MATRIXKV_HTTP: 0.0.0.0:8080
      MATRIXKV_HTTP_ADVERTISE: 127.0.0.1:8080

  node1:
    <<: *node
    ports: ['127.0.0.1:8081:8081']
    volumes: ['node1:/data']
    environment:
      <<: *environment
      MATRIXKV_NAME: node1
      MATRIXKV_HTTP: 0.0.0.0:8081
      MATRIXKV_HTTP_ADVERTISE: 127.0.0.1:8081

  node2:
    <<: *node
    ports: ['127.0.0.1:8082:8082']
    volumes: ['node2:/data']
    environment:
      <<: *environment
      MATRIXKV_NAME: node2
      MATRIXKV_HTTP: 0.0.0.0:8082
      MATRIXKV_HTTP_ADVERTISE: 127.0.0.1:8082

  node3:
    <<: *node
    ports: ['127.0.0.1:8083:8083']
    volumes: ['node3:/data']
    environment:
      <<: *environment
      MATRIXKV_NAME: node3
      MATRIXKV_ROLES: data
      MATRIXKV_ADVERTISE: node3:9080
      MATRIXKV_HTTP: 0.0.0.0:8083
      MATRIXKV_HTTP_ADVERTISE: 127.0.0.1:8083

  prometheus:
    <<: *monitoring
    image: prom/prometheus:v3.5.0
    ports: ['127.0.0.1:9090:9090']
    volumes:
      - ./prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ../helm/matrixkv-operator/files/alerts.yaml:/etc/prometheus/alerts.yaml:ro
      - prometheus:/prometheus

  grafana:
    <<: *monitoring
    image: grafana/grafana:12.3.3
    depends_on: [prometheus]
    ports: ['127.0.0.1:3000:3000']
    volumes:
      - ./grafana-datasources.yml:/etc/grafana/provisioning/datasources/matrixkv.yml:ro
      - ./grafana-dashboards.yml:/etc/grafana/provisioning/dashboards/matrixkv.yml:ro
      - ../helm/matrixkv-operator/dashboards:/etc/grafana/dashboards:ro
    environment:
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/matrixkv.json
      # Viewing needs no login.
      GF_AUTH_ANONYMOUS_ENABLED: 'true'
      # By default, each of these features contacts a host on the internet.
      GF_ANALYTICS_REPORTING_ENABLED: 'false'
      GF_ANALYTICS_CHECK_FOR_UPDATES: 'false'
      GF_ANALYTICS_CHECK_FOR_PLUGIN_UPDATES: 'false'
      GF_NEWS_NEWS_FEED_ENABLED: 'false'
      GF_PLUGINS_PLUGIN_ADMIN_ENABLED: 'false'
      GF_PLUGINS_PREINSTALL_DISABLED: 'true'
      GF_PLUGINS_PUBLIC_KEY_RETRIEVAL_DISABLED: 'true'
      GF_SECURITY_DISABLE_GRAVATAR: 'true'
      GF_SNAPSHOTS_EXTERNAL_ENABLED: 'false'

volumes:
  node0:
  node1:
  node2:
  node3:
  prometheus:
