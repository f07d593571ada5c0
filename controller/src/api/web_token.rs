//! `scontrol token` and `muster web`. Any controller makes one, and nothing is stored.

use muster_dialect::conf::Config;
use muster_dialect::errno;
use muster_proto::wire::CreateWebToken;

use super::call::{ApiResult, Call, done};
use crate::auth::Login;
use crate::context::web_addresses;
use crate::request::Refusal;

/// As in Slurm.
const DEFAULT_LIFESPAN_S: u32 = 1_800;
/// A login to the web page lasts a working day.
const DEFAULT_LOGIN_S: u32 = 12 * 3_600;
const NO_PORT: &str = "the web UI has no port: add muster_rest_port=PORT to SlurmctldParameters, reconfigure, \
                       and restart the controllers if that port is new";

impl Call<'_> {
    pub(super) async fn create_web_token(&self, request: CreateWebToken) -> ApiResult {
        let (users, tokens) = (&self.controller.users, self.controller.auth.web_tokens.rules());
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
            0 if request.for_login => DEFAULT_LOGIN_S.min(most_s),
            0 => DEFAULT_LIFESPAN_S.min(most_s),
            asked_s if asked_s > most_s => return Err(Refusal::slurm(errno::ESLURM_INVALID_TIME_LIMIT)),
            asked_s => asked_s,
        };
        let now_s = (self.controller.platform.wall_ms)() / 1_000;
        let token = if request.for_login {
            let (url, login) =
                (self.page_url()?, Login { user: user.name.clone(), end_s: now_s + u64::from(lifespan_s) });
            tokens.login_code(&login, now_s).map(|code| format!("{url}/#login={code}"))
        } else if self.caller.admin {
            tokens.create_as_admin(&user.name, now_s, lifespan_s)
        } else {
            tokens.create(&user.name, now_s, lifespan_s)
        };
        let token = token.ok_or_else(|| Refusal::slurm(errno::ESLURM_PLUGIN_NOT_LOADED))?;
        tracing::info!(user = user.name, by_uid = self.caller.uid, lifespan_s, "a token was created");
        Ok(done(token, 1, 0))
    }

    fn page_url(&self) -> Result<String, Refusal> {
        let has_own_key = self.controller.auth.web_tokens.own_key.is_some();
        // The port stays open until a restart, but the keys are dropped as soon as the configuration lacks it.
        let lacks_address = |config: &Config| config.rest_port(has_own_key).is_none() && config.rest_socket().is_none();
        if self.controller.with_config(lacks_address) {
            return Err(Refusal::with(errno::SLURM_ERROR, NO_PORT));
        }
        let own = web_addresses(self.controller).into_iter().find(|it| it.name == self.controller.name());
        own.map(|it| it.url).ok_or_else(|| Refusal::with(errno::SLURM_ERROR, NO_PORT))
    }
}
