//! `RequeueJob`: `scontrol requeue` and `requeuehold`. Also `RequeueExit` and `RequeueExitHold` of slurm.conf.

use muster_dialect::errno;
use muster_dialect::state::JobState;
use muster_proto::durable::dependency_term::Kind;
use muster_proto::durable::{EndCause, HoldKind, JobKind, Origin, RefusalCode, RequeueJob, Suspension, command::Body};

use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::lifecycle::hold::hold_as;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::array;

impl Cluster {
    pub(crate) fn requeue_job(&mut self, origin: &Origin, command: &RequeueJob) -> CommandResult {
        self.requeue_some(origin, command, 0)
    }

    /// Requeues as many records as the budget allows, after the record `after`. Tasks of an array that cannot be requeued
    /// are left alone, and the first of them gives the error.
    pub(crate) fn requeue_some(&mut self, origin: &Origin, command: &RequeueJob, after: u64) -> CommandResult {
        let target = command.target.as_ref().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        let found = self.some_of_target(target, after, &mut Budget::default())?;
        if self.single_component(target).is_some() {
            return Err(errno::ESLURM_NOT_WHOLE_HET_JOB.into());
        }
        if found.records.is_empty() && found.rest.is_none() {
            return Err(errno::ESLURM_ALREADY_DONE.into());
        }
        let mut result = Ok(());
        for (sluid, some_tasks) in found.records {
            let Some(job) = self.jobs.get(sluid).filter(|job| job.row.het_offset == 0).cloned() else { continue };
            self.jobs.components(&job).try_for_each(|component| self.check_control(origin, component))?;
            let is_part = !some_tasks.is_empty() && job.state().is_finished();
            if is_part && !command.incomplete {
                let refusal = Refusal::coded(errno::ESLURM_NOT_SUPPORTED, RefusalCode::PartOfCancelledArray, [""; 0]);
                result = result.and(Err(refusal));
            } else if !command.incomplete || matches!(job.state(), JobState::Running | JobState::Suspended) {
                result = result.and(self.requeue_one(origin, command, &job));
            }
        }
        if let Some(from) = found.rest {
            self.store_work(origin, Body::RequeueJob(command.clone()), from)?;
        }
        result.map(|()| done())
    }

    fn requeue_one(&mut self, origin: &Origin, command: &RequeueJob, job: &Job) -> Result<(), Refusal> {
        self.jobs.components(job).try_for_each(|component| self.check_requeue(component))?;
        // scontrol(1): a suspended job is held. So its user cannot undo what an operator did.
        let was_stopped = job.live_attempt().is_some_and(|it| it.suspension() == Suspension::Operator);
        let kind = if is_admin(origin) || was_stopped { HoldKind::Admin } else { HoldKind::User };
        let hold = (command.hold || command.special_exit || was_stopped).then_some(kind);
        for component in job.components() {
            self.forfeit_priority(component);
        }
        self.put_back(job, Ending::of(EndCause::Requeued), hold, command.special_exit);
        Ok(())
    }

    fn check_requeue(&self, job: &Job) -> Result<(), Refusal> {
        let script_is_gone = || Refusal::coded(errno::ESLURM_JOB_SCRIPT_MISSING, RefusalCode::ScriptNotKept, [""; 0]);
        match job.state() {
            _ if job.kind() != JobKind::Batch => Err(errno::ESLURM_BATCH_ONLY.into()),
            // As in Slurm, `--no-requeue` applies to administrators too, in every state. They can set `Requeue=1` first.
            _ if !job.may_requeue() => Err(errno::ESLURM_DISABLED.into()),
            JobState::Pending => Err(errno::ESLURM_JOB_PENDING.into()),
            JobState::Running | JobState::Suspended => Ok(()),
            // A job that ended while it waited may have dropped its script.
            _ if job.spec().script.is_none() => Err(script_is_gone()),
            _ if job.row.buffer.is_some() && job.shown_attempt().is_none() => Err(script_is_gone()),
            _ => {
                // A job that never ran still has its dependencies.
                self.check_results_known(job)?;
                self.check_dependency_room(job.spec())?;
                self.check_circle(job, None, job.spec())?;
                let jobs =
                    if job.is_array() { array::count(&job.row.pending_tasks) } else { job.row.het_size.max(1).into() };
                self.check_account_limits(job.spec(), jobs, &[])
            }
        }
    }

    /// A purged job would count as a success, although its failure may have cancelled this one.
    fn check_results_known(&self, job: &Job) -> Result<(), Refusal> {
        for term in job.spec().dependency.iter().flat_map(|dependency| &dependency.terms) {
            let needs_result = matches!(term.kind(), Kind::AfterOk | Kind::AfterNotOk | Kind::AfterCorr);
            if needs_result && self.jobs.get(term.sluid).is_none() {
                return Err(errno::ESLURM_DEPENDENCY.into());
            }
        }
        Ok(())
    }

    /// The script has ended. Requeues the job if the site wants that for this exit code, and returns whether it did.
    pub(crate) fn requeue_by_exit(&mut self, job: &Job, wait_status: u32, at_ms: Option<u64>) -> bool {
        let Some(config) = self.config().filter(|_| wait_status & 0x7f == 0) else { return false };
        let has = |list: &[String]| list.iter().any(|range| has_code(range, wait_status >> 8 & 0xff));
        let (again, held) = (has(&config.conf.requeue_exit), has(&config.conf.requeue_exit_hold));
        let requeues = (again || held) && self.jobs.components(job).all(|it| it.may_requeue());
        if requeues {
            let ending = Ending { wait_status, at_ms, ..Ending::of(EndCause::Requeued) };
            self.put_back(job, ending, (!again).then_some(HoldKind::User), !again);
        }
        requeues
    }

    /// Requeues all components, whether they run or have ended.
    fn put_back(&mut self, job: &Job, ending: Ending, hold: Option<HoldKind>, special_exit: bool) {
        for sluid in job.components() {
            self.end_work(sluid, Ending { requeue: true, ..ending });
            self.requeue_finished(sluid);
            self.edit_job(sluid, |row| {
                row.special_exit = special_exit;
                let Some(kind) = hold else { return };
                hold_as(row, if row.hold() == HoldKind::Admin { HoldKind::Admin } else { kind });
                let how = if special_exit { "special exit" } else { "held" };
                row.reason_detail = format!("job requeued in {how} state");
            });
        }
    }
}

/// `range`: `18` or `1-9`.
fn has_code(range: &str, code: u32) -> bool {
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    first.parse().is_ok_and(|first: u32| first <= code) && last.parse().is_ok_and(|last: u32| code <= last)
}
