//! Preemption: running jobs give their resources to one that waits.
//!
//! ```text
//! Preempt { job, victims } ─► each victim ends, with GraceTime later ─► the job is first in the queue until it starts
//! ```
//!
//! The claim is stored with the waiting job. So the job gets the freed resources, also after a change of the leader.

use muster_dialect::step::StepId;
use muster_proto::durable::{EndCause, Origin, Preempt};

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};
use crate::config::PreemptMode;
use crate::policy::preemption::{Party, PreemptRules};

/// Victims of one job. Further ones are left alone.
pub const VICTIMS_MAX: usize = 1_000;
/// The signals that announce the end: the job may be stopped.
const SIGCONT: u32 = 18;
const SIGTERM: u32 = 15;

impl Cluster {
    /// The rules in force.
    pub fn preempt_rules(&self) -> PreemptRules<'_> {
        let settings = self.settings().map(|settings| settings.preemption).unwrap_or_default();
        PreemptRules { settings, accounting: &self.accounting }
    }

    /// Checks the decision against the newest state. Victims that are gone, or may not be preempted, are left out.
    pub(super) fn preempt(&mut self, decision: &Preempt) {
        let Some(job) = self.jobs.get(decision.sluid).filter(|job| job.is_startable()).cloned() else { return };
        let mut any = false;
        for victim in decision.victims.iter().take(VICTIMS_MAX) {
            let Some(victim) = self.jobs.get(*victim).cloned() else { continue };
            match self.preempt_mode(&job, &decision.partition, &victim) {
                PreemptMode::Off => {}
                mode => {
                    self.end_preempted(&victim, mode);
                    any = true;
                }
            }
        }
        if any {
            self.edit_claim(decision.sluid, self.now_ms());
        }
    }

    /// Sets since when running jobs end for this one. Of an array, the next task has the claim.
    pub(super) fn edit_claim(&mut self, sluid: u64, claimed_ms: u64) {
        if self.jobs.get(sluid).is_some_and(|job| job.row.claimed_ms != claimed_ms) {
            self.edit_job(sluid, |row| row.claimed_ms = claimed_ms);
        }
    }

    fn preempt_mode(&self, job: &Job, partition: &str, victim: &Job) -> PreemptMode {
        let rules = self.preempt_rules();
        let attempt = victim.live_attempt().filter(|attempt| attempt.start_ms != 0 && !is_ending(attempt));
        let Some(attempt) = attempt.filter(|attempt| attempt.preempted_ms == 0) else { return PreemptMode::Off };
        let spared_until_ms = attempt.start_ms + u64::from(rules.exempt_s(&victim.spec().policy.qos)) * 1_000;
        let is_named = job.interned().class.partitions.iter().any(|name| name == partition);
        let (Some(own), Some(other)) =
            (self.partitions.get(partition), self.partitions.get(&victim.row.last_partition))
        else {
            return PreemptMode::Off;
        };
        if !is_named || spared_until_ms > self.now_ms() {
            return PreemptMode::Off;
        }
        let party = |job: &'_ Job| job.spec().policy.qos.clone();
        let (waiting, running) = (party(job), party(victim));
        rules.mode(Party { qos: &waiting, partition: own }, Party { qos: &running, partition: other })
    }

    fn end_preempted(&mut self, victim: &Job, mode: PreemptMode) {
        let (sluid, now) = (victim.sluid(), self.now_ms());
        let requeue = mode == PreemptMode::Requeue && victim.may_requeue();
        let grace_s = self
            .partitions
            .get(&victim.row.last_partition)
            .map_or(0, |partition| self.preempt_rules().grace_s(Party { qos: &victim.spec().policy.qos, partition }));
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.preempted_ms = now;
                attempt.preempt_end_ms = now + u64::from(grace_s) * 1_000;
                attempt.preempt_requeues = requeue;
            }
        });
        if grace_s == 0 {
            return self.end_work(sluid, Ending { requeue, ..Ending::of(EndCause::Preempted) });
        }
        let steps: Vec<u32> = victim.steps().live().map(|step| step.id()).collect();
        for step in steps.into_iter().filter(|step| StepId(*step).is_normal()) {
            for signal in [SIGCONT, SIGTERM] {
                // A step with too many signals is ended with the others.
                let _ = self.add_signal(&Origin::default(), sluid, step, signal, false);
            }
        }
    }
}
