//! The user and group of a new job, from the leader's name service. What the client says about them is not trusted.

use muster_dialect::errno;
use muster_proto::durable::JobSpec;

use super::call::Call;
use crate::request::Refusal;
use crate::services::users::{GroupRules, User};

impl Call<'_> {
    /// The user of the job: the caller, or the one that an administrator names with `--uid`.
    pub(super) async fn user_of(&self, spec: &JobSpec) -> Result<User, Refusal> {
        let uid = if spec.identity.uid == 0 { self.caller.uid } else { spec.identity.uid };
        if !self.caller.may_act_for(uid) {
            return Err(Refusal::slurm(errno::ESLURM_USER_ID_MISSING));
        }
        let user = self.controller.auth.user_by_uid(self.caller, uid).await;
        if uid == self.caller.uid {
            let unknown_user = &self.controller.health.troubles.unknown_user;
            match &user {
                Ok(Some(_)) => unknown_user.record_success(uid),
                Ok(None) => unknown_user.record_failure(uid, "the name service has no such user"),
                Err(why) => unknown_user.record_failure(uid, &why.to_string()),
            }
        }
        user?.ok_or_else(|| Refusal::slurm(errno::ESLURM_USER_ID_MISSING))
    }

    /// The group of the job: that of the caller's process, or the one that `--gid` names.
    fn group_of(&self, spec: &JobSpec, user: &User) -> Result<u32, Refusal> {
        if user.uid == self.caller.uid && (spec.identity.gid == 0 || spec.identity.gid == self.caller.gid) {
            return Ok(self.caller.gid);
        }
        let allowed = self.caller.admin || user.is_in(spec.identity.gid);
        match spec.identity.gid {
            0 => Ok(user.gid),
            gid if allowed => Ok(gid),
            _ => Err(Refusal::slurm(errno::ESLURM_GROUP_ID_MISSING)),
        }
    }

    /// Writes user and groups into `spec`. They also count for the further `components` of the job.
    pub(super) async fn set_user(
        &self,
        spec: &mut JobSpec,
        components: &[JobSpec],
        user: &User,
    ) -> Result<(), Refusal> {
        let gid = self.group_of(spec, user)?;
        let rules = self.member.local.read(|cluster| GroupRules::of(cluster, components.iter().chain([&*spec])));
        spec.identity = rules.identity(&*self.controller.users, user, gid).await?;
        Ok(())
    }
}
