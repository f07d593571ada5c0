//! Requests of `scrontab`.

use muster_dialect::cron::ENTRIES_MAX;
use muster_dialect::errno;
use muster_proto::durable::{CronJob, PutCrontab, command};
use muster_proto::wire::Script;

use super::call::{ApiResult, Call};
use crate::request::Refusal;
use crate::services::next_cron_ms;
use crate::services::users::User;

impl Call<'_> {
    pub(super) async fn put_crontab(&self, mut request: PutCrontab) -> ApiResult {
        self.require_leader()?;
        if !self.caller.may_act_for(request.user) {
            return Err(Refusal::denied());
        }
        if request.jobs.len() > ENTRIES_MAX {
            return Err(Refusal::slurm(errno::ESLURM_PATHNAME_TOO_LONG));
        }
        // The crontab of a user who no longer exists can still be removed.
        let user = self.controller.users.by_uid(request.user).await?;
        for job in &mut request.jobs {
            let user = user.as_ref().ok_or_else(|| Refusal::slurm(errno::ESLURM_USER_ID_MISSING))?;
            self.complete_cron_job(job, user).await?;
        }
        self.change(command::Body::PutCrontab(request)).await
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

    async fn complete_cron_job(&self, job: &mut CronJob, user: &User) -> Result<(), Refusal> {
        let (entry, asked) = (job.entry.get_or_insert_default(), job.job.take().unwrap_or_default());
        let mut admitted = self.admit(asked, user).await?;
        admitted.spec.timing.begin_ms = next_cron_ms(&entry.schedule, self.member.now_ms()).ok_or_else(|| {
            let line = u64::from(entry.last_line) + 1;
            Refusal::with(errno::ESLURM_INVALID_TIME_VALUE, format!("the time of line {line} never comes"))
        })?;
        job.job = Some(self.store(admitted).await?);
        Ok(())
    }
}
