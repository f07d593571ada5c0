//! The settings of `auth/slurm` and `auth/none`, and of the tokens for metrics.

use std::collections::BTreeMap;

use super::Config;

pub(super) const AUTH_SLURM: &str = "auth/slurm";

/// Checks the files of a controller that only DNS has named. Nothing on the host says that its site wants `auth/none`.
pub fn check_found_by_dns(files: &[(String, String)]) -> Result<(), String> {
    let root = files.first().map_or("", |(path, _)| path);
    let parsed = super::parse_globals(&super::Stored(files), root);
    if parsed.readable().is_some_and(|config| config.auth_type == "auth/none") {
        return Err("a controller that DNS names cannot choose auth/none: name it in SLURM_CONF_SERVER".to_owned());
    }
    Ok(())
}

impl Config {
    /// The addresses of all controllers and nodes. `auth/none` is allowed only if all of them are loopback addresses.
    pub fn daemon_addresses(&self) -> Vec<&str> {
        let controllers = self.slurmctld_hosts.iter().map(|host| host.addr.as_str());
        controllers.chain(self.nodes.iter().map(|node| node.addr.as_str())).collect()
    }

    /// Whether credentials are made with slurm.key.
    pub fn signs_with_key(&self) -> bool {
        self.auth_type == AUTH_SLURM
    }

    /// Whether daemons accept such credentials, perhaps beside those of munge.
    pub fn accepts_key(&self) -> bool {
        self.signs_with_key() || (self.auth_type == "auth/munge" && self.accepts_both())
    }

    /// Whether `AuthAltTypes` names the other one of `auth/munge` and `auth/slurm`.
    pub fn accepts_both(&self) -> bool {
        let other = if self.signs_with_key() { "munge" } else { "slurm" };
        self.plugins("AuthAltTypes").iter().any(|plugin| plugin == other)
    }

    /// `SlurmctldHttpAuthParameters`, with the words in lower case.
    pub fn http_auth_parameters(&self) -> BTreeMap<String, String> {
        let list = self.setting("SlurmctldHttpAuthParameters").map(ToString::to_string).unwrap_or_default();
        let pairs = list.split_terminator(',').map(|item| item.split_once('=').unwrap_or((item, "")));
        pairs.map(|(word, value)| (word.to_ascii_lowercase(), value.to_owned())).collect()
    }

    /// Whether credentials or tokens may describe their user.
    pub fn has_client_identities(&self) -> bool {
        let by_token = self.plugins("AuthAltParameters").iter().any(|word| word.starts_with("use_jwt_client_ids"));
        by_token || self.uses_client_ids()
    }

    /// `GroupUpdateTime`
    pub fn group_update_s(&self) -> u64 {
        self.setting("GroupUpdateTime").and_then(|value| value.to_string().parse().ok()).unwrap_or(600)
    }

    /// `AuthInfo=use_client_ids`, which has no effect with munge.
    pub fn uses_client_ids(&self) -> bool {
        self.auth_info.contains_key("use_client_ids") && self.accepts_key()
    }
}
