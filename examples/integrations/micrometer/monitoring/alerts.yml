# SPDX-License-Identifier: Apache-2.0
#
# Prometheus alerts for a service that exports BalsaMetrics. Scrape each cluster as a job of its own.
# The links begin with the external label balsa_manual: set it to the URL of your copy of docs/, with a final slash.
# The label `problem` is the name that `balsa-admin status` prints; those alerts leave the advice to it.
groups:
  - name: balsa
    rules:
      # The jobs that are Balsa clusters. A dead one stays known while it has targets, and for a day without any.
      - record: job:balsa_known:group
        expr: |
          group by (job) (last_over_time(balsa_groups[1d]))
          or group by (job) (last_over_time(job:balsa_known:group[1d]) and on (job) up == 0)

      # Calls per second. The longer window serves a scrape interval of a minute.
      - record: job:balsa_calls_served_total:rate1m
        expr: sum by (job) (rate(balsa_calls_served_total[1m]) or rate(balsa_calls_served_total[2m]))
      - record: job:balsa_calls_rejected_total:rate1m
        expr: sum by (job) (rate(balsa_calls_rejected_total[1m]) or rate(balsa_calls_rejected_total[2m]))
      - record: job:balsa_calls_failed_total:rate1m
        expr: sum by (job) (rate(balsa_calls_failed_total[1m]) or rate(balsa_calls_failed_total[2m]))
      - record: job:balsa_calls_overloaded_total:rate1m
        expr: sum by (job) (rate(balsa_calls_overloaded_total[1m]) or rate(balsa_calls_overloaded_total[2m]))
      - record: job:balsa_queries_served_total:rate1m
        expr: sum by (job) (rate(balsa_queries_served_total[1m]) or rate(balsa_queries_served_total[2m]))
      - record: job:balsa_remote_served_total:rate1m
        expr: sum by (job) (rate(balsa_remote_served_total[1m]) or rate(balsa_remote_served_total[2m]))

      # The gauge rules out one burst, as at a failover. A rejection shows that the service works.
      - alert: BalsaCallsFailing
        expr: |
          job:balsa_calls_failed_total:rate1m > job:balsa_calls_served_total:rate1m + job:balsa_calls_rejected_total:rate1m
          and sum by (job) (increase(balsa_calls_failed_total[2m])) >= 10
          and max by (job) (balsa_calls_failing) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: most calls have timed out or ended unknown for a minute"
          description: "Run balsa-admin status. The other alerts say why."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#failing-calls"

      # A bad argument throws too, so this needs that no query succeeds, where some did before.
      - alert: BalsaQueriesFailing
        expr: |
          max by (job) (balsa_queries_throwing) > 0
          and job:balsa_queries_served_total:rate1m == 0
          and max by (job) (max_over_time(balsa_queries_served_total[1d])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: every query has thrown for a minute"
          description: "The hosts' logs have the exception. Roll back the last deploy, or correct the query."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#failing-queries"

      - alert: BalsaClientsLockedOut
        expr: |
          max by (job) (balsa_remote_clients_locked_out) > 0
          and job:balsa_remote_served_total:rate1m == 0
          and max by (job) (max_over_time(balsa_remote_served_total[1d])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.job }}: a client's certificate has expired, and no remote call is served"
          description: "Renew it. balsa-admin status and the logs name its subject."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#client-certificates"

      - alert: BalsaGroupBlocked
        expr: sum by (job) (balsa_groups_blocked) > 0
        labels: {severity: critical, problem: group-blocked}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} group(s) have been inside one command or query for a minute"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#group-blocked"

      - alert: BalsaServiceDown
        expr: job:balsa_known:group unless on (job) balsa_groups
        for: 2m
        labels: {severity: critical, problem: no-quorum}
        annotations:
          summary: "No host of {{ $labels.job }} reports its metrics"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#no-quorum"

      # A target that has left service discovery has no `up`; BalsaMemberMissing reports that host.
      - alert: BalsaHostDown
        expr: up == 0 and on (job) job:balsa_known:group
        for: 5m
        labels: {severity: warning, problem: host-down}
        annotations:
          summary: "{{ $labels.instance }}: the host cannot be scraped"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#host-down"

      # Other alerts wait until a problem has lasted, so they can miss a host that keeps restarting.
      - alert: BalsaHostRestarting
        expr: (changes(up[30m]) >= 6 or resets(balsa_turns_total[30m]) >= 3) and up and on (job) job:balsa_known:group
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the host has restarted or been unreachable three times in 30 minutes"
          description: "Read the end of its previous log."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#restarts"

      # Halted groups count as failed too, and need another remedy.
      - alert: BalsaGroupFailed
        expr: balsa_groups_failed > 0 unless balsa_groups_failed <= balsa_groups_halted
        labels: {severity: critical, problem: replica-failed}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) have failed"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#replica-failed"

      - alert: BalsaGroupHalted
        expr: balsa_groups_halted > 0
        labels: {severity: critical, problem: group-halted}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) are halted at an entry"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#group-halted"

      - alert: BalsaDatabaseReopening
        expr: balsa_groups_reopening > 0
        labels: {severity: warning, problem: disk-failing}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) reopen their database"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#disk-failing"

      - alert: BalsaReplicasDiffer
        expr: balsa_groups_diverged > 0
        labels: {severity: critical, problem: replicas-differ}
        annotations:
          summary: "{{ $labels.instance }}: the replicas of {{ $value }} group(s) differ"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#replicas-differ"

      - alert: BalsaFoundedTwice
        expr: balsa_founding_conflicts > 0
        labels: {severity: critical, problem: two-foundings}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) have met another founding, or have a superseded replica"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#two-foundings"

      - alert: BalsaRepairBlocked
        expr: balsa_repairs_blocked > 0
        for: 5m
        labels: {severity: critical, problem: repair-blocked}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} repair(s) are blocked"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#repair-blocked"

      - alert: BalsaRepairSlow
        expr: balsa_repairs_pending > 0
        for: 30m
        labels: {severity: warning, problem: repairing}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} repair(s) have not finished"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#repairing"

      # A removed or unadmitted replica knows no leader, although its group has one.
      - alert: BalsaNoLeader
        expr: |
          balsa_groups_without_leader > 0
          unless balsa_groups_without_leader <= balsa_groups_removed + balsa_groups_awaiting_admission
        for: 1m
        labels: {severity: critical, problem: no-quorum}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) know no leader"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#no-quorum"

      # By job, here and below, where the state outlasts the host that reports it.
      - alert: BalsaMemberMissing
        expr: sum by (job) (balsa_groups_missing_members) > 0
        for: 5m
        labels: {severity: warning, problem: host-down}
        annotations:
          summary: "{{ $labels.job }}: a member does not answer in {{ $value }} group(s)"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#host-down"

      - alert: BalsaNotAdmitted
        expr: balsa_groups_awaiting_admission > 0
        for: 10m
        labels: {severity: warning, problem: not-admitted}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) wait to be admitted"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#not-admitted"

      - alert: BalsaReplicaRemoved
        expr: balsa_groups_removed > 0
        for: 30m
        labels: {severity: info, problem: member-removed}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} removed replica(s) still run"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#member-removed"

      - alert: BalsaReplicaStopped
        expr: balsa_groups_stopped > 0
        for: 30m
        labels: {severity: warning, problem: unexpected-replica}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} stored group(s) do not run"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#unexpected-replica"

      - alert: BalsaRestoreSlow
        expr: balsa_groups_restoring > 0
        for: 30m
        labels: {severity: warning, problem: repairing}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) wait for the state of another member"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#repairing"

      - alert: BalsaDatabaseCorrupt
        expr: balsa_groups_corrupt > 0
        labels: {severity: warning, problem: repairing}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} database(s) are corrupt"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#repairing"

      - alert: BalsaSnapshotsFailing
        expr: balsa_groups_failing_snapshots > 0
        for: 15m
        labels: {severity: warning, problem: disk-failing}
        annotations:
          summary: "{{ $labels.instance }}: snapshots fail in {{ $value }} group(s), because of the disk or the state's codec"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#disk-failing"

      - alert: BalsaDiskFull
        expr: balsa_groups_storage_full > 0
        for: 1m
        labels: {severity: critical, problem: disk-full}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) are on a full disk"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#disk-full"

      - alert: BalsaDiskSpaceLow
        expr: balsa_disk_free_bytes < balsa_disk_needed_bytes
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a catch-up, a backup or a large command may no longer fit on the disk"
          description: "Enlarge the volume, or delete old rows in batches."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#disk-space"

      - alert: BalsaDiskStalled
        expr: balsa_groups_disk_stalled > 0
        for: 1m
        labels: {severity: critical, problem: disk-failing}
        annotations:
          summary: "{{ $labels.instance }}: log writes do not complete in {{ $value }} group(s)"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#disk-failing"

      # A host's groups share its apply threads, so one replay that advances may hold up all of them.
      - alert: BalsaApplyStalled
        expr: balsa_groups_apply_stalled > 0 unless on (job, instance) balsa_groups_replaying > 0
        for: 1m
        labels: {severity: warning, problem: apply-stalled}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} state machine(s) are behind"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#apply-stalled"

      # Also a member that answers heartbeats and stores nothing. BalsaMemberMissing does not see it.
      - alert: BalsaMemberLagging
        expr: sum by (job) (balsa_groups_lagging_members) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: a member cannot catch up in {{ $value }} group(s)"
          description: "balsa-admin status and the leader's log name the member. Check its link, MTU, disk and state machine."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#slow-hosts"

      # The gauge is 1 until the first backup is verified. Raise the delay if a backup takes longer.
      - alert: BalsaBackupOverdue
        expr: balsa_backup_overdue > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a scheduled backup is overdue"
          description: "Read the member's log, and check balsa.backup.dir and the free disk space."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#overdue-backups"

      - alert: BalsaBackupFolderVanished
        expr: balsa_backup_folder_vanished > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the folder of the scheduled backups has vanished"
          description: "New backups may be on the local disk. Check that the volume at balsa.backup.dir is mounted."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#a-vanished-backup-folder"

      # The next backup ends the gap, so look back: a gap before each backup would never last long enough.
      - alert: BalsaBackupBeyondLog
        expr: >-
          min_over_time((balsa_backup_rewindable and balsa_backup_timestamp_seconds > 0)[30m:1m]) == 0
          and balsa_backup_rewindable
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the log has not reached the last backup, so a bad command could not be undone"
          description: "Shorten balsa.backup.interval, or let the log keep more entries."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#a-backup-beyond-the-log"

      - alert: BalsaFeatureLevelBehind
        expr: max by (job) (balsa_groups_below_feature_level) > 0
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} group(s) are below the newest feature level"
          description: "Run balsa-admin raise-level once no rollback is planned."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#feature-level"

      - alert: BalsaShardLost
        expr: max by (job) (balsa_shards_lost) > 0
        for: 1m
        labels: {severity: critical, problem: shard-lost}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} shard(s) have no replica with data"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#shard-lost"

      - alert: BalsaShardBlocked
        expr: max by (job) (balsa_shards_with_problems) > 0
        for: 30m
        labels: {severity: warning, problem: move-stuck}
        annotations:
          summary: "{{ $labels.job }}: {{ $value }} shard(s) report a problem"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#move-stuck"

      - alert: BalsaShardReplicaDown
        expr: balsa_shard_replicas_down > 0
        for: 2m
        labels: {severity: critical, problem: replica-failed}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) cannot start or do not run"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#replica-failed"

      # Corruption is often found at a start, before the first scrape, so the counter is never seen to rise.
      - alert: BalsaCorruptionFound
        expr: |
          increase(balsa_corruptions_found_total[1h]) > 0
          or (max_over_time(balsa_corruptions_found_total[1h]) > 0 unless last_over_time(balsa_corruptions_found_total[1h] offset 1h))
          or (balsa_corruptions_found_total > 0 and resets(balsa_turns_total[1h]) > 0)
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: corrupt or missing data was found in the last hour"
          description: "Check the disk, also if the repair has finished."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#corruption"

      # The window spans the default 6 hours between two checks.
      - alert: BalsaStatesMayDiffer
        expr: sum by (job) (increase(balsa_state_check_warnings_total[7h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: state() differed between replicas in the last 7 hours"
          description: "Run balsa-admin check --strict to find the group and the members."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#differing-states"

      - alert: BalsaLeaderCallbackFailing
        expr: sum by (job) (increase(balsa_leader_callback_failures_total[10m])) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: onLeaderReady or onLeaderLost keeps throwing"
          description: "Leader-only work may not be running. The hosts' logs have the exception."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#leader-callbacks"

      - alert: BalsaCallsOverloaded
        expr: |
          job:balsa_calls_overloaded_total:rate1m
            > job:balsa_calls_served_total:rate1m + job:balsa_calls_rejected_total:rate1m + job:balsa_calls_failed_total:rate1m
          and sum by (job) (increase(balsa_calls_overloaded_total[2m])) >= 10
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: most calls have been refused as OVERLOADED for two minutes"
          description: "Run balsa-admin status, which names the busiest callers."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#overload"

      - alert: BalsaOverloaded
        expr: rate(balsa_proposals_shed_total[5m]) + rate(balsa_requests_refused_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: requests are being refused"
          description: "Send less or smaller commands, or add capacity."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#overload"

      - alert: BalsaDiskSlow
        expr: rate(balsa_write_seconds_accumulated_total[5m]) / rate(balsa_write_seconds_observations_total[5m]) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a log write takes {{ $value | humanizeDuration }} on average"
          description: "Give the log a faster disk, or one of its own."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#slow-hosts"

      - alert: BalsaSessionTableFilling
        expr: balsa_groups_session_table_filling > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) use three quarters of their session table, or of a caller's share"
          description: "Find the group with balsa-admin sessions, and raise its limit before calls are refused."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#session-table"

      - alert: BalsaSessionTableFull
        expr: balsa_groups_session_table_full > 0
        for: 1m
        labels: {severity: critical, problem: session-table-full}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) refuse new sessions or keys"
          description: "Run balsa-admin status, and do what it says."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/runbook.md#session-table-full"

      - alert: BalsaRemoteOverloaded
        expr: rate(balsa_remote_overloaded_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the remote port refuses requests as overloaded"
          description: "Send less, or raise the limit that the refusal names."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#overload"

      - alert: BalsaRemoteConnectionsRefused
        expr: rate(balsa_remote_connections_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the remote port is at its connection limit"
          description: "Share one client per process, or raise maxConnections."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#overload"

      - alert: BalsaRemoteClientsEvicted
        expr: rate(balsa_remote_evictions_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: slow clients are disconnected to free memory"
          description: "Find the slow clients, or raise memoryBytes."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#overload"

      - alert: BalsaRemoteRequestsDenied
        expr: rate(balsa_remote_denied_total[5m]) > 0
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }}: the remote port denies requests"
          description: "Check the clients' certificates and the authorizer."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#denied-requests"

      - alert: BalsaHeapFilling
        expr: balsa_heap_live_percent >= 75
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: live objects fill {{ $value }} % of the heap"
          description: "Raise -Xmx on every member, or shrink the state. All members will run out at about the same time."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#heap"

      # One host with a slow clock sees a lead too, so this needs a majority.
      # It therefore misses shards that are ahead on only a minority of the hosts.
      - alert: BalsaReplicatedTimeAhead
        expr: |
          count by (job) (balsa_replicated_time_lead_seconds >= 60)
          > count by (job) (balsa_replicated_time_lead_seconds) / 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: the replicated time is a minute or more ahead of most hosts' clocks"
          description: "Check the clocks. If they are right now, they were fast, and the time stays ahead."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#replicated-time"

      - alert: BalsaClientCertificateExpiring
        expr: max by (job) (balsa_remote_client_certificates_expiring) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }}: a client's certificate expires soon, or has expired"
          description: "Renew it. balsa-admin status and the logs name its subject."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#client-certificates"

      - alert: BalsaPeerCertificateExpiring
        expr: balsa_transport_certificates_expiring > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a certificate of the peer port expires soon, has expired, or is unusable"
          description: "Replace it before you restart any host. The host's log names it."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#certificates"

      - alert: BalsaRemoteCertificateExpiring
        expr: balsa_remote_certificates_expiring > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a certificate of the remote port expires soon, has expired, or is unusable"
          description: "Replace it before you restart any host. The host's log names it."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/monitoring.md#certificates"
