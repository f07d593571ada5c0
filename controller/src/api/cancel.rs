//! Requests of `scancel`. The leader checks their conditions, so that this needs no feature level (ADR 77).

use muster_dialect::errno;
use muster_model::cluster::{CancelPlan, Feature, TARGETS_MAX, conditions_of};
use muster_proto::durable::{CancelJobs, command::Body};

use super::call::{ApiResult, Call, done};
use crate::request::Refusal;

impl Call<'_> {
    pub(super) async fn cancel_jobs(&self, mut request: CancelJobs) -> ApiResult {
        let conditions = conditions_of(&request).map_err(|why| invalid(format!("a condition is wrong: {why}")))?;
        // An empty condition, as of `-w ""`, must not mean all jobs.
        if conditions.are_absent() && request.targets.is_empty() {
            return Err(invalid("name a job, or give a condition that is not empty"));
        }
        // Before its level, `--hurry` has no effect.
        if request.hurry {
            self.require_leader()?;
            self.read_index().await?;
            request.hurry = self.has(Feature::BurstBuffers);
        }
        if conditions.are_absent() || self.has(Feature::ExactCancel) {
            return self.change(Body::CancelJobs(request)).await;
        }
        match self.plan_cancel(request).await? {
            CancelPlan::Propose(command) => self.change(Body::CancelJobs(*command)).await,
            CancelPlan::NothingMatches => Ok(done(String::new(), 0, 0)),
            CancelPlan::TooManyJobs => Err(invalid(format!(
                "until \"muster upgrade finish\", these conditions can select at most {TARGETS_MAX} jobs: cancel them by their ids"
            ))),
        }
    }

    async fn plan_cancel(&self, request: CancelJobs) -> Result<CancelPlan, Refusal> {
        self.require_leader()?;
        if request.targets.len() > TARGETS_MAX {
            return Ok(CancelPlan::TooManyJobs);
        }
        let mut origin = self.caller.origin(&self.caller_name().await);
        self.read_index().await?;
        Ok(self.member.local.read(|cluster| {
            origin.admin = cluster.may_cancel_all(&origin);
            cluster.plan_cancel(&origin, request)
        }))
    }
}

fn invalid(why: impl Into<String>) -> Refusal {
    Refusal::with(errno::ESLURM_SIGNAL_JOBS_INVALID, why)
}
