//! Who may cancel, requeue and update a job: scontrol(1) and scancel(1), "AUTHORIZATION".

use muster_dialect::errno;
use muster_proto::durable::Origin;

use crate::cluster::command_result::{Refusal, is_admin};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    /// Whether the caller is the job's user, an operator, or a coordinator of its account.
    pub(crate) fn may_control(&self, origin: &Origin, job: &Job) -> bool {
        job.spec().identity.uid == origin.uid
            || is_admin(origin)
            || self.accounting.is_coordinator(&origin.user_name, &job.spec().policy.account)
    }

    /// The same, with Slurm's "Access/permission denied".
    pub(crate) fn check_control(&self, origin: &Origin, job: &Job) -> Result<(), Refusal> {
        if self.may_control(origin, job) { Ok(()) } else { Err(errno::ESLURM_ACCESS_DENIED.into()) }
    }
}
