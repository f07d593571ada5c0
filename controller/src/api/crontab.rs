//! Requests of `scrontab`.

use muster_dialect::conf::parameters::SCRON_ENABLE;
use muster_dialect::cron::ENTRIES_MAX;
use muster_dialect::errno;
use muster_model::cluster::Cluster;
use muster_proto::durable::{CronJob, PutCrontab, command};
use muster_proto::wire::Script;

use super::call::{ApiResult, Call, done};
use crate::filters::with_message;
use crate::request::Refusal;
use crate::services::next_cron_ms;
use crate::services::script::shortened;
use crate::services::users::User;

impl Call<'_> {
    pub(super) async fn put_crontab(&self, mut request: PutCrontab) -> ApiResult {
        self.require_leader()?;
        if !self.caller.may_act_for(request.user) {
            return Err(Refusal::denied());
        }
        if !request.text.is_empty() && !self.member.local.read(takes_crontabs) {
            let why = "scrontab is disabled on this cluster: slurm.conf lacks ScronParameters=enable";
            return Err(Refusal::with(errno::ESLURM_NOT_SUPPORTED, why));
        }
        if request.jobs.len() > ENTRIES_MAX {
            return Err(Refusal::slurm(errno::ESLURM_PATHNAME_TOO_LONG));
        }
        if let Some(first) = self.first_answer().await? {
            return Ok(done(first.message, first.count, first.version));
        }
        // The crontab of a user who no longer exists can still be removed.
        let user = self.controller.users.by_uid(request.user).await?;
        for (number, job) in request.jobs.iter_mut().enumerate() {
            let user = user.as_ref().ok_or_else(|| Refusal::slurm(errno::ESLURM_USER_ID_MISSING))?;
            self.complete_cron_job(job, user, number).await?;
        }
        let lines = request.jobs.iter().filter_map(|it| Some(it.job.as_ref()?.filtered.as_ref()?.message.as_str()));
        let message = shortened(lines.collect());
        let answer = self
            .propose(command::Body::PutCrontab(request))
            .await
            .map_err(|refusal| with_message(refusal, &message))?;
        Ok(done(message, answer.count, answer.version))
    }

    /// A crontab is as private as a script.
    pub(super) fn crontab(&self, user: u32) -> Result<Script, Refusal> {
        if user != self.caller.uid {
            self.caller.require_admin()?;
            self.caller.require_private(self.controller.name())?;
        }
        let text = self.member.local.read(|cluster| cluster.crontabs.get(user).map(|row| row.text.clone()));
        Ok(Script { text: text.unwrap_or_default().into(), ..Script::default() })
    }

    async fn complete_cron_job(&self, job: &mut CronJob, user: &User, number: usize) -> Result<(), Refusal> {
        let (entry, asked) = (job.entry.get_or_insert_default(), job.job.take().unwrap_or_default());
        let mut admitted = self.admit(asked, user, number).await?;
        admitted.spec.get_or_insert_default().timing.begin_ms = next_cron_ms(&entry.schedule, self.member.now_ms())
            .ok_or_else(|| {
                let line = u64::from(entry.last_line) + 1;
                Refusal::with(errno::ESLURM_INVALID_TIME_VALUE, format!("the time of line {line} never comes"))
            })?;
        job.job = Some(self.store(admitted).await?);
        Ok(())
    }
}

/// Only a change needs this. Installed crontabs go on, and can be removed.
fn takes_crontabs(cluster: &Cluster) -> bool {
    !cluster.has_slurms_defaults() || cluster.config().is_some_and(|it| it.conf.has_word(&SCRON_ENABLE))
}
