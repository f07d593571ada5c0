//! `RequeueJob`: `scontrol requeue` and `requeuehold`.

use muster_dialect::errno;
use muster_dialect::state::JobState;
use muster_proto::durable::{EndCause, HoldKind, Origin, RequeueJob, Suspension, command::Body};

use super::hold::hold_as;
use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, done, is_admin};
use crate::cluster::commands::job::cancel::check_owner;
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn requeue_job(&mut self, origin: &Origin, command: &RequeueJob) -> CommandResult {
        self.requeue_some(origin, command, 0)
    }

    /// Requeues as many records as the budget allows, after the record `after`.
    pub(crate) fn requeue_some(&mut self, origin: &Origin, command: &RequeueJob, after: u64) -> CommandResult {
        let (targets, rest) = self.update_targets(origin, command.target.as_ref(), after, Budget::default())?;
        for sluid in targets {
            let job = self.jobs.get(sluid).cloned().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
            check_owner(origin, &job)?;
            if job.kind() != muster_proto::durable::JobKind::Batch {
                return Err(errno::ESLURM_BATCH_ONLY.into());
            }
            // As in Slurm, `--no-requeue` applies to administrators too, in every state.
            // They can set `Requeue=1` first.
            if !job.spec().requeue.unwrap_or(false) {
                return Err(errno::ESLURM_DISABLED.into());
            }
            match job.state() {
                JobState::Pending => return Err(errno::ESLURM_JOB_PENDING.into()),
                JobState::Running | JobState::Suspended => {}
                _ => return Err(errno::ESLURM_NOT_SUPPORTED.into()),
            }
            // scontrol(1): a suspended job is held. So its user cannot undo what an operator did.
            let was_stopped = job.live_attempt().is_some_and(|it| it.suspension() == Suspension::Operator);
            let hold = command.hold || command.special_exit || was_stopped;
            let ending = Ending { requeue: true, hold, by_uid: Some(origin.uid), ..Ending::of(EndCause::Requeued) };
            self.end_work(sluid, ending);
            if hold {
                let kind = if is_admin(origin) || was_stopped { HoldKind::Admin } else { HoldKind::User };
                self.edit_job(sluid, |row| {
                    hold_as(row, kind);
                    let how = if command.special_exit { "special exit" } else { "held" };
                    row.reason_detail = format!("job requeued in {how} state");
                });
            }
        }
        if let Some(from) = rest {
            self.store_work(origin, Body::RequeueJob(command.clone()), from)?;
        }
        Ok(done())
    }
}
