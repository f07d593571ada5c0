//! `muster token`: makes and lists join tokens.

use muster_channel::tls::Role;
use muster_dialect::errno;
use muster_proto::durable::{CreateJoinToken, command};
use muster_proto::wire::{JoinTokenList, reply};

use super::call::{ApiResult, Call};
use crate::request::Refusal;

impl Call<'_> {
    /// For munge, root of every node is an administrator. A token gives certificates, so its maker must also show that
    /// of a controller.
    pub(super) async fn create_join_token(&self, request: CreateJoinToken) -> ApiResult {
        self.caller.require_admin()?;
        let has_authority = self.controller.settings.home.is_some();
        self.check_can_sign(has_authority)?;
        if has_authority && self.caller.certificate.as_ref().is_none_or(|(shown, _)| shown.role != Role::Replica) {
            let why = "tokens are made on the host of a controller, by root or SlurmUser";
            return Err(Refusal::with(errno::ESLURM_ACCESS_DENIED, why));
        }
        self.change(command::Body::CreateJoinToken(request)).await
    }

    pub(super) async fn list_join_tokens(&self) -> ApiResult {
        self.caller.require_admin()?;
        self.read_index().await?;
        let tokens = self.member.local.read(|cluster| cluster.join_tokens.iter().cloned().collect());
        Ok(reply::Body::JoinTokens(JoinTokenList { tokens, now_ms: self.member.now_ms() }))
    }
}
