//! `muster_idle_gpu_warn` and `muster_idle_gpu_end`: acts on a job if all of its GPUs were idle during the same time.
//!
//! Nodes report such times with their heartbeats. A GPU that is not measured, and a node that is not heard, add no idle
//! time. So nothing is done about use that is not known.

use std::time::Duration;

use muster_dialect::conf::parameters::{IDLE_GPU_END, IDLE_GPU_WARN};
use muster_dialect::tres::GPU;
use muster_model::cluster::{Cluster, Stall, Stalls};
use muster_proto::durable::{ActOnIdleGpus, AutomaticRule, Suspicion, command};

use super::stalls::{StallJudge, running_time};
use super::term::Term;

/// Between two looks at the idle times. Heartbeats do not bring them more often.
const PAUSE: Duration = Duration::from_secs(2);

/// A job whose GPUs are all idle.
struct IdleJob {
    sluid: u64,
    attempt: u32,
    idle: Stall,
    /// The part of that time which counts for its end. `None`: its owner has no warning yet.
    since_warning: Option<Stall>,
}

impl IdleJob {
    /// The present `warn_ms` counts, also if it was raised after the warning. Like jobs are counted by that time too.
    fn is_overdue(&self, warn_ms: u64, grace_ms: u64) -> bool {
        let has_had_grace = self.since_warning.is_some_and(|waited| waited.length_ms() >= grace_ms);
        grace_ms != 0 && has_had_grace && self.idle.length_ms() >= warn_ms.saturating_add(grace_ms)
    }
}

pub(super) async fn run(term: Term) {
    let mut judge = StallJudge::new();
    loop {
        tokio::time::sleep(PAUSE).await;
        let Some(config) = term.member.config() else { continue };
        let Some(warn_s) = config.conf.word_number::<u64>(&IDLE_GPU_WARN) else { continue };
        let grace_s = config.conf.word_number(&IDLE_GPU_END).unwrap_or(0);
        let now_ms = term.member.now_ms();
        let measured =
            |sluid| term.member.local.read(|cluster| measure(&term, &judge, cluster, sluid, grace_s, now_ms));
        let jobs: Vec<IdleJob> =
            term.member.heartbeats.jobs_with_idle_gpus().into_iter().filter_map(measured).collect();
        let stalls: Stalls = jobs.iter().map(|job| job.idle).collect();
        let warn_ms = warn_s.saturating_mul(1_000);
        let grace_ms = u64::from(grace_s) * 1_000;
        for job in &jobs {
            let suspicion = Suspicion::of_job(AutomaticRule::IdleGpus, job.sluid);
            let suspicion = judge.compare(&term, suspicion, job.idle, &stalls, warn_ms.saturating_add(grace_ms));
            let is_due = match job.since_warning {
                None => job.idle.length_ms() >= warn_ms,
                Some(_) if job.is_overdue(warn_ms, grace_ms) => {
                    judge.permits(&term, suspicion, job.idle, grace_ms).await
                }
                Some(_) => false,
            };
            if is_due {
                act(&term, job, grace_s).await;
            }
        }
        judge.forget_old_waits();
    }
}

/// The components of a heterogeneous job may wait for each other by design, so they are left alone. So is a job that has
/// GPUs only because it has whole nodes.
fn measure(
    term: &Term,
    judge: &StallJudge,
    cluster: &Cluster,
    sluid: u64,
    grace_s: u32,
    now_ms: u64,
) -> Option<IdleJob> {
    let job = cluster.jobs.get(sluid)?;
    let has_asked =
        job.requested_tres(&cluster.inventory()).gres.iter().any(|(kind, count)| kind.name == GPU && *count != 0);
    if job.is_het() || !has_asked {
        return None;
    }
    let attempt = job.running_attempt()?;
    let nodes = attempt.allocation.iter().flat_map(|allocation| &allocation.nodes);
    let mut with_gpus = nodes.filter(|part| part.gres.iter().any(|gres| gres.name == GPU)).peekable();
    with_gpus.peek()?;
    let mut idle = running_time(attempt, now_ms);
    let mut counted = judge.counted_time(cluster, now_ms);
    for part in with_gpus {
        let quiet = term.member.heartbeats.idle_time(part.node, sluid, attempt.number)?;
        idle = idle.and(quiet.stall);
        counted = counted.and(quiet.heard);
    }
    let warned_ago_ms = cluster.idle_warning_ms(attempt, grace_s).map(|at_ms| now_ms.saturating_sub(at_ms));
    let warned_ago_ms = warned_ago_ms.filter(|ago_ms| *ago_ms <= idle.from_ago_ms);
    let since_warning = warned_ago_ms.map(|ago_ms| Stall::since(ago_ms).and(idle).and(counted));
    Some(IdleJob { sluid, attempt: attempt.number, idle, since_warning })
}

async fn act(term: &Term, job: &IdleJob, grace_s: u32) {
    let ends = job.since_warning.is_some();
    let action = ActOnIdleGpus { sluid: job.sluid, attempt: job.attempt, idle_ms: job.idle.from_ago_ms, ends, grace_s };
    let what = if ends { "a job with idle GPUs is cancelled" } else { "a job with idle GPUs is warned" };
    tracing::info!(job = %term.job_text(job.sluid), idle_ms = action.idle_ms, "{what}");
    // The next round derives it again.
    let _ = term.member.proposer.propose_as_leader(command::Body::ActOnIdleGpus(action)).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_warned_job_is_overdue_only_by_the_present_times() {
        let job = IdleJob { sluid: 1, attempt: 1, idle: Stall::since(70), since_warning: Some(Stall::since(10)) };
        assert!(job.is_overdue(60, 10));
        assert!(!job.is_overdue(600, 10), "the time until the warning was raised");
        assert!(!job.is_overdue(30, 20), "the grace time is not over");
        assert!(!job.is_overdue(60, 0), "the site only warns");
    }
}
