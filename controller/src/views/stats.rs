//! The statistics for `sdiag`.

use std::sync::atomic::{AtomicU64, Ordering};

use muster_dialect::errno;
use muster_dialect::state::JobState;
use muster_proto::durable::{ResetStatistics, command};
use muster_proto::wire::{DurationStat, RpcStat, Stats, StatsText};
use muster_raft_store::{Metrics, Role, Times};

use crate::context::{ControllerContext, ReplicaContext};
use crate::request::{Caller, Refusal, Visibility};
use crate::services::users::listed_names;

/// Job counters are those of the cluster. Request counters are those of this controller.
pub(crate) async fn stats(
    controller: &ControllerContext,
    member: &ReplicaContext,
    caller: &Caller,
    request: &Stats,
) -> Result<StatsText, Refusal> {
    let wall_ms = (controller.platform.wall_ms)();
    if request.reset {
        if !caller.admin {
            return Err(Refusal::slurm(errno::ESLURM_ACCESS_DENIED));
        }
        member.proposer.propose_as_leader(command::Body::ResetStatistics(ResetStatistics {})).await?;
        controller.counters.reset(wall_ms);
    }
    let (counters, pending, running) = member.local.read(|cluster| {
        let running = cluster.jobs.active().filter(|job| job.state() == JobState::Running).count();
        (cluster.meta().counters, cluster.jobs.startable_count(), running)
    });
    // Any word of `PrivateData` hides which users are active, as in `/metrics`.
    let visibility = member.visibility_if(caller, |_| true);
    let text = StatsText {
        now_ms: wall_ms,
        since_ms: controller.counters.since_ms(),
        counters,
        pending: count(pending),
        running: count(running),
        rpcs: controller.counters.by_kind(),
        users: users(controller, &visibility).await,
        ..StatsText::default()
    };
    Ok(with_raft(with_requests(text, controller, member), controller, &member.local.replica.metrics()))
}

/// How many requests each user sent.
async fn users(controller: &ControllerContext, visibility: &Visibility) -> Vec<RpcStat> {
    let mut users = controller.counters.by_user();
    users.retain(|user| visibility.viewer().is_none_or(|viewer| viewer.uid == user.number));
    let mut names = listed_names(&*controller.users, users.iter().map(|user| user.number).collect()).await;
    users.iter_mut().for_each(|user| user.name = names.remove(&user.number).unwrap_or_default());
    users
}

fn with_requests(text: StatsText, controller: &ControllerContext, member: &ReplicaContext) -> StatsText {
    let counters = &controller.counters;
    let now = |counter: &AtomicU64| counter.load(Ordering::Relaxed);
    StatsText {
        name: controller.name().to_owned(),
        connections: count(member.sessions.count()),
        proposals_waiting: count(member.proposer.waiting()),
        orders_waiting: count(member.sessions.frames_waiting()),
        calls_under_way: count(controller.limits.calls_in_progress()),
        listings_under_way: count(controller.listings_in_progress()),
        waits: count(member.waiters.count()),
        watches: count(controller.limits.watches()),
        refused_credentials: now(&counters.refused_credentials),
        refused_garbage: now(&counters.garbage),
        refused_busy: now(&counters.refused_busy),
        refused_budget: now(&counters.refused_budget),
        refused_frames: now(&counters.refused_frames),
        stale_reports: now(&counters.stale_reports),
        refused_orders: member.heartbeats.refused_orders(),
        elections_won: now(&counters.elections_won),
        leader_changes: now(&counters.leader_changes),
        last_cycle_ms: now(&counters.last_cycle_ms),
        clock_calls_us: clock_calls_us(controller),
        ..text
    }
}

fn clock_calls_us(controller: &ControllerContext) -> u64 {
    let started = tokio::time::Instant::now();
    (0..1_000).for_each(|_| _ = std::hint::black_box((controller.platform.wall_ms)()));
    started.elapsed().as_micros().try_into().unwrap_or(u64::MAX)
}

fn with_raft(text: StatsText, controller: &ControllerContext, metrics: &Metrics) -> StatsText {
    let role = match metrics.role {
        Role::Learner => "learner",
        Role::Follower => "follower",
        Role::Candidate => "candidate",
        Role::Leader => "leader",
    };
    StatsText {
        term: metrics.term,
        role: role.to_owned(),
        commit_index: metrics.committed_index,
        applied_index: metrics.applied_index,
        snapshot_index: metrics.snapshot_index,
        log_entries: metrics.last_index.saturating_sub(metrics.purged_index),
        flushed_ms_ago: metrics.flushed_ms_ago,
        syncs: Some(durations(&metrics.sync_times)),
        applies: Some(durations(&metrics.apply_times)),
        scheduling_cycles: Some(durations(&controller.counters.scheduling_cycles.times())),
        ..text
    }
}

fn durations(times: &Times) -> DurationStat {
    DurationStat { count: times.count, total_us: times.total_us, max_us: times.max_us }
}

fn count(number: usize) -> u32 {
    u32::try_from(number).unwrap_or(u32::MAX)
}
