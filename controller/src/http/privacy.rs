//! Hides data from unauthenticated readers, according to Slurm's settings.

use crate::context::ControllerContext;

/// `MetricsAuthUsers` names the users that may read metrics. Plain HTTP has no credential,
/// so every reader is refused then.
pub(super) fn refuses_all(controller: &ControllerContext) -> Option<String> {
    if let Some(why) = refuses_http(controller) {
        return Some(why);
    }
    let asked = text(controller, "MetricsAuthUsers").is_some_and(|users| !users.is_empty());
    asked.then(|| {
        "MetricsAuthUsers is set, and this version cannot authenticate readers, so metrics are not shown. To see them, remove \
         it and restrict the readers in the network.\n"
            .to_owned()
    })
}

/// The same for the pages that name nodes, users and accounts. As in Slurm, a site has to ask for them.
pub(super) fn refuses_names(controller: &ControllerContext) -> Option<String> {
    if let Some(why) = refuses_http(controller) {
        return Some(why);
    }
    let why = if text(controller, "MetricsType").is_none_or(|plugin| !plugin.ends_with("openmetrics")) {
        "This page names nodes, users or accounts to every reader. To serve it, set MetricsType=metrics/openmetrics.\n"
    } else if !shows_users(controller) {
        "PrivateData is set. To serve this page to every reader, set MetricsParameters=ignore_private_data.\n"
    } else {
        return refuses_all(controller);
    };
    Some(why.to_owned())
}

/// Whether numbers of single users may be shown: not if `PrivateData` is set, unless `MetricsParameters` says to ignore it.
pub(super) fn shows_users(controller: &ControllerContext) -> bool {
    let config = controller.member().and_then(|member| member.config());
    let private = match &config {
        Some(config) => !config.conf.private_data.is_empty(),
        None => !controller.local_config.private_data.is_empty(),
    };
    !private || has_word(controller, "MetricsParameters", "ignore_private_data")
}

/// `/healthz` and `/readyz` stay: they say nothing about the site, and without them Kubernetes would restart the controller.
fn refuses_http(controller: &ControllerContext) -> Option<String> {
    if !has_word(controller, "CommunicationParameters", "disable_http") {
        return None;
    }
    Some("CommunicationParameters=disable_http is set, so metrics are not shown.\n".to_owned())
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
