//! Schedule: plans waiting jobs on free resources. Placements that apply refuses are planned again on the newer state. If
//! apply refuses one again although nothing has changed, its jobs are left out for a while.
//!
//! A scheduling cycle begins as soon as something has happened that it could use. The pause after a cycle is proportional
//! to its duration, so planning uses a bounded share of a processor, whatever is submitted.
//!
//! It has a thread of its own. tokio's `block_in_place` would pass the work of requests to another thread in each cycle, and the
//! allocator keeps megabytes for each thread that has served requests.

use std::time::Duration;

use muster_model::cluster::{Event, Outcome};
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::{CommitPlan, command};
use tokio::time::Instant;

use super::absent_nodes::AbsentNodes;
use super::standby::Standby;
use super::term::Term;
use super::wake::{Wake, WakeReason};
use crate::context::ReplicaContext;

/// The pause is so many times as long as planning took, which so takes at most a fifth of a processor. Reading counts once: it
/// follows the changes, which a longer pause would not make fewer.
const PAUSE_TIMES: u32 = 4;
/// The longest pause.
const PAUSE_MAX: Duration = Duration::from_secs(2);
/// Estimates that take no longer are made in each cycle.
const ESTIMATE_CHEAP: Duration = Duration::from_millis(3);

pub(super) async fn run(term: Term, standby: Standby) {
    let mut standing = standby.take().await;
    let timers = term.controller.settings.timers.clone();
    let mut wake = Wake::new(term.member.local.replica.events(), timers.look_again);
    let mut estimated = Estimated::default();
    let mut absent = AbsentNodes::default();
    loop {
        let is_first = estimated.at.is_none();
        let Cycle { pause, again } = cycle(&term, &mut estimated, &mut standing, &mut absent).await;
        // The first plan of a term sorts the whole queue. A pause for that would only prolong the failover.
        let pause = if is_first { Duration::ZERO } else { pause };
        let ended = Instant::now();
        if !again {
            // An awaited node may also be heard again in its old session, or turn out not to return.
            let interval = if absent.are_awaited() { Duration::ZERO } else { estimated.interval };
            tokio::select! {
                biased;
                () = wait(&term, &mut wake, &standing, ended, interval) => {}
                () = term.member.sessions.awaited_arrived.notified() => {}
            }
        }
        // Submits that come together are planned together.
        tokio::time::sleep_until(ended + pause.clamp(timers.schedule_rest, PAUSE_MAX)).await;
    }
}

/// The last cycle that explained why the first jobs wait, and estimated their starts.
#[derive(Default)]
struct Estimated {
    at: Option<Instant>,
    took: Duration,
    /// `bf_interval`: how often a cycle estimates start times even if nothing is free, and runs even without events.
    interval: Duration,
}

impl Estimated {
    /// If it takes little time, each cycle does it.
    fn is_due(&self) -> bool {
        self.took < ESTIMATE_CHEAP || self.at.is_none_or(|at| at.elapsed() >= self.interval)
    }
}

fn concerns(event: &Event) -> bool {
    matches!(event, Event::ScheduleAgain | Event::ConfigChanged { .. })
}

/// Waits until something happens that a cycle could use, or the begin time of a job has come.
async fn wait(term: &Term, wake: &mut Wake, standing: &Standing, ended: Instant, interval: Duration) {
    loop {
        match wake.next(concerns).await {
            WakeReason::Events(_) | WakeReason::Missed => return,
            WakeReason::Timeout if ended.elapsed() >= interval => return,
            WakeReason::Timeout if standing.is_due(term.member.now_ms()) => return,
            WakeReason::Timeout => {}
        }
    }
}

/// The result of a scheduling cycle.
#[derive(Default)]
struct Cycle {
    /// In proportion to its work, without the commit.
    pause: Duration,
    /// The next cycle should start at once: it would find a newer state.
    again: bool,
}

async fn cycle(term: &Term, estimated: &mut Estimated, standing: &mut Standing, absent: &mut AbsentNodes) -> Cycle {
    let reading = read(&term.member, standing).await;
    let started = Instant::now();
    for (sluid, why) in standing.leave_out_refused() {
        tracing::warn!(
            job = %term.job_text(sluid),
            %why,
            "planner and apply disagree: jobs with the same request are left out of plans for a while"
        );
    }
    if standing.has_nothing_to_do() {
        *absent = AbsentNodes::default();
        return Cycle { pause: reading, again: false };
    }
    let config = term.member.local.read(|cluster| cluster.config().cloned());
    let limits = config.map_or_else(Limits::default, |config| Limits::of(&config));
    estimated.interval = Duration::from_secs(limits.bf_interval_s.into());
    let limits = Limits { estimates: estimated.is_due(), ..limits };
    absent.avoid(term, standing);
    let mut plan = standing.plan(&limits);
    let has_waited = absent.are_awaited();
    absent.withhold(term, &mut plan);
    // The next cycle knows which nodes to avoid.
    let begins_to_wait = absent.are_awaited() && !has_waited;
    let planning = started.elapsed();
    let (took, pause) = (reading + planning, reading + planning * PAUSE_TIMES);
    if limits.estimates {
        (estimated.at, estimated.took) = (Some(Instant::now()), took);
    }
    term.controller.counters.scheduling_cycles.add(took);
    let wall_ms = (term.controller.platform.wall_ms)();
    term.controller.counters.last_cycle_ms.store(wall_ms, std::sync::atomic::Ordering::Relaxed);
    if plan.placements.is_empty() && plan.waiting_jobs.is_empty() && plan.preempts.is_empty() && plan.moves.is_empty() {
        return Cycle { pause, again: begins_to_wait };
    }
    trace_backfill(term, &plan);
    plan.pass_us = u64::try_from(took.as_micros()).unwrap_or(u64::MAX);
    let full = plan.placements.len() >= limits.max_placements || plan.waiting_jobs.len() >= limits.max_waiting_jobs;
    let refused = commit(term, plan).await;
    let again = refused.as_ref().is_some_and(|refused| full || begins_to_wait || !refused.is_empty());
    standing.note_refused(refused.unwrap_or_default());
    Cycle { pause, again }
}

/// The lines of `DebugFlags=Backfill`.
fn trace_backfill(term: &Term, plan: &CommitPlan) {
    for it in plan.placements.iter().filter(|it| it.backfill) {
        tracing::debug!(target: "flag::Backfill", job = %term.job_text(it.sluid), "Backfill: it starts before others");
    }
    for it in plan.waiting_jobs.iter().filter(|it| it.estimated_start_ms != 0) {
        let (start_s, nodes) = (it.estimated_start_ms / 1_000, &it.estimated_nodes);
        tracing::debug!(target: "flag::Backfill", job = %term.job_text(it.sluid), start_s, nodes, "Backfill: planned");
    }
}

/// Reads what changed in the cluster since the last cycle. Returns how long that took, without waiting for the state.
pub(super) async fn read(member: &ReplicaContext, standing: &mut Standing) -> Duration {
    let mut took = Duration::ZERO;
    loop {
        let now_ms = member.now_ms();
        let (started, update) = member.local.read(|cluster| (Instant::now(), standing.look(cluster, now_ms)));
        standing.follow(update);
        took += started.elapsed();
        if standing.is_complete() {
            return took;
        }
        // The first reading has many parts. Others may go on between them.
        tokio::task::yield_now().await;
    }
}

/// Proposes a plan. Returns the placements that were refused. `None`: the plan was not applied.
async fn commit(term: &Term, wanted: CommitPlan) -> Option<Vec<(u64, String)>> {
    match term.member.proposer.propose_as_leader(command::Body::CommitPlan(wanted)).await {
        Ok(Outcome::Planned { accepted, refused }) => {
            if !refused.is_empty() {
                tracing::debug!(
                    accepted,
                    refused = refused.len(),
                    "placements were refused, and will be planned again"
                );
            }
            Some(refused)
        }
        Ok(other) => {
            tracing::warn!(?other, "a plan was not accepted");
            None
        }
        // Leadership has ended, or no quorum answers: planned again later.
        Err(_) => None,
    }
}
