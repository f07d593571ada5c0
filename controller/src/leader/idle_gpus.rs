//! `muster_idle_gpu_warn` and `muster_idle_gpu_end`: acts on a job if all of its GPUs were idle during the same time.
//!
//! Nodes report such times with their heartbeats. A GPU that is not measured, and a node that is not heard, add no idle
//! time. So nothing is done about use that is not known.

use std::time::Duration;

use muster_dialect::conf::parameters::{IDLE_GPU_END, IDLE_GPU_WARN};
use muster_dialect::tres::GPU;
use muster_model::cluster::{Cluster, Feature, Job};
use muster_proto::durable::{ActOnIdleGpus, command};

use super::term::Term;

/// Between two looks at the idle times. Heartbeats do not bring them more often.
const PAUSE: Duration = Duration::from_secs(2);

pub(super) async fn run(term: Term) {
    loop {
        tokio::time::sleep(PAUSE).await;
        let Some(config) = term.member.config() else { continue };
        let Some(warn_s) = config.conf.word_number(&IDLE_GPU_WARN) else { continue };
        let grace_s = config.conf.word_number(&IDLE_GPU_END).unwrap_or(0);
        for sluid in term.member.heartbeats.jobs_with_idle_gpus() {
            let job_of =
                |cluster: &Cluster| cluster.jobs.get(sluid).filter(|_| cluster.has(Feature::JobProfiles)).cloned();
            let Some(action) = term.member.local.read(job_of).and_then(|job| due(&term, &job, warn_s, grace_s)) else {
                continue;
            };
            let what = if action.ends { "a job with idle GPUs is cancelled" } else { "a job with idle GPUs is warned" };
            tracing::info!(job = %term.job_text(sluid), idle_ms = action.idle_ms, "{what}");
            // The next round derives it again.
            let _ = term.member.proposer.propose_as_leader(command::Body::ActOnIdleGpus(action)).await;
        }
    }
}

/// The components of a heterogeneous job may wait for each other by design, so they are left alone.
fn due(term: &Term, job: &Job, warn_s: u64, grace_s: u32) -> Option<ActOnIdleGpus> {
    let attempt = job.running_attempt().filter(|_| !job.is_het())?;
    let now_ms = term.member.now_ms();
    let ago = |at_ms: u64| Duration::from_millis(now_ms.saturating_sub(at_ms));
    // The time that all nodes have in common, by how long ago it began and ended. A suspension is not a part of it.
    let mut from_ago = ago(attempt.start_ms.max(attempt.resumed_ms));
    let mut until_ago = None;
    let nodes = attempt.allocation.iter().flat_map(|allocation| &allocation.nodes);
    for part in nodes.filter(|part| part.gres.iter().any(|gres| gres.name == GPU)) {
        let idle = term.member.heartbeats.idle_time(part.node, job.sluid(), attempt.number)?;
        from_ago = from_ago.min(idle.from_ago);
        until_ago = until_ago.max(Some(idle.until_ago));
    }
    let until_ago = until_ago?;
    let warned_ago = attempt.idle_gpus.as_ref().map(|it| ago(it.warned_ms)).filter(|it| *it <= from_ago);
    let is_due = match warned_ago {
        None => from_ago >= until_ago + Duration::from_secs(warn_s),
        Some(warned_ago) => grace_s != 0 && warned_ago >= until_ago + Duration::from_secs(grace_s.into()),
    };
    is_due.then_some(ActOnIdleGpus {
        sluid: job.sluid(),
        attempt: attempt.number,
        idle_ms: from_ago.as_millis() as u64,
        ends: warned_ago.is_some(),
        grace_s,
    })
}
