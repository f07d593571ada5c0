//! `--hang-timeout`: ends an attempt if all nodes of all its components have seen no progress during the same time.
//!
//! Nodes report with their heartbeats, so nothing is written to the log while a job runs. A node that is not heard says
//! nothing about the job.

use muster_model::cluster::{Cluster, Job, Stall, Stalls, is_ending};
use muster_proto::durable::{AutomaticRule, EndHungJob, NodePhase, Suspicion, command};

use super::stalls::{StallJudge, running_time};
use super::term::Term;

/// What the nodes have measured of one job.
struct Measurement {
    sluid: u64,
    attempt: u32,
    timeout_ms: u64,
    /// The time without any sign of life.
    silence: Stall,
    /// The time with at most such writes as a monitor makes.
    without_progress: Stall,
    /// The part of these times that counts against the job.
    counted: Stall,
    /// No step has begun or ended within the time-out.
    may_hang: bool,
}

pub(super) async fn run(term: Term) {
    let mut judge = StallJudge::new();
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        let now_ms = term.member.now_ms();
        let jobs: Vec<Measurement> = term.member.local.read(|cluster| {
            let counted = judge.counted_time(cluster, now_ms);
            cluster.jobs.watched().filter_map(|job| measure(&term, cluster, job, counted, now_ms)).collect()
        });
        let stalls: Stalls = jobs.iter().map(|job| job.silence).collect();
        for job in &jobs {
            end_if_hung(&term, &mut judge, job, &stalls).await;
        }
        judge.forget_old_waits();
    }
}

/// `None`: the job is not watched, or something is not known. The first component stands for all.
fn measure(term: &Term, cluster: &Cluster, job: &Job, counted: Stall, now_ms: u64) -> Option<Measurement> {
    if job.spec().hang_timeout_s == 0 || job.row.het_offset != 0 {
        return None;
    }
    let first = job.running_attempt()?;
    let mut all = Measurement {
        sluid: job.sluid(),
        attempt: first.number,
        timeout_ms: 0,
        silence: running_time(first, now_ms),
        without_progress: running_time(first, now_ms),
        counted,
        may_hang: true,
    };
    for component in job.components().filter_map(|sluid| cluster.jobs.get(sluid)) {
        let Some(attempt) = component.live_attempt().filter(|attempt| !is_ending(attempt)) else { continue };
        all.timeout_ms = all.timeout_ms.max(u64::from(component.spec().hang_timeout_s) * 1_000);
        all.may_hang &= component.may_hang(now_ms);
        for part in attempt.nodes.iter().filter(|part| part.phase() == NodePhase::Running) {
            let quiet = term.member.heartbeats.quiet_time(part.node, component.sluid(), attempt.number)?;
            all.silence = all.silence.and(quiet.stall);
            all.without_progress = all.without_progress.and(quiet.with_unclear);
            all.counted = all.counted.and(quiet.heard);
        }
    }
    Some(all)
}

async fn end_if_hung(term: &Term, judge: &mut StallJudge, job: &Measurement, stalls: &Stalls) {
    let suspicion = Suspicion::of_job(AutomaticRule::Hang, job.sluid);
    let suspicion = judge.compare(term, suspicion, job.silence, stalls, job.timeout_ms);
    let has_lasted = |stall: Stall, timeout_ms| stall.and(job.counted).length_ms() >= timeout_ms;
    if !job.may_hang || !has_lasted(job.without_progress, job.timeout_ms) {
        return;
    }
    if !has_lasted(job.silence, job.timeout_ms) {
        // If the last write is older, the job will probably be ended soon, and its user must not read the opposite.
        if !has_lasted(job.silence, job.timeout_ms / 2) {
            term.decide(Suspicion { is_unclear: true, lasted_ms: job.without_progress.from_ago_ms, ..suspicion }).await;
        }
        return;
    }
    if judge.permits(term, suspicion, job.silence, job.timeout_ms).await {
        let end = EndHungJob { sluid: job.sluid, attempt: job.attempt, quiet_ms: job.silence.from_ago_ms };
        tracing::info!(job = %term.job_text(end.sluid), quiet_ms = end.quiet_ms, "a job makes no progress");
        // The next round derives it again.
        let _ = term.member.proposer.propose_as_leader(command::Body::EndHungJob(end)).await;
    }
}
