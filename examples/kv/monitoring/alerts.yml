# SPDX-License-Identifier: Apache-2.0
#
# Alerts for Prometheus, of a cluster whose members are scraped as job "balsa-kv". Rules made for etcd work as well.
groups:
  - name: balsa-kv
    rules:
      # A deleted pod leaves service discovery and has no `up`, so the others' peers count too.
      # If no target is left, the size is the last one that was seen within a day.
      - record: job:balsa_kv_members:count
        expr: |
          max by (job) (
            count by (job) (up{job="balsa-kv"})
            or count by (job, instance) (etcd_network_active_peers{job="balsa-kv"}) + 1
          )
          or max by (job) (last_over_time(job:balsa_kv_members:count[1d])) and on (job) last_over_time(up{job="balsa-kv"}[1d])

      - record: job:balsa_kv_members_up:count
        expr: sum by (job) (up{job="balsa-kv"}) or 0 * job:balsa_kv_members:count

      - alert: MembersDown
        expr: job:balsa_kv_members:count - job:balsa_kv_members_up:count > 0
        for: 3m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} member(s) of {{ $labels.job }} cannot be scraped"
          description: "Start them again; exit statuses say whether that helps (examples/kv/docs/operations.md)."

      - alert: QuorumAtRisk
        expr: |
          job:balsa_kv_members_up:count <= floor(job:balsa_kv_members:count / 2) + 1
          and job:balsa_kv_members_up:count < job:balsa_kv_members:count
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no member to lose: {{ $value }} are up"
          description: "If one more stops, nothing can be written."

      - alert: QuorumLost
        expr: job:balsa_kv_members_up:count <= floor(job:balsa_kv_members:count / 2)
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.job }} has no majority: {{ $value }} are up"
          description: "Nothing can be written. Start the members, and delete nothing."

      - alert: NoLeader
        expr: etcd_server_has_leader{job="balsa-kv"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          description: "It takes no writes. Either a majority is down, or it is cut off from it."

      # A member can be scraped while its event loop is blocked, or its link to the leader fails.
      - alert: MemberNotReplicating
        expr: max by (job) (balsa_member_not_replicating{job="balsa-kv"}) > 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "a member of {{ $labels.job }} is silent or cannot catch up"
          description: "The leader's log names it and what to check. Stop no other member until it replicates again."

      - alert: ManyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job="balsa-kv"}[15m]) >= 4 and on (job, instance) up
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value }} changes of the leader within 15 minutes"
          description: "The network or a disk is slower than --election-timeout allows for, or members restart."

      - alert: SlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="balsa-kv"}[5m])) > 0.5
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} needs {{ $value }} s to write to its log"
          description: "Each write waits for a majority's disks. Give the log a disk of its own."

      - alert: SnapshotsFail
        expr: balsa_snapshot_consecutive_failures{job="balsa-kv"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "the last {{ $value }} snapshots of {{ $labels.instance }} have failed"
          description: "Its log grows until writes are refused. The member logs the cause; check the free disk space."

      - alert: RepairBlocked
        expr: balsa_repairs_blocked{job="balsa-kv"} > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot repair its data"
          description: "Start the members that are down. 'etcdctl endpoint status' names what is missing."

      - alert: ManyFailedProposals
        expr: increase(etcd_server_proposals_failed_total{job="balsa-kv"}[15m]) > 5 and on (job, instance) up
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} writes have failed at {{ $labels.instance }} within 15 minutes"

      - alert: StoreNearlyFull
        expr: etcd_mvcc_db_total_size_in_bytes{job="balsa-kv"} / etcd_server_quota_backend_bytes{job="balsa-kv"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the store of {{ $labels.instance }} is {{ $value | humanizePercentage }} full"
          description: "At 100 % it takes no more puts. Compact it, delete, or raise --quota-backend-bytes."

      - alert: FailedCalls
        expr: sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job="balsa-kv", grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[5m])) / sum by (job, instance, grpc_service, grpc_method) (rate(grpc_server_handled_total{job="balsa-kv"}[5m])) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $value | humanizePercentage }} of the {{ $labels.grpc_method }} calls fail at {{ $labels.instance }}"

      - alert: CertificateExpires
        expr: balsa_certificate_expiry_timestamp_seconds{job="balsa-kv"} - time() < 14 * 86400
        labels:
          severity: warning
        annotations:
          summary: "the certificate of {{ $labels.instance }} for {{ $labels.for }} ends in {{ $value | humanizeDuration }}"
          description: "Put a new one in its place; the member takes it over while it runs."

      - alert: FileDescriptorsRunOut
        expr: process_open_fds{job="balsa-kv"} / process_max_fds{job="balsa-kv"} > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
