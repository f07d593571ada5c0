# Alert rules for Prometheus. They expect the jobs and the label `cluster` of prometheus.yml.
# A rule for a finding of "muster status" has the sentences of that command.
groups:
  - name: muster
    rules:
      # It is silent if a follower hears a leader that Prometheus does not reach.
      - alert: MusterNoLeader
        expr: >-
          max by (cluster) (muster_raft_leads or 0 * up{job="muster"}) == 0
          unless on (cluster) muster_leaderless_seconds < 10
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            No leader answers: nothing can be changed.
            {{ with printf "muster_lease_seconds{cluster=%q}" $labels.cluster | query }}{{ with first . -}}
            {{ if eq .Labels.end "none" }}Running jobs continue, however long the controllers are away.
            {{- else if eq .Labels.end "kill" }}Each node kills its running jobs {{ .Value }} s after the last leader was
            lost (ProofOfDeath=lease). They are requeued later.
            {{- else if eq .Labels.end "kill_without_witnesses" }}Running jobs continue on each node that reaches most of
            its witnesses. Any other node kills its jobs {{ .Value }} s after the last leader was lost. They are requeued
            later. {{- else if eq .Labels.end "freeze_without_witnesses" }}Running jobs continue on each node that reaches
            most of its witnesses. Any other node freezes its jobs {{ .Value }} s after the last leader was lost. They
            continue when these controllers have a majority again. A restore or a forced recovery ends them.
            {{- end }}{{ end }}{{ else }}Running jobs continue, unless their node keeps a lease that it cannot renew for
            LeaseSec (by default 300 s). See "Leases" in docs/operating/failed-nodes.md.{{ end }} Run "muster status".
      - alert: MusterControllerDown
        expr: up{job="muster"} == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} does not answer. "muster status" says how many more may fail.
      # The second part counts the controllers that answer Prometheus, if the leader does not tell its margin.
      - alert: MusterNoMargin
        expr: >-
          (max by (cluster) (muster_raft_margin)
          or sum by (cluster) (up{job="muster"}) - floor(count by (cluster) (up{job="muster"}) / 2) - 1) == 0
          and count by (cluster) (up{job="muster"}) >= 3
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            No further controller may fail. "muster status" says which ones are missing, and why.
      - alert: MusterControllerRestartsOften
        expr: changes(up{job="muster"}[15m]) >= 8 or resets(muster_uptime_seconds[15m]) >= 4
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} keeps restarting. "muster status" or its log says why.
      - alert: MusterControllersRefuseEachOther
        expr: max by (cluster, replica) (increase(muster_raft_replica_refusals_total[2m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Connections to {{ $labels.replica }} are refused. "muster doctor --no-jobs" says which controller has another key,
            clock or certificate.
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
            {{ $labels.replica }} lacks entries that it had acknowledged. "muster status" says whether it repairs itself.
      - alert: MusterControllerWasRepaired
        expr: max by (cluster, replica) (muster_repair_age_seconds) < 12 * 3600
        labels: {severity: warning}
        annotations:
          summary: >-
            The store of {{ $labels.replica }} was damaged or reverted, and is replaced. Check its disk. "muster audit --kind
            controllers" has the times.
      - alert: MusterApplyFallsBehind
        expr: min_over_time(muster_raft_apply_lag_entries[10m]) > 1000
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} applies changes more slowly than they are made. Check its disk and its load.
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
      # An hour leaves time for repair-nodes. Only the leader has these samples, so the range bridges a failover.
      - alert: MusterNodeStaysOut
        expr: max by (cluster, node) (max_over_time(muster_node_state{state=~"drained|fail"}[5m]))
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.node }} has been drained or FAIL for an hour. "sinfo -R" says why. Repair the node, and resume it.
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
            A fence agent has failed, so the jobs of a lost node may wait. "muster fence history" has its error.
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
      # The peer runs: another controller hears it, or it serves its own metrics. A refusal is no fault of the link.
      - alert: MusterControllerLinkFails
        expr: >-
          max by (cluster, controller, peer) (muster_peer_silent) == 1
          and on (cluster, peer) (muster_peer_silent == 0
          or label_replace(count by (cluster, controller) (muster_peer_silent), "peer", "$1", "controller", "(.*)"))
          unless on (cluster, peer) label_replace(increase(muster_raft_replica_refusals_total[2m]) > 0, "peer", "$1", "replica", "(.*)")
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Controller {{ $labels.controller }} does not reach {{ $labels.peer }} at muster_replica_port. This alone stops
            no running job. To do: check the routes and firewalls between these hosts. "muster status" says whether another
            leader would help.
      # A busy leader gets a few relayed requests too, so this waits for longer than its range.
      - alert: MusterCommandsAreRelayed
        expr: sum by (cluster, instance, relay) (rate(muster_relayed_requests_total[10m])) > 0
        for: 20m
        labels: {severity: warning}
        annotations:
          summary: >-
            A host does not reach {{ $labels.instance }}, and sends its commands through {{ $labels.relay }}. This alone
            stops no running job. To do: check the routes and firewalls between these hosts. "muster status" on a login host
            says whether it is that one.
      - alert: MusterNodesAreRelayed
        expr: max by (cluster, controller, peer) (muster_node_findings{kind="relayed"})
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            Traffic from {{ $value }} of the nodes reaches the leading controller {{ $labels.controller }} only through
            {{ $labels.peer }}. Running jobs are not affected. To do: check the routes and firewalls between these hosts.
      - alert: MusterNodesMissTheLeader
        expr: max by (cluster, controller, peer) (muster_node_findings{kind="redirected"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The leading controller {{ $labels.controller }} does not hear {{ $value }} of the nodes, whose calls reach
            {{ $labels.peer }}. Their running jobs end when SlurmdTimeout sets them DOWN. To do: check the routes and
            firewalls between these hosts.
      - alert: MusterAllNodesAreSilent
        expr: max by (cluster, controller) (muster_node_findings{kind="all_silent"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The leading controller {{ $labels.controller }} hears no node, and expects {{ $value }} of the nodes. Their
            running jobs end when SlurmdTimeout sets them DOWN. To do: look for a cause that all nodes share, such as their
            network or their power.
      - alert: MusterSlurmdTimeoutStands
        expr: max by (cluster, controller) (muster_node_findings{kind="timeout_stopped"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            The leading controller {{ $labels.controller }} hears no node, and expects {{ $value }} of the nodes.
            SlurmdTimeout stands still, so running jobs continue unless their node's lease ends. To do: look for a cause
            that all nodes share, such as their network or their power.
      - alert: MusterNodePortsAreUnreached
        expr: max by (cluster, controller) (muster_node_findings{kind="port_unreached"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: >-
            The leading controller {{ $labels.controller }} cannot call SlurmdPort of {{ $value }} of the nodes. This alone
            stops no running job. To do: check the routes and firewalls between these hosts.
      - alert: MusterFenceLinkFails
        expr: max by (cluster, controller, peer) (muster_node_findings{kind="fence_failed"})
        labels: {severity: warning}
        annotations:
          summary: >-
            Controller {{ $labels.peer }} has failed to fence {{ $value }} of the nodes. The jobs there wait only while
            every controller fails. To do: check the routes and firewalls between these hosts.
      - alert: MusterFenceDeviceFails
        expr: max by (cluster) (muster_node_findings{kind="fence_device_fails"})
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            A fence device of {{ $value }} of the nodes fails, so it could not prove that its node is off. To do: read its
            error in "muster fence list", correct the device or fence.conf, and run "muster fence NAME --dry-run".
      - alert: MusterJobsWaitForProof
        expr: max by (cluster) (muster_lease_wait_seconds_max) > 1.1 * max by (cluster) (muster_lease_seconds > 0) + 2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: >-
            The lease of a lost node is over, and its jobs still wait for its witnesses. "muster fence list" names the nodes.
            If they are off, run "muster node confirm-dead NODES --why TEXT".
      - alert: MusterJobsAreFrozen
        expr: max by (cluster, controller) (muster_node_findings{kind="frozen"})
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: >-
            The leading controller {{ $labels.controller }} has not renewed the lease of {{ $value }} of the nodes in time,
            so jobs there may be frozen. They continue when it confirms them.
      # Without a leader, no node can report what it has frozen.
      - alert: MusterLeasesHaveEnded
        expr: >-
          min by (cluster) (muster_leaderless_seconds) > max by (cluster) (muster_lease_seconds > 0)
          unless on (cluster) muster_raft_leads == 1
        labels: {severity: critical}
        annotations:
          summary: >-
            No leader has answered for longer than LeaseSec, so nodes may have frozen or killed their jobs. "muster status"
            says which of the two.
      - alert: MusterAutomationIsPaused
        expr: max by (cluster) (muster_automation_paused) == 1
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: >-
            Automatic actions are paused, so the jobs of a dead node wait. To end that, run: muster automation resume
      - alert: MusterAutomaticRuleWaits
        expr: max by (cluster, rule) (muster_automation_waiting) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: >-
            The rule {{ $labels.rule }} has held an action back, and leaves the case to you. "muster status" says why.
      - alert: MusterControllerIsNotAdmitted
        expr: muster_member == 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: >-
            {{ $labels.instance }} waits to be admitted to the cluster. Its log has the reason.
      - alert: MusterVersionsDiffer
        expr: count by (cluster) (count by (cluster, version) (muster_build)) > 1
        for: 6h
        labels: {severity: info}
        annotations:
          summary: >-
            The versions of the controllers differ. Finish the upgrade: muster upgrade check
