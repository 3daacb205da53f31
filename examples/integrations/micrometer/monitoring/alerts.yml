# SPDX-License-Identifier: Apache-2.0
#
# Prometheus alerts for a service that exports BalsaMetrics. Scrape each cluster as a job of its own.
# The links begin with the external label balsa_manual: set it to the URL of your copy of docs/, with a final slash.
groups:
  - name: balsa
    rules:
      - alert: BalsaServiceDown
        expr: count by (job) (last_over_time(balsa_groups[1h])) unless count by (job) (balsa_groups)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No host of {{ $labels.job }} reports its metrics"
          description: "Start the hosts, and delete nothing. If a host exits, find its message in the table."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/repair.md#from-symptom-to-command"

      - alert: BalsaHostDown
        expr: up == 0 and on (job, instance) last_over_time(balsa_groups[1h])
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the host cannot be scraped"
          description: "Start it. If it exits, find its message in the table."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/repair.md#from-symptom-to-command"

      - alert: BalsaGroupFailed
        expr: balsa_groups_failed > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) have failed"
          description: "Read the cause in the log. Restart a shard with balsa-admin restart, and otherwise the process."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/shards.md#a-replica-that-does-not-run"

      - alert: BalsaGroupHalted
        expr: balsa_groups_halted > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) are halted at an entry"
          description: "Correct the code, or skip the entry."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/halted-groups.md#correct-the-code-or-skip"

      - alert: BalsaDatabaseReopening
        expr: balsa_groups_reopening > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) reopen their database"
          description: "Free disk space; the log names the fault."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/halted-groups.md#reopening-after-a-passing-fault"

      - alert: BalsaReplicasDiffer
        expr: balsa_groups_diverged > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: the replicas of {{ $value }} group(s) differ"
          description: "Find the cause, and replace the wrong replica. The minority may be right."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/state-checks.md#when-replicas-differ"

      - alert: BalsaFoundedTwice
        expr: balsa_founding_conflicts > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) have met another founding"
          description: "Give the members their real directories."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/repair.md#two-foundings"

      - alert: BalsaRepairBlocked
        expr: balsa_repairs_blocked > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} repair(s) are blocked"
          description: "Run balsa-admin repairs, and find its message in the table."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/repair.md#from-symptom-to-command"

      - alert: BalsaRepairSlow
        expr: balsa_repairs_pending > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} repair(s) have not finished"
          description: "Run balsa-admin repairs, and check the disk."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/repair.md#watching-a-repair"

      - alert: BalsaNoLeader
        expr: balsa_groups_without_leader > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) know no leader"
          description: "Start a majority of the members. If they are gone for good, recover the group."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/recovery.md#one-group"

      - alert: BalsaMemberMissing
        expr: balsa_groups_missing_members > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a member does not answer in {{ $value }} group(s)"
          description: "Find it with balsa-admin members, and start or remove it."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/membership.md#removing-or-moving-a-member"

      - alert: BalsaNotAdmitted
        expr: balsa_groups_awaiting_admission > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) wait to be admitted"
          description: "Add the member with balsa-admin add."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/membership.md#adding-a-member"

      - alert: BalsaReplicaRemoved
        expr: balsa_groups_removed > 0
        for: 30m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} removed replica(s) still run"
          description: "Stop the member, or delete its replica."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/membership.md#removing-or-moving-a-member"

      - alert: BalsaReplicaStopped
        expr: balsa_groups_stopped > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} stored group(s) do not run"
          description: "Start or delete them. With shards, run balsa-admin unexpected."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/shards.md#unexpected-replicas"

      - alert: BalsaRestoreSlow
        expr: balsa_groups_restoring > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) wait for the state of another member"
          description: "Read the leader's log."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/leadership.md#a-leader-that-cannot-serve-a-snapshot"

      - alert: BalsaDatabaseCorrupt
        expr: balsa_groups_corrupt > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} database(s) are corrupt"
          description: "Check the disk. The member repairs itself unless BalsaRepairBlocked or BalsaGroupFailed fires too."
          runbook_url: "{{ $externalLabels.balsa_manual }}5-reference/durable-state-machines.md#corruption"

      - alert: BalsaSnapshotsFailing
        expr: balsa_groups_failing_snapshots > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: snapshots fail in {{ $value }} group(s)"
          description: "Read the cause in the log."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/leadership.md#a-leader-that-cannot-serve-a-snapshot"

      - alert: BalsaDiskFull
        expr: balsa_groups_storage_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) are on a full disk"
          description: "Free space."
          runbook_url: "{{ $externalLabels.balsa_manual }}5-reference/configuration.md#when-the-disk-fills"

      - alert: BalsaDiskStalled
        expr: balsa_groups_disk_stalled > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: log writes do not complete in {{ $value }} group(s)"
          description: "Check the disk."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/zones-and-regions.md#disk"

      - alert: BalsaApplyStalled
        expr: balsa_groups_apply_stalled > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} state machine(s) are behind"
          description: "Wait for a replay to end, or make apply faster. The log has the stack of a blocked thread."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/leadership.md#a-slow-or-hung-state-machine"

      - alert: BalsaMemberLagging
        expr: balsa_groups_lagging_members > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a member cannot catch up in {{ $value }} group(s)"
          description: "The log names the member. Check its link, disk and state machine."
          runbook_url: "{{ $externalLabels.balsa_manual }}5-reference/configuration.md#followers-that-catch-up"

      - alert: BalsaFeatureLevelBehind
        expr: balsa_groups_below_feature_level > 0
        for: 1d
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) are below the newest feature level"
          description: "Run balsa-admin raise-level once no rollback is planned."
          runbook_url: "{{ $externalLabels.balsa_manual }}5-reference/compatibility.md#feature-level"

      - alert: BalsaShardLost
        expr: balsa_shards_lost > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} shard(s) have no replica with data"
          description: "Bring back a disk, restore the shard, or delete it."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/recovery.md#a-shard-without-data"

      - alert: BalsaShardBlocked
        expr: balsa_shards_with_problems > 0
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} shard(s) report a problem"
          description: "Run balsa-admin shards, which says what each one waits for."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/shards.md#move-a-shard"

      - alert: BalsaShardReplicaDown
        expr: balsa_shard_replicas_down > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} replica(s) cannot start or do not run"
          description: "Read the cause in the log or the health details, and run balsa-admin restart."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/shards.md#a-replica-that-does-not-run"

      - alert: BalsaCorruptionFound
        expr: increase(balsa_corruptions_found_total[1h]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: corrupt or missing data was found in the last hour"
          description: "Check the disk, also if the repair has finished."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/repair.md#corrupt-entries-and-snapshots"

      - alert: BalsaOverloaded
        expr: rate(balsa_proposals_shed_total[5m]) + rate(balsa_requests_refused_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: requests are being refused"
          description: "Send less or smaller commands, or add capacity."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/requests.md#overload"

      - alert: BalsaDiskSlow
        expr: rate(balsa_write_seconds_accumulated_total[5m]) / rate(balsa_write_seconds_observations_total[5m]) > 0.1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: a log write takes {{ $value | humanizeDuration }} on average"
          description: "Give the log a faster disk, or one of its own."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/zones-and-regions.md#disk"

      - alert: BalsaSessionTableFull
        expr: balsa_groups_session_table_full > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }}: {{ $value }} group(s) refuse new sessions or keys"
          description: "See the table with balsa-admin sessions. Raise the limit or lower the time to live with set-session-limits."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/typed-commands.md#limits-and-expiry"

      - alert: BalsaRemoteOverloaded
        expr: rate(balsa_remote_overloaded_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the remote port refuses requests as overloaded"
          description: "Send less, or raise the limit that the refusal names."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/remote.md#limits"

      - alert: BalsaRemoteConnectionsRefused
        expr: rate(balsa_remote_connections_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: the remote port is at its connection limit"
          description: "Share one client per process, or raise maxConnections."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/remote.md#limits"

      - alert: BalsaRemoteClientsEvicted
        expr: rate(balsa_remote_evictions_total[5m]) > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }}: slow clients are disconnected to free memory"
          description: "Find the slow clients, or raise memoryBytes."
          runbook_url: "{{ $externalLabels.balsa_manual }}3-build/remote.md#memory"

      - alert: BalsaRemoteRequestsDenied
        expr: rate(balsa_remote_denied_total[5m]) > 0
        for: 15m
        labels: {severity: info}
        annotations:
          summary: "{{ $labels.instance }}: the remote port denies requests"
          description: "Check the clients' certificates and the authorizer."
          runbook_url: "{{ $externalLabels.balsa_manual }}4-operate/security.md#remote-clients"
