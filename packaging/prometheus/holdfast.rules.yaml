# Alert rules for Prometheus: `rule_files: [holdfast.rules.yaml]`. What to do is in docs/how-to/monitor.md.
# Scraped are the peers (port 7404, /metrics) and the volume drivers and mounts as docs/reference/metrics.md says.
groups:
  - name: holdfast-cluster
    rules:
      - alert: HoldfastHealthError
        expr: max(holdfast_health{state="error"}) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: some operations of the cluster fail
          description: "'holdfast status' says why, and what to do"
      - alert: HoldfastHealthWarning
        expr: max by (code) (holdfast_health_reasons{severity="warning"}) > 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "the cluster has warned of {{ $labels.code }} for half an hour"
          description: "'holdfast status' says why, and what to do"
      - alert: HoldfastHealthUnknown
        expr: absent(holdfast_health)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: no peer tells the health of the cluster
          description: start peers until a majority runs, and see that Prometheus scrapes all of them
      - alert: HoldfastSpaceLow
        expr: holdfast_space_free_bytes / holdfast_space_total_bytes < 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "peer {{ $labels.instance }} has {{ $value | humanizePercentage }} of its space left"
          description: "'holdfast df' shows what takes it; remove files, or add disks or peers"
      - alert: HoldfastSpaceNearlyGone
        expr: holdfast_space_free_bytes / holdfast_space_total_bytes < 0.05
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "peer {{ $labels.instance }} has {{ $value | humanizePercentage }} of its space left"
          description: "'holdfast df' shows what takes it; remove files, or add disks or peers"
      - alert: HoldfastSpaceRunsOut
        expr: >-
          predict_linear(holdfast_space_free_bytes[6h], 86400) < 0
          and holdfast_space_free_bytes / holdfast_space_total_bytes < 0.4
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "peer {{ $labels.instance }} is full within a day if it goes on like this"
          description: "'holdfast df' shows what takes the space"
      - alert: HoldfastQuotaNearlyUsed
        expr: max by (volume) (holdfast_volume_used_bytes / holdfast_volume_quota_bytes) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "volume {{ $labels.volume }} uses {{ $value | humanizePercentage }} of its size"
          description: remove files, or raise the limit with 'holdfast volume set'
      - alert: HoldfastInodesNearlyUsed
        expr: max by (volume) (holdfast_volume_used_inodes / holdfast_volume_quota_inodes) > 0.9
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "volume {{ $labels.volume }} has {{ $value | humanizePercentage }} of the files that it may have"
          description: remove files, or raise the limit with 'holdfast volume set'
  - name: holdfast-peers
    rules:
      - alert: HoldfastShardLeaderless
        expr: min by (shard) (holdfast_shard_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "shard {{ $labels.shard }} has no leader: I/O on its volumes is blocked"
          description: start peers until a majority of its members runs; check the ports between them
      - alert: HoldfastPeerCutOff
        expr: holdfast_membership_heard == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "peer {{ $labels.instance }} does not hear the leader of the system shard"
          description: look at its network, its firewall and its certificate (log event heartbeat.failed)
      - alert: HoldfastPeerDown
        expr: max(holdfast_membership_peers{state="down"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} peers are down"
          description: bring them back before the next one fails; 'holdfast status' names them
      - alert: HoldfastMessagesRefused
        # A shard's series begins with its first refusal, which is no increase.
        expr: >-
          increase(holdfast_raft_refused_messages_total[1h]) > 0
          or (holdfast_raft_refused_messages_total unless holdfast_raft_refused_messages_total offset 1h)
        labels: { severity: critical }
        annotations:
          summary: "peer {{ $labels.instance }} got messages for shard {{ $labels.shard }} that cannot be true"
          description: the log event raft.refused names the sender; look on both hosts for a clone, an old copy of a data directory, or bad memory
      - alert: HoldfastLogFull
        expr: holdfast_wal_full == 1
        labels: { severity: critical }
        annotations:
          summary: "peer {{ $labels.instance }} has no space for its log, and leads only what no other peer has space for"
          description: free the disk now
      - alert: HoldfastDiskSlow
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(holdfast_wal_flush_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "flushes of {{ $labels.instance }} take {{ $value }} s: every change waits for them"
          description: look for other writers on the disk, or replace it
  - name: holdfast-data
    rules:
      - alert: HoldfastCopiesMissing
        expr: holdfast_repair_behind_partitions > 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "peer {{ $labels.instance }} lacks copies and does not get them"
          description: start the peers that have them; see whether --repair-rate is too low
      - alert: HoldfastRepairFails
        expr: increase(holdfast_repair_failed_copies_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} finds chunks on no peer that answers"
          description: start the peers that are down
      - alert: HoldfastDiskFailed
        expr: holdfast_chunks_disk_failed == 1
        labels: { severity: critical }
        annotations:
          summary: "a disk of {{ $labels.instance }} has failed, hangs or is missing; its copies are made again"
          description: "'holdfast status' names the disk, and says what to do"
      - alert: HoldfastDiskCorrupts
        expr: increase(holdfast_chunks_corrupt_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "the disk of {{ $labels.instance }} gave back wrong bytes; another copy was served"
          description: watch the disk; replace it when it goes on
      - alert: HoldfastMetadataDamaged
        expr: increase(holdfast_metadata_damages_total[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: "the disk of {{ $labels.instance }} gave back wrong metadata; it is fetched from other peers"
          description: watch the disk; replace it when it goes on
      - alert: HoldfastChunksDamaged
        expr: holdfast_chunks_damaged > 0
        for: 1h
        labels: { severity: critical }
        annotations:
          summary: "repair could not replace bad copies on {{ $labels.instance }}"
          description: start the peers that are down
  - name: holdfast-volumes
    rules:
      - alert: HoldfastRequestsFail
        expr: increase(holdfast_mount_request_failures_total[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "programs on {{ $labels.instance }} got EIO or ETIMEDOUT"
          description: see 'holdfast status' of that time
      - alert: HoldfastSnapshotLate
        expr: max by (volume) (holdfast_snapshot_schedule_late) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "volume {{ $labels.volume }} has had no scheduled snapshot for two periods"
          description: "'holdfast status' says why: a shard without a leader, a full disk, or 4,096 snapshots"
      - alert: HoldfastBackupOverdue
        expr: max by (volume) (holdfast_backup_overdue) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "volume {{ $labels.volume }} has had no good backup within its period"
          description: run 'holdfast backup create {{ $labels.volume }}' and see 'holdfast backup schedule show {{ $labels.volume }}'
      - alert: HoldfastBackupsFail
        expr: max by (volume) (holdfast_backup_failures) >= 3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "the scheduled backup of {{ $labels.volume }} failed {{ $value }} times in a row"
          description: holdfast backup schedule show {{ $labels.volume }} says why; it is tried again by itself
      - alert: HoldfastRepositoryUpkeepFails
        expr: max by (repository) (holdfast_backup_repository_failures) >= 3
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "prune, verification or lock renewal of repository {{ $labels.repository }} fails again and again"
          description: holdfast backup repo inspect {{ $labels.repository }} says why; it is tried again by itself
      - alert: HoldfastRepositoryDamaged
        expr: max by (repository) (holdfast_backup_repository_problems) > 0
        labels: { severity: critical }
        annotations:
          summary: "repository {{ $labels.repository }} is damaged"
          description: see 'holdfast backup verify --repo {{ $labels.repository }}'; back up into another repository
      - alert: HoldfastBackupWorkersSilent
        expr: increase(holdfast_backup_silent_workers_total[1h]) > 3
        labels: { severity: info }
        annotations:
          summary: "backups were taken from silent workers {{ $value }} times within an hour"
          description: look at the load, memory and network of the hosts; the log event backup.job.silent names them
      - alert: HoldfastBackupsDamaged
        expr: max by (volume) (holdfast_backup_last_verification_problems) > 0
        labels: { severity: critical }
        annotations:
          summary: "the repository with the backups of {{ $labels.volume }} is damaged"
          description: see 'holdfast backup verify'; 'holdfast backup repo repair' takes out what is lost, and the next backups send it again
      - alert: HoldfastSnapshotsFail
        expr: increase(holdfast_snapshot_schedule_failures_total[1h]) > 0
        for: 15m
        labels: { severity: info }
        annotations:
          summary: "scheduled snapshots failed {{ $value }} times on {{ $labels.instance }}; they are tried again"
          description: the log event schedule.failed names volume and reason
