//! Reports of nodes about attempts. Each report names the attempt and the node's epoch, so that an outdated one changes
//! nothing. Nodes repeat a report until it is acknowledged, so all of them are idempotent.

use std::sync::Arc;

use muster_dialect::mail;
use muster_dialect::state::{JobState, Reason};
use muster_dialect::step::{LOGIN_FAILED, StepId};
use muster_proto::durable::{
    Attempt, AttemptNode, EndCause, FaultKind, HoldKind, NodePhase, RecordPrepared, RecordRefused, RecordReleased,
    RecordStepExit,
};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::outcome::Outcome;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, has_returned, is_ending, is_suspended, node_is_over};

impl Cluster {
    /// The part of the newest attempt that the report is about. `Err`: the report is outdated.
    pub(crate) fn find_reported(
        &self,
        sluid: u64,
        attempt: u32,
        node: u32,
        epoch: u64,
    ) -> Result<(&Arc<Job>, &Attempt, &AttemptNode), Outcome> {
        let job = self.jobs.get(sluid).filter(|job| !job.is_external()).ok_or_else(|| stale("no such job"))?;
        let newest = job.newest_attempt().filter(|newest| newest.number == attempt);
        let newest = newest.ok_or_else(|| stale(format!("attempt {attempt} is not the newest")))?;
        let part = newest.part_on(node).ok_or_else(|| stale("no part of the attempt"))?;
        if self.nodes.get(node).is_some_and(|node| !node.is_awake()) {
            return Err(stale("the node is suspended"));
        }
        let current = self.nodes.get(node).map_or(0, |node| node.row.epoch);
        if epoch != part.epoch || epoch != current {
            return Err(stale(format!("epoch {epoch} of the node is not that of the attempt")));
        }
        Ok((job, newest, part))
    }

    pub(crate) fn record_prepared(&mut self, report: &RecordPrepared) -> ReportResult {
        let (_, attempt, part) = self.find_reported(report.sluid, report.attempt, report.node, report.epoch)?;
        if part.phase() != NodePhase::Placed {
            return Ok(done());
        }
        if is_suspended(attempt) && !is_ending(attempt) {
            return Err(stale("the attempt waits for its first turn"));
        }
        let mut others = attempt.nodes.iter().rev().filter(|other| other.node != report.node);
        let last = others.all(|other| other.phase() == NodePhase::Prepared || node_is_gone(other));
        if is_ending(attempt) {
            // The attempt was ended before this report: the node has to release it.
            self.set_phase(report.sluid, report.node, NodePhase::Completing, "");
            return Ok(done());
        }
        self.set_phase(report.sluid, report.node, NodePhase::Prepared, "");
        if last {
            self.start_components(report.sluid);
        }
        if report.launched {
            self.note_step_started(report.sluid, StepId::BATCH.0, report.node);
            self.date_back(report.sluid, report.age_ms);
        }
        Ok(done())
    }

    /// The node started the script `age_ms` ago, while it had no leader. That time counts for the job and its steps.
    fn date_back(&mut self, sluid: u64, age_ms: u64) {
        let alone = self.placed(sluid).filter(|(job, it)| !job.is_het() && it.nodes.len() == 1);
        let Some((job, attempt)) = alone.filter(|(_, it)| age_ms != 0 && it.start_ms != 0) else { return };
        // Time before the last `AdvanceUsage` would never be charged.
        let start_ms = attempt.start_ms.saturating_sub(age_ms).max(attempt.placed_ms).max(self.meta.usage_ms);
        let steps: Vec<u32> = job.steps().live().map(|step| step.id()).collect();
        self.edit_job(sluid, |row| row.attempts.last_mut().into_iter().for_each(|it| it.start_ms = start_ms));
        for step_id in steps {
            self.edit_step(sluid, step_id, |step, _| step.start_ms = start_ms);
        }
    }

    /// Every node of the job is prepared. A heterogeneous job runs when that is true for all its components.
    pub(crate) fn start_components(&mut self, sluid: u64) {
        let all = self.jobs.get(sluid).map(|job| job.components()).unwrap_or_default();
        let is_prepared = |attempt: &Attempt| attempt.nodes.iter().all(|part| part.phase() == NodePhase::Prepared);
        if all.clone().all(|other| other == sluid || self.placed(other).is_some_and(|(_, it)| is_prepared(it))) {
            all.for_each(|component| self.start_running(component));
        }
    }

    /// Every node is prepared: the attempt runs from now on.
    fn start_running(&mut self, sluid: u64) {
        let now = self.now_ms();
        self.edit_job(sluid, |row| {
            let Some(attempt) = row.attempts.last_mut() else { return };
            attempt.start_ms = now;
            for part in attempt.nodes.iter_mut().filter(|part| part.phase() == NodePhase::Prepared) {
                part.set_phase(NodePhase::Running);
                part.since_ms = now;
            }
            row.state = JobState::Running.code();
        });
        self.fit_shortened_limit(sluid);
        self.make_first_steps(sluid);
        self.note_resumed(sluid);
        self.send_mail(sluid, mail::BEGIN);
        if self.preempt_rules().settings.is_on() {
            // From now on it may be preempted.
            self.events.push(Event::ScheduleAgain);
        }
    }

    pub(crate) fn record_refused(&mut self, report: &RecordRefused) -> ReportResult {
        let (job, attempt, part) = self.find_reported(report.sluid, report.attempt, report.node, report.epoch)?;
        if node_is_over(part) {
            return Ok(done());
        }
        let unlaunched = (!is_ending(attempt) && !has_returned(attempt, report.node)).then(|| job.clone());
        // Slurm would have drained a node that has failed for this user before, so the job is not held for it.
        // One that keeps failing may be the cause.
        let (node, uid) = (self.nodes.get(report.node), job.spec().identity.uid);
        let has_failed_before = node.is_some_and(|it| it.last_launch_pause(uid, self.now_ms()).is_some());
        let keeps_failing = self.config().is_some_and(|config| attempt.number > config.conf.max_batch_requeue);
        let may_hold = !report.prolog_failed || !has_failed_before || keeps_failing;
        if !report.epilog_failure.is_empty() && self.has(Feature::EveryFailedEpilog) {
            self.drain_after_job(report.node, report.sluid, FaultKind::Epilog, &report.epilog_failure);
        }
        if report.prolog_failed {
            self.note_fault(report.node, FaultKind::Launch, "Prolog error");
            self.drain_after_job(report.node, report.sluid, FaultKind::Launch, "Prolog error");
        }
        if let Some(job) = unlaunched {
            self.note_launch_error(report.sluid, report.node, &report.why);
            if report.why == LOGIN_FAILED {
                self.end_after_failed_login(&job);
            } else {
                let again = job.may_requeue() || (report.prolog_failed && self.requeues_after_prolog(&job));
                self.end_unlaunched(&job, Some(report.node), 0, again, may_hold);
            }
        }
        if report.tombstone {
            self.set_phase(report.sluid, report.node, NodePhase::Released, &report.why);
        }
        Ok(done())
    }

    /// With `--auto-resume` it counts like an output file that cannot be opened: the job tries again after pauses.
    fn end_after_failed_login(&mut self, job: &Job) {
        const EXIT_CODE_1: u32 = 1 << 8;
        if !job.may_requeue() {
            self.end_work(job.sluid(), Ending { by_uid: Some(0), ..Ending::of(EndCause::Cancelled) });
        } else if job.spec().auto_resume {
            self.end_work(job.sluid(), Ending { wait_status: EXIT_CODE_1, ..Ending::of(EndCause::LaunchFailed) });
        } else if self.end_unlaunched(job, None, 0, true, true) {
            self.leave_hold_to_owner(job.sluid());
        }
    }

    /// Only the owner can mend a failed login, so the owner may release the job.
    fn leave_hold_to_owner(&mut self, sluid: u64) {
        self.edit_job(sluid, |row| {
            row.set_hold(HoldKind::User);
            "user env retrieval failed requeued held".clone_into(&mut row.reason_detail);
        });
    }

    /// The node could not start the job. The job is requeued if it may run `again`, and held, so that it
    /// does not drain the next node too. A job with `--auto-resume` tries again instead. Returns whether it is held.
    pub(crate) fn end_unlaunched(
        &mut self,
        job: &Job,
        faulty_node: Option<u32>,
        wait_status: u32,
        again: bool,
        may_hold: bool,
    ) -> bool {
        match faulty_node {
            Some(node) if job.recovers() => self.blame_node(job.sluid(), node),
            Some(_) => {}
            None => self.forfeit_priority(job.sluid()),
        }
        let no_hold =
            self.config().is_some_and(|it| it.conf.scheduler_parameters.contains_key("nohold_on_prolog_fail"));
        let hold = again && may_hold && !no_hold && !job.spec().auto_resume;
        let ending = Ending { wait_status, requeue: again, hold, ..Ending::of(EndCause::LaunchFailed) };
        self.end_work(job.sluid(), ending);
        if hold {
            self.edit_job(job.sluid(), |row| {
                row.reason = u32::from(Reason::JobLaunchFailure.code());
                "launch failed requeued held".clone_into(&mut row.reason_detail);
            });
        }
        hold
    }

    pub(crate) fn record_released(&mut self, report: &RecordReleased) -> ReportResult {
        if let Some(exit) = &report.exit {
            let RecordReleased { sluid, attempt, node, epoch, .. } = *report;
            // The exit may be outdated or already known. The release counts in any case.
            let _ = self.record_step_exit(&RecordStepExit { sluid, attempt, node, epoch, ..exit.clone() });
        }
        let (job, attempt, part) = self.find_reported(report.sluid, report.attempt, report.node, report.epoch)?;
        if node_is_over(part) {
            return Ok(done());
        }
        let (requeue, ending) = (job.may_requeue(), is_ending(attempt) || has_returned(attempt, report.node));
        let recovers = job.recovers();
        let at_ms = self.given_up_end_ms(job, report.node);
        if let Some(reading) = &report.energy {
            self.count_energy([(report.node, reading)].into_iter());
        }
        if report.kill_failed {
            if !report.drain_reason.is_empty() {
                self.drain_by_itself(report.node, &report.drain_reason);
            }
            return Ok(done());
        }
        if !report.drain_reason.is_empty() {
            self.drain_after_job(report.node, report.sluid, FaultKind::Epilog, &report.drain_reason);
        }
        if let Some(profile) = &report.profile {
            self.add_profile(report.sluid, profile);
        }
        if !report.drain_reason.is_empty() {
            self.note_fault(report.node, FaultKind::Epilog, &report.drain_reason);
            if recovers {
                self.overrule_bad_exit(report.sluid, report.node);
            }
        }
        if !ending {
            // The node released the attempt without an order to end it: its processes are gone.
            self.note_fault(report.node, FaultKind::GaveUp, "");
            self.blame_node(report.sluid, report.node);
            self.end_work(report.sluid, Ending { requeue, at_ms, ..Ending::of(EndCause::NodeFail) });
        }
        self.set_phase(report.sluid, report.node, NodePhase::Released, "");
        Ok(done())
    }
}

/// The node is lost or has released the attempt. With `--no-kill` the job continues without it.
fn node_is_gone(part: &AttemptNode) -> bool {
    node_is_over(part) || part.phase() == NodePhase::Lost
}
