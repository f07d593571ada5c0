//! Ends an attempt: its work is ended, its nodes report one by one, and then the job is over or pending again.
//!
//! ```text
//! end_work ──► cause set; held nodes COMPLETING ──► each node RELEASED or PROVEN_DEAD ──► finish_attempt
//!                                                     (a LOST one waits for proof)          ├─► history, job over
//!                                                                                           └─► history, PENDING again
//! ```

use muster_dialect::exit_code::OUT_OF_MEMORY;
use muster_dialect::mail;
use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{Attempt, EndCause, HoldKind, JobRow, JobSpec, NodePhase, TriggerEvent};

use crate::cluster::feature::Feature;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::history::history_rows_with_lists;
use crate::cluster::tables::job::{Job, is_ending};
use crate::cluster::tables::restart::is_expedited;

/// Time after which a requeued job may start again, ms, as in Slurm.
pub const REQUEUE_DELAY_MS: u64 = 121_000;

/// Why and how an attempt ends.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ending {
    pub(crate) cause: EndCause,
    pub(crate) wait_status: u32,
    pub(crate) by_uid: Option<u32>,
    /// The job becomes PENDING again when the attempt is over on all nodes.
    pub(crate) requeue: bool,
    /// With `requeue`: the job is also held.
    pub(crate) hold: bool,
    /// When the work ended, if the node could not report that at once; `None`: now.
    pub(crate) at_ms: Option<u64>,
    /// The result is unknown: no mail is sent, and the job is not counted as failed.
    pub(crate) is_unknown: bool,
    /// A node may still turn out to be the cause. The end is counted and mailed when that is decided.
    pub(crate) is_provisional: bool,
}

impl Ending {
    pub(crate) fn of(cause: EndCause) -> Self {
        Self {
            cause,
            wait_status: 0,
            by_uid: None,
            requeue: false,
            hold: false,
            at_ms: None,
            is_unknown: false,
            is_provisional: false,
        }
    }
}

impl Cluster {
    /// [`Cluster::end_work`] for one record.
    pub(super) fn end_own_work(&mut self, sluid: u64, ending: Ending) {
        let live = self.jobs.get(sluid).and_then(|job| job.live_attempt());
        if live.is_none_or(is_ending) {
            return;
        }
        let now = self.now_ms();
        self.charge_until(sluid, ending.at_ms.unwrap_or(now));
        self.store_run_end(sluid);
        self.keep_licenses(sluid);
        self.end_pause(sluid, ending.at_ms.unwrap_or(now));
        self.edit_job(sluid, |row| mark_ended(row, ending, now));
        self.on_work_interrupted(sluid);
        if ending.cause == EndCause::Preempted {
            self.forfeit_priority(sluid);
        }
        self.hold_unreported_run(sluid, ending);
        if !ending.is_unknown && !ending.is_provisional {
            self.announce_end(sluid, ending);
        }
        self.events.push(Event::ScheduleAgain);
    }

    /// The processes may still use the licenses. The attempt gets a copy, because a requeued job may ask for others meanwhile.
    fn keep_licenses(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let licenses = job.request().licenses.clone();
        if self.has(Feature::LicensesUntilReleased) && !licenses.is_empty() {
            self.edit_attempt(sluid, |attempt| attempt.licenses_at_end = licenses);
        }
    }

    pub(super) fn announce_end(&mut self, sluid: u64, ending: Ending) {
        let counters = self.counters();
        match ending.cause {
            EndCause::Exited if ending.wait_status == 0 => counters.completed += 1,
            EndCause::Cancelled => counters.cancelled += 1,
            _ => counters.failed += u64::from(!ending.requeue),
        }
        self.send_mail(sluid, if ending.requeue { mail::REQUEUE } else { mail::END });
    }

    /// Sets the phase of the newest attempt on one node. If that was the last node, the attempt is over.
    pub(crate) fn set_phase(&mut self, sluid: u64, node: u32, phase: NodePhase, note: &str) {
        // What is known about a node's daemon says nothing about the work of another system.
        if self.is_external(sluid) {
            return;
        }
        let now = self.now_ms();
        let over = matches!(phase, NodePhase::Released | NodePhase::ProvenDead);
        self.edit_attempt_node(sluid, node, |part| {
            part.set_phase(phase);
            part.since_ms = now;
            note.clone_into(&mut part.note);
        });
        if over {
            self.note_idle(node);
            self.finish_attempt(sluid);
            self.resume_on([node]);
        }
    }

    pub(crate) fn is_external(&self, sluid: u64) -> bool {
        self.jobs.get(sluid).is_some_and(|job| job.is_external())
    }

    pub(crate) fn note_idle(&mut self, index: u32) {
        let now = self.now_ms();
        if self.nodes.get(index).is_some_and(|node| node.allocations.is_empty()) {
            self.edit_node(index, |row| row.last_busy_ms = now);
            self.drop_feature_request(index);
            self.issue_reboot(index);
            if self.nodes.get(index).is_some_and(|node| node.row.drain) {
                self.trigger_node(index, TriggerEvent::Drained);
            }
        }
    }

    /// If no node has resources of the newest attempt any more, the job is over or pending again.
    pub(crate) fn finish_attempt(&mut self, sluid: u64) {
        if self.jobs.get(sluid).is_none_or(|job| job.live_attempt().is_some()) {
            return;
        }
        self.hold_after_own_failure(sluid);
        self.settle_released_exit(sluid);
        self.close_interruption(sluid);
        self.judge_nodes(sluid);
        // A stored run whose work has ended may still lack these values.
        self.store_run_end(sluid);
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        let newest = job.newest_attempt();
        let Some(number) = newest.map(|attempt| attempt.number) else { return };
        self.write_history(&job, number);
        self.call_epilog(sluid);
        if job.row.requeue_pending {
            drop(job);
            let pause_ms = self.prepare_restart(sluid);
            self.set_steps_aside(sluid);
            let delay_ms = self.requeue_delay_of(sluid);
            self.edit_job_and_spec(sluid, |row, spec| make_pending_again(row, spec, delay_ms));
            self.follow_limits_of(sluid);
            self.pause_restart(sluid, pause_ms);
            self.restart_age(sluid);
            self.hold_after_later_run(sluid);
        } else {
            self.forget_restarts(sluid);
        }
        self.on_job_over(sluid);
        self.free_corresponding(sluid);
        self.events.push(Event::ScheduleAgain);
    }

    /// `SchedulerParameters=requeue_delay`. As in Slurm, the job waits one second more.
    pub(crate) fn requeue_delay_ms(&self) -> u64 {
        let seconds =
            self.config().and_then(|config| config.conf.scheduler_parameters.get("requeue_delay")?.parse::<u32>().ok());
        seconds.map_or(REQUEUE_DELAY_MS, |seconds| (u64::from(seconds) + 1) * 1_000)
    }

    /// An attempt has the number of its run. A run that has ended while it waited has had no attempt, so its number is left out.
    pub(crate) fn next_attempt_number(&self, job: &Job) -> u32 {
        let after_last = job.newest_attempt().map_or(0, |attempt| attempt.number) + 1;
        after_last.max(job.run())
    }

    /// Writes the history of an attempt, or of a job that was cancelled while it waited.
    fn write_history(&mut self, job: &Job, attempt: u32) {
        let job = &job.as_billed();
        let mut row = JobRow {
            association: job.association(&self.accounting),
            buffer: None,
            purged_tasks: None,
            ..job.whole_row()
        };
        // The final priority is stored, because its class may have another priority later.
        (row.priority, row.priority_fixed) = (job.priority(&self.priorities(), self.now_ms()), true);
        if let Some(state) = state_of_requeued(&row) {
            row.state = state.code();
        }
        if self.has_feed() {
            // The feed has got the earlier sizes already.
            let JobRow { attempts, submit_ms, eligible_ms, .. } = job.at_size(job.size_count() - 1).row;
            let mut record = JobRow { attempts, submit_ms, eligible_ms, ..row.clone() };
            if job.spec().auto_resume {
                report_failure_as_requeue(&mut record);
            }
            self.add_to_feed(record);
        }
        if self.enforced().no_jobs {
            return;
        }
        let kept = self.kept_blobs(job.spec());
        let (owner, now) = (job.spec().identity.uid, self.now_ms());
        kept.iter().flatten().for_each(|reference| self.blobs.keep(owner, reference, now, &mut self.changed));
        let rows = history_rows_with_lists(row, attempt, kept);
        rows.into_iter().for_each(|row| self.changed.write_to_disk(row));
    }

    /// Tells those who wait for the end of a job, if it is over.
    fn on_job_over(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.is_over()).cloned() else { return };
        self.send_array_summary(&job);
        self.end_cron_run(&job);
        self.trigger_job_end(sluid);
    }

    /// Cancels a waiting job. `by_uid`: the user; `None`: `reason` is the cause.
    pub(crate) fn cancel_pending(&mut self, sluid: u64, by_uid: Option<u32>, reason: Reason) {
        self.end_pending(sluid, JobState::Cancelled, by_uid, reason);
    }

    /// [`Cluster::end_pending`] for one record.
    pub(super) fn end_own_wait(&mut self, sluid: u64, state: JobState, by_uid: Option<u32>, reason: Reason) {
        let now = self.now_ms();
        let Some(job) = self.jobs.get(sluid).cloned().filter(|job| job.state() == JobState::Pending) else { return };
        // The scheduler or the job's own command gives it up.
        let is_given_up = job.spec().timing.immediate && job.row.attempts.is_empty();
        self.settle_bad_exit(sluid);
        self.store_run_end(sluid);
        self.edit_job(sluid, |row| {
            row.state = state.code();
            row.end_ms = if row.requeue_pending { row.end_ms } else { now };
            row.requeue_pending = false;
            row.cancelled_by = by_uid.unwrap_or(0);
            row.cancelled_by_set = by_uid.is_some();
            if is_given_up {
                (row.state, row.exit_status) = (JobState::Failed.code(), 1);
                (row.cancelled_by, row.cancelled_by_set) = (0, false);
            }
            if reason != Reason::None {
                row.reason = u32::from(reason.code());
            }
            crate::cluster::lifecycle::ending::clear_plan(row);
        });
        self.counters().cancelled += 1;
        if job.live_attempt().is_none() {
            let cancelled = self.jobs.get(sluid).cloned().unwrap_or(job);
            // The next number, because earlier attempts have history rows of their own.
            let next = self.next_attempt_number(&cancelled);
            let number = if next == 1 { 0 } else { next };
            self.write_history(&cancelled, number);
            // The teardown of a burst buffer reads the script.
            if !cancelled.row.has_buffer() && !self.keeps_blobs_for_requeue(&cancelled) {
                self.release_blobs(sluid);
            }
        }
        self.send_mail(sluid, mail::END);
        self.on_job_over(sluid);
        self.free_corresponding(sluid);
    }
}

/// The history of a requeued run has its final state. A run that was requeued on request stays
/// PENDING, with the cause REQUEUED.
fn state_of_requeued(row: &JobRow) -> Option<JobState> {
    let attempt = row.attempts.last().filter(|_| row.requeue_pending)?;
    if attempt.cause() == EndCause::Requeued {
        return None;
    }
    Some(final_state(Ending { wait_status: attempt.wait_status, ..Ending::of(attempt.cause()) }).0)
}

/// Readers of the feed take FAILED for the end of a job, so a failed run that is followed by another is REQUEUED there.
fn report_failure_as_requeue(row: &mut JobRow) {
    let has_failed = [JobState::Failed.code(), JobState::OutOfMemory.code()].contains(&row.state);
    if row.requeue_pending
        && has_failed
        && let Some(attempt) = row.attempts.last_mut()
    {
        attempt.set_cause(EndCause::Requeued);
        row.state = JobState::Pending.code();
    }
}

fn mark_ended(row: &mut JobRow, ending: Ending, now: u64) {
    let Some(attempt) = row.attempts.last_mut() else { return };
    attempt.set_cause(ending.cause);
    let end_ms = ending.at_ms.unwrap_or(now);
    attempt.end_ms = end_ms;
    attempt.wait_status = ending.wait_status;
    attempt.is_provisional = ending.is_provisional;
    if attempt.suspended_since_ms != 0 {
        attempt.suspended_ms += end_ms.saturating_sub(attempt.suspended_since_ms);
        attempt.suspended_since_ms = 0;
    }
    for part in &mut attempt.nodes {
        if matches!(part.phase(), NodePhase::Prepared | NodePhase::Running) {
            part.set_phase(NodePhase::Completing);
            part.since_ms = now;
        }
    }
    let (state, reason) = final_state(ending);
    row.requeue_pending = ending.requeue;
    row.state = if ending.requeue { JobState::Pending } else { state }.code();
    row.reason = u32::from(reason.code());
    row.reason_detail.clear();
    row.end_ms = end_ms;
    row.exit_status = ending.wait_status;
    if let Some(by) = ending.by_uid.filter(|_| ending.cause == EndCause::Cancelled) {
        row.cancelled_by = by;
        row.cancelled_by_set = true;
    }
    if ending.hold {
        row.set_hold(HoldKind::Admin);
        (row.priority, row.priority_fixed, row.expediting) = (0, false, false);
    }
}

fn final_state(ending: Ending) -> (JobState, Reason) {
    match ending.cause {
        EndCause::None | EndCause::Exited if ending.wait_status == 0 => (JobState::Completed, Reason::None),
        // srun may end its job before the nodes have reported the step.
        EndCause::Exited if ending.wait_status == OUT_OF_MEMORY => (JobState::OutOfMemory, Reason::OutOfMemory),
        EndCause::None | EndCause::Exited => (JobState::Failed, Reason::NonZeroExitCode),
        EndCause::Cancelled => (JobState::Cancelled, Reason::None),
        EndCause::Timeout => (JobState::Timeout, Reason::TimeLimit),
        EndCause::NodeFail => (JobState::NodeFail, Reason::NodeDown),
        EndCause::LaunchFailed => (JobState::Failed, Reason::JobLaunchFailure),
        EndCause::Requeued => (JobState::Cancelled, Reason::None),
        EndCause::Preempted => (JobState::Preempted, Reason::None),
        EndCause::OutOfMemory => (JobState::OutOfMemory, Reason::OutOfMemory),
        EndCause::Deadline => (JobState::Deadline, Reason::Deadline),
    }
}

/// A smaller size and a shortened time limit hold for one run only.
pub(super) fn restore_asked(row: &mut JobRow, spec: &mut JobSpec) {
    let Some(attempt) = row.attempts.last_mut() else { return };
    if attempt.asked_limit_s != 0 {
        spec.timing.time_limit_s = Some(std::mem::take(&mut attempt.asked_limit_s));
    }
    if let Some(asked) = attempt.asked_size.take() {
        let request = &mut spec.request;
        (request.min_nodes, request.max_nodes, request.ntasks) = (asked.min_nodes, asked.max_nodes, asked.ntasks);
        request.required_nodes = asked.required_nodes;
    }
}

pub(super) fn make_pending_again(row: &mut JobRow, spec: &mut JobSpec, delay_ms: u64) {
    row.expediting = is_expedited(row, spec);
    restore_asked(row, spec);
    row.requeue_pending = false;
    row.run_values = None;
    row.restarts += 1;
    row.submit_ms = row.end_ms;

    let begin_ms = match row.attempts.last_mut() {
        Some(attempt) if attempt.begin_is_updated => {
            attempt.begin_is_updated = false;
            spec.timing.begin_ms.max(row.end_ms)
        }
        Some(attempt) if row.expediting || has_lost_a_node(attempt) => row.end_ms,
        _ => row.end_ms.saturating_add(delay_ms),
    };
    let at_once = begin_ms == row.end_ms;
    spec.timing.begin_ms = begin_ms;
    let held = row.hold() != HoldKind::None;
    row.eligible_ms = if held { 0 } else { begin_ms };
    row.accrue_ms = 0;
    match row.hold() {
        HoldKind::None if at_once => row.reason = u32::from(Reason::None.code()),
        HoldKind::None => row.reason = u32::from(Reason::BeginTime.code()),
        // A job that was held when it ended has its reason already, such as "launch failed requeued held".
        kind if row.reason == 0 => row.reason = u32::from(held_reason(kind).code()),
        _ => {}
    }
    row.exit_status = 0;
    row.derived_exit = 0;
    row.end_ms = 0;
    row.cancelled_by = 0;
    row.cancelled_by_set = false;
}

/// Whether the attempt ended with a node that was proven dead. The job has waited for that proof, and waits no longer.
fn has_lost_a_node(attempt: &Attempt) -> bool {
    attempt.cause() == EndCause::NodeFail && attempt.nodes.iter().any(|part| part.phase() == NodePhase::ProvenDead)
}

/// Why a held job waits.
pub(crate) fn held_reason(kind: HoldKind) -> Reason {
    if kind == HoldKind::User { Reason::JobHeldUser } else { Reason::JobHeldAdmin }
}

pub(crate) fn clear_plan(row: &mut JobRow) {
    row.estimated_start_ms = 0;
    row.estimated_nodes.clear();
}
