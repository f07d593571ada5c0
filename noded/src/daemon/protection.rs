//! Which authentication and which certificates this node uses. See [`Protection`].
//!
//! May wait: it runs before the session begins.

use std::path::PathBuf;

use anyhow::{Result, anyhow};
use muster_channel::tls::{Protected, ProtectedDaemon, Protection, Role, TlsMarker};
use muster_channel::{KeyFiles, Platform, RunFolder};
use muster_dialect::conf::Config;
use tracing::{error, warn};

use super::configuration::Configuration;
use super::follower::is_copy;

pub(super) fn protection_of(config: &Config) -> Protection {
    Protection {
        auth_type: config.auth_type.clone(),
        accepts_both: config.accepts_both(),
        auth_info: config.auth_info.clone(),
        tls_type: config.tls_type.clone(),
        tls_parameters: config.tls_parameters.clone(),
    }
}

/// The file with the settings of the last start.
pub(super) fn record(configuration: &Configuration) -> PathBuf {
    configuration.spool.join("protection")
}

/// Reads the files as the daemon's user, who also reads renewed ones later. `configuration` then has the settings that are used.
pub(super) async fn protect(configuration: &mut Configuration, listen: &str, platform: &Platform) -> Result<Protected> {
    let Configuration { config, path, node, protection: wanted, .. } = &*configuration;
    let keys = if is_copy(path) { KeyFiles::of_host() } else { KeyFiles::beside(path) };
    let is_stored = configuration.version != 0;
    let daemon = ProtectedDaemon {
        role: Role::Node,
        name: &node.name,
        cluster: &config.cluster_name,
        slurm_conf: path,
        keys: keys.owned_by(&config.slurm_user),
        folder: RunFolder::of(&config.cluster_name, "node", &node.name),
        listen: vec![listen],
        // If the controllers cannot use the auth/none of a version, a node that does would not reach them.
        others: if is_stored { config.daemon_addresses() } else { Vec::new() },
        tls_marker: TlsMarker::in_folder(&configuration.spool),
    };
    let earlier =
        if is_stored { wanted.fallback(configuration.own_protection.clone(), &record(configuration)) } else { None };
    let protected = wanted.protect(&daemon, earlier, platform).await.map_err(|why| anyhow!(why))?;
    if let Some(why) = &protected.fault {
        error!(
            "{why}. This node keeps the authentication and TLS of its last start: \
             run \"muster config rollback\", or correct the cause and restart it"
        );
    }
    if protected.credentials.name() == "auth/none" {
        warn!("AuthType=auth/none: any user of this host can act as any other");
    }
    configuration.protection = protected.protection.clone();
    Ok(protected)
}
