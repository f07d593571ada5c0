//! `/metrics` in the OpenMetrics text format. Names start with `muster_` and use base units: seconds, not milliseconds.

use std::fmt::Error;

use muster_raft_store::Role;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, text};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Registry;

use super::figures::{Figures, LeaseFigures, MemberFigures};
use super::writer::{Page, seconds};

pub(super) const CONTENT_TYPE: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";

/// The whole page.
pub(super) fn encode(figures: Figures) -> Result<String, Error> {
    let mut registry = Registry::default();
    registry.register_collector(Box::new(figures));
    let mut page = String::new();
    text::encode(&mut page, &registry)?;
    Ok(page)
}

impl Collector for Figures {
    fn encode(&self, encoder: DescriptorEncoder) -> Result<(), Error> {
        let mut page = Page(encoder);
        self.of_process(&mut page)?;
        self.of_requests(&mut page)?;
        match &self.member {
            None => Ok(()),
            Some(member) => {
                of_raft(member, &mut page)?;
                of_store(member, &mut page)?;
                of_leases(&member.leases, &mut page)?;
                member.findings.write(&mut page)?;
                of_cluster(member, &mut page)
            }
        }
    }
}

impl Figures {
    fn of_process(&self, page: &mut Page) -> Result<(), Error> {
        page.labelled(
            "muster_build",
            "The version of this controller.",
            MetricType::Gauge,
            &[("version", env!("CARGO_PKG_VERSION").to_owned(), 1.0)],
        )?;
        page.gauge("muster_uptime_seconds", "Time since this controller started.", seconds_of_ms(self.uptime_ms))?;
        let (name, help) = (
            "muster_certificate_expiry_timestamp_seconds",
            "When this controller's certificate or the CA's expires, whichever is first; only with TLS.",
        );
        page.gauge_if_known(name, help, self.certificates_end_s.map(|end_s| end_s as f64))?;
        let (name, help) = (
            "muster_saved_snapshot_age_seconds",
            "Age of this controller's newest scheduled snapshot; only with a schedule.",
        );
        page.gauge_if_known(name, help, self.snapshot_age_ms.map(seconds_of_ms))?;
        page.gauge("muster_failed", "1: this controller has failed, and is ending.", f64::from(u8::from(self.failed)))?;
        let problems: Vec<_> =
            self.problems.iter().map(|(need, lacking)| ("need", (*need).to_owned(), *lacking as f64)).collect();
        let help = "1: this controller lacks authentication, certificates, name_service, disk, memory, clock, site_programs, workers, current_state, store or history.";
        page.labelled("muster_health_problem", help, MetricType::Gauge, &problems)?;
        let troubles: Vec<_> =
            self.troubles.iter().map(|(subject, seconds)| ("subject", subject.clone(), *seconds as f64)).collect();
        let help = "For how long a path, a program or a background task has hung or failed; only while it does.";
        page.labelled("muster_trouble_seconds", help, MetricType::Gauge, &troubles)?;
        let member = f64::from(u8::from(self.member.is_some()));
        page.gauge("muster_member", "1: this controller belongs to the cluster; 0: it waits to be admitted.", member)?;
        page.gauge(
            "muster_calls_under_way",
            "Requests of clients in progress, without long polls.",
            self.calls_in_progress as f64,
        )?;
        page.gauge("muster_listings_under_way", "Listings being built.", self.listings_in_progress as f64)?;
        page.counter("muster_listings_built", "Listings that were built.", self.listings_built)?;
        let help = "Requests answered by a listing built for another.";
        page.counter("muster_listings_shared", help, self.listings_shared)?;
        page.gauge("muster_watches", "Open watch streams.", self.watches as f64)?;
        let help = "Memory of answers that are being built or not read yet. The limit is 1 GiB.";
        page.gauge("muster_answer_bytes", help, self.answer_bytes as f64)?;
        let help = "Records of jobs for which Elasticsearch answered 409, because it had their id already.";
        page.counter("muster_feed_conflicts", help, self.feed_conflicts)?;
        page.counter(
            "muster_mails_failed",
            "Mails that this controller could not send, and has dropped.",
            self.failed_mails,
        )?;
        page.counter("muster_elections_won", "How often this controller was elected.", self.elections_won)?;
        page.counter("muster_leader_changes", "Changes of the leader that this controller saw.", self.leader_changes)?;
        page.histogram("muster_schedule_cycle_seconds", "Duration of scheduling cycles.", &self.scheduling_cycles)
    }

    fn of_requests(&self, page: &mut Page) -> Result<(), Error> {
        let kinds = |value: fn(&crate::services::Count) -> f64| {
            let one = |(kind, count): &(crate::request::Kind, _)| ("kind", kind.name().to_owned(), value(count));
            self.kinds.iter().map(one).collect::<Vec<_>>()
        };
        let counter = MetricType::Counter;
        page.labelled("muster_rpcs", "Requests by kind.", counter, &kinds(|count| count.count as f64))?;
        let counter = MetricType::Counter;
        let took = kinds(|count| seconds(count.total_us));
        page.labelled("muster_rpc_seconds", "Time spent on requests, waiting for commits included.", counter, &took)?;
        if let Some((users, others)) = &self.users {
            let mut rows: Vec<_> =
                users.iter().map(|user| ("uid", user.number.to_string(), user.count as f64)).collect();
            rows.push(("uid", "others".to_owned(), *others as f64));
            // A gauge: `sdiag -r` empties it.
            let help = "Requests of the users with the most, since the start or sdiag -r.";
            page.labelled("muster_user_rpcs", help, MetricType::Gauge, &rows)?;
        }
        let refused: Vec<_> =
            self.refused.iter().map(|(why, count)| ("why", (*why).to_owned(), *count as f64)).collect();
        let help = "Refusals: credential, token_key (those of them for which no key is known), garbage (invalid message), \
                    busy (too many at once), budget (the user's limit), replica_frame (from another cluster or generation).";
        page.labelled("muster_refused", help, MetricType::Counter, &refused)?;
        page.counter("muster_stale_reports", "Late reports of nodes.", self.stale_reports)?;
        page.counter("muster_resumed_sessions", "Sessions of nodes that needed no log entry.", self.resumed_sessions)?;
        page.counter("muster_slow_watches", "Watches closed because the client did not read.", self.slow_watches)
    }
}

fn of_raft(member: &MemberFigures, page: &mut Page) -> Result<(), Error> {
    let raft = &member.raft;
    let role = |name: &str, role| ("role", name.to_owned(), f64::from(u8::from(raft.role == role)));
    let roles = [
        role("leader", Role::Leader),
        role("follower", Role::Follower),
        role("candidate", Role::Candidate),
        role("learner", Role::Learner),
    ];
    page.labelled("muster_raft_role", "1 for the role of this controller.", MetricType::Gauge, &roles)?;
    let flag = |on: bool| f64::from(u8::from(on));
    page.gauge(
        "muster_raft_leads",
        "1: this controller leads, and a quorum answered within the lease.",
        flag(member.leads),
    )?;
    page.gauge("muster_raft_leader_known", "1: this controller knows of a leader.", flag(member.knows_leader))?;
    page.gauge("muster_raft_term", "The newest Raft term that this controller knows.", raft.term as f64)?;
    page.gauge("muster_raft_last_index", "Index of the last entry in this controller's log.", raft.last_index as f64)?;
    page.gauge("muster_raft_commit_index", "Index of the last committed log entry.", raft.committed_index as f64)?;
    page.gauge("muster_raft_applied_index", "Index of the last applied log entry.", raft.applied_index as f64)?;
    let lag = raft.committed_index.saturating_sub(raft.applied_index);
    page.gauge("muster_raft_apply_lag_entries", "Log entries that are committed, and not applied yet.", lag as f64)?;
    let silence = raft.quorum_acked_ms_ago.map(seconds_of_ms);
    page.gauge_if_known("muster_raft_quorum_silence_seconds", "Time since a quorum answered the leader.", silence)?;
    let lag = |(name, index): &(String, u64)| ("replica", name.clone(), raft.last_index.saturating_sub(*index) as f64);
    let lags: Vec<_> = member.matched.iter().map(lag).collect();
    let help = "Entries that another controller has yet to acknowledge to the leader. Label: replica.";
    page.labelled("muster_raft_replica_lag_entries", help, MetricType::Gauge, &lags)?;
    let silence = |(name, ms): &(String, u64)| ("replica", name.clone(), seconds_of_ms(*ms));
    let silences: Vec<_> = member.silent_ms.iter().map(silence).collect();
    let help = "Time since another controller answered the leader. Label: replica.";
    page.labelled("muster_raft_replica_silence_seconds", help, MetricType::Gauge, &silences)?;
    let distrusted: Vec<_> = member.distrusted.iter().map(|(name, is)| ("replica", name.clone(), *is as f64)).collect();
    let help = "1: another controller lost data that it had acknowledged, so the leader ignores it. Label: replica.";
    page.labelled("muster_raft_replica_distrusted", help, MetricType::Gauge, &distrusted)?;
    let refusals: Vec<_> =
        member.refusals.iter().map(|(name, count)| ("replica", name.clone(), *count as f64)).collect();
    let help = "Refused connections between controllers: wrong certificate, cluster or generation. Label: replica.";
    page.labelled("muster_raft_replica_refusals", help, MetricType::Counter, &refusals)
}

fn of_store(member: &MemberFigures, page: &mut Page) -> Result<(), Error> {
    let raft = &member.raft;
    page.histogram("muster_log_fsync_seconds", "Time to sync the log to disk.", &raft.sync_times)?;
    page.histogram("muster_apply_seconds", "Time to apply log entries and store their rows.", &raft.apply_times)?;
    page.histogram("muster_state_read_seconds", "Time for which readers lock the state.", &member.reads)?;
    page.gauge("muster_state_read_seconds_max", "The longest read of the state.", seconds(member.reads.max_us))?;
    let help = "The longest time for which a listing has locked the state at once.";
    page.gauge("muster_listing_read_seconds_max", help, seconds(member.listings.max_us))?;
    let help = "The most records that a listing took while it held the state.";
    page.gauge("muster_state_read_records_max", help, member.records_held_max as f64)?;
    page.gauge(
        "muster_time_ahead_seconds",
        "How far cluster time is ahead of this host's clock.",
        member.time_ahead_s as f64,
    )?;
    page.gauge("muster_snapshot_index", "The log index after which a restart replays.", raft.snapshot_index as f64)?;
    page.gauge("muster_purged_index", "Index of the last entry purged from the log.", raft.purged_index as f64)?;
    let kept = raft.last_index.saturating_sub(raft.purged_index);
    page.gauge("muster_log_entries", "Entries in the log.", kept as f64)?;
    if let Some(room) = &raft.room {
        page.gauge(
            "muster_disk_free_bytes",
            "Free space on the state's disk, less what has yet to be written.",
            room.free_bytes as f64,
        )?;
        let help = "Submits are refused unless a majority of the controllers has this much free.";
        page.gauge("muster_disk_low_bytes", help, room.low_bytes as f64)?;
    }
    page.gauge_if_known(
        "muster_snapshot_age_seconds",
        "Time since the state was flushed to disk. For backups, see muster_saved_snapshot_age_seconds.",
        raft.flushed_ms_ago.map(seconds_of_ms),
    )
}

fn of_leases(leases: &LeaseFigures, page: &mut Page) -> Result<(), Error> {
    page.gauge("muster_node_leases", "Nodes that keep a lease, lost ones apart.", leases.nodes.kept as f64)?;
    let help = "Nodes that should keep a lease and do not, so that no timeout proves the end of their jobs.";
    page.gauge("muster_nodes_without_lease", help, leases.nodes.missing as f64)?;
    let help = "Lost nodes whose work counts as over once their lease has ended.";
    page.gauge("muster_lease_losses_waiting", help, leases.waiting as f64)?;
    let help = "The longest silence of a lost node whose jobs wait for the end of its lease.";
    page.gauge_if_known("muster_lease_wait_seconds_max", help, leases.oldest_ms.map(seconds_of_ms))
}

fn of_cluster(member: &MemberFigures, page: &mut Page) -> Result<(), Error> {
    let backlog = member.feed.added.saturating_sub(member.feed.removed);
    page.gauge("muster_feed_backlog", "Records of jobs that wait for the receiver of JobCompType.", backlog as f64)?;
    page.counter(
        "muster_feed_dropped",
        "Records of jobs that the receiver of JobCompType will never get.",
        member.feed.dropped,
    )?;
    page.gauge("muster_proposals_waiting", "Commands that wait for their commit.", member.proposals_waiting as f64)?;
    page.gauge("muster_node_sessions", "Nodes connected to this leader.", member.node_sessions as f64)?;
    let help = "Orders that connected nodes did not obey since their daemons started: of an older leader, or for another epoch.";
    page.gauge("muster_node_refused_orders", help, member.refused_orders as f64)?;
    let troubles: Vec<_> =
        member.node_troubles.iter().map(|(subject, seconds)| ("subject", subject.clone(), *seconds as f64)).collect();
    let help = "The longest time for which a path or a program has hung, been slow or failed on a node; at the leader.";
    page.labelled("muster_node_trouble_seconds", help, MetricType::Gauge, &troubles)?;
    page.gauge("muster_orders_waiting", "Orders on their way to nodes.", member.frames_waiting as f64)?;
    page.gauge("muster_job_waits", "Jobs that clients wait for here.", member.job_waits as f64)?;
    page.gauge(
        "muster_generation",
        "The generation, which each restore or forced recovery raises.",
        member.generation as f64,
    )?;
    page.gauge("muster_feature_level", "The active feature level.", f64::from(member.feature_level))?;
    page.gauge("muster_config_version", "The version of the active configuration.", member.config_version as f64)?;
    let records = [
        ("kind", "pending".to_owned(), member.pending as f64),
        ("kind", "active".to_owned(), member.active as f64),
        ("kind", "all".to_owned(), member.jobs as f64),
    ];
    let help = "Job records in memory: pending (an array is one), active, all.";
    page.labelled("muster_job_records", help, MetricType::Gauge, &records)?;
    let counters = &member.counters;
    page.counter("muster_jobs_submitted", "Jobs submitted in the whole cluster since sdiag -r.", counters.submitted)?;
    page.counter("muster_jobs_started", "Jobs started in the whole cluster since sdiag -r.", counters.started)?;
    page.counter("muster_jobs_completed", "Jobs completed in the whole cluster since sdiag -r.", counters.completed)?;
    page.counter("muster_jobs_cancelled", "Jobs cancelled in the whole cluster since sdiag -r.", counters.cancelled)?;
    page.counter("muster_jobs_failed", "Jobs failed in the whole cluster since sdiag -r.", counters.failed)?;
    page.counter("muster_jobs_backfilled", "Jobs backfilled since the cluster was created.", counters.backfilled)?;
    let lost = muster_fields::interruption::KINDS.map(|(kind, name)| {
        ("cause", name.to_owned(), seconds_of_ms(member.lost_node_ms.get(&kind.into()).copied().unwrap_or(0)))
    });
    let help = "The time for which interrupted jobs stood still, times their nodes. Since the cluster was created.";
    page.labelled("muster_lost_node_seconds", help, MetricType::Counter, &lost)?;
    page.counter("muster_fences_confirmed", "Nodes that were seen switched off.", counters.fences_confirmed)?;
    page.counter("muster_fence_calls_failed", "Calls of fence agents that failed.", counters.fence_calls_failed)?;
    let held_back = "Fences that waited for MaxFences or for a quorum of controllers.";
    page.counter("muster_fences_held_back", held_back, counters.fences_held_back)
}

fn seconds_of_ms(ms: u64) -> f64 {
    ms as f64 / 1e3
}
