//! `SuspendJob`: `scontrol suspend` and `resume`.

use muster_dialect::errno::{self, SlurmError};
use muster_dialect::state::JobState;
use muster_proto::durable::{Origin, SuspendJob, Suspension, command::Body};

use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, done, is_admin};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn suspend_job(&mut self, origin: &Origin, command: &SuspendJob) -> CommandResult {
        self.suspend_some(origin, command, 0)
    }

    /// Changes as many records as the budget allows, after the record `after`. Tasks of an array that are in another state
    /// are left alone, and the first of them gives the error.
    pub(crate) fn suspend_some(&mut self, origin: &Origin, command: &SuspendJob, after: u64) -> CommandResult {
        let target = command.target.as_ref().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        let found = self.some_of_target(target, after, &mut Budget::default())?;
        if !is_admin(origin) && !self.coordinates_all(origin, found.records.iter().map(|(sluid, _)| *sluid)) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        if self.single_component(target).is_some() {
            return Err(errno::ESLURM_NOT_WHOLE_HET_JOB.into());
        }
        if after == 0 && found.records.is_empty() && found.rest.is_none() {
            return Err(errno::ESLURM_INVALID_JOB_ID.into());
        }
        if let Some(from) = found.rest {
            self.store_work(origin, Body::SuspendJob(command.clone()), from)?;
        }
        let (mut left, mut error) = (Vec::new(), None);
        for (sluid, _) in found.records {
            match self.check_suspension(sluid, command.resume) {
                Ok(()) if command.resume => {
                    // If other jobs have taken its cores meanwhile, it resumes after them.
                    self.edit_suspension(sluid, Suspension::Turn);
                    left.extend(self.give_turn(sluid, 0));
                }
                Ok(()) => left.extend(self.suspend(sluid, Suspension::Operator)),
                Err(refused) => error = error.or(Some(refused)),
            }
        }
        self.resume_on(left);
        error.map_or_else(|| Ok(done()), |error| Err(error.into()))
    }

    fn coordinates_all(&self, origin: &Origin, sluids: impl Iterator<Item = u64>) -> bool {
        let mut accounts = sluids.filter_map(|sluid| self.jobs.get(sluid)).map(|job| &job.spec().policy.account);
        self.accounting.is_any_coordinator(&origin.user_name)
            && accounts.all(|account| self.accounting.is_coordinator(&origin.user_name, account))
    }

    /// The refusals are Slurm's.
    fn check_suspension(&self, sluid: u64, resume: bool) -> Result<(), SlurmError> {
        let job = self.jobs.get(sluid).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        match job.state() {
            JobState::Pending => Err(errno::ESLURM_JOB_PENDING),
            JobState::Running if resume => Err(errno::ESLURM_JOB_NOT_SUSPENDED),
            JobState::Running if job.spec().awaits_release => Err(errno::ESLURM_NOT_SUPPORTED),
            JobState::Running if job.running_attempt().is_none() => Err(errno::ESLURM_PROLOG_RUNNING),
            JobState::Running | JobState::Suspended => Ok(()),
            _ => Err(errno::ESLURM_ALREADY_DONE),
        }
    }
}
