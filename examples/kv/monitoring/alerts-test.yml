# SPDX-License-Identifier: Apache-2.0
#
# promtool test rules alerts-test.yml: which alerts fire, and which do not.
rule_files:
  - alerts.yml

evaluation_interval: 1m

tests:
  - name: one of three is down
    interval: 1m
    input_series:
      - series: up{job="balsa-kv", instance="a"}
        values: 1x20
      - series: up{job="balsa-kv", instance="b"}
        values: 1x20
      - series: up{job="balsa-kv", instance="c"}
        values: 1x4 0x15
    alert_rule_test:
      - eval_time: 4m
        alertname: MembersDown
      - eval_time: 4m
        alertname: QuorumAtRisk
      - eval_time: 10m
        alertname: MembersDown
        exp_alerts:
          - exp_labels: {job: balsa-kv, severity: warning}
            exp_annotations:
              summary: 1 member(s) of balsa-kv cannot be scraped
              description: Start them again; exit statuses say whether that helps (examples/kv/docs/operations.md).
      - eval_time: 10m
        alertname: QuorumAtRisk
        exp_alerts:
          - exp_labels: {job: balsa-kv, severity: critical}
            exp_annotations:
              summary: "balsa-kv has no member to lose: 2 are up"
              description: If one more stops, nothing can be written.

  - name: a member that is cut off, and one with a slow disk and a full store
    interval: 1m
    input_series:
      - series: etcd_server_has_leader{job="balsa-kv", instance="a"}
        values: 1x30
      - series: etcd_server_has_leader{job="balsa-kv", instance="b"}
        values: 0x30
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="balsa-kv", instance="a", le="0.5"}
        values: 0+1x30
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="balsa-kv", instance="a", le="1"}
        values: 0+100x30
      - series: etcd_disk_wal_fsync_duration_seconds_bucket{job="balsa-kv", instance="a", le="+Inf"}
        values: 0+100x30
      - series: etcd_mvcc_db_total_size_in_bytes{job="balsa-kv", instance="a"}
        values: 90x30
      - series: etcd_mvcc_db_total_size_in_bytes{job="balsa-kv", instance="b"}
        values: 50x30
      - series: etcd_server_quota_backend_bytes{job="balsa-kv", instance="a"}
        values: 100x30
      - series: etcd_server_quota_backend_bytes{job="balsa-kv", instance="b"}
        values: 100x30
      - series: balsa_snapshot_consecutive_failures{job="balsa-kv", instance="a"}
        values: 7x30
      - series: balsa_snapshot_consecutive_failures{job="balsa-kv", instance="b"}
        values: 0x23 1 1 0x5
      - series: balsa_certificate_expiry_timestamp_seconds{job="balsa-kv", instance="a", for="peers"}
        values: 865500x30
      - series: balsa_certificate_expiry_timestamp_seconds{job="balsa-kv", instance="a", for="clients"}
        values: 8655000x30
    alert_rule_test:
      - eval_time: 25m
        alertname: CertificateExpires
        exp_alerts:
          - exp_labels: {job: balsa-kv, instance: a, for: peers, severity: warning}
            exp_annotations:
              summary: the certificate of a for peers ends in 10d 0h 0m 0s
              description: Put a new one in its place; the member takes it over while it runs.
      - eval_time: 5m
        alertname: NoLeader
        exp_alerts:
          - exp_labels: {job: balsa-kv, instance: b, severity: critical}
            exp_annotations:
              summary: b has no leader
              description: It takes no writes. Either a majority is down, or it is cut off from it.
      - eval_time: 25m
        alertname: SlowDisk
        exp_alerts:
          - exp_labels: {job: balsa-kv, instance: a, severity: warning}
            exp_annotations:
              summary: a needs 0.994949494949495 s to write to its log
              description: Each write waits for a majority's disks. Give the log a disk of its own.
      - eval_time: 25m
        alertname: SnapshotsFail
        exp_alerts:
          - exp_labels: {job: balsa-kv, instance: a, severity: critical}
            exp_annotations:
              summary: the last 7 snapshots of a have failed
              description: Its log grows until writes are refused. The member logs the cause; check the free disk space.
      - eval_time: 25m
        alertname: StoreNearlyFull
        exp_alerts:
          - exp_labels: {job: balsa-kv, instance: a, severity: warning}
            exp_annotations:
              summary: the store of a is 90% full
              description: At 100 % it takes no more puts. Compact it, delete, or raise --quota-backend-bytes.

  - name: a pod leaves service discovery, and returns at a new address
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-kv", instance="a"}', values: 1x40}
      - {series: 'up{job="balsa-kv", instance="b"}', values: 1x40}
      - {series: 'up{job="balsa-kv", instance="c"}', values: 1x4 stale}
      - {series: 'up{job="balsa-kv", instance="d"}', values: _x20 1x20}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="2"}', values: 1x40}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="3"}', values: 1x40}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="MembersDown"}', value: 1}
          - {labels: '{alertname="QuorumAtRisk"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: []

  - name: all members die
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-kv", instance="a"}', values: 1x4 0x200}
      - {series: 'up{job="balsa-kv", instance="b"}', values: 1x4 0x200}
      - {series: 'up{job="balsa-kv", instance="c"}', values: 1x4 0x200}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="2"}', values: 1x4 stale}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="3"}', values: 1x4 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="MembersDown"}', value: 1}
          - {labels: '{alertname="QuorumAtRisk"}', value: 1}
          - {labels: '{alertname="QuorumLost"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="MembersDown"}', value: 1}
          - {labels: '{alertname="QuorumAtRisk"}', value: 1}
          - {labels: '{alertname="QuorumLost"}', value: 1}

  - name: all pods leave service discovery
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-kv", instance="a"}', values: 1x4 stale}
      - {series: 'up{job="balsa-kv", instance="b"}', values: 1x4 stale}
      - {series: 'up{job="balsa-kv", instance="c"}', values: 1x4 stale}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="2"}', values: 1x4 stale}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="3"}', values: 1x4 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="MembersDown"}', value: 1}
          - {labels: '{alertname="QuorumAtRisk"}', value: 1}
          - {labels: '{alertname="QuorumLost"}', value: 1}
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3h
        exp_samples:
          - {labels: '{alertname="MembersDown"}', value: 1}
          - {labels: '{alertname="QuorumAtRisk"}', value: 1}
          - {labels: '{alertname="QuorumLost"}', value: 1}

  - name: a member is removed
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-kv", instance="a"}', values: 1x20}
      - {series: 'up{job="balsa-kv", instance="b"}', values: 1x20}
      - {series: 'up{job="balsa-kv", instance="c"}', values: 1x4 stale}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="2"}', values: 1x20}
      - {series: 'etcd_network_active_peers{job="balsa-kv", instance="a", Remote="3"}', values: 1x4 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []

  - name: a restart resets the counters, and the old address is forgotten
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-kv", instance="a"}', values: 1x20}
      - {series: 'up{job="balsa-kv", instance="b"}', values: 1x6 stale}
      - {series: 'etcd_server_leader_changes_seen_total{job="balsa-kv", instance="a"}', values: 9x5 1x15}
      - {series: 'etcd_server_leader_changes_seen_total{job="balsa-kv", instance="b"}', values: 0+2x6 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 12m
        exp_samples: []

  - name: failed writes on a member that runs
    interval: 1m
    input_series:
      - {series: 'up{job="balsa-kv", instance="a"}', values: 1x20}
      - {series: 'etcd_server_proposals_failed_total{job="balsa-kv", instance="a"}', values: 0+2x20}
      - {series: 'etcd_server_leader_changes_seen_total{job="balsa-kv", instance="a"}', values: 0+1x20}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ManyFailedProposals"}', value: 1}
          - {labels: '{alertname="ManyLeaderChanges"}', value: 1}

  - name: a member runs and does not replicate, across a change of the leader
    interval: 1m
    input_series:
      - {series: 'balsa_member_not_replicating{job="balsa-kv", instance="a"}', values: 0 1 0 1x2 0x9}
      - {series: 'balsa_member_not_replicating{job="balsa-kv", instance="b"}', values: 0x5 1x9}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 7m
        exp_samples: []
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 9m
        exp_samples:
          - {labels: '{alertname="MemberNotReplicating"}', value: 1}
