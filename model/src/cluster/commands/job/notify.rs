//! `scontrol notify`: a line for the user of a running job.

use muster_dialect::errno;
use muster_dialect::printable::printable;
use muster_dialect::state::JobState;
use muster_dialect::step::StepId;
use muster_proto::durable::{JobKind, JobNotice, NotifyJob, Origin, PendingSignal};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::cluster::Cluster;

/// The text of `scontrol notify`, bytes. It is stored with the job.
const NOTICE_BYTES_MAX: usize = 1_024;
/// Lines of `scontrol notify` that are kept for salloc. It fetches each at once, unless it waits for a new leader.
const NOTICES_MAX: usize = 8;

impl Cluster {
    /// The line goes to the standard error of the batch script, or of the srun or salloc that holds the job.
    pub(crate) fn notify_job(&mut self, origin: &Origin, command: &NotifyJob) -> CommandResult {
        let target = command.target.as_ref().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        let task = target.array_task.or(target.tasks.first().map(|range| range.first));
        let job = self.jobs.find(target.sluid, target.job_id, task).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        if job.spec().identity.uid != origin.uid {
            require_admin(origin)?;
        }
        match job.state() {
            JobState::Running | JobState::Suspended => {}
            JobState::Pending => return Err(errno::ESLURM_DISABLED.into()),
            _ => return Err(errno::ESLURM_ALREADY_DONE.into()),
        }
        if !(1..=NOTICE_BYTES_MAX).contains(&command.text.len()) {
            let why = format!("the message must have 1 to {NOTICE_BYTES_MAX} bytes");
            return Err(Refusal::new(errno::ESLURM_PATHNAME_TOO_LONG, why));
        }
        self.notify(origin, job.sluid(), printable(&command.text).into_owned())?;
        Ok(done())
    }

    /// Sends a line to the user of a running job.
    pub(crate) fn notify(&mut self, origin: &Origin, sluid: u64, text: String) -> Result<(), Refusal> {
        match self.jobs.get(sluid).ok_or(errno::ESLURM_INVALID_JOB_ID)?.kind() {
            JobKind::Alloc if self.is_external(sluid) => return Err(errno::ESLURM_DISABLED.into()),
            JobKind::Batch => self.notify_step(origin, sluid, StepId::BATCH, text)?,
            JobKind::Run => self.notify_step(origin, sluid, StepId(0), text)?,
            JobKind::Alloc | JobKind::Unspecified => self.notify_allocation(sluid, text),
        }
        Ok(())
    }

    /// The line travels like a signal, but only to one node of the step.
    fn notify_step(&mut self, origin: &Origin, sluid: u64, step_id: StepId, text: String) -> Result<(), Refusal> {
        self.jobs.get(sluid).filter(|job| job.steps_to_signal().contains(&step_id)).ok_or(errno::ESLURM_DISABLED)?;
        self.add_signal(sluid, step_id, PendingSignal { text, by_uid: origin.uid, ..PendingSignal::default() })
    }

    fn notify_allocation(&mut self, sluid: u64, text: String) {
        self.edit_job(sluid, |row| {
            let Some(notices) = row.attempts.last_mut().map(|attempt| &mut attempt.notices) else { return };
            let number = notices.last().map_or(1, |last| last.number.saturating_add(1));
            notices.push(JobNotice { number, text });
            notices.drain(..notices.len().saturating_sub(NOTICES_MAX));
        });
    }
}
