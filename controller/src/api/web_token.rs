//! `scontrol token`. Any controller makes one, and nothing is stored.

use muster_dialect::errno;
use muster_proto::wire::CreateWebToken;

use super::call::{ApiResult, Call, done};
use crate::request::Refusal;

/// As in Slurm.
const DEFAULT_LIFESPAN_S: u32 = 1_800;

impl Call<'_> {
    pub(super) async fn create_web_token(&self, request: CreateWebToken) -> ApiResult {
        let (users, tokens) = (&self.controller.users, &self.controller.auth.web_tokens);
        // Otherwise a stolen token could be renewed for ever.
        if self.caller.has_web_token {
            return Err(Refusal::denied());
        }
        // A token of root is valid on every host.
        if self.caller.admin {
            self.require_admin_host()?;
        }
        let user = match request.user.as_str() {
            "" => users.by_uid(self.caller.uid).await?,
            name => users.by_name(name).await?,
        };
        let user = user.filter(|user| self.caller.may_act_for(user.uid));
        let user = user.ok_or_else(|| Refusal::slurm(errno::ESLURM_USER_ID_MISSING))?;
        let most_s = if self.caller.admin { u32::MAX } else { tokens.users_lifespan_max_s() };
        let lifespan_s = match request.lifespan_s {
            _ if most_s == 0 => return Err(Refusal::denied()),
            0 => DEFAULT_LIFESPAN_S.min(most_s),
            asked_s if asked_s > most_s => return Err(Refusal::slurm(errno::ESLURM_INVALID_TIME_LIMIT)),
            asked_s => asked_s,
        };
        let token = tokens.create(&user.name, (self.controller.platform.wall_ms)() / 1_000, lifespan_s);
        let token = token.ok_or_else(|| Refusal::slurm(errno::ESLURM_PLUGIN_NOT_LOADED))?;
        tracing::info!(user = user.name, by_uid = self.caller.uid, lifespan_s, "a token was created");
        Ok(done(token, 1, 0))
    }
}
