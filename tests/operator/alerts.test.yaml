# promtool test rules tests/operator/alerts.test.yaml
rule_files: [../../deploy/monitoring/alerts.yaml]
tests:
  - name: a replaced pod fails at its new address, and another job is ignored
    interval: 1m
    input_series:
      - {series: 'marekvs_ready{job="db", instance="old"}', values: 1x5 stale}
      - {series: 'up{job="db", instance="old"}', values: 1x5 stale}
      - {series: 'up{job="db", instance="new"}', values: _x6 0x60}
      - {series: 'up{job="db", instance="peer"}', values: 1x66}
      - {series: 'up{job="web", instance="web"}', values: 0x66}
    promql_expr_test:
      - expr: &firing count by (alertname, instance) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples: [{labels: '{alertname="MarekvsNodeDown", instance="new"}', value: 1}]
  - name: no pod has an address
    interval: 1m
    input_series:
      - {series: 'marekvs_ready{job="db", namespace="shop", pod="db-1"}', values: 1x5 stale}
      - {series: 'up{job="db"}', values: 1x5 stale}
      - {series: 'kube_pod_status_phase{namespace="shop", pod="db-1", phase="Pending"}', values: 0x5 1x60}
      - {series: 'kube_pod_status_phase{namespace="shop", pod="web", phase="Pending"}', values: 1x66}
    promql_expr_test:
      - expr: *firing
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="MarekvsClusterDown"}', value: 1}
          - {labels: '{alertname="MarekvsPodPending"}', value: 1}
  - name: a ready node has not caught up with another region
    interval: 1m
    input_series:
      - {series: 'marekvs_ready{job="db", instance="db-1"}', values: 1x20}
      - {series: 'marekvs_cluster_caught_up{job="db", instance="db-1"}', values: 0x20}
      - {series: 'up{job="db", instance="db-1"}', values: 1x20}
    promql_expr_test:
      - expr: *firing
        eval_time: 18m
        exp_samples: [{labels: '{alertname="MarekvsRegionNotCaughtUp"}', value: 1}]
  - name: scaling down raises nothing
    interval: 1m
    input_series:
      - {series: 'marekvs_ready{job="db", instance="db-2"}', values: 1x5 stale}
      - {series: 'up{job="db", instance="db-2"}', values: 1x5 stale}
      - {series: 'up{job="db", instance="db-1"}', values: 1x66}
    promql_expr_test:
      - {expr: *firing, eval_time: 1h, exp_samples: []}
  - name: the store fails and is reopened between two scrapes
    interval: 1m
    input_series:
      - {series: 'marekvs_checkpoint_failures_total{instance="db-1"}', values: 0x10}
      - {series: 'marekvs_storage_restarts_total{instance="db-1"}', values: 0x5 1x5}
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples: [{labels: '{alertname="MarekvsStoreFailing", instance="db-1"}', value: 1}]
  - name: a lock was granted twice in one region, and another has only routine races
    interval: 1m
    input_series:
      - {series: 'marekvs_module_conflicts_value_total{job="eu", instance="db-1"}', values: 0x10}
      - {series: 'marekvs_module_conflicts_lock_total{job="eu", instance="db-1"}', values: 0x5 1x5}
      - {series: 'marekvs_module_conflicts_update_total{job="eu", instance="db-1"}', values: 0x10}
      - {series: 'marekvs_module_conflicts_type_total{job="eu", instance="db-1"}', values: 0x10}
      - {series: 'marekvs_module_conflicts_delivery_total{job="eu", instance="db-1"}', values: 0x10}
      - {series: 'marekvs_module_conflicts_routine_total{job="us", instance="db-1"}', values: 0+5x10}
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples: [{labels: '{alertname="MarekvsWritesConflicted", job="eu"}', value: 1}]
  - name: a node of another cluster ID is in contact
    interval: 1m
    input_series:
      - {series: 'marekvs_cluster_gossip_refused_other_id_total{instance="db-1"}', values: 0+5x10}
    promql_expr_test:
      - expr: *firing
        eval_time: 8m
        exp_samples: [{labels: '{alertname="MarekvsClusterIdMismatch", instance="db-1"}', value: 1}]
  - name: one region is cut off though it still sees itself, one is behind, and one catches up
    interval: 1m
    input_series:
      - {series: 'marekvs_cluster_region_members_connected{instance="db-1", peer_region="us"}', values: 0x10}
      - {series: 'marekvs_cluster_region_members_connected{instance="db-2", peer_region="us"}', values: 0x10}
      - {series: 'marekvs_cluster_region_members_connected{instance="db-1001", peer_region="us"}', values: 3x10}
      - {series: 'marekvs_cluster_region_lag_seconds{instance="db-1", peer_region="us"}', values: 0+60x10}
      - {series: 'marekvs_cluster_region_members_connected{instance="db-1", peer_region="asia"}', values: 3x10}
      - {series: 'marekvs_cluster_region_lag_seconds{instance="db-1", peer_region="asia"}', values: 45x10}
      - {series: 'marekvs_cluster_region_members_connected{instance="db-1", peer_region="africa"}', values: 2x10}
      - {series: 'marekvs_cluster_region_lag_seconds{instance="db-1", peer_region="africa"}', values: 0x5 90 60 45 0}
    promql_expr_test:
      - expr: count by (alertname, peer_region) (ALERTS{alertstate="firing"})
        eval_time: 8m
        exp_samples:
          - {labels: '{alertname="MarekvsRegionUnreachable", peer_region="us"}', value: 1}
          - {labels: '{alertname="MarekvsRegionBehind", peer_region="asia"}', value: 1}
