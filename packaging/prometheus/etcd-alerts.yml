# Alert rules for Prometheus. Members are the targets whose job matches .*etcd.*; change that if yours have other names.
# Give proxies a job that also contains "proxy", so that they do not count towards a quorum.
groups:
  - name: etcd
    rules:
      - alert: EtcdMemberDown
        expr: up{job=~".*etcd.*"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "etcd: member {{ $labels.instance }} is down"
          description: "Check the service there: systemctl status etcd, journalctl -u etcd. The cluster keeps working as long as it has a quorum."
      - alert: EtcdInsufficientMembers
        expr: sum by (job) (up{job=~".*etcd.*", job!~".*proxy.*"} == bool 1) < ((count by (job) (up{job=~".*etcd.*"}) + 1) / 2)
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "etcd: {{ $labels.job }} has {{ $value }} members up, fewer than a quorum"
          description: "Writes are failing. Start the members that are down; etcdctl doctor --cluster checks which are left."
      - alert: EtcdNoLeader
        expr: etcd_server_has_leader{job=~".*etcd.*"} == 0 and on (job, instance) etcd_server_id
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "etcd: member {{ $labels.instance }} has no leader"
          description: "It cannot reach a majority of members at their peer addresses, or they cannot reach it."
      - alert: EtcdManyLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[15m]) >= 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $value }} leader changes seen by {{ $labels.instance }} in 15 minutes"
          description: "Slow disks or a slow network are the common causes: see the disk and peer latency panels."
      - alert: EtcdLeaderStepsAside
        expr: increase(etcd_server_leader_stepped_aside_total{job=~".*etcd.*"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} stepped down as leader because it stalled"
          description: "Its disk or CPU was too slow; see its log for the cause."
      - alert: EtcdProposalsFail
        expr: rate(etcd_server_proposals_failed_total{job=~".*etcd.*"}[15m]) > 0.05
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $value | humanize }} proposals per second are failing on {{ $labels.instance }}"
          description: "Proposals fail when there is no leader, or are lost in a leader change."
      - alert: EtcdSlowLog
        expr: histogram_quantile(0.99, sum by (instance, job, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "etcd: WAL fsync p99 on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: "Every client write waits for a WAL fsync. Move the WAL to a dedicated or faster disk."
      - alert: EtcdSlowStore
        expr: histogram_quantile(0.99, sum by (instance, job, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "etcd: backend commit p99 on {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: "Clients do not wait for backend commits, but if this continues, the WAL cannot be truncated."
      - alert: EtcdSlowPeers
        expr: histogram_quantile(0.99, sum by (instance, job, To, le) (rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "etcd: round-trip time p99 from {{ $labels.instance }} to {{ $labels.To }} is {{ $value | humanizeDuration }}"
          description: "If that is the normal latency, raise ETCD_HEARTBEAT_INTERVAL and ETCD_ELECTION_TIMEOUT on all members."
      - alert: EtcdSpaceRunsOut
        expr: etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"} / etcd_server_quota_backend_bytes > 0.9
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "etcd: {{ $labels.instance }} has used {{ $value | humanizePercentage }} of its quota"
          description: "At 100% writes are rejected. Reclaim space with etcdctl compaction, or automatically with ETCD_AUTO_COMPACTION_RETENTION."
      - alert: EtcdSpaceRunsOutSoon
        expr: predict_linear(etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"}[4h], 4 * 3600) > etcd_server_quota_backend_bytes
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} will reach its quota within four hours"
          description: "Predicted from the database's growth over the last four hours."
      - alert: EtcdUnhealthy
        expr: etcd_server_condition{job=~".*etcd.*", code=~"server-no-leader|disk-full|alarm-corrupt"} == 1
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} is not ready: {{ $labels.code }}"
          description: "etcdctl doctor --cluster has the cause and the remedy."
      - alert: EtcdPeerUnreachable
        expr: etcd_server_condition{job=~".*etcd.*", code=~"peers-unreachable|peer-urls-dead"} == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} cannot reach another member"
          description: "systemctl status etcd there names it. If that member runs, check the network between their peer URLs."
      - alert: EtcdDiskFull
        expr: etcd_server_condition{job=~".*etcd.*", code="disk-full"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "etcd: the disk of {{ $labels.instance }} is full"
          description: "This member rejects writes. Free some space; it resumes without a restart."
      - alert: EtcdDiskNearlyFull
        expr: etcd_server_condition{job=~".*etcd.*", code="disk-nearly-full"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the disk of {{ $labels.instance }} is at least 90% full"
          description: "Free some space, or enlarge the disk."
      - alert: EtcdDiskSlow
        expr: etcd_server_condition{job=~".*etcd.*", code="disk-slow"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the disk of {{ $labels.instance }} is slow"
          description: "Proxies avoid this member. Stop other heavy I/O on its disk, or move it to a faster one."
      - alert: EtcdQuotaExceeded
        expr: etcd_server_condition{job=~".*etcd.*", code="alarm-nospace"} == 1
        labels: { severity: critical }
        annotations:
          summary: "etcd: {{ $labels.instance }} rejects writes because of a NOSPACE alarm"
          description: "The database has reached its quota. etcdctl doctor --cluster prints the commands that free space."
      - alert: EtcdCorruptAlarm
        expr: etcd_server_condition{job=~".*etcd.*", code="alarm-corrupt"} == 1
        labels: { severity: critical }
        annotations:
          summary: "etcd: {{ $labels.instance }} rejects writes because of a CORRUPT alarm"
          description: "The alarm applies to all members. etcdctl doctor --cluster names the one whose data differs."
      - alert: EtcdDataKept
        expr: etcd_server_condition{job=~".*etcd.*", code="data-kept"} == 1
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} has kept a backend with writes that the cluster may lack"
          description: "etcdctl doctor names its path, and the next step."
      - alert: EtcdDataRepaired
        expr: etcd_server_condition{job=~".*etcd.*", code="data-repaired"} == 1
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} has repaired its data in the last 7 days"
          description: "Check the disk and the memory of this machine."
      - alert: EtcdDataNotIntact
        expr: etcd_server_data_state{job=~".*etcd.*", state!~"intact|repairing"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "etcd: the data of {{ $labels.instance }} is not intact: {{ $labels.state }}"
          description: "It is not repairing itself. etcdctl doctor --cluster has the cause and the remedy."
      - alert: EtcdRepairIsSlow
        expr: etcd_server_data_state{job=~".*etcd.*", state="repairing"} == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} is still repairing its data"
          description: "It serves no clients meanwhile. systemctl status etcd there shows what it waits for."
      - alert: EtcdClockDiffers
        expr: etcd_server_condition{job=~".*etcd.*", code="clock-differs"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the clock of {{ $labels.instance }} differs from those of the other members"
          description: "Run timedatectl set-ntp true there."
      - alert: EtcdMembersDiffer
        expr: etcd_server_condition{job=~".*etcd.*", code=~"setting-differs|release-differs"} == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} differs from the other members: {{ $labels.code }}"
          description: "A change of settings or an upgrade is unfinished. systemctl status etcd there shows the difference."
      - alert: EtcdRestartPending
        expr: etcd_server_condition{job=~".*etcd.*", code="restart-pending"} == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} does not run the installed release"
          description: "Restart it while the other members are healthy: systemctl restart etcd."
      - alert: EtcdProxyWithoutCluster
        expr: etcd_server_condition{job=~".*etcd.*", code=~"proxy-no-members|proxy-no-leader"} == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "etcd: the proxy {{ $labels.instance }} cannot serve clients: {{ $labels.code }}"
          description: "Check the members, and the network between the proxy and them."
      - alert: EtcdCertificateEndsSoon
        expr: etcd_server_certificate_expiry_timestamp_seconds{job=~".*etcd.*"} - time() < 14 * 24 * 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the file in {{ $labels.setting }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Replace the file: the member reloads it without a restart. Once it expires, client and peer connections are rejected."
      - alert: EtcdCertificateEnded
        expr: etcd_server_certificate_expiry_timestamp_seconds{job=~".*etcd.*"} < time()
        labels: { severity: critical }
        annotations:
          summary: "etcd: the file in {{ $labels.setting }} on {{ $labels.instance }} has expired"
          description: "New connections fail, open ones keep working: replace the file before the member restarts."
      - alert: EtcdCertificateRejected
        expr: etcd_server_condition{job=~".*etcd.*", code="certificate-rejected"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "etcd: new connections will reject a certificate of {{ $labels.instance }}"
          description: "Open connections keep working: replace it before any member restarts. etcdctl doctor --cluster has the file and the reason."
      - alert: EtcdBackupOld
        expr: time() - etcd_backup_last_success_timestamp_seconds > 36 * 3600
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: "etcd: the newest backup in {{ $labels.directory }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: "Check the service there: systemctl status etcd-backup.timer, journalctl -u etcd-backup. Without a backup, losing the disks loses the data."
      - alert: EtcdBackupFails
        expr: etcd_backup_last_run_success == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the last backup into {{ $labels.directory }} on {{ $labels.instance }} failed"
          description: "The reason is in journalctl -u etcd-backup. Older backups are unchanged."
      - alert: EtcdBackupNotCopied
        expr: etcd_backup_last_copy_success == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the backups in {{ $labels.directory }} on {{ $labels.instance }} are not all copied elsewhere"
          description: "Check the bucket or command in ETCD_BACKUP_COPY_TO. The reason is in journalctl -u etcd-backup."
      - alert: EtcdBackupUnverified
        expr: etcd_backup_last_verified == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: no majority has confirmed the newest backup in {{ $labels.directory }} on {{ $labels.instance }}"
          description: "When that machine reaches a majority of the members, run systemctl start etcd-backup."
      - alert: EtcdBackupInFuture
        expr: etcd_backup_last_success_timestamp_seconds - time() > 3600
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the newest backup in {{ $labels.directory }} on {{ $labels.instance }} is dated in the future"
          description: "Its age is unknown. Correct the clock there, and run systemctl start etcd-backup."
      - alert: EtcdBackupChangesLag
        expr: time() - etcd_backup_changes_current_timestamp_seconds > 300
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the changes recorded in {{ $labels.directory }} on {{ $labels.instance }} are {{ $value | humanizeDuration }} behind"
          description: "The recorder is stopped, or reaches no member with a quorum: see systemctl status etcd-backup-changes. Later writes are in no backup."
      - alert: EtcdBackupChangesNotCopied
        expr: etcd_backup_changes_last_copy_success == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "etcd: the changes recorded in {{ $labels.directory }} on {{ $labels.instance }} are not copied elsewhere"
          description: "The reason is in journalctl -u etcd-backup-changes. They would be lost with this machine."
      - alert: EtcdFilesRunOut
        expr: process_open_fds{job=~".*etcd.*"} / process_max_fds > 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "etcd: {{ $labels.instance }} has used {{ $value | humanizePercentage }} of its file descriptors"
          description: "Each client connection uses one: raise LimitNOFILE in the unit (systemctl edit etcd)."
