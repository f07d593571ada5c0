//! Buffers: gives jobs their burst buffers, and calls the function of each phase at least once
//! (docs/internals/extensions.md#burst-buffers).

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use muster_model::cluster::{BufferDuty, Event, Job};
use muster_proto::durable::{BeginStageIn, command::Body};
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::sleep;

use super::buffer_call;
use super::term::Term;
use super::wake::Wake;
use crate::services::buffers::BufferScript;

/// Functions of `burst_buffer.lua` that run at the same time, for each `BurstBufferState`. Slow copies delay no start.
const BUFFER_CALLS_MAX: usize = 128;
/// Pause between two searches for jobs to stage in.
const SEARCH_PAUSE: Duration = Duration::from_millis(100);

/// By sluid: the job as it was when its call began.
type Running = BTreeMap<u64, (Arc<Job>, AbortHandle)>;

pub(super) async fn stage_in_loop(term: Term) {
    let (local, mut wake) = (&term.member.local, None);
    loop {
        let is_needed = local.read(|cluster| cluster.jobs.with_buffer_duty(BufferDuty::FindSpace).next().is_some());
        if is_needed && let Some(script) = local.read(BufferScript::in_force) {
            begin_stage_ins(&term, &script).await;
            sleep(SEARCH_PAUSE).await;
        }
        pause(&term, &mut wake).await;
    }
}

pub(super) async fn call_loop(term: Term) {
    let (mut tasks, mut running, mut wake) = (JoinSet::new(), Running::new(), None);
    loop {
        running.retain(|_, (_, task)| !task.is_finished());
        for job in follow_state(&term, &running) {
            running.insert(job.sluid(), (job.clone(), tasks.spawn(buffer_call::carry_out(term.clone(), job))));
        }
        tokio::select! {
            biased;
            Some(ended) = tasks.join_next() => assert!(!ended.is_err_and(|why| why.is_panic()), "a call does not panic"),
            () = pause(&term, &mut wake) => {}
        }
    }
}

async fn begin_stage_ins(term: &Term, script: &BufferScript) {
    let pools = term.member.buffer_pools.get(script, &*term.controller.settings.programs).await;
    let pool_sizes = pools.iter().flatten().map(|pool| (pool.id.clone(), pool.size())).collect();
    let now_ms = term.member.now_ms();
    let sluids = term.member.local.read(|cluster| cluster.next_stage_ins(&pool_sizes, now_ms));
    if !sluids.is_empty() {
        // After a failure, the next search finds the jobs again.
        let _ = term.member.proposer.propose_as_leader(Body::BeginStageIn(BeginStageIn { sluids, pool_sizes })).await;
    }
}

/// Ends the calls that are no longer wanted, and returns the jobs whose calls begin. A job has one call at a time.
fn follow_state(term: &Term, running: &Running) -> Vec<Arc<Job>> {
    let mut counts = BTreeMap::<&str, usize>::new();
    let mut take_place = |job: &Job| {
        let count = counts.entry(job.row.buffer_phase().state()).or_default();
        *count += 1;
        *count <= BUFFER_CALLS_MAX
    };
    let call = |job: &Arc<Job>| job.row.buffer.as_ref().map(|buffer| buffer.call);
    term.member.local.read(|cluster| {
        for (sluid, (job, task)) in running {
            take_place(job);
            if cluster.jobs.get(*sluid).and_then(call) != call(job) {
                task.abort();
            }
        }
        cluster.buffer_calls().filter(|job| !running.contains_key(&job.sluid()) && take_place(job)).cloned().collect()
    })
}

/// Sites without burst buffers do not pay for events.
async fn pause(term: &Term, wake: &mut Option<Wake>) {
    let look_again = term.controller.settings.timers.look_again;
    match (term.member.local.read(BufferScript::in_force), wake.as_mut()) {
        (Some(_), Some(wake)) => drop(wake.next(|event| matches!(event, Event::JobChanged { .. })).await),
        (Some(_), None) => *wake = Some(Wake::new(term.member.local.replica.events(), look_again)),
        (None, _) => {
            *wake = None;
            sleep(look_again).await;
        }
    }
}
