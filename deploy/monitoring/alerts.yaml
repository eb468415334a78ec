# Alert rules for Prometheus. Critical: clients get errors, or data is at risk.
groups:
  - name: marekvs
    rules:
      - alert: MarekvsNodeDown
        expr: up == 0 and on (job) max_over_time(marekvs_ready[1d])
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer."
      - alert: MarekvsClusterDown
        expr: group by (job) (max_over_time(marekvs_ready[1d])) unless on (job) up == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No node of {{ $labels.job }} answers."
      # A pod without an address is no scrape target. This rule needs kube-state-metrics.
      - alert: MarekvsPodPending
        expr: kube_pod_status_phase{phase="Pending"} == 1 and on (namespace, pod) max_over_time(marekvs_ready[1d])
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The pod {{ $labels.pod }} does not start."
      - alert: MarekvsNodeNotReady
        expr: marekvs_ready == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} serves no clients; its /status says why."
      - alert: MarekvsJournalNotWritable
        expr: marekvs_journal_writable == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes: its disk is full or a sync failed."
      - alert: MarekvsStoreFailing
        expr: >-
          increase(marekvs_checkpoint_failures_total[10m]) > 0 or increase(marekvs_storage_failures_total[10m]) > 0
          or increase(marekvs_storage_restarts_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "The store of {{ $labels.instance }} is failing; check its log."
      - alert: MarekvsDataDamaged
        expr: increase(marekvs_digest_mismatches_total[1h]) > 0 or marekvs_damaged_partitions > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} detected data corruption in memory or on disk."
      - alert: MarekvsArchiveFailing
        expr: marekvs_module_archive_failing == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot archive its journal; its log says why."
      - alert: MarekvsArchiveGap
        expr: increase(marekvs_module_archive_gaps_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "The archive of {{ $labels.instance }} has a gap; make a backup."
      - alert: MarekvsBackupOld
        expr: time() - max by (job) (marekvs_module_last_backup_timestamp_seconds > 0) > 2 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The last backup of {{ $labels.job }} is more than two days old."
      - alert: MarekvsPartitionsOutOfReach
        expr: max by (job) (marekvs_cluster_partitions_out_of_reach) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} have no reachable replica."
      - alert: MarekvsClusterIdMismatch
        expr: increase(marekvs_cluster_gossip_refused_other_id_total[10m]) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is in contact with a node of another cluster ID; its log names the remedy."
      - alert: MarekvsUnderreplicated
        expr: max by (job) (marekvs_underreplicated_partitions) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} partitions of {{ $labels.job }} are under-replicated."
      - alert: MarekvsPeerCutOff
        expr: marekvs_cluster_peer_connected == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no connection with node {{ $labels.peer }}."
      - alert: MarekvsPeerBehind
        expr: marekvs_cluster_peer_lag_bytes > 16 * 2^20
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Node {{ $labels.peer }} is {{ $value | humanize1024 }}B behind {{ $labels.instance }}."
      - alert: MarekvsRegionUnreachable
        expr: min by (job, peer_region) (marekvs_cluster_region_members_connected) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Nodes of {{ $labels.job }} cannot reach region {{ $labels.peer_region }}. It may still be serving: keep its nodes."
      - alert: MarekvsRegionBehind
        expr: max by (job, peer_region) (marekvs_cluster_region_lag_seconds and marekvs_cluster_region_members_connected > 0) > 30
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Region {{ $labels.peer_region }} is {{ $value | humanizeDuration }} behind {{ $labels.job }}."
      - alert: MarekvsRegionNotCaughtUp
        expr: min by (job) (marekvs_cluster_caught_up and marekvs_ready == 1) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} lacks writes of another region; /caught-up on its nodes says which."
      - alert: MarekvsWritesConflicted
        expr: >-
          max by (job) (increase(marekvs_module_conflicts_value_total[15m]) + increase(marekvs_module_conflicts_lock_total[15m])
          + increase(marekvs_module_conflicts_update_total[15m]) + increase(marekvs_module_conflicts_type_total[15m])
          + increase(marekvs_module_conflicts_delivery_total[15m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "Concurrent writes have conflicted in {{ $labels.job }}; CONFLICTS LIST shows them."
      - alert: MarekvsClockWrong
        expr: abs(marekvs_cluster_peer_clock_ahead_seconds) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clocks of node {{ $labels.peer }} and {{ $labels.instance }} differ by at least {{ $value }} s."
      - alert: MarekvsConnectionsRunningOut
        expr: marekvs_clients / marekvs_clients_max > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is close to its connection limit."
