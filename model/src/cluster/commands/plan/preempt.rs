//! Preemption: running jobs give their resources to one that waits.
//!
//! ```text
//! Preempt { job, victims } ─► each victim ends, with GraceTime later ─► the job is first in the queue until it starts
//! ```
//!
//! The claim is stored with the waiting job. So the job gets the freed resources, also after a change of the leader.
//! Victims that are only suspended need no decision of their own: the job is placed on their cores.

use muster_dialect::step::StepId;
use muster_proto::durable::{Claim, CommitPlan, EndCause, PendingSignal, Preempt, WarnSignal};

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, began_ms, can_wait, is_ending};
use crate::cluster::tables::restart::RestartStage;
use crate::config::{Partition, PreemptMode};
use crate::policy::preemption::Party;
use crate::resources::array;

/// Victims of one job. Further ones are left alone.
pub const VICTIMS_MAX: usize = 1_000;
/// The signals that announce the end: the job may be stopped.
const SIGCONT: u32 = 18;
const SIGTERM: u32 = 15;
/// With `send_user_signal`, a job has at least so long to receive its signal, seconds.
const SIGNAL_GRACE_S: u32 = 1;

impl Cluster {
    /// Checks the decision against the newest state. Victims that are gone, or may not be preempted, are left out.
    pub(super) fn preempt(&mut self, decision: &Preempt, plan: &CommitPlan) {
        let needs_nodes = |job: &Job| {
            job.is_startable() || matches!(job.restart_stage(), Some(RestartStage::Moving | RestartStage::Ending))
        };
        let Some(job) = self.jobs.get(decision.sluid).filter(|job| needs_nodes(job)).cloned() else { return };
        if self.preempts_only_by_new_plan(&job, plan) {
            return self.events.push(Event::ScheduleAgain);
        }
        let inventory = self.inventory();
        let allocation =
            decision.allocation.as_ref().filter(|it| job.interned().class.partitions.contains(&it.partition));
        let Some(partition) = allocation.and_then(|it| inventory.partitions.get(&it.partition)) else { return };
        let is_in_vain = allocation.is_some_and(|it| self.check_claim(&job, it).is_err());
        if self.readiness(&job).check(self.now_ms()).is_err() || is_in_vain {
            return;
        }
        let now = self.now_ms();
        if !self.may_seek_restart(&job, now, || self.count_failing_nodes(now)) {
            return;
        }
        let waiting = self.waiting_party(&job, &partition.rules);
        let victims = decision.victims.iter().take(VICTIMS_MAX).copied();
        let victims: Vec<u64> = victims.filter(|victim| self.make_leave(*victim, waiting)).collect();
        // For a job that restarts, the scheduler keeps the resources without a claim.
        if !victims.is_empty() && job.is_startable() {
            let claim = Claim { allocation: allocation.cloned(), victims, priority: waiting.priority };
            let claimant = self.claimant_in(&job);
            self.edit_claim(claimant, Some(Box::new(claim)));
            self.events.push(Event::ScheduleAgain);
        }
    }

    /// The record that gets a claim. The next task of an array gets its own, so that further tasks can preempt too.
    fn claimant_in(&mut self, job: &Job) -> u64 {
        let Some(task) = array::lowest(&job.row.pending_tasks) else { return job.sluid() };
        self.edit_claim(job.sluid(), None);
        self.split_task(job.sluid(), task)
    }

    /// A waiting job as the rules of preemption see it.
    pub(super) fn waiting_party<'a>(&self, job: &'a Job, partition: &'a Partition) -> Party<'a> {
        let priority = match &job.row.claim {
            Some(claim) => claim.priority,
            None if self.preempt_rules().settings.is_on() => self.compared_priority(job),
            None => 0,
        };
        Party { qos: &job.spec().policy.qos, partition, priority, is_external: job.is_external() }
    }

    pub(super) fn edit_claim(&mut self, sluid: u64, claim: Option<Box<Claim>>) {
        if self.jobs.get(sluid).is_some_and(|job| job.row.claim != claim) {
            self.edit_job(sluid, |row| row.claim = claim);
        }
    }

    /// Preempts the victim, unless that has happened already. Returns whether it leaves.
    fn make_leave(&mut self, sluid: u64, waiting: Party<'_>) -> bool {
        let Some(victim) = self.jobs.get(sluid).cloned() else { return false };
        let Some(attempt) = victim.live_attempt() else { return false };
        if attempt.preempted_ms != 0 {
            return true;
        }
        // The preemption of another component has ended it.
        if attempt.cause() == EndCause::Preempted {
            self.mark_preempted(sluid, victim.row.requeue_pending, 0);
            return true;
        }
        let Some(running) = self.party(&victim).filter(|_| can_wait(attempt) && !is_ending(attempt)) else {
            return false;
        };
        let rules = self.preempt_rules();
        let (mode, grace_s) = (rules.mode(waiting, running), rules.grace_s(running));
        let is_eligible = rules.eligible_ms(running.qos, &running.partition.name, began_ms(attempt)) <= self.now_ms();
        let leaves = is_eligible && matches!(mode, PreemptMode::Cancel | PreemptMode::Requeue);
        if leaves {
            self.end_preempted(&victim, mode == PreemptMode::Requeue && victim.may_requeue(), grace_s);
        }
        leaves
    }

    fn end_preempted(&mut self, victim: &Job, requeue: bool, grace_s: u32) {
        let (sluid, own_signal) = (victim.sluid(), self.user_signal(victim));
        let grace_s = match own_signal {
            // A suspended job could not use the time.
            _ if victim.running_attempt().is_none() => 0,
            Some(_) => grace_s.max(SIGNAL_GRACE_S),
            None => grace_s,
        };
        self.mark_preempted(sluid, requeue, grace_s);
        match grace_s {
            0 => self.end_work(sluid, Ending { requeue, ..Ending::of(EndCause::Preempted) }),
            _ => self.warn(victim, own_signal.unwrap_or(WarnSignal { signal: SIGTERM, ..WarnSignal::default() })),
        }
    }

    fn mark_preempted(&mut self, sluid: u64, requeue: bool, grace_s: u32) {
        let now = self.now_ms();
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.preempted_ms = now;
                attempt.preempt_end_ms = now + u64::from(grace_s) * 1_000;
                attempt.preempt_requeues = requeue;
            }
        });
    }

    /// With `send_user_signal`: the job's `--signal`, unless its time has come already.
    fn user_signal(&self, victim: &Job) -> Option<WarnSignal> {
        let warn = victim.spec().timing.warn.filter(|warn| warn.signal != 0)?;
        let is_sent =
            victim.limit_ends_ms().is_some_and(|at| at <= self.now_ms() + u64::from(warn.seconds_before) * 1_000);
        (self.preempt_rules().settings.sends_user_signal && !is_sent).then_some(warn)
    }

    /// Signals the steps of `srun`, or only the batch script.
    pub(super) fn warn(&mut self, victim: &Job, warn: WarnSignal) {
        let is_meant = |step: &StepId| if warn.batch_only { *step == StepId::BATCH } else { step.is_normal() };
        for step in victim.steps().live().map(|step| StepId(step.id())).filter(is_meant) {
            for signal in [SIGCONT, warn.signal] {
                let signal = PendingSignal { signal, batch_only: warn.batch_only, ..PendingSignal::default() };
                // A step with too many signals is ended with the others.
                let _ = self.add_signal(victim.sluid(), step, signal);
            }
        }
    }
}
