//! Where browsers reach the controllers.

use muster_dialect::address;
use muster_dialect::conf::{Config, ControlHost};
use schemars::JsonSchema;
use serde::Serialize;

use super::controller::ControllerContext;

/// The REST API and the web page of one controller.
#[derive(Serialize, JsonSchema)]
pub(crate) struct WebAddress {
    /// The name in its SlurmctldHost line.
    pub(crate) name: String,
    /// Without a slash at its end.
    pub(crate) url: String,
}

/// One for each controller of the configuration in force. All are taken to listen as this one does.
pub(crate) fn web_addresses(controller: &ControllerContext) -> Vec<WebAddress> {
    let local = &controller.local_config;
    // Browsers do not know the cluster's authority, so they use its TLS only where commands must.
    let is_plain = !controller.uses_tls() || local.tls_parameters.get("muster_clients").is_some_and(|it| it == "plain");
    let scheme = if is_plain && local.rest_certificate().is_none() { "http" } else { "https" };
    let port = local.rest_port(controller.auth.web_tokens.own_key.is_some()).and_then(Result::ok);
    let of_host = |config: &Config, host: &ControlHost| {
        let url =
            config.rest_url(&host.name).or_else(|| Some(format!("{scheme}://{}", address::join(&host.addr, port?))));
        Some(WebAddress { name: host.name.clone(), url: url? })
    };
    controller.with_config(|config| config.slurmctld_hosts.iter().filter_map(|host| of_host(config, host)).collect())
}

impl WebAddress {
    /// As a browser writes it in `Origin`: in lower case, without a path and without the scheme's usual port.
    pub(crate) fn origin(&self) -> String {
        let origin = self.url.split('/').take(3).collect::<Vec<_>>().join("/").to_ascii_lowercase();
        origin.trim_end_matches(if origin.starts_with("https:") { ":443" } else { ":80" }).to_owned()
    }
}
