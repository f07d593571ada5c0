//! Hides data from unauthenticated readers, according to Slurm's settings.

use axum::http::{HeaderMap, StatusCode};

use crate::auth::token_in;
use crate::context::ControllerContext;

/// The status and the text of a refusal.
type Denial = (StatusCode, &'static str);

/// Checks a reader of `/metrics`.
pub(super) async fn check_reader(controller: &ControllerContext, headers: &HeaderMap) -> Result<(), Denial> {
    // `/healthz` and `/readyz` stay: they say nothing about the site, and Kubernetes would restart the controller.
    if has_word(controller, "CommunicationParameters", "disable_http") {
        return Err((
            StatusCode::FORBIDDEN,
            "CommunicationParameters=disable_http is set, so metrics are not shown.\n",
        ));
    }
    if named_readers(controller).is_empty() { Ok(()) } else { check_token(controller, headers).await }
}

/// Checks a reader of the pages that name nodes, users and accounts. As in Slurm, a site has to ask for them.
pub(super) async fn check_reader_of_names(controller: &ControllerContext, headers: &HeaderMap) -> Result<(), Denial> {
    check_reader(controller, headers).await?;
    let why = if text(controller, "MetricsType").is_none_or(|plugin| !plugin.ends_with("openmetrics")) {
        "This page names nodes, users or accounts to every reader. To serve it, set MetricsType=metrics/openmetrics.\n"
    } else if !shows_users(controller) && check_token(controller, headers).await.is_err() {
        "PrivateData is set. To serve this page to every reader, set MetricsParameters=ignore_private_data.\n"
    } else {
        return Ok(());
    };
    Err((StatusCode::FORBIDDEN, why))
}

/// Whether numbers of single users may be shown: not if `PrivateData` is set, unless `MetricsParameters` says to
/// ignore it or all readers need a token.
pub(super) fn shows_users(controller: &ControllerContext) -> bool {
    let config = controller.member().and_then(|member| member.config());
    let private = match &config {
        Some(config) => !config.conf.private_data.is_empty(),
        None => !controller.local_config.private_data.is_empty(),
    };
    !private
        || has_word(controller, "MetricsParameters", "ignore_private_data")
        || !named_readers(controller).is_empty()
}

/// Admits root, SlurmUser and the users of `MetricsAuthUsers`.
async fn check_token(controller: &ControllerContext, headers: &HeaderMap) -> Result<(), Denial> {
    const NO_TOKEN: Denial = (StatusCode::UNAUTHORIZED, "MetricsAuthUsers is set, so metrics need a valid token.\n");
    let auth = &controller.auth;
    let token = token_in(headers, Vec::new()).ok_or(NO_TOKEN)?;
    let rules = controller.with_config(|config| auth.web_tokens.rules_for_metrics(config));
    let (user, _) = auth.user_of(&rules, &token).await.map_err(|_| NO_TOKEN)?;
    let is_named = named_readers(controller).split(',').any(|name| name == user.name);
    if is_named || auth.administrators.is_admin(user.uid) {
        return Ok(());
    }
    Err((StatusCode::FORBIDDEN, "MetricsAuthUsers does not name the user of this token.\n"))
}

fn named_readers(controller: &ControllerContext) -> String {
    text(controller, "MetricsAuthUsers").unwrap_or_default()
}

fn has_word(controller: &ControllerContext, key: &str, wanted: &str) -> bool {
    text(controller, key).is_some_and(|words| words.split(',').any(|word| word.trim().eq_ignore_ascii_case(wanted)))
}

fn text(controller: &ControllerContext, key: &str) -> Option<String> {
    match controller.member().and_then(|member| member.config()) {
        Some(config) => config.conf.setting(key).map(ToString::to_string),
        None => controller.local_config.setting(key).map(ToString::to_string),
    }
}
