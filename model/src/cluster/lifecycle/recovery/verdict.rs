//! Whose fault it is that an attempt ends.
//!
//! When a node dies, the other ranks often notice before the cluster does, and the script exits with an error. So a bad exit is
//! provisional until every node has released the attempt. If one of them is lost instead, the cause becomes NODE_FAIL.

use muster_dialect::state::{JobState, Reason};
use muster_dialect::step::StepId;
use muster_proto::durable::{Attempt, EndCause, FaultKind, FirstFailure, Interruption};

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, has_returned, is_ending};

/// Wait statuses of tasks that were ended because another task had failed.
const ENDED_BY_SRUN: [u32; 2] = [9, 15];
/// A program may write a checkpoint after SIGTERM. If it ends later than this, it had gone on.
const STOP_MS_MAX: u64 = 10 * 60 * 1_000;

impl Cluster {
    /// The work of the live attempt is about to end. Returns how it ends in view of its nodes and its options.
    pub(crate) fn judge_ending(&mut self, sluid: u64, ending: Ending) -> Ending {
        let Some(job) = self.jobs.get(sluid).cloned() else { return ending };
        let Some(attempt) = job.live_attempt() else { return ending };
        if ending.is_unknown || job.is_external() {
            return ending;
        }
        let resumes = job.spec().auto_resume && job.may_requeue() && !self.was_stopped(attempt, ending);
        let ending = if resumes { with_failure_of_last_step(&job, attempt, ending) } else { ending };
        // For example, the file system of the job's output is away.
        let is_unlaunched = ending.cause == EndCause::LaunchFailed && !ending.requeue;
        let is_bad = is_bad_exit(ending) || (resumes && is_unlaunched);
        // A script that was told to leave may exit with 0 after its checkpoint.
        let has_left = attempt.leaves_ms != 0 && ending.cause == EndCause::Exited;
        let is_on_bad_node = attempt.interruption.as_deref().is_some_and(Interruption::is_fault_of_node);
        if is_on_bad_node && (is_bad || has_left) {
            return Ending { cause: EndCause::NodeFail, requeue: job.may_requeue(), ..ending };
        }
        if !is_bad {
            let is_of_node = matches!(ending.cause, EndCause::NodeFail | EndCause::LaunchFailed);
            if attempt.interruption.is_some() && !is_of_node {
                self.forget_interruption(sluid);
            }
            return ending;
        }
        if resumes && attempt.interruption.is_none() {
            self.interrupt(sluid, self.bad_exit(attempt, ending.wait_status));
        }
        let is_provisional = attempt.nodes.len() > 1 || job.is_het() || job.recovers();
        Ending { is_provisional, requeue: ending.requeue || (resumes && job.has_restarts_left()), ..ending }
    }

    /// Whether the script has ended through `scancel --signal` with TERM or KILL. A hang or the fault of a node still restarts it.
    fn was_stopped(&self, attempt: &Attempt, ending: Ending) -> bool {
        let since_signal_ms = self.now_ms().saturating_sub(attempt.stop_signal_ms);
        let is_own_end = ending.cause == EndCause::Exited && attempt.interruption.is_none();
        is_own_end && attempt.stop_signal_ms != 0 && since_signal_ms <= STOP_MS_MAX
    }

    fn bad_exit(&self, attempt: &Attempt, wait_status: u32) -> Interruption {
        let node = first_failed_node(attempt).and_then(|index| self.nodes.get(index));
        let exit = muster_dialect::exit_code::ExitCode::from_wait_status(wait_status.cast_signed());
        Interruption {
            kind: FaultKind::Exit.into(),
            node: node.map(|node| node.name().to_owned()).unwrap_or_default(),
            detail: exit.to_string(),
            began_ms: self.now_ms(),
            ..Interruption::default()
        }
    }

    /// A node has reported that a step of srun failed there.
    pub(crate) fn note_failed_step(&mut self, sluid: u64, step_id: u32, node: u32, wait_status: u32) {
        let Some((job, attempt)) = self.placed(sluid) else { return };
        let is_wanted = job.spec().auto_resume || self.suspects_nodes();
        let is_first = attempt.first_failure.is_none_or(|first| first.step_id != step_id);
        if wait_status == 0 || !is_wanted || !is_first || is_ending(attempt) || !StepId(step_id).is_normal() {
            return;
        }
        let was_ended = job.step(step_id).is_some_and(|step| step.progress.cause() != EndCause::None);
        if was_ended && ENDED_BY_SRUN.contains(&wait_status) {
            return;
        }
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.first_failure = Some(FirstFailure { step_id, node });
            }
        });
    }

    /// This node has a fault, and has not released the attempt. If that has had a bad exit, the node is the cause.
    pub(crate) fn overrule_bad_exit(&mut self, sluid: u64, index: u32) {
        let Some((job, attempt)) = self.placed(sluid) else { return };
        if !attempt.is_provisional || has_returned(attempt, index) {
            return;
        }
        if !job.recovers() && !self.was_at_work(job, attempt, index) {
            return;
        }
        let requeue = self.jobs.components(job).all(|component| component.may_requeue());
        let components = job.components();
        self.blame_node(sluid, index);
        self.name_failed_node(sluid);
        for component in components {
            let was_provisional = self.jobs.get(component).is_some_and(|job| job.has_provisional_end());
            // A component that its nodes have released has its history already.
            if was_provisional && self.placed(component).is_none() && requeue {
                self.edit_attempt(component, |attempt| attempt.is_provisional = false);
            } else if was_provisional {
                self.end_as_node_failure(component);
            }
            if requeue {
                self.requeue_finished(component);
            }
            self.settle_bad_exit(component);
        }
    }

    /// Whether the node had failed before the script did. A node that fails while it cleans up does not bring a job back.
    fn was_at_work(&self, job: &Job, attempt: &Attempt, index: u32) -> bool {
        let is_in_step = job.steps().on_node(index).any(|(_, step)| StepId(step.id()).is_normal());
        let fault = self.fault_under(job.sluid(), index);
        is_in_step || fault.is_some_and(|fault| fault.kind() == FaultKind::Silence && fault.at_ms <= attempt.end_ms)
    }

    fn end_as_node_failure(&mut self, sluid: u64) {
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.set_cause(EndCause::NodeFail);
            }
            if !row.requeue_pending {
                row.state = JobState::NodeFail.code();
                row.reason = u32::from(Reason::NodeDown.code());
            }
        });
    }

    /// Sets `FailedNode` of an attempt that a node has interrupted.
    pub(crate) fn name_failed_node(&mut self, sluid: u64) {
        let interruption = self.jobs.get(sluid).and_then(|job| job.newest_attempt()?.interruption.as_deref());
        let Some(name) = interruption.filter(|it| it.is_fault_of_node()).map(|it| it.node.clone()) else { return };
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.failed_node = name;
            }
        });
    }

    /// The state by which commands treat a job. It is the one that listings show.
    pub(crate) fn state_for_commands(&self, job: &Job) -> JobState {
        if job.may_come_back() { JobState::Running } else { job.state() }
    }

    /// Ends a job that may come back as CANCELLED. Its processes are being ended already.
    pub(crate) fn cancel_provisional(&mut self, sluid: u64, by_uid: u32) {
        for component in self.jobs.get(sluid).map(|job| job.components()).unwrap_or_default() {
            if self.jobs.get(component).is_some_and(|job| job.may_come_back() && job.live_attempt().is_some()) {
                self.edit_attempt(component, |attempt| attempt.set_cause(EndCause::Cancelled));
                self.edit_job(component, |row| {
                    row.state = JobState::Cancelled.code();
                    row.reason = u32::from(Reason::None.code());
                    row.cancelled_by = by_uid;
                    row.cancelled_by_set = true;
                });
            }
            self.settle_bad_exit(component);
        }
    }

    /// All nodes of this record have released it. A node of another component can still bring the whole job back.
    pub(crate) fn settle_released_exit(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.is_het()) else {
            return self.settle_bad_exit(sluid);
        };
        if job.may_come_back() && self.jobs.components(job).any(|it| it.may_come_back() && it.live_attempt().is_some())
        {
            return;
        }
        for component in job.components() {
            if self.placed(component).is_none() {
                self.settle_bad_exit(component);
            }
        }
    }

    /// Makes a provisional end final, and only now counts it and sends its mail.
    pub(crate) fn settle_bad_exit(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.has_provisional_end()) else { return };
        let Some(attempt) = job.newest_attempt() else { return };
        let ending = Ending {
            wait_status: attempt.wait_status,
            requeue: job.row.requeue_pending,
            ..Ending::of(attempt.cause())
        };
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.is_provisional = false;
            }
        });
        self.announce_end(sluid, ending);
    }
}

/// The only node of the attempt, or the one whose tasks failed first.
pub(super) fn first_failed_node(attempt: &Attempt) -> Option<u32> {
    match &attempt.nodes[..] {
        [only] => Some(only.node),
        _ => attempt.first_failure.map(|first| first.node),
    }
}

/// `srun --auto-resume=1 train; echo END` exits with 0, although the step that has asked for a restart has failed.
fn with_failure_of_last_step(job: &Job, attempt: &Attempt, ending: Ending) -> Ending {
    let Some(step) = attempt.first_failure.and_then(|first| job.step(first.step_id)) else { return ending };
    let has_asked = step.record().spec.is_some_and(|spec| spec.auto_resume);
    let is_last = step.id() + 1 == job.steps().next_number();
    // A script may end a server of its own with SIGINT, SIGTERM or scancel.
    let was_stopped = step.progress.cause() == EndCause::Cancelled || matches!(step.progress.wait_status, 2 | 15);
    if has_asked && is_last && !was_stopped && ending.cause == EndCause::Exited && ending.wait_status == 0 {
        return Ending { wait_status: step.progress.wait_status, ..ending };
    }
    ending
}

fn is_bad_exit(ending: Ending) -> bool {
    match ending.cause {
        // A requeue has a status only if `RequeueExit` has asked for it.
        EndCause::Exited | EndCause::Requeued => ending.wait_status != 0,
        EndCause::OutOfMemory => true,
        EndCause::None
        | EndCause::Cancelled
        | EndCause::Timeout
        | EndCause::NodeFail
        | EndCause::LaunchFailed
        | EndCause::Preempted
        | EndCause::Deadline => false,
    }
}
