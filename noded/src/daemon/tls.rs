//! This node's certificates, if the site uses TLS.
//!
//! May wait: it runs before the session begins.

use std::sync::Arc;

use anyhow::{Context, Result};
use muster_channel::Platform;
use muster_channel::tls::{Role, Tls, TlsSite};

use super::configuration::Configuration;

/// Reads them as the daemon's user, who also reads renewed ones later.
pub(super) fn load(configuration: &Configuration, platform: &Platform) -> Result<Option<Arc<Tls>>> {
    let config = &configuration.config;
    let owners = [rustix::process::geteuid().as_raw()];
    let site = TlsSite {
        tls_type: &config.tls_type,
        parameters: &config.tls_parameters,
        slurm_conf: &configuration.path,
        cluster: &config.cluster_name,
        owners: &owners,
    };
    site.daemon(Role::Node, &configuration.node.name, platform).context("TLS cannot be used")
}
