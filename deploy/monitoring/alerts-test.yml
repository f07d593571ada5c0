# promtool test rules alerts-test.yml
# Each alert is silent after 5 healthy minutes, and fires after 35 bad ones.
rule_files: [alerts.yml]

tests:
  - interval: 1m
    input_series:
      - {series: 'up{cluster="all-down",job="muster",instance="c1"}', values: 1x5 0x40}
      - {series: 'muster_raft_leads{cluster="all-down",instance="c1"}', values: 1x5 stale}
      - {series: 'up{cluster="main",job="muster",instance="c1"}', values: 1x5 0x40}
      - {series: 'muster_raft_leads{cluster="main",instance="c1"}', values: 1x5 stale}
      - {series: 'up{cluster="unscraped",job="muster",instance="c1"}', values: 1x5 0x40}
      - {series: 'muster_raft_leads{cluster="unscraped",instance="c1"}', values: 1x5 stale}
      - {series: 'muster_leaderless_seconds{cluster="main",instance="c2"}', values: 0x5 60+60x40}
      - {series: 'muster_lease_seconds{cluster="main",instance="c2",end="freeze_without_witnesses"}', values: 300x45}
      - {series: 'muster_leaderless_seconds{cluster="unscraped",instance="c2"}', values: 0x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNoLeader, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNoLeader
        exp_alerts:
          - exp_labels: {cluster: all-down, severity: critical}
            exp_annotations:
              summary: >-
                No leader answers: nothing can be changed. Running jobs continue, unless their node keeps a lease that it
                cannot renew for LeaseSec (by default 300 s). See "Leases" in docs/operating/failed-nodes.md. Run "muster
                status".
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                No leader answers: nothing can be changed. Running jobs continue on each node that reaches most of its
                witnesses. Any other node freezes its jobs 300 s after the last leader was lost. They continue when these
                controllers have a majority again. A restore or a forced recovery ends them. Run "muster status".
  - interval: 1m
    input_series:
      - {series: 'up{cluster="main",job="muster",instance="c1"}', values: 1x5 0x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllerDown, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllerDown
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, job: muster, instance: c1}
            exp_annotations:
              summary: >-
                c1 does not answer. "muster status" says how many more may fail.
  - interval: 1m
    input_series:
      - {series: 'up{cluster="main",job="muster",instance="c1"}', values: 1x45}
      - {series: 'up{cluster="main",job="muster",instance="c2"}', values: 1x45}
      - {series: 'up{cluster="main",job="muster",instance="c3"}', values: 1x45}
      - {series: 'muster_raft_margin{cluster="main",instance="c1"}', values: 1x5 0x40}
      - {series: 'up{cluster="older",job="muster",instance="c1"}', values: 1x45}
      - {series: 'up{cluster="older",job="muster",instance="c2"}', values: 1x45}
      - {series: 'up{cluster="older",job="muster",instance="c3"}', values: 1x5 0x40}
      - {series: 'up{cluster="single",job="muster",instance="c1"}', values: 1x45}
      - {series: 'muster_raft_margin{cluster="single",instance="c1"}', values: 0x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNoMargin, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNoMargin
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                No further controller may fail. "muster status" says which ones are missing, and why.
          - exp_labels: {cluster: older, severity: critical}
            exp_annotations:
              summary: >-
                No further controller may fail. "muster status" says which ones are missing, and why.
  - interval: 1m
    input_series:
      - {series: 'muster_uptime_seconds{cluster="main",instance="c1"}', values: 60+60x5 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10 20 10}
      - {series: 'muster_uptime_seconds{cluster="main",instance="c2"}', values: 60+60x35 5+60x10}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllerRestartsOften, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllerRestartsOften
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1}
            exp_annotations:
              summary: >-
                c1 keeps restarting. "muster status" or its log says why.
  - interval: 1m
    input_series:
      - {series: 'muster_raft_replica_refusals_total{cluster="main",instance="c1",replica="c2"}', values: 0x5 60+60x40}
      - {series: 'muster_raft_replica_refusals_total{cluster="main",instance="c1",replica="c3"}', values: 0x30 1x15}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllersRefuseEachOther, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllersRefuseEachOther
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, replica: c2}
            exp_annotations:
              summary: >-
                Connections to c2 are refused. "muster doctor --no-jobs" says which controller has another key, clock or certificate.
  - interval: 1m
    input_series:
      - {series: 'muster_health_problem{cluster="main",instance="c1",need="authentication"}', values: 0x5 1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllerCannotServe, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllerCannotServe
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical, instance: c1, need: authentication}
            exp_annotations:
              summary: >-
                c1 lacks authentication. Its log has the reason.
  - interval: 1m
    input_series:
      - {series: 'muster_trouble_seconds{cluster="main",instance="c1",subject="muster_snapshot_dir"}', values: 0+60x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterDutyFails, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterDutyFails
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1, subject: muster_snapshot_dir}
            exp_annotations:
              summary: >-
                muster_snapshot_dir hangs or keeps failing on c1. "muster doctor --no-jobs" says why.
  - interval: 1m
    input_series:
      - {series: 'muster_saved_snapshot_age_seconds{cluster="main",instance="c1"}', values: 89700+60x45}
      - {series: 'muster_saved_snapshot_age_seconds{cluster="main",instance="c2"}', values: 84000+60x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterSnapshotIsOld, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterSnapshotIsOld
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1}
            exp_annotations:
              summary: >-
                The newest scheduled snapshot of c1 is more than a day old. Run "muster snapshot list".
  - interval: 1m
    input_series:
      - {series: 'muster_raft_leads{cluster="main",instance="c1"}', values: 1x45}
      - {series: 'muster_saved_snapshot_age_seconds{cluster="main",instance="c1"}', values: 60x5 stale}
      # These clusters cause no alert: one keeps its schedule, one never had any, and one is down.
      - {series: 'muster_raft_leads{cluster="kept",instance="c1"}', values: 1x45}
      - {series: 'muster_saved_snapshot_age_seconds{cluster="kept",instance="c1"}', values: 60x45}
      - {series: 'muster_raft_leads{cluster="never",instance="c1"}', values: 1x45}
      - {series: 'muster_raft_leads{cluster="down",instance="c1"}', values: 1x5 stale}
      - {series: 'muster_saved_snapshot_age_seconds{cluster="down",instance="c1"}', values: 60x5 stale}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterSnapshotsTurnedOff, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterSnapshotsTurnedOff
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning}
            exp_annotations:
              summary: >-
                Snapshots are no longer scheduled. Check SlurmctldParameters, and "muster config history".
  - interval: 1m
    input_series:
      - {series: 'muster_node_trouble_seconds{cluster="main",instance="c1",subject="TaskProlog"}', values: 0+60x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNodePathFails, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNodePathFails
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, subject: TaskProlog}
            exp_annotations:
              summary: >-
                TaskProlog hangs, is slow or fails on a node. "muster doctor --no-jobs" says where and why.
  - interval: 1m
    input_series:
      - {series: 'muster_feed_dropped_total{cluster="main",instance="c1"}', values: 0x5 1+1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterFeedDropsRecords, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterFeedDropsRecords
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                The completion feed has dropped records. Fix its receiver; "sacct" still has the jobs.
  - interval: 1m
    input_series:
      - {series: 'muster_time_ahead_seconds{cluster="main",instance="c1"}', values: 0x5 3600x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterTimeAhead, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterTimeAhead
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning}
            exp_annotations:
              summary: >-
                Cluster time is ahead of the controllers' clocks. Check the clocks, then run "muster clock correct".
  - interval: 1m
    input_series:
      - {series: 'muster_leader_changes_total{cluster="main",instance="c1"}', values: 0x5 1+1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterLeaderChangesOften, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterLeaderChangesOften
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning}
            exp_annotations:
              summary: >-
                The leader changes often. Check the network, the disks and the load of the controllers.
  - interval: 1m
    input_series:
      - {series: 'muster_raft_replica_lag_entries{cluster="main",replica="c2"}', values: 3x5 5000x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterReplicaLags, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterReplicaLags
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, replica: c2}
            exp_annotations:
              summary: >-
                c2 is far behind the leader. Check its disk and its network.
  - interval: 1m
    input_series:
      - {series: 'muster_raft_replica_distrusted{cluster="main",replica="c2"}', values: 0x5 1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterReplicaLostData, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterReplicaLostData
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical, replica: c2}
            exp_annotations:
              summary: >-
                c2 lacks entries that it had acknowledged. "muster status" says whether it repairs itself.
  - interval: 1m
    input_series:
      - {series: 'muster_repair_age_seconds{cluster="main",instance="c1",replica="c2"}', values: _x10 0+60x35}
      - {series: 'muster_repair_age_seconds{cluster="main",instance="c1",replica="c3"}', values: 86400+60x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllerWasRepaired, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllerWasRepaired
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, replica: c2}
            exp_annotations:
              summary: >-
                The store of c2 was damaged or reverted, and is replaced. Check its disk. "muster audit --kind controllers" has the times.
  - interval: 1m
    input_series:
      - {series: 'muster_raft_apply_lag_entries{cluster="main",instance="c1"}', values: 0x5 5000x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterApplyFallsBehind, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterApplyFallsBehind
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1}
            exp_annotations:
              summary: >-
                c1 applies changes more slowly than they are made. Check its disk and its load.
  - interval: 1m
    input_series:
      - {series: 'muster_disk_free_bytes{cluster="main",instance="c1"}', values: 900x5 150x40}
      - {series: 'muster_disk_low_bytes{cluster="main",instance="c1"}', values: 100x46}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterDiskFillsUp, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterDiskFillsUp
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical, instance: c1}
            exp_annotations:
              summary: >-
                The state disk of c1 is nearly full. Soon submits will be refused.
  - interval: 1m
    input_series:
      - {series: 'muster_log_fsync_seconds_sum{cluster="main",instance="c1"}', values: 0+0.1x5 10+10x40}
      - {series: 'muster_log_fsync_seconds_count{cluster="main",instance="c1"}', values: 0+100x46}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterDiskIsSlow, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterDiskIsSlow
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1}
            exp_annotations:
              summary: >-
                The disk of c1 takes more than 50 ms to sync. Every change waits for it.
  - interval: 1m
    input_series:
      - {series: 'muster_certificate_expiry_timestamp_seconds{cluster="main",instance="c1"}', values: 1210200x46}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllerCertificateExpires, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllerCertificateExpires
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1}
            exp_annotations:
              summary: >-
                A certificate of c1 expires within 14 days. Run "muster pki status" there.
  - interval: 1m
    input_series:
      - {series: 'muster_node_certificate_expiry_timestamp_seconds{cluster="main",node="n1"}', values: 1210200x46}
      - {series: 'muster_node_certificate_expiry_timestamp_seconds{cluster="main",node="n2"}', values: 9000000x46}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNodeCertificatesExpire, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNodeCertificatesExpire
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning}
            exp_annotations:
              summary: >-
                Certificates of 1 nodes expire within 14 days. Run "muster pki status" there.
  - interval: 1m
    input_series:
      - {series: 'muster_node_state{cluster="main",node="n1",state="idle"}', values: 1x5 stale}
      - {series: 'muster_node_state{cluster="main",node="n1",state="down"}', values: _x6 1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNodeDown, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNodeDown
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, node: n1}
            exp_annotations:
              summary: >-
                n1 is down. "sinfo -R" says why.
  # n1 stays out during a failover, and n2 goes from FAIL to drained. n3 is repaired in time, and n4 still has jobs.
  - interval: 1m
    input_series:
      - {series: 'muster_node_state{cluster="main",instance="c1",node="n1",state="fail"}', values: 1x30 stale}
      - {series: 'muster_node_state{cluster="main",instance="c2",node="n1",state="fail"}', values: _x33 1x40}
      - {series: 'muster_node_state{cluster="main",node="n2",state="fail"}', values: 1x30 stale}
      - {series: 'muster_node_state{cluster="main",node="n2",state="drained"}', values: _x31 1x40}
      - {series: 'muster_node_state{cluster="main",node="n3",state="drained"}', values: 1x40 stale}
      - {series: 'muster_node_state{cluster="main",node="n4",state="draining"}', values: 1x70}
    alert_rule_test:
      - {eval_time: 55m, alertname: MusterNodeStaysOut, exp_alerts: []}
      - eval_time: 65m
        alertname: MusterNodeStaysOut
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, node: n1}
            exp_annotations:
              summary: >-
                n1 has been drained or FAIL for an hour. "sinfo -R" says why. Repair the node, and resume it.
          - exp_labels: {cluster: main, severity: warning, node: n2}
            exp_annotations:
              summary: >-
                n2 has been drained or FAIL for an hour. "sinfo -R" says why. Repair the node, and resume it.
  - interval: 1m
    input_series:
      - {series: 'slurm_nodes_noresp{cluster="main"}', values: 2x5 50x40}
      - {series: 'slurm_nodes{cluster="main"}', values: 400x46}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterManyNodesDoNotRespond, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterManyNodesDoNotRespond
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                More than a tenth of the nodes do not respond. Check the network and the power.
  - interval: 1m
    input_series:
      - {series: 'muster_fence_calls_failed_total{cluster="main",instance="c1"}', values: 0x20 1x25}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterFenceFails, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterFenceFails
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                A fence agent has failed, so the jobs of a lost node may wait. "muster fence history" has its error.
  - interval: 1m
    input_series:
      - {series: 'muster_fences_held_back_total{cluster="main",instance="c1"}', values: 0x20 1x25}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterFencesHeldBack, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterFencesHeldBack
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                Lost nodes are not fenced, because they are too many or host a controller. Run "muster fence list".
  - interval: 1m
    input_series:
      - {series: 'muster_partition_longest_wait_seconds{cluster="main",partition="gpu"}', values: 100x5 300000x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterJobsWaitLong, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterJobsWaitLong
        exp_alerts:
          - exp_labels: {cluster: main, severity: info, partition: gpu}
            exp_annotations:
              summary: >-
                A job in gpu has waited for three days. "muster why JOBID" says why.
  - interval: 1m
    input_series:
      - {series: 'muster_peer_silent{cluster="main",controller="c1",peer="c2"}', values: 0x5 1x40}
      - {series: 'muster_peer_silent{cluster="main",controller="c2",peer="c1"}', values: 0x45}
      - {series: 'muster_peer_silent{cluster="main",controller="c1",peer="dead"}', values: 0x5 1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllerLinkFails, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllerLinkFails
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, controller: c1, peer: c2}
            exp_annotations:
              summary: >-
                Controller c1 does not reach c2 at muster_replica_port. This alone stops no running job. To do: check the
                routes and firewalls between these hosts. "muster status" says whether another leader would help.
  - interval: 1m
    input_series:
      - {series: 'muster_relayed_requests_total{cluster="main",instance="c1",relay="c2"}', values: 0x5 1+1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterCommandsAreRelayed, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterCommandsAreRelayed
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1, relay: c2}
            exp_annotations:
              summary: >-
                A host does not reach c1, and sends its commands through c2. This alone stops no running job. To do: check
                the routes and firewalls between these hosts. "muster status" on a login host says whether it is that one.
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",kind="relayed",controller="c1",peer="c2"}', values: _x6 6x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNodesAreRelayed, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNodesAreRelayed
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, controller: c1, peer: c2}
            exp_annotations:
              summary: >-
                Traffic from 6 of the nodes reaches the leading controller c1 only through c2. Running jobs are not affected.
                To do: check the routes and firewalls between these hosts.
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",kind="redirected",controller="c1",peer="c2"}', values: _x6 6x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNodesMissTheLeader, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNodesMissTheLeader
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical, controller: c1, peer: c2}
            exp_annotations:
              summary: >-
                The leading controller c1 does not hear 6 of the nodes, whose calls reach c2. Their running jobs end when
                SlurmdTimeout sets them DOWN. To do: check the routes and firewalls between these hosts.
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",kind="all_silent",controller="c1"}', values: _x6 6x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterAllNodesAreSilent, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterAllNodesAreSilent
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical, controller: c1}
            exp_annotations:
              summary: >-
                The leading controller c1 hears no node, and expects 6 of the nodes. Their running jobs end when
                SlurmdTimeout sets them DOWN. To do: look for a cause that all nodes share, such as their network or their
                power.
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",kind="timeout_stopped",controller="c1"}', values: _x6 6x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterSlurmdTimeoutStands, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterSlurmdTimeoutStands
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical, controller: c1}
            exp_annotations:
              summary: >-
                The leading controller c1 hears no node, and expects 6 of the nodes. SlurmdTimeout stands still, so running
                jobs continue unless their node's lease ends. To do: look for a cause that all nodes share, such as their
                network or their power.
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",kind="port_unreached",controller="c1"}', values: _x6 6x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterNodePortsAreUnreached, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterNodePortsAreUnreached
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, controller: c1}
            exp_annotations:
              summary: >-
                The leading controller c1 cannot call SlurmdPort of 6 of the nodes. This alone stops no running job. To do:
                check the routes and firewalls between these hosts.
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",kind="fence_failed",controller="c1",peer="c2"}', values: _x6 6x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterFenceLinkFails, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterFenceLinkFails
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, controller: c1, peer: c2}
            exp_annotations:
              summary: >-
                Controller c2 has failed to fence 6 of the nodes. The jobs there wait only while every controller fails. To
                do: check the routes and firewalls between these hosts.
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",instance="c1",kind="fence_device_fails"}', values: _x6 2x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterFenceDeviceFails, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterFenceDeviceFails
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning}
            exp_annotations:
              summary: >-
                A fence device of 2 of the nodes fails, so it could not prove that its node is off. To do: read its error in
                "muster fence list", correct the device or fence.conf, and run "muster fence NAME --dry-run".
  - interval: 1m
    input_series:
      - {series: 'muster_lease_wait_seconds_max{cluster="main",instance="c1"}', values: 0+60x45}
      - {series: 'muster_lease_seconds{cluster="main",instance="c1",end="freeze_without_witnesses"}', values: 300x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterJobsWaitForProof, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterJobsWaitForProof
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                The lease of a lost node is over, and its jobs still wait for its witnesses. "muster fence list" names the nodes.
                If they are off, run "muster node confirm-dead NODES --why TEXT".
  - interval: 1m
    input_series:
      - {series: 'muster_node_findings{cluster="main",kind="frozen",controller="c1"}', values: _x6 6x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterJobsAreFrozen, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterJobsAreFrozen
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical, controller: c1}
            exp_annotations:
              summary: >-
                The leading controller c1 has not renewed the lease of 6 of the nodes in time,
                so jobs there may be frozen. They continue when it confirms them.
  - interval: 1m
    input_series:
      - {series: 'muster_leaderless_seconds{cluster="main",instance="c2"}', values: 0x5 60+60x40}
      - {series: 'muster_lease_seconds{cluster="main",instance="c2",end="kill"}', values: 300x45}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterLeasesHaveEnded, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterLeasesHaveEnded
        exp_alerts:
          - exp_labels: {cluster: main, severity: critical}
            exp_annotations:
              summary: >-
                No leader has answered for longer than LeaseSec, so nodes may have frozen or killed their jobs. "muster
                status" says which of the two.
  - interval: 1m
    input_series:
      - {series: 'muster_automation_paused{cluster="main",instance="c1"}', values: 0x5 1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterAutomationIsPaused, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterAutomationIsPaused
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning}
            exp_annotations:
              summary: >-
                Automatic actions are paused, so the jobs of a dead node wait. To end that, run: muster automation resume
  - interval: 1m
    input_series:
      - {series: 'muster_automation_waiting{cluster="main",instance="c1",rule="fence"}', values: 0x5 1x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterAutomaticRuleWaits, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterAutomaticRuleWaits
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, rule: fence}
            exp_annotations:
              summary: >-
                The rule fence has held an action back, and leaves the case to you. "muster status" says why.
  - interval: 1m
    input_series:
      - {series: 'muster_member{cluster="main",instance="c1"}', values: 1x5 0x40}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterControllerIsNotAdmitted, exp_alerts: []}
      - eval_time: 40m
        alertname: MusterControllerIsNotAdmitted
        exp_alerts:
          - exp_labels: {cluster: main, severity: warning, instance: c1}
            exp_annotations:
              summary: >-
                c1 waits to be admitted to the cluster. Its log has the reason.
  - interval: 1m
    input_series:
      - {series: 'muster_build{cluster="main",instance="c1",version="1"}', values: 1x400}
      - {series: 'muster_build{cluster="main",instance="c2",version="2"}', values: 1x400}
    alert_rule_test:
      - {eval_time: 5m, alertname: MusterVersionsDiffer, exp_alerts: []}
      - eval_time: 390m
        alertname: MusterVersionsDiffer
        exp_alerts:
          - exp_labels: {cluster: main, severity: info}
            exp_annotations:
              summary: >-
                The versions of the controllers differ. Finish the upgrade: muster upgrade check
