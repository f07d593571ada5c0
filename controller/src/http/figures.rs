//! The numbers of the metrics page. They are collected quickly, before any text is built.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use muster_model::cluster::Leases;
use muster_proto::durable;
use muster_proto::wire::RpcStat;
use muster_raft_store::{Metrics, Times};

use super::findings::Findings;
use super::privacy;
use crate::context::ControllerContext;
use crate::context::ReplicaContext;
use crate::request::Kind;
use crate::services::Count;

/// Users that are shown: those with the most requests. The others are summed up.
const USERS_MAX: usize = 20;

/// See the module.
#[derive(Debug)]
pub(super) struct Figures {
    pub(super) member: Option<MemberFigures>,
    pub(super) failed: bool,
    /// For each need its name, and 1 if this controller lacks it.
    pub(super) problems: Vec<(&'static str, u64)>,
    /// For each subject that hangs or keeps failing, for how many seconds it has.
    pub(super) troubles: BTreeMap<String, u64>,
    pub(super) kinds: Vec<(Kind, Count)>,
    /// By uid, and the sum of all others. `None`: hidden by `PrivateData`.
    pub(super) users: Option<(Vec<RpcStat>, u64)>,
    pub(super) refused: [(&'static str, u64); 6],
    pub(super) stale_reports: u64,
    pub(super) resumed_sessions: u64,
    pub(super) slow_watches: u64,
    pub(super) feed_conflicts: u64,
    pub(super) failed_mails: u64,
    pub(super) elections_won: u64,
    pub(super) leader_changes: u64,
    pub(super) scheduling_cycles: Times,
    pub(super) calls_in_progress: usize,
    pub(super) listings_in_progress: usize,
    pub(super) listings_built: u64,
    pub(super) listings_shared: u64,
    pub(super) watches: usize,
    pub(super) answer_bytes: usize,
    /// Age of the newest scheduled snapshot; without one, the time since the start. `None`: none are scheduled.
    pub(super) snapshot_age_ms: Option<u64>,
    pub(super) uptime_ms: u64,
    /// The first expiry of its own and the CA's certificates, seconds since the epoch. `None`: no TLS.
    pub(super) certificates_end_s: Option<u64>,
}

/// Numbers of a controller that is a member of a cluster.
#[derive(Debug)]
pub(super) struct MemberFigures {
    pub(super) raft: Metrics,
    /// How long the state was held by readers.
    pub(super) reads: Times,
    pub(super) listings: Times,
    pub(super) records_held_max: usize,
    pub(super) leads: bool,
    pub(super) knows_leader: bool,
    /// Name of each other replica and how far its log agrees, at the leader.
    pub(super) matched: Vec<(String, u64)>,
    /// Name of each other replica and how long it has been silent, at the leader, ms.
    pub(super) silent_ms: Vec<(String, u64)>,
    /// Name of each other replica, and 1 where it lost what it had acknowledged, at the leader.
    pub(super) distrusted: Vec<(String, u64)>,
    /// Name of each other replica and how often it refused this one, or was refused.
    pub(super) refusals: Vec<(String, u64)>,
    pub(super) proposals_waiting: usize,
    pub(super) time_ahead_s: u64,
    pub(super) node_sessions: usize,
    pub(super) refused_orders: u64,
    /// For each subject that is in trouble on a node, the longest time in seconds.
    pub(super) node_troubles: BTreeMap<String, u64>,
    pub(super) frames_waiting: usize,
    pub(super) job_waits: usize,
    pub(super) jobs: usize,
    pub(super) pending: usize,
    pub(super) active: usize,
    pub(super) leases: LeaseFigures,
    pub(super) findings: Findings,
    pub(super) counters: durable::Counters,
    /// By the number of the `FaultKind`.
    pub(super) lost_node_ms: std::collections::BTreeMap<i32, u64>,
    pub(super) feed: durable::FeedCounts,
    pub(super) generation: u64,
    pub(super) feature_level: u32,
    pub(super) config_version: u64,
}

/// Leases of nodes, and lost nodes that wait for the end of theirs.
#[derive(Debug)]
pub(super) struct LeaseFigures {
    pub(super) nodes: Leases,
    /// Lost nodes that ran something.
    pub(super) waiting: usize,
    /// How long the most silent of them has been silent, at the leader, ms.
    pub(super) oldest_ms: Option<u64>,
}

impl Figures {
    pub(super) fn take(controller: &ControllerContext) -> Self {
        let counters = &controller.counters;
        let now = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
        Self {
            member: controller.member().map(|member| MemberFigures::take(controller, &member)),
            failed: controller.failure().borrow().is_some(),
            problems: problems(controller),
            troubles: troubles(controller),
            kinds: counters.ever_by_kind(),
            users: privacy::shows_users(controller).then(|| most_frequent(counters.by_user())),
            refused: [
                ("credential", now(&counters.refused_credentials)),
                ("token_key", now(&counters.unknown_token_keys)),
                ("garbage", now(&counters.garbage)),
                ("busy", now(&counters.refused_busy)),
                ("budget", now(&counters.refused_budget)),
                ("replica_frame", now(&counters.refused_frames)),
            ],
            stale_reports: now(&counters.stale_reports),
            resumed_sessions: now(&counters.resumed_sessions),
            slow_watches: now(&counters.slow_watches),
            feed_conflicts: now(&counters.feed_conflicts),
            failed_mails: now(&counters.failed_mails),
            elections_won: now(&counters.elections_won),
            leader_changes: now(&counters.leader_changes),
            scheduling_cycles: counters.scheduling_cycles.times(),
            calls_in_progress: controller.limits.calls_in_progress(),
            listings_built: now(&counters.listings_built),
            listings_shared: now(&counters.listings_shared),
            listings_in_progress: controller.listings_in_progress(),
            watches: controller.limits.watches(),
            answer_bytes: controller.limits.answers.bytes(),
            certificates_end_s: controller.platform.net.certificates_end_s(),
            snapshot_age_ms: snapshot_age_ms(controller),
            uptime_ms: (controller.platform.wall_ms)().saturating_sub(controller.boot_ms()),
        }
    }
}

fn snapshot_age_ms(controller: &ControllerContext) -> Option<u64> {
    let list = controller.snapshots.borrow();
    let saved_ms = list.files.last().map_or(controller.boot_ms(), |file| file.saved_s * 1_000);
    list.scheduled.then(|| (controller.platform.wall_ms)().saturating_sub(saved_ms))
}

impl LeaseFigures {
    fn take(member: &ReplicaContext, leads: bool) -> Self {
        let (nodes, waiting) = member.local.read(|cluster| {
            let by_lease = cluster.proof_of_death().has_leases();
            (cluster.leases(), if by_lease { cluster.provable() } else { Vec::new() })
        });
        let silent = waiting.iter().filter_map(|lost| member.heartbeats.silence(lost.node));
        let oldest = silent.map(|(_, silence)| silence).max().unwrap_or_default();
        Self { nodes, waiting: waiting.len(), oldest_ms: leads.then(|| whole_ms(oldest)) }
    }
}

fn troubles(controller: &ControllerContext) -> BTreeMap<String, u64> {
    let mut longest = BTreeMap::new();
    for trouble in controller.health.troubles.list() {
        let seconds = longest.entry(trouble.subject).or_default();
        *seconds = trouble.lasted_s.max(*seconds);
    }
    longest
}

fn problems(controller: &ControllerContext) -> Vec<(&'static str, u64)> {
    let found = controller.health.problems();
    let is_lacking = |need| u64::from(found.iter().any(|problem| problem.need() == need));
    crate::services::health::NEED_NAMES.map(|(need, name)| (name, is_lacking(need))).to_vec()
}

fn whole_ms(duration: Duration) -> u64 {
    duration.as_millis().try_into().unwrap_or(u64::MAX)
}

impl MemberFigures {
    fn take(controller: &ControllerContext, member: &ReplicaContext) -> Self {
        let local = &member.local;
        let raft = local.replica.metrics();
        let leads = member.leads();
        let (jobs, pending, active, meta, names) = local.read(|cluster| {
            let others = cluster.replicas.iter().filter(|row| !row.retired && row.replica != local.identity.replica);
            let names: Vec<_> = others.map(|row| (row.replica, row.name.clone())).collect();
            let (pending, active) = (cluster.jobs.startable_count(), cluster.jobs.active_count());
            (cluster.jobs.len(), pending, active, cluster.meta().clone(), names)
        });
        let matched = |id: u64| raft.matched.iter().find(|(replica, _)| *replica == id).map(|(_, index)| *index);
        let silent = |id: u64| member.transport.silent_for(id).map(whole_ms);
        let at_leader = |of: &dyn Fn(u64) -> Option<u64>| {
            let named = names.iter().filter(|_| leads).filter_map(|(id, name)| Some((name.clone(), of(*id)?)));
            named.collect::<Vec<_>>()
        };
        Self {
            matched: at_leader(&matched),
            silent_ms: at_leader(&silent),
            distrusted: at_leader(&|id| Some(u64::from(member.is_distrusted(id)))),
            refusals: names.iter().map(|(id, name)| (name.clone(), member.transport.refusals(*id))).collect(),
            reads: local.reads.times(),
            listings: local.listings.times(),
            records_held_max: local.records_held_max.load(Ordering::Relaxed),
            leads,
            knows_leader: local.leadership().leader.is_some(),
            proposals_waiting: member.proposer.waiting(),
            time_ahead_s: member.proposer.time_ahead_s(),
            node_sessions: member.sessions.count(),
            refused_orders: member.heartbeats.refused_orders(),
            node_troubles: member.heartbeats.longest_troubles(),
            frames_waiting: member.sessions.frames_waiting(),
            job_waits: member.waiters.count(),
            jobs,
            pending,
            active,
            leases: LeaseFigures::take(member, leads),
            findings: Findings::take(controller, member),
            counters: meta.counters.unwrap_or_default(),
            lost_node_ms: meta.lost_node_ms.clone(),
            feed: meta.feed.unwrap_or_default(),
            generation: meta.generation,
            feature_level: meta.feature_level,
            config_version: member.config().map_or(0, |config| config.version),
            raft,
        }
    }
}

/// The users with the most requests, and the sum of all others.
fn most_frequent(mut users: Vec<RpcStat>) -> (Vec<RpcStat>, u64) {
    let others = users.split_off(users.len().min(USERS_MAX));
    (users, others.iter().map(|user| user.count).sum())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_most_frequent_users_are_shown() {
        let user = |number| RpcStat { number, count: 100 - u64::from(number), ..RpcStat::default() };
        let (shown, others) = most_frequent((0..30).map(user).collect());
        assert_eq!((shown.len(), shown[0].number), (USERS_MAX, 0));
        assert_eq!(others, (20..30).map(|number| 100 - number).sum::<u64>());
    }
}
