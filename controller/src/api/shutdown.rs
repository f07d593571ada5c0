//! `scontrol shutdown`.

use muster_dialect::errno;
use muster_proto::wire::Shutdown;

use super::call::{ApiResult, Call, done};
use crate::request::Refusal;

impl Call<'_> {
    pub(super) fn shut_down(&self, request: Shutdown) -> ApiResult {
        if !self.caller.admin {
            return Err(Refusal::slurm(errno::ESLURM_USER_ID_MISSING));
        }
        self.require_admin_host()?;
        if request.now {
            tracing::info!(uid = self.caller.uid, "scontrol shutdown");
            self.controller.shutdown.notify_one();
        } else {
            self.require_leader()?;
        }
        Ok(done(String::new(), 0, 0))
    }
}
