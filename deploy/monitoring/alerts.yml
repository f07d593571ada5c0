# Alert rules for Prometheus. They expect the jobs and the label `cluster` of prometheus.yml.
groups:
  - name: muster
    rules:
      - alert: MusterNoLeader
        expr: max by (cluster) (muster_raft_leads or 0 * up{job="muster"}) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            No controller leads. Jobs keep running, and none starts. Run "muster status".
      - alert: MusterControllerDown
        expr: up{job="muster"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} does not answer. "muster status" says how many more may fail.
      - alert: MusterControllerCannotServe
        expr: muster_health_problem == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.instance }} lacks {{ $labels.need }}. Its log has the reason.
      - alert: MusterDutyFails
        expr: muster_trouble_seconds > 300
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.subject }} hangs or keeps failing on {{ $labels.instance }}. "muster doctor --no-jobs" says why.
      # This suits a daily schedule. Set the threshold a little above your own interval.
      - alert: MusterSnapshotIsOld
        expr: muster_saved_snapshot_age_seconds > 25 * 3600
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            The newest scheduled snapshot of {{ $labels.instance }} is more than a day old. Run "muster snapshot list".
      # Without a schedule the age has no sample, so the rule above cannot fire.
      - alert: MusterSnapshotsTurnedOff
        expr: >-
          (max by (cluster) (muster_raft_leads) == 1)
          and on (cluster) max_over_time(muster_saved_snapshot_age_seconds[7d])
          unless on (cluster) muster_saved_snapshot_age_seconds
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            Snapshots are no longer scheduled. Check SlurmctldParameters, and "muster config history".
      - alert: MusterNodePathFails
        expr: max by (cluster, subject) (muster_node_trouble_seconds) > 300
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.subject }} hangs, is slow or fails on a node. "muster doctor --no-jobs" says where and why.
      - alert: MusterFeedDropsRecords
        expr: max by (cluster) (increase(muster_feed_dropped_total[30m])) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            The completion feed has dropped records. Fix its receiver; "sacct" still has the jobs.
      - alert: MusterTimeAhead
        expr: min by (cluster) (muster_time_ahead_seconds) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Cluster time is ahead of the controllers' clocks. Check the clocks, then run "muster clock correct".
      - alert: MusterLeaderChangesOften
        expr: max by (cluster) (increase(muster_leader_changes_total[30m])) > 5
        labels: {severity: warning}
        annotations:
          summary: >-
            The leader changes often. Check the network, the disks and the load of the controllers.
      - alert: MusterReplicaLags
        expr: muster_raft_replica_lag_entries > 1000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.replica }} is far behind the leader. Check its disk and its network.
      - alert: MusterReplicaLostData
        expr: muster_raft_replica_distrusted == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            {{ $labels.replica }} lost data that it had stored. Replace its disk, and run "muster replica replace".
      - alert: MusterDiskFillsUp
        expr: muster_disk_free_bytes < 2 * muster_disk_low_bytes
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The state disk of {{ $labels.instance }} is nearly full. Soon submits will be refused.
      - alert: MusterDiskIsSlow
        expr: rate(muster_log_fsync_seconds_sum[5m]) / rate(muster_log_fsync_seconds_count[5m]) > 0.05
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The disk of {{ $labels.instance }} takes more than 50 ms to sync. Every change waits for it.
      - alert: MusterControllerCertificateExpires
        expr: muster_certificate_expiry_timestamp_seconds - time() < 14 * 86400
        labels: {severity: warning}
        annotations:
          summary: >-
            A certificate of {{ $labels.instance }} expires within 14 days. Run "muster pki status" there.
      - alert: MusterNodeCertificatesExpire
        expr: count by (cluster) (muster_node_certificate_expiry_timestamp_seconds - time() < 14 * 86400)
        labels: {severity: warning}
        annotations:
          summary: >-
            Certificates of {{ $value }} nodes expire within 14 days. Run "muster pki status" there.
      - alert: MusterNodeDown
        expr: max by (cluster, node) (muster_node_state{state="down"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.node }} is down. "sinfo -R" says why.
      - alert: MusterManyNodesDoNotRespond
        expr: max by (cluster) (slurm_nodes_noresp) / max by (cluster) (slurm_nodes) > 0.1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            More than a tenth of the nodes do not respond. Check the network and the power.
      - alert: MusterFenceFails
        expr: max by (cluster) (increase(muster_fence_calls_failed_total[30m])) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            A fence agent has failed, so the jobs of a lost node wait. Run "muster fence list".
      - alert: MusterFencesHeldBack
        expr: max by (cluster) (increase(muster_fences_held_back_total[30m])) > 0
        labels: {severity: critical}
        annotations:
          summary: >-
            Lost nodes are not fenced, because they are too many or host a controller. Run "muster fence list".
      - alert: MusterJobsWaitLong
        expr: max by (cluster, partition) (muster_partition_longest_wait_seconds) > 3 * 86400
        for: 15m
        labels: {severity: info}
        annotations:
          summary: >-
            A job in {{ $labels.partition }} has waited for three days. "muster why JOBID" says why.
