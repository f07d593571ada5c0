//! The daemons of a cluster of `muster dev`. They follow from its slurm.conf, which the user may have edited.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use muster_dialect::conf::{Config, ConfiguredState};
use tokio::net::TcpStream;

use super::processes::Processes;
use crate::request::new_config::read_proposal;

/// A controller or a node daemon on the loopback interface.
pub(super) struct Daemon {
    pub(super) name: String,
    is_controller: bool,
    address: SocketAddr,
}

/// Reads slurm.conf in this folder. Lines with errors are left out, because a daemon can start with the stored version.
pub(super) fn read_config(folder: &Path) -> Result<Config, String> {
    let parsed = read_proposal(&folder.join("slurm.conf").to_string_lossy());
    parsed.readable().cloned().ok_or_else(|| parsed.errors().join("\n"))
}

pub(super) fn controllers(config: &Config) -> impl Iterator<Item = Daemon> {
    config.slurmctld_hosts.iter().filter_map(|host| {
        let address = on_loopback(&host.addr, config.slurmctld_ports.0)?;
        Some(Daemon { name: host.name.clone(), is_controller: true, address })
    })
}

/// Leaves out the nodes that are meant to start later.
pub(super) fn nodes(config: &Config) -> impl Iterator<Item = Daemon> {
    let present =
        config.nodes.iter().filter(|node| !matches!(node.state, ConfiguredState::Cloud | ConfiguredState::Future));
    present.filter_map(|node| {
        let address = on_loopback(&node.addr, node.port)?;
        Some(Daemon { name: node.name.clone(), is_controller: false, address })
    })
}

/// Returns when all these daemons listen.
pub(super) async fn start(daemons: &[Daemon], processes: &mut Processes) -> Result<(), String> {
    for daemon in daemons {
        if TcpStream::connect(daemon.address).await.is_ok() {
            return Err(format!("{} cannot start, because another process listens on {}", daemon.name, daemon.address));
        }
        if daemon.is_controller {
            processes.start_controller(&daemon.name)?;
        } else {
            processes.start_node(&daemon.name)?;
        }
    }
    for daemon in daemons {
        processes.progress.waits_for(&format!("{} to listen", daemon.name));
        while TcpStream::connect(daemon.address).await.is_err() {
            processes.pause_for(&daemon.name).await?;
        }
    }
    Ok(())
}

fn on_loopback(host: &str, port: u16) -> Option<SocketAddr> {
    let address = host.parse().ok().filter(Ipv4Addr::is_loopback)?;
    Some(SocketAddr::from((address, port)))
}
