//! Starts and ends the duties.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use muster_model::cluster::audit::Description;
use muster_proto::durable::command::Body;
use tokio::task::{JoinError, JoinSet};

use super::hand_config;
use super::hand_over_backoff::HandOverBackoff;
use super::standby::Standby;
use super::term::Term;
use super::{
    buffers, calls, crontabs, dispatch, feed, fence, fence_probes, follow_limits, give_way, hangs, idle_gpus, inactive,
    job_log, key_samples, liveness, membership, moves, old_history, outbox, ports, readings, replica_health,
    reservation_programs, retention, schedule, silence, state_check, summon, time, timers, work,
};
use crate::context::{ControllerContext, ReplicaContext};
use crate::propose::leader_command;

/// Pause after a ReadIndex that failed although this controller leads.
const BARRIER_RETRY: Duration = Duration::from_millis(50);

/// Runs the duties whenever this controller leads, for as long as it is a member.
pub(crate) async fn run(controller: Arc<ControllerContext>, member: Arc<ReplicaContext>) {
    let mut changes = member.local.leadership_changes();
    let hand_over_backoff = Arc::new(HandOverBackoff::default());
    let mut recorded = 0;
    let standby = Standby::default();
    loop {
        let now = member.local.leadership();
        if now.leads() {
            let (controller, hand_over_backoff) = (controller.clone(), hand_over_backoff.clone());
            let term = Term { controller, member: member.clone(), number: now.term, hand_over_backoff };
            lead(&term, &mut recorded, &standby).await;
            // If only the quorum was late, the duties pause and the nodes stay connected.
            if member.local.leads_in(term.number) {
                tracing::warn!(term = term.number, "no majority answers: the leader's duties pause");
            } else {
                tracing::warn!(term = term.number, "this controller no longer leads");
                member.sessions.end_all();
                member.heartbeats.clear();
                member.key_tests.clear();
            }
        } else {
            // It ends when the set is dropped.
            let mut following = JoinSet::new();
            following.spawn_on(standby.clone().follow(member.clone()), &controller.settings.scheduler_handle());
            if changes.changed().await.is_err() {
                return;
            }
        }
    }
}

/// Returns when `term` has ended, or its quorum is late. `recorded`: the newest term that the audit has of this leader.
async fn lead(term: &Term, recorded: &mut u64, standby: &Standby) {
    let mut changes = term.member.local.leadership_changes();
    let ended = async { while term.is_current() && changes.changed().await.is_ok() {} };
    let check = &term.controller.health.state_check;
    let duties = async {
        while term.member.local.replica.read_index().await.is_err() {
            tokio::time::sleep(BARRIER_RETRY).await;
        }
        state_check::run(term).await;
        if check.problem().is_some() {
            return;
        }
        tracing::info!(term = term.number, name = term.controller.name(), "leading");
        let mut duties = start(term, standby);
        if std::mem::replace(recorded, term.number) != term.number {
            record_election(term).await;
        }
        while let Some(ended) = duties.join_next().await {
            // A daemon that exits after an error stops the scheduler's thread first.
            if let Some(why) = ended.err().filter(JoinError::is_panic) {
                term.controller.fail(format!("a duty of the leader ended: {why}"));
            }
        }
    };
    // A leader with an outdated state keeps its place, and has no duties.
    let while_current = async {
        tokio::select! {
            biased;
            () = check.until_outdated() => {}
            () = duties => {}
        }
        std::future::pending::<()>().await;
    };
    tokio::select! {
        () = ended => {}
        () = while_current => {}
    }
}

/// The entry of the audit for a change of the leader, whatever has caused it.
async fn record_election(term: &Term) {
    let said = Description::of("lead").field("controller", term.controller.name()).field("term", term.number);
    let cause = match term.number {
        number if term.member.local.replica.was_handed(number) => "handover",
        1 => "init",
        _ => "loss",
    };
    let said = said.field("after", cause);
    let _ = term.member.proposer.enqueue(leader_command(Body::RecordAudit(said.record(0, "")))).await;
}

/// All duties. They end when the set is dropped.
fn start(term: &Term, standby: &Standby) -> JoinSet<()> {
    let mut duties = JoinSet::new();
    duties.spawn(job_log::run(term.clone()).boxed());
    duties.spawn_on(schedule::run(term.clone(), standby.clone()).boxed(), &term.controller.settings.scheduler_handle());
    duties.spawn(dispatch::run(term.clone()).boxed());
    duties.spawn(hand_config::run(term.clone()).boxed());
    duties.spawn(liveness::run(term.clone()).boxed());
    duties.spawn(silence::run(term.clone()).boxed());
    duties.spawn(hangs::run(term.clone()).boxed());
    duties.spawn(moves::run(term.clone()).boxed());
    duties.spawn(idle_gpus::run(term.clone()).boxed());
    duties.spawn(inactive::run(term.clone()).boxed());
    duties.spawn(key_samples::run(term.clone()).boxed());
    duties.spawn(ports::run(term.clone()).boxed());
    duties.spawn(summon::run(term.clone()).boxed());
    duties.spawn(fence::run(term.clone()).boxed());
    duties.spawn(time::run(term.clone()).boxed());
    duties.spawn(retention::run(term.clone()).boxed());
    duties.spawn(old_history::run(term.clone()).boxed());
    duties.spawn(outbox::run(term.clone()).boxed());
    duties.spawn(feed::run(term.clone()).boxed());
    duties.spawn(timers::run(term.clone()).boxed());
    duties.spawn(follow_limits::run(term.clone()).boxed());
    duties.spawn(crontabs::run(term.clone()).boxed());
    duties.spawn(readings::run(term.clone()).boxed());
    duties.spawn(calls::run(term.clone()).boxed());
    duties.spawn(reservation_programs::run(term.clone()).boxed());
    duties.spawn(buffers::stage_in_loop(term.clone()).boxed());
    duties.spawn(buffers::call_loop(term.clone()).boxed());
    duties.spawn(work::run(term.clone()).boxed());
    duties.spawn(membership::run(term.clone()).boxed());
    duties.spawn(give_way::run(term.clone()).boxed());
    duties.spawn(replica_health::run(term.clone()).boxed());
    duties.spawn(fence_probes::run(term.clone()).boxed());
    duties
}
