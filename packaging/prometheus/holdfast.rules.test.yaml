# Which series raise which alerts, and when: promtool test rules holdfast.rules.test.yaml
rule_files: [holdfast.rules.yaml]
evaluation_interval: 1m
tests:
  - name: a warning that outlasts its leader, then an error, then no leader
    interval: 1m
    input_series:
      - {
          series: 'holdfast_health_reasons{code="peer.down",severity="warning",instance="a"}',
          values: "1x19 stale",
        }
      - {
          series: 'holdfast_health_reasons{code="peer.down",severity="warning",instance="b"}',
          values: "_x20 1x20 stale",
        }
      - { series: 'holdfast_health{state="error",instance="b"}', values: "0x34 1x5 stale" }
    alert_rule_test:
      - { alertname: HoldfastHealthWarning, eval_time: 29m, exp_alerts: [] }
      - alertname: HoldfastHealthWarning
        eval_time: 31m
        exp_alerts:
          - exp_labels: { severity: warning, code: peer.down }
            exp_annotations:
              summary: the cluster has warned of peer.down for half an hour
              description: "'holdfast status' says why, and what to do"
      - { alertname: HoldfastHealthError, eval_time: 34m, exp_alerts: [] }
      - alertname: HoldfastHealthError
        eval_time: 37m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: some operations of the cluster fail
              description: "'holdfast status' says why, and what to do"
      - { alertname: HoldfastHealthUnknown, eval_time: 40m, exp_alerts: [] }
      - alertname: HoldfastHealthUnknown
        eval_time: 44m
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations:
              summary: no peer tells the health of the cluster
              description: start peers until a majority runs, and see that Prometheus scrapes all of them
  - name: a disk that fills, beside one that does not
    interval: 1m
    input_series:
      - { series: 'holdfast_space_free_bytes{instance="a"}', values: "500-1x500" }
      - { series: 'holdfast_space_total_bytes{instance="a"}', values: "1000x500" }
      - { series: 'holdfast_space_free_bytes{instance="b"}', values: "200x500" }
      - { series: 'holdfast_space_total_bytes{instance="b"}', values: "1000x500" }
    alert_rule_test:
      - { alertname: HoldfastSpaceRunsOut, eval_time: 150m, exp_alerts: [] }
      - alertname: HoldfastSpaceRunsOut
        eval_time: 170m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: peer a is full within a day if it goes on like this
              description: "'holdfast df' shows what takes the space"
      - { alertname: HoldfastSpaceLow, eval_time: 355m, exp_alerts: [] }
      - alertname: HoldfastSpaceLow
        eval_time: 400m
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations:
              summary: peer a has 10% of its space left
              description: "'holdfast df' shows what takes it; remove files, or add disks or peers"
      - { alertname: HoldfastSpaceNearlyGone, eval_time: 400m, exp_alerts: [] }
      - alertname: HoldfastSpaceNearlyGone
        eval_time: 460m
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations:
              summary: peer a has 4% of its space left
              description: "'holdfast df' shows what takes it; remove files, or add disks or peers"
  - name: volumes near their quotas, and one without
    interval: 1m
    input_series:
      - { series: 'holdfast_volume_used_bytes{volume="db",instance="a"}', values: "95x10" }
      - { series: 'holdfast_volume_quota_bytes{volume="db",instance="a"}', values: "100x10" }
      - { series: 'holdfast_volume_used_bytes{volume="mail",instance="a"}', values: "999x10" }
      - { series: 'holdfast_volume_used_inodes{volume="mail",instance="a"}', values: "99x10" }
      - { series: 'holdfast_volume_quota_inodes{volume="mail",instance="a"}', values: "100x10" }
    alert_rule_test:
      - alertname: HoldfastQuotaNearlyUsed
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, volume: db }
            exp_annotations:
              summary: volume db uses 95% of its size
              description: remove files, or raise the limit with 'holdfast volume set'
      - alertname: HoldfastInodesNearlyUsed
        eval_time: 6m
        exp_alerts:
          - exp_labels: { severity: warning, volume: mail }
            exp_annotations:
              summary: volume mail has 99% of the files that it may have
              description: remove files, or raise the limit with 'holdfast volume set'
  - name: a volume without a good backup within its period, as the peers see it
    interval: 1m
    input_series:
      - { series: 'holdfast_backup_overdue{volume="db",instance="a"}', values: "0x9 1x20 0x9" }
      - { series: 'holdfast_backup_overdue{volume="db",instance="b"}', values: "0x40" }
      - { series: 'holdfast_backup_overdue{volume="fine",instance="a"}', values: "0x40" }
    alert_rule_test:
      - { alertname: HoldfastBackupOverdue, eval_time: 12m, exp_alerts: [] }
      - alertname: HoldfastBackupOverdue
        eval_time: 16m
        exp_alerts:
          - exp_labels: { severity: warning, volume: db }
            exp_annotations:
              summary: volume db has had no good backup within its period
              description: run 'holdfast backup create db' and see 'holdfast backup schedule show db'
      - { alertname: HoldfastBackupOverdue, eval_time: 33m, exp_alerts: [] }
  - name: backups that fail
    interval: 1m
    input_series:
      - { series: 'holdfast_backup_failures{volume="db",instance="a"}', values: "0 1 2x4 3x20 0x9" }
    alert_rule_test:
      - { alertname: HoldfastBackupsFail, eval_time: 6m, exp_alerts: [] }
      - alertname: HoldfastBackupsFail
        eval_time: 20m
        exp_alerts:
          - exp_labels: { severity: warning, volume: db }
            exp_annotations:
              summary: the scheduled backup of db failed 3 times in a row
              description: holdfast backup schedule show db says why; it is tried again by itself
      - { alertname: HoldfastBackupsFail, eval_time: 33m, exp_alerts: [] }
  - name: a verification that found problems
    interval: 1m
    input_series:
      - {
          series: 'holdfast_backup_last_verification_problems{volume="db",instance="a"}',
          values: "0x5 2x9",
        }
      - {
          series: 'holdfast_backup_repository_problems{repository="nightly",instance="a"}',
          values: "0x5 2x9",
        }
    alert_rule_test:
      - { alertname: HoldfastBackupsDamaged, eval_time: 4m, exp_alerts: [] }
      - alertname: HoldfastBackupsDamaged
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, volume: db }
            exp_annotations:
              summary: the repository with the backups of db is damaged
              description: >-
                see 'holdfast backup verify'; 'holdfast backup repo repair' takes out what is lost, and the
                next backups send it again
      - alertname: HoldfastRepositoryDamaged
        eval_time: 8m
        exp_alerts:
          - exp_labels: { severity: critical, repository: nightly }
            exp_annotations:
              summary: repository nightly is damaged
              description: see 'holdfast backup verify --repo nightly'; back up into another repository
  - name: prune that fails, and snapshots that are late
    interval: 1m
    input_series:
      - {
          series: 'holdfast_backup_repository_failures{repository="nightly",instance="a"}',
          values: "3x20",
        }
      - { series: 'holdfast_snapshot_schedule_late{volume="db",instance="a"}', values: "0x5 1x20" }
    alert_rule_test:
      - alertname: HoldfastRepositoryUpkeepFails
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, repository: nightly }
            exp_annotations:
              summary: prune, verification or lock renewal of repository nightly fails again and again
              description: holdfast backup repo inspect nightly says why; it is tried again by itself
      - { alertname: HoldfastSnapshotLate, eval_time: 6m, exp_alerts: [] }
      - alertname: HoldfastSnapshotLate
        eval_time: 10m
        exp_alerts:
          - exp_labels: { severity: warning, volume: db }
            exp_annotations:
              summary: volume db has had no scheduled snapshot for two periods
              description: "'holdfast status' says why: a shard without a leader, a full disk, or 4,096 snapshots"
  - name: the first refused message of a shard, and another one much later
    interval: 1m
    input_series:
      - {
          series: 'holdfast_raft_refused_messages_total{shard="1",instance="a"}',
          values: "_x10 1x90 2x90",
        }
    alert_rule_test:
      - { alertname: HoldfastMessagesRefused, eval_time: 5m, exp_alerts: [] }
      - alertname: HoldfastMessagesRefused
        eval_time: 12m
        exp_alerts: &refused
          - exp_labels: { severity: critical, shard: "1", instance: a }
            exp_annotations:
              summary: peer a got messages for shard 1 that cannot be true
              description: >-
                the log event raft.refused names the sender; look on both hosts for a clone, an old copy of a
                data directory, or bad memory
      - { alertname: HoldfastMessagesRefused, eval_time: 90m, exp_alerts: [] }
      - { alertname: HoldfastMessagesRefused, eval_time: 110m, exp_alerts: *refused }
      - { alertname: HoldfastMessagesRefused, eval_time: 180m, exp_alerts: [] }
