# Cases for `promtool test rules`. A name starts with the alert and "fires" or "is silent", which
# alerts.test.ts checks. Every case evaluates all rules, so no other alert may fire either.
# There is one sample per minute: `1x9` is ten samples of 1, and `stale` ends a series.
rule_files: [../../../deploy/helm/matrixkv-operator/files/alerts.yaml]
evaluation_interval: 1m
tests:
  - name: MatrixKVTargetAbsent fires for a node whose scrapes fail
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'up{matrixkv_cluster="a",instance="n1"}', values: 1 0x39}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MatrixKVTargetAbsent",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVTargetAbsent fires for a live store that has vanished from discovery
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_node_role{matrixkv_cluster="a",instance="n0",role="data"}', values: 0x40}
      - {series: 'up{matrixkv_cluster="a",instance="n1"}', values: 1x40}
      - {series: 'up{matrixkv_cluster="a",instance="n2"}', values: 1 stale}
      - {series: 'matrixkv_prophet_stores{matrixkv_cluster="a",instance="n0",state="up"}', values: 2x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="MatrixKVTargetAbsent",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVTargetAbsent fires for a member of Prophet that has vanished from discovery
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'up{matrixkv_cluster="a",instance="n1"}', values: 1 stale}
      - {series: 'up{matrixkv_cluster="a",instance="n2"}', values: 1x40}
      - {series: 'matrixkv_node_role{matrixkv_cluster="a",instance="n2",role="prophet"}', values: 0x40}
      - {series: 'matrixkv_prophet_members{matrixkv_cluster="a",instance="n0",state="up"}', values: 2 1x39}
      - {series: 'matrixkv_prophet_members{matrixkv_cluster="a",instance="n0",state="down"}', values: 0 1x39}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="MatrixKVTargetAbsent",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVTargetAbsent fires for a cluster that has vanished, next to one that has not
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1 stale}
      - {series: 'up{matrixkv_cluster="b",instance="n0"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MatrixKVTargetAbsent",severity="critical",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVTargetAbsent fires for an available cluster that was never discovered
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Available"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MatrixKVTargetAbsent",severity="critical",namespace="kv",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVTargetAbsent fires for a cluster that has lost all its pods
    interval: 1m
    input_series:
      - {series: 'up{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 1 stale}
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Available"}', values: 1 0x39}
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Degraded"}', values: 0 1x39}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MatrixKVTargetAbsent",severity="critical",namespace="kv",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVTargetAbsent is silent during a restart, and for other programs
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1 0 0 1x37}
      - {series: 'up{instance="other"}', values: 0x40}
    promql_expr_test: &silent
      - {expr: 'count_over_time(ALERTS{alertstate="firing"}[1h])', eval_time: 40m, exp_samples: []}

  - name: MatrixKVTargetAbsent is silent after a scale-in of data nodes
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'up{matrixkv_cluster="a",instance="n1"}', values: 1x9 0 stale}
      - {series: 'matrixkv_prophet_stores{matrixkv_cluster="a",instance="n0",state="up"}', values: 2x5 1x34}
    promql_expr_test: *silent

  - name: MatrixKVTargetAbsent is silent after a scale-in of Prophet
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'up{matrixkv_cluster="a",instance="n1"}', values: 1x9 stale}
      - {series: 'matrixkv_prophet_members{matrixkv_cluster="a",instance="n0",state="up"}', values: 2x8 1x31}
    promql_expr_test: *silent

  - name: MatrixKVTargetAbsent is silent after the cluster was deleted under an operator
    interval: 1m
    input_series:
      - {series: 'up{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 1x9 stale}
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Available"}', values: 1x9 stale}
      - {series: 'matrixkv_operator_leads{namespace="system",matrixkv_operator="op"}', values: 1x40}
    promql_expr_test: *silent

  - name: MatrixKVTargetAbsent is silent for a suspended cluster, whose last scrape saw shards without a leader
    interval: 1m
    input_series:
      - {series: 'up{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 1x9 stale}
      - {series: 'matrixkv_prophet_view_ready{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 1x9 stale}
      - {series: 'matrixkv_prophet_shards_without_leader{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 0x8 2 stale}
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Available"}', values: 1x8 0x31}
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Degraded"}', values: 0x40}
    promql_expr_test: *silent

  - name: MatrixKVTargetAbsent is silent for a suspended cluster without honor_labels
    interval: 1m
    input_series:
      - {series: 'up{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 1x9 stale}
      - {series: 'matrixkv_operator_cluster_condition{namespace="system",exported_namespace="kv",matrixkv_operator="op",name="a",type="Available"}', values: 1x8 0x31}
      - {series: 'matrixkv_operator_cluster_condition{namespace="system",exported_namespace="kv",matrixkv_operator="op",name="a",type="Degraded"}', values: 0x40}
    promql_expr_test: *silent

  - name: MatrixKVNodeRestarting fires for a node that is back within a minute after each crash
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n1"}', values: 1x4 0 1x4 0 1x4 0 1x22}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n1"}', values: 0x4 stale 1x4 stale 2x4 stale 3x22}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples:
          - {labels: '{alertname="MatrixKVNodeRestarting",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVNodeRestarting is silent for an upgrade and its rollback, and for other programs
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n0"}', values: 0x4 1x4 2x30}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n1"}', values: 0x5 1x4 2x29}
      - {series: 'process_start_time_seconds{instance="other"}', values: 0+1x40}
    promql_expr_test: *silent

  - name: MatrixKVShardWithoutLeader fires for the affected cluster only
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_shards_without_leader{matrixkv_cluster="a",instance="n0"}', values: 0 2x39}
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="b",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_shards_without_leader{matrixkv_cluster="b",instance="n0"}', values: 0x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples:
          - {labels: '{alertname="MatrixKVShardWithoutLeader",severity="critical",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVShardWithoutLeader fires from a node's view while Prophet has no leader
    interval: 1m
    input_series:
      - {series: 'matrixkv_raft_has_leader{matrixkv_cluster="a",instance="n0"}', values: 0x40}
      - {series: 'matrixkv_store_shards{matrixkv_cluster="a",instance="n0"}', values: 2x40}
      - {series: 'matrixkv_node_role{matrixkv_cluster="a",instance="n0",role="prophet"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="MatrixKVShardWithoutLeader",severity="critical",matrixkv_cluster="a"}', value: 1}
          - {labels: '{alertname="MatrixKVProphetWithoutLeader",severity="critical",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVShardWithoutLeader is silent during an election
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_shards_without_leader{matrixkv_cluster="a",instance="n0"}', values: 0 5 0x38}
    promql_expr_test: *silent

  - name: MatrixKVShardWithoutLeader is silent for a node without replicas, and for one that is cut off
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_is_leader{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_raft_has_leader{matrixkv_cluster="a",instance="n1"}', values: 0x40}
      - {series: 'matrixkv_store_shards{matrixkv_cluster="a",instance="n1"}', values: 0x20 5x19}
      - {series: 'matrixkv_node_role{matrixkv_cluster="a",instance="n1",role="prophet"}', values: 0x40}
    promql_expr_test: *silent

  - name: MatrixKVShardUnderReplicated fires across a failover of Prophet
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x5 0x34}
      - {series: 'matrixkv_prophet_shards_under_replicated{matrixkv_cluster="a",instance="n0"}', values: 3x5 0x34}
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n1"}', values: 0x6 1x33}
      - {series: 'matrixkv_prophet_shards_under_replicated{matrixkv_cluster="a",instance="n1"}', values: 0x6 3x33}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="MatrixKVShardUnderReplicated",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVShardUnderReplicated fires while a node is in a crash loop
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_shards_under_replicated{matrixkv_cluster="a",instance="n0"}', values: 3x40}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n1"}', values: 0+1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="MatrixKVShardUnderReplicated",severity="warning",matrixkv_cluster="a"}', value: 1}
          - {labels: '{alertname="MatrixKVNodeRestarting",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVShardUnderReplicated is silent during a long rolling restart
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_shards_under_replicated{matrixkv_cluster="a",instance="n0"}', values: 0 3x16 0x22}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n0"}', values: 0x0 1x39}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n1"}', values: 0x4 1x35}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n2"}', values: 0x8 1x31}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n3"}', values: 0x12 1x27}
    promql_expr_test: *silent

  - name: MatrixKVShardUnderReplicated is silent when the repair follows --store-down-after
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_shards_under_replicated{matrixkv_cluster="a",instance="n0"}', values: 0 3x7 0x31}
    promql_expr_test: *silent

  - name: MatrixKVStoreDown fires for a store that is disconnected and then down
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_stores{matrixkv_cluster="a",instance="n0",state="disconnected"}', values: 0 1x3 0x35}
      - {series: 'matrixkv_prophet_stores{matrixkv_cluster="a",instance="n0",state="down"}', values: 0x4 1x35}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="MatrixKVStoreDown",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVStoreDown fires for a draining store that is unreachable
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_store_liveness{matrixkv_cluster="a",instance="n0",state="draining",liveness="down"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="MatrixKVStoreDown",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVStoreDown is silent during a drain
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_stores{matrixkv_cluster="a",instance="n0",state="draining"}', values: 1x40}
      - {series: 'matrixkv_prophet_store_liveness{matrixkv_cluster="a",instance="n0",state="draining",liveness="up"}', values: 1x40}
    promql_expr_test: *silent

  - name: MatrixKVStoreDown is silent during a long rolling restart
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_stores{matrixkv_cluster="a",instance="n0",state="disconnected"}', values: 0 1x16 0x22}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n0"}', values: 0x0 1x39}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n1"}', values: 0x4 1x35}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n2"}', values: 0x8 1x31}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n3"}', values: 0x12 1x27}
    promql_expr_test: *silent

  - name: MatrixKVProphetMemberDown fires for a member that is scraped but cut off from the others
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'up{matrixkv_cluster="a",instance="n1"}', values: 1x40}
      - {series: 'up{matrixkv_cluster="a",instance="n2"}', values: 1x40}
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_members{matrixkv_cluster="a",instance="n0",state="up"}', values: 3 2x39}
      - {series: 'matrixkv_prophet_members{matrixkv_cluster="a",instance="n0",state="down"}', values: 0 1x39}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples:
          - {labels: '{alertname="MatrixKVProphetMemberDown",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVProphetMemberDown is silent during a long rolling restart
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_members{matrixkv_cluster="a",instance="n0",state="down"}', values: 0 1x12 0x26}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n0"}', values: 0x0 1x39}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n1"}', values: 0x4 1x35}
      - {series: 'process_start_time_seconds{matrixkv_cluster="a",instance="n2"}', values: 0x8 1x31}
    promql_expr_test: *silent

  - name: MatrixKVProphetWithoutLeader fires although a cluster of the same name has a leader
    interval: 1m
    input_series:
      - {series: 'matrixkv_store_shards{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_is_leader{namespace="kv",matrixkv_cluster="a",instance="n0"}', values: 1 0x39}
      - {series: 'matrixkv_store_shards{namespace="other",matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_is_leader{namespace="other",matrixkv_cluster="a",instance="n0"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="MatrixKVProphetWithoutLeader",severity="critical",namespace="kv",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVProphetWithoutLeader is silent during a failover
    interval: 1m
    input_series:
      - {series: 'matrixkv_store_shards{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_is_leader{matrixkv_cluster="a",instance="n0"}', values: 1 0x39}
      - {series: 'matrixkv_prophet_is_leader{matrixkv_cluster="a",instance="n1"}', values: 0 0 1x38}
    promql_expr_test: *silent

  - name: MatrixKVDiskFilling fires as a warning for a crowded disk
    interval: 1m
    input_series:
      - {series: 'matrixkv_node_disk_level{matrixkv_cluster="a",instance="n0"}', values: 0x40}
      - {series: 'matrixkv_node_disk_level{matrixkv_cluster="a",instance="n1"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MatrixKVDiskFilling",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVDiskFilling fires as critical for a full disk
    interval: 1m
    input_series:
      - {series: 'matrixkv_node_disk_level{matrixkv_cluster="a",instance="n1"}', values: 0 2x39}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - {labels: '{alertname="MatrixKVDiskFilling",severity="critical",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVDiskFilling is silent when a compaction needs space briefly
    interval: 1m
    input_series:
      - {series: 'matrixkv_node_disk_level{matrixkv_cluster="a",instance="n1"}', values: 0 1 1 0x37}
    promql_expr_test: *silent

  - name: MatrixKVSlowFsync fires when a tenth of the fsyncs is slow
    interval: 1m
    input_series:
      - {series: 'matrixkv_storage_wal_fsync_seconds_bucket{matrixkv_cluster="a",instance="n1",le="0.128"}', values: 0+90x40}
      - {series: 'matrixkv_storage_wal_fsync_seconds_bucket{matrixkv_cluster="a",instance="n1",le="0.512"}', values: 0+100x40}
      - {series: 'matrixkv_storage_wal_fsync_seconds_bucket{matrixkv_cluster="a",instance="n1",le="+Inf"}', values: 0+100x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="MatrixKVSlowFsync",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVSlowFsync is silent for a single stall on an idle node
    interval: 1m
    input_series:
      - {series: 'matrixkv_storage_wal_fsync_seconds_bucket{matrixkv_cluster="a",instance="n1",le="0.128"}', values: 0x40}
      - {series: 'matrixkv_storage_wal_fsync_seconds_bucket{matrixkv_cluster="a",instance="n1",le="0.512"}', values: 0x9 1x30}
      - {series: 'matrixkv_storage_wal_fsync_seconds_bucket{matrixkv_cluster="a",instance="n1",le="+Inf"}', values: 0x9 1x30}
    promql_expr_test: *silent

  - name: MatrixKVRequestsFailing fires while Prophet sees no problem
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x40}
      - {series: 'matrixkv_prophet_shards_without_leader{matrixkv_cluster="a",instance="n0"}', values: 0x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="OK"}', values: 0+90x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="TIMEOUT"}', values: 0+10x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="b",instance="n1",code="OK"}', values: 0+9000x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="MatrixKVRequestsFailing",severity="critical",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVRequestsFailing is silent for a failover, and for the clients' own errors
    interval: 1m
    input_series:
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="OK"}', values: 0+100x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="TIMEOUT"}', values: 0x9 500x30}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="NOT_FOUND"}', values: 0+100x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="INVALID_ARGUMENT"}', values: 0+100x40}
    promql_expr_test: *silent

  - name: MatrixKVRequestsFailing is silent while a new cluster rejects clients until its restore
    interval: 1m
    input_series:
      - {series: 'matrixkv_requests_total{namespace="kv",matrixkv_cluster="a",instance="n0",code="UNAVAILABLE"}', values: 0+60x40}
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Available"}', values: 0x40}
      - {series: 'matrixkv_operator_cluster_condition{namespace="kv",matrixkv_operator="op",name="a",type="Degraded"}', values: 0x40}
    promql_expr_test: *silent

  - name: MatrixKVOverloaded fires although another cluster serves far more requests
    interval: 1m
    input_series:
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="OK"}', values: 0+95x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="OVERLOADED"}', values: 0+5x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="b",instance="n1",code="OK"}', values: 0+9000x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="b",instance="n1",code="OVERLOADED"}', values: 0x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples:
          - {labels: '{alertname="MatrixKVOverloaded",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVOverloaded is silent for a burst, and without traffic
    interval: 1m
    input_series:
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="OK"}', values: 0+100x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="a",instance="n1",code="OVERLOADED"}', values: 0x9 500x30}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="b",instance="n1",code="OK"}', values: 0x40}
      - {series: 'matrixkv_requests_total{matrixkv_cluster="b",instance="n1",code="OVERLOADED"}', values: 0x40}
    promql_expr_test: *silent

  - name: MatrixKVShardLimitNear fires at four fifths of the limit
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x20}
      - {series: 'matrixkv_prophet_shards{matrixkv_cluster="a",instance="n0"}', values: 80000x20}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="MatrixKVShardLimitNear",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVShardLimitNear is silent below that
    interval: 1m
    input_series:
      - {series: 'matrixkv_prophet_view_ready{matrixkv_cluster="a",instance="n0"}', values: 1x20}
      - {series: 'matrixkv_prophet_shards{matrixkv_cluster="a",instance="n0"}', values: 79999x20}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples: []

  - name: MatrixKVKeyspaceFilling fires although the leader changes
    interval: 1m
    input_series:
      - {series: 'matrixkv_keyspace_fill_ratio{matrixkv_cluster="a",instance="n0",keyspace="k",limit="quota"}', values: 0.95x2 0x37}
      - {series: 'matrixkv_keyspace_fill_ratio{matrixkv_cluster="a",instance="n1",keyspace="k",limit="quota"}', values: 0x2 0.95x37}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MatrixKVKeyspaceFilling",severity="warning",matrixkv_cluster="a",keyspace="k",limit="quota"}', value: 1}

  - name: MatrixKVKeyspaceFilling is silent when a compaction frees the space
    interval: 1m
    input_series:
      - {series: 'matrixkv_keyspace_fill_ratio{matrixkv_cluster="a",instance="n0",keyspace="k",limit="quota"}', values: 0.95 0.95 0.5x37}
    promql_expr_test: *silent

  - name: MatrixKVKeyspaceFilling fires, and names the keyspace and the limit
    interval: 1m
    input_series:
      - {series: 'matrixkv_keyspace_fill_ratio{matrixkv_cluster="a",instance="n0",keyspace="k",limit="index"}', values: 0.95x40}
      - {series: 'matrixkv_keyspace_fill_ratio{matrixkv_cluster="a",instance="n0",keyspace="k",limit="quota"}', values: 0.05x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MatrixKVKeyspaceFilling",severity="warning",matrixkv_cluster="a",keyspace="k",limit="index"}', value: 1}

  - name: MatrixKVKeyspaceFull fires although small writes fit and the leader changes
    interval: 15s
    input_series:
      - {series: 'matrixkv_keyspace_full{matrixkv_cluster="a",instance="n0",keyspace="k",limit="index"}', values: 1 0 1 1 stale}
      - {series: 'matrixkv_keyspace_full{matrixkv_cluster="a",instance="n1",keyspace="k",limit="index"}', values: _x5 1 0 1x40}
      - {series: 'matrixkv_keyspace_full{matrixkv_cluster="a",instance="n1",keyspace="other",limit="index"}', values: 0x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - {labels: '{alertname="MatrixKVKeyspaceFull",severity="critical",matrixkv_cluster="a",keyspace="k",limit="index"}', value: 1}

  - name: MatrixKVKeyspaceFull is silent when an early compaction frees the space
    interval: 15s
    input_series:
      - {series: 'matrixkv_keyspace_full{matrixkv_cluster="a",instance="n0",keyspace="k",limit="index"}', values: 1 1 0x160}
    promql_expr_test: *silent

  - name: MatrixKVIndexMemoryFilling fires for the node with less memory
    interval: 1m
    input_series:
      - {series: 'matrixkv_keyspace_index_bytes{matrixkv_cluster="a",instance="n0"}', values: 65x40}
      - {series: 'matrixkv_keyspace_index_allowance_bytes{matrixkv_cluster="a",instance="n0"}', values: 100x40}
      - {series: 'matrixkv_keyspace_index_bytes{matrixkv_cluster="a",instance="n1"}', values: 65x40}
      - {series: 'matrixkv_keyspace_index_allowance_bytes{matrixkv_cluster="a",instance="n1"}', values: 200x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MatrixKVIndexMemoryFilling",severity="warning",matrixkv_cluster="a",instance="n0"}', value: 1}

  - name: MatrixKVIndexMemoryFilling is silent when Prophet moves a keyspace away
    interval: 1m
    input_series:
      - {series: 'matrixkv_keyspace_index_bytes{matrixkv_cluster="a",instance="n0"}', values: 65 65 30x38}
      - {series: 'matrixkv_keyspace_index_allowance_bytes{matrixkv_cluster="a",instance="n0"}', values: 100x40}
    promql_expr_test: *silent

  - name: MatrixKVHotShard fires although the leader changes
    interval: 1m
    input_series:
      - {series: 'matrixkv_store_unsplittable_hot_shards{matrixkv_cluster="a",instance="n0"}', values: 1x5 0x34}
      - {series: 'matrixkv_store_unsplittable_hot_shards{matrixkv_cluster="a",instance="n1"}', values: 0x6 1x33}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="MatrixKVHotShard",severity="warning",matrixkv_cluster="a"}', value: 1}

  - name: MatrixKVHotShard is silent after a short peak
    interval: 1m
    input_series:
      - {series: 'matrixkv_store_unsplittable_hot_shards{matrixkv_cluster="a",instance="n0"}', values: 1x4 0x35}
    promql_expr_test: *silent

  - name: MatrixKVCorruptReplica fires while a replica awaits its repair
    interval: 1m
    input_series:
      - {series: 'matrixkv_store_quarantined{matrixkv_cluster="a",instance="n1"}', values: 1x40}
      - {series: 'matrixkv_store_quarantined_total{matrixkv_cluster="a",instance="n1"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="MatrixKVCorruptReplica",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVCorruptReplica fires for a replica that was repaired between two scrapes
    interval: 1m
    input_series:
      - {series: 'matrixkv_store_quarantined{matrixkv_cluster="a",instance="n1"}', values: 0x40}
      - {series: 'matrixkv_store_quarantined_total{matrixkv_cluster="a",instance="n1"}', values: 0 1x39}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="MatrixKVCorruptReplica",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVCorruptReplica is silent for an old repair, also after a restart
    interval: 1m
    input_series:
      - {series: 'matrixkv_store_quarantined{matrixkv_cluster="a",instance="n1"}', values: 0x40}
      - {series: 'matrixkv_store_quarantined_total{matrixkv_cluster="a",instance="n1"}', values: 1x9 0x30}
    promql_expr_test: *silent

  - name: MatrixKVHashMismatch fires for the first mismatch
    interval: 1m
    input_series:
      - {series: 'matrixkv_shard_hash_checks_total{matrixkv_cluster="a",instance="n1",result="different"}', values: 0 1x39}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples:
          - {labels: '{alertname="MatrixKVHashMismatch",severity="critical",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVHashMismatch is silent for checks that a restart left incomplete
    interval: 1m
    input_series:
      - {series: 'matrixkv_shard_hash_checks_total{matrixkv_cluster="a",instance="n1",result="different"}', values: 0x40}
      - {series: 'matrixkv_shard_hash_checks_total{matrixkv_cluster="a",instance="n1",result="incomplete"}', values: 0+1x40}
    promql_expr_test: *silent

  # The clock starts at 0, so an expiry of 86400 is one day ahead.
  - name: MatrixKVCertificateExpiring fires a warning 13 days ahead
    interval: 1m
    input_series:
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="a",instance="n1"}', values: 1123200x40}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="a",instance="n1"}', values: 7776000x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVCertificateExpiring fires as critical on the last day
    interval: 1m
    input_series:
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="a",instance="n1"}', values: 80000x40}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="a",instance="n1"}', values: 7776000x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="critical",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVCertificateExpiring fires for an expired certificate
    interval: 1m
    input_series:
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="a",instance="n1"}', values: 60x40}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="a",instance="n1"}', values: 7776000x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="critical",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVCertificateExpiring fires for 720h with 4 days left, for 8760h with 13, and for 1h with 4 minutes
    interval: 1m
    input_series:
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="a",instance="n1"}', values: 345600x40}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="a",instance="n1"}', values: 2592000x40}
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="b",instance="n1"}', values: 1123200x40}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="b",instance="n1"}', values: 31536000x40}
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="c",instance="n1"}', values: 240x40}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="c",instance="n1"}', values: 3600x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="warning",matrixkv_cluster="b",instance="n1"}', value: 1}
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="warning",matrixkv_cluster="c",instance="n1"}', value: 1}
          - {labels: '{alertname="MatrixKVCertificateExpiring",severity="critical",matrixkv_cluster="c",instance="n1"}', value: 1}

  - name: MatrixKVCertificateExpiring is silent for a renewal with 30 days left
    interval: 1m
    input_series:
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="a",instance="n1"}', values: 2592000x19 7776000x20}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="a",instance="n1"}', values: 7776000x40}
    promql_expr_test: *silent

  - name: MatrixKVCertificateExpiring is silent for renewals after two thirds of 720h, 24h, 1h and 10m
    interval: 1m
    input_series:
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="720h",instance="n1"}', values: 865000x19 2592000x20}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="720h",instance="n1"}', values: 2592000x40}
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="24h",instance="n1"}', values: 29800x19 87000x20}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="24h",instance="n1"}', values: 86400x40}
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="1h",instance="n1"}', values: 2160x18 4260x21}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="1h",instance="n1"}', values: 3600x40}
      - {series: 'matrixkv_tls_certificate_expiry_timestamp_seconds{matrixkv_cluster="10m",instance="n1"}', values: 420x5 780x5 1140x5 1500x5 1860x5 2220x5 2580x5}
      - {series: 'matrixkv_tls_certificate_lifetime_seconds{matrixkv_cluster="10m",instance="n1"}', values: 600x40}
    promql_expr_test: *silent

  - name: MatrixKVAccessPolicyStale fires for a node that cannot reach Prophet
    interval: 1m
    input_series:
      - {series: 'matrixkv_auth_policy_age_seconds{matrixkv_cluster="a",instance="n1"}', values: 1+60x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MatrixKVAccessPolicyStale",severity="warning",matrixkv_cluster="a",instance="n1"}', value: 1}

  - name: MatrixKVAccessPolicyStale is silent for a short outage of Prophet
    interval: 1m
    input_series:
      - {series: 'matrixkv_auth_policy_age_seconds{matrixkv_cluster="a",instance="n1"}', values: 1x9 1+60x3 2x26}
    promql_expr_test: *silent

  - name: MatrixKVContinuousBackupLagging fires for a keyspace that falls behind, and for a process that has ended
    interval: 1m
    input_series:
      - {series: 'matrixkv_backup_follow_lag_seconds{job="follow",instance="a",keyspace="lost"}', values: 2+60x20}
      - {series: 'matrixkv_backup_follow_lag_seconds{job="follow",instance="a",keyspace="healthy"}', values: 2x20}
      - {series: 'matrixkv_backup_follow_keyspaces{job="follow",instance="a"}', values: 2x20}
      - {series: 'matrixkv_backup_follow_keyspaces{job="ended",instance="b"}', values: 1x2 stale}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="MatrixKVContinuousBackupLagging",severity="warning",job="follow",keyspace="lost"}', value: 1}
          - {labels: '{alertname="MatrixKVContinuousBackupLagging",severity="warning",job="ended"}', value: 1}

  - name: MatrixKVContinuousBackupLagging is silent for a first full backup, and for a restart
    interval: 1m
    input_series:
      - {series: 'matrixkv_backup_follow_lag_seconds{job="follow",instance="a",keyspace="tenant"}', values: 0+60x4 2x5 stale}
      - {series: 'matrixkv_backup_follow_keyspaces{job="follow",instance="a"}', values: 1x10 stale}
      - {series: 'matrixkv_backup_follow_keyspaces{job="follow",instance="b"}', values: _x13 1x300}
    promql_expr_test: *silent

  - name: MatrixKVBackupStale fires for a stale schedule, also across a failover of the operator
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Stale",instance="op0"}', values: 1x7 stale}
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Stale",instance="op1"}', values: _x9 1x30}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="MatrixKVBackupStale",severity="warning",namespace="kv",name="nightly"}', value: 1}

  - name: MatrixKVBackupStale fires if the operator cannot reach a continuous backup
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Stale",instance="op0"}', values: -1x30}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="MatrixKVBackupStale",severity="warning",namespace="kv",name="nightly"}', value: 1}

  - name: MatrixKVBackupStale is silent for a failed run, and while a resumed schedule catches up
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Ready",instance="op0"}', values: 0x20 1x19}
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Stale",instance="op0"}', values: 1x9 0x30}
    promql_expr_test: *silent

  - name: MatrixKVBackupIncomplete fires after a backup that lacks a keyspace
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Incomplete",instance="op0"}', values: 0x3 1x10}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="MatrixKVBackupIncomplete",severity="warning",namespace="kv",name="nightly"}', value: 1}

  - name: MatrixKVBackupIncomplete is silent for complete backups
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Incomplete",instance="op0"}', values: 0x39}
    promql_expr_test: *silent

  - name: MatrixKVBackupDamaged fires alone for a damaged location
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_damaged{namespace="kv",name="nightly",instance="op0"}', values: 1x90}
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Verified",instance="op0"}', values: 0x90}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="MatrixKVBackupDamaged",severity="critical",namespace="kv",name="nightly"}', value: 1}

  - name: MatrixKVBackupDamaged is silent for an intact location
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_damaged{namespace="kv",name="nightly",instance="op0"}', values: 0x39}
    promql_expr_test: *silent

  - name: MatrixKVBackupNotVerified fires if the verification keeps failing
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Verified",instance="op0"}', values: 0x90}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - {labels: '{alertname="MatrixKVBackupNotVerified",severity="warning",namespace="kv",name="nightly"}', value: 1}

  - name: MatrixKVBackupNotVerified is silent before the first backup, and for one failure
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_backup_condition{namespace="kv",name="nightly",type="Verified",instance="op0"}', values: -1x90 0x20 1x90}
    promql_expr_test: *silent

  - name: MatrixKVKeyspaceNotReady fires, also across a failover of the operator
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_keyspace_ready{namespace="kv",name="tenant",instance="op0"}', values: 0x7 stale}
      - {series: 'matrixkv_operator_keyspace_ready{namespace="kv",name="tenant",instance="op1"}', values: _x9 0x30}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 17m
        exp_samples:
          - {labels: '{alertname="MatrixKVKeyspaceNotReady",severity="warning",namespace="kv",name="tenant"}', value: 1}

  - name: MatrixKVKeyspaceNotReady is silent for a new keyspace, a deleted one, and one that waits for a restore
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_keyspace_ready{namespace="kv",name="new",instance="op0"}', values: 0x9 1x30}
      - {series: 'matrixkv_operator_keyspace_ready{namespace="kv",name="deleted",instance="op0"}', values: 0x9 stale}
      - {series: 'matrixkv_operator_keyspace_ready{namespace="kv",name="waiting",instance="op0"}', values: -1x40}
    promql_expr_test: *silent

  - name: MatrixKVOperatorNotReconciling fires when no replica leads
    interval: 1m
    input_series:
      - {series: 'up{namespace="system",matrixkv_operator="op",instance="op0"}', values: 1x40}
      - {series: 'matrixkv_operator_leads{namespace="system",matrixkv_operator="op",instance="op0"}', values: 0x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="MatrixKVOperatorNotReconciling",severity="warning",namespace="system",matrixkv_operator="op"}', value: 1}

  - name: MatrixKVOperatorNotReconciling fires when the operator has vanished
    interval: 1m
    input_series:
      - {series: 'up{namespace="system",matrixkv_operator="op",instance="op0"}', values: 1 stale}
      - {series: 'matrixkv_operator_leads{namespace="system",matrixkv_operator="op",instance="op0"}', values: 1 stale}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 11m
        exp_samples:
          - {labels: '{alertname="MatrixKVOperatorNotReconciling",severity="warning",namespace="system",matrixkv_operator="op"}', value: 1}

  - name: MatrixKVOperatorNotReconciling fires when a cluster's reconciles keep failing
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_failing_clusters{namespace="system",matrixkv_operator="op",instance="op0"}', values: 1x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="MatrixKVOperatorNotReconciling",severity="warning",namespace="system",matrixkv_operator="op"}', value: 1}

  - name: MatrixKVOperatorNotReconciling fires when a reconcile is stuck
    interval: 1m
    input_series:
      - {series: 'matrixkv_operator_longest_running_reconcile_seconds{namespace="system",matrixkv_operator="op",instance="op0"}', values: 0+60x40}
    promql_expr_test:
      - expr: sum without (alertstate) (ALERTS{alertstate="firing"})
        eval_time: 13m
        exp_samples:
          - {labels: '{alertname="MatrixKVOperatorNotReconciling",severity="warning",namespace="system",matrixkv_operator="op"}', value: 1}

  - name: MatrixKVOperatorNotReconciling is silent without clusters, and during a handover
    interval: 1m
    input_series:
      - {series: 'up{namespace="system",matrixkv_operator="op",instance="op0"}', values: 1x9 stale}
      - {series: 'matrixkv_operator_leads{namespace="system",matrixkv_operator="op",instance="op0"}', values: 1x9 stale}
      - {series: 'up{namespace="system",matrixkv_operator="op",instance="op1"}', values: 1x40}
      - {series: 'matrixkv_operator_leads{namespace="system",matrixkv_operator="op",instance="op1"}', values: 0x10 1x29}
    promql_expr_test: *silent

  - name: MatrixKVOperatorNotReconciling is silent for a cluster without an operator
    interval: 1m
    input_series:
      - {series: 'up{matrixkv_cluster="a",instance="n0"}', values: 1x40}
    promql_expr_test: *silent
