//! `UpdateStep`: `scontrol update StepId=… TimeLimit=…`. Users may raise the limit, because that of the job still holds.

use muster_dialect::errno;
use muster_dialect::step::StepId;
use muster_proto::durable::{Origin, UpdateStep};

use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn update_step(&mut self, origin: &Origin, command: &UpdateStep) -> CommandResult {
        let job = self.jobs.get(command.sluid).ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        self.check_control(origin, job)?;
        if !StepId(command.step_id).is_normal() || job.step(command.step_id).is_none_or(|step| step.has_ended()) {
            return Err(errno::ESLURM_INVALID_JOB_ID.into());
        }
        if command.time_limit_s == 0 {
            return Err(errno::ESLURM_INVALID_TIME_LIMIT.into());
        }
        self.edit_step(command.sluid, command.step_id, |step, _| step.time_limit_s = Some(command.time_limit_s));
        Ok(done())
    }
}
