//! Requests of `scancel`. The leader checks their conditions before it proposes them
//! (docs/internals/clients.md#conditions-of-a-change).

use muster_dialect::errno;
use muster_model::cluster::conditions_of;
use muster_proto::durable::{CancelJobs, command::Body};

use super::call::{ApiResult, Call};
use crate::request::Refusal;

impl Call<'_> {
    pub(super) async fn cancel_jobs(&self, request: CancelJobs) -> ApiResult {
        let conditions = conditions_of(&request).map_err(|why| invalid(format!("a condition is wrong: {why}")))?;
        // An empty condition, as of `-w ""`, must not mean all jobs.
        if conditions.are_absent() && request.targets.is_empty() {
            return Err(invalid("name a job, or give a condition that is not empty"));
        }
        self.change(Body::CancelJobs(request)).await
    }
}

fn invalid(why: impl Into<String>) -> Refusal {
    Refusal::with(errno::ESLURM_SIGNAL_JOBS_INVALID, why)
}
