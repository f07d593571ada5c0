//! `muster clock correct`: sets cluster time back to the clocks of a majority of the controllers.

use muster_dialect::errno;
use muster_proto::durable::{SetTimeBack, command};

use super::call::{ApiResult, Call, done};
use super::change::answer_of;
use crate::request::Refusal;

impl Call<'_> {
    /// A repeated request finds nothing to correct.
    pub(super) async fn correct_time(&self) -> ApiResult {
        self.require_admin_host()?;
        self.require_leader()?;
        let (proposer, local) = (&self.member.proposer, &self.member.local);
        local.replica.read_index().await?;
        proposer.observe(local);
        if proposer.time_ahead_s() == 0 {
            return Ok(done("cluster time is not ahead of the leader's clock".to_owned(), 0, 0));
        }
        let to_ms = proposer.time_of_majority_ms(local).await;
        let to_ms = to_ms.ok_or_else(|| Refusal::with(errno::SLURM_ERROR, "no majority of the controllers answers"))?;
        let command = command::Body::SetTimeBack(SetTimeBack { to_ms, by_ms: 0 });
        let answer = answer_of(proposer.propose_as_leader(command).await.map_err(Refusal::from)?)?;
        proposer.observe(local);
        Ok(done(format!("cluster time was set back by {} s", (answer.version + 500) / 1_000), 1, answer.version))
    }
}
