//! Tells a restored cluster what this node runs.

use std::collections::BTreeMap;

use muster_proto::adoption::ADOPTED_AT_ONCE_MAX;
use muster_proto::durable::{AdoptAttempts, Exec, JobSpec, NodeAttempt, NodeStep};
use prost::Message;

use super::{Agent, AttemptRow, Phase, StepRow};

/// Bytes of the attempts in one message. With the lists of sluids, the message fits into a command of the log.
const PART_BYTES_MAX: usize = 384 * 1024;

impl Agent {
    /// The journal in one or more parts. `now_ms`: by the boot-time clock.
    #[must_use]
    pub fn attempts_to_adopt(&self, now_ms: u64) -> Vec<AdoptAttempts> {
        let mut found: Vec<NodeAttempt> = self.attempts.values().filter_map(|row| node_attempt(row, now_ms)).collect();
        // A job that runs may have the cores of one that is over or suspended.
        found.sort_by_key(|it| (!it.released, !it.suspended));
        let begun = self.attempts.values().filter(|row| row.phase() != Phase::Refused);
        let kept: BTreeMap<u64, u32> = begun.map(|row| (row.sluid, row.attempt)).collect();
        let mut forgotten: BTreeMap<u64, u32> = self.forgotten.values().map(|row| (row.sluid, row.attempt)).collect();
        let forgotten_tasks = self.forgotten.values().filter_map(|row| Some((row.sluid, row.task?))).collect();
        let refused = self.attempts.values().filter(|row| row.phase() == Phase::Refused);
        forgotten.extend(refused.map(|row| (row.sluid, row.attempt)));
        let (node, epoch) = (self.registration.node, self.registration.epoch);
        let empty = AdoptAttempts { node, epoch, kept, ..AdoptAttempts::default() };
        let (mut parts, mut part, mut bytes) = (Vec::new(), empty.clone(), 0);
        for attempt in found {
            let is_full = part.attempts.len() == ADOPTED_AT_ONCE_MAX || bytes + attempt.encoded_len() > PART_BYTES_MAX;
            if is_full && !part.attempts.is_empty() {
                parts.push(std::mem::replace(&mut part, empty.clone()));
                bytes = 0;
            }
            bytes += attempt.encoded_len();
            part.attempts.push(attempt);
        }
        parts.push(AdoptAttempts { forgotten, forgotten_tasks, last: true, ..part });
        parts
    }
}

/// `None`: it never ran here.
fn node_attempt(row: &AttemptRow, now_ms: u64) -> Option<NodeAttempt> {
    let prepare = row.prepare.as_ref().filter(|_| row.phase() != Phase::Refused)?;
    let (facts, spec) = (prepare.facts.as_ref()?, prepare.spec.clone()?);
    let mut attempt = NodeAttempt {
        sluid: row.sluid,
        attempt: row.attempt,
        spec: Some(JobSpec { exec: Exec { args: Vec::new(), ..spec.exec }, dependency: None, ..spec }),
        allocation: prepare.allocation.clone(),
        job_id: facts.job_id,
        array_job_id: facts.array_job_id,
        array_task: facts.array_task,
        partition: facts.partition.clone(),
        nodes: facts.nodes.clone(),
        start_ms: facts.start_ms,
        time_limit_s: row.time_limit_s,
        suspended: row.is_suspended(),
        cause: row.ending.map_or(0, |ending| ending.cause),
        released: row.phase() == Phase::Released,
        steps: row.steps.iter().map(|step| node_step(step, now_ms)).collect(),
        done: row.done.clone(),
    };
    // The newest steps matter most: their numbers must not be used again.
    while attempt.encoded_len() > PART_BYTES_MAX && attempt.steps.len() > 4 {
        attempt.steps.drain(2..attempt.steps.len() / 2 + 1);
    }
    Some(attempt)
}

fn node_step(step: &StepRow, now_ms: u64) -> NodeStep {
    NodeStep {
        step_id: step.step,
        name: step.name.clone(),
        place: step.place.clone(),
        age_ms: now_ms.saturating_sub(step.launched_ms),
        ended: step.exit.is_some(),
        exit: step.exit.clone().unwrap_or_default(),
    }
}
