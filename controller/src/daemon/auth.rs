//! Which authentication is used.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Result, bail};
use muster_channel::{Credentials, DaemonAuth, KeyFiles, NoAuth, RunFolder};
use muster_dialect::conf::Config;
use nix::unistd::{getegid, geteuid};

use super::address::{host_of, is_loopback};
use super::plan::Plan;

/// As `AuthType` says. `auth/none` needs loopback addresses.
pub(super) async fn credentials(plan: &Plan) -> Result<Arc<dyn Credentials>> {
    let config = &plan.config;
    if config.auth_type == "auth/none" {
        check_loopback(config, &[&plan.listen, &plan.replica_listen])?;
        tracing::warn!("AuthType=auth/none: every client that can connect may claim any identity");
        return Ok(Arc::new(NoAuth::new(geteuid().as_raw(), getegid().as_raw())));
    }
    let auth = DaemonAuth {
        signs_with_key: config.signs_with_key(),
        accepts_both: config.accepts_both(),
        munge_socket: config.auth_info.get("socket").map(Path::new),
        keys: KeyFiles::beside(&plan.conf_path).owned_by(&config.slurm_user),
        folder: run_folder(plan),
    };
    Ok(auth.start().await?)
}

/// Only root can make a folder in /run. If this fails, [`credentials`] reports it.
pub(super) fn prepare_run_folder(plan: &Plan) {
    if plan.config.accepts_key() {
        let _ = run_folder(plan).make(Some(plan.user.uid.as_raw()));
    }
}

fn run_folder(plan: &Plan) -> RunFolder {
    RunFolder::of(&plan.config.cluster_name, "controller", &plan.name)
}

fn check_loopback(config: &Config, listen: &[&str]) -> Result<()> {
    let controllers = config.slurmctld_hosts.iter().map(|host| host.addr.as_str());
    let nodes = config.nodes.iter().map(|node| node.addr.as_str());
    let listen = listen.iter().map(|address| host_of(address));
    let platform: Vec<&str> =
        controllers.chain(listen).chain(nodes).filter(|host| !is_loopback(host)).take(4).collect();
    if platform.is_empty() {
        return Ok(());
    }
    bail!(
        "AuthType=auth/none checks no identities, so it is allowed on loopback addresses only. These are not: {}",
        platform.join(", ")
    )
}
