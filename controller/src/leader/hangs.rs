//! `--hang-timeout`: ends an attempt if all of its nodes have seen no progress during the same time.
//!
//! Nodes report with their heartbeats, so nothing is written to the log while a job runs. A node that is not heard says
//! nothing about the job, and a new leader knows as much as the old one after one heartbeat.

use std::time::Duration;

use muster_model::cluster::Job;
use muster_proto::durable::{EndHungJob, NodePhase, command};

use super::term::Term;

pub(super) async fn run(term: Term) {
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        let now_ms = term.member.now_ms();
        let hung: Vec<EndHungJob> = term
            .member
            .local
            .read(|cluster| cluster.jobs.watched().filter_map(|job| hang_of(&term, job, now_ms)).collect());
        for end in hung {
            tracing::info!(job = %term.job_text(end.sluid), quiet_ms = end.quiet_ms, "a job makes no progress");
            // The next round derives it again.
            let _ = term.member.proposer.propose_as_leader(command::Body::EndHungJob(end)).await;
        }
    }
}

fn hang_of(term: &Term, job: &Job, now_ms: u64) -> Option<EndHungJob> {
    let attempt = job.running_attempt().filter(|_| job.spec().hang_timeout_s != 0)?;
    let timeout = Duration::from_secs(job.spec().hang_timeout_s.into());
    // The time that all nodes have in common, by how long ago it began and ended. A suspension is not a part of it.
    let mut from_ago = Duration::from_millis(now_ms.saturating_sub(attempt.start_ms.max(attempt.resumed_ms)));
    let mut until_ago = Duration::ZERO;
    for part in attempt.nodes.iter().filter(|part| part.phase() == NodePhase::Running) {
        let quiet = term.member.heartbeats.quiet_time(part.node, job.sluid(), attempt.number)?;
        from_ago = from_ago.min(quiet.from_ago);
        until_ago = until_ago.max(quiet.until_ago);
        if from_ago < until_ago + timeout {
            return None;
        }
    }
    let end = EndHungJob { sluid: job.sluid(), attempt: attempt.number, quiet_ms: from_ago.as_millis() as u64 };
    job.may_hang(now_ms).then_some(end)
}
