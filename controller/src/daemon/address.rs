//! The addresses of controllers.
//!
//! May wait: it runs before the controller serves.

use std::net::TcpListener;

pub(super) use muster_dialect::address::join;
use muster_dialect::conf::parameters::REPLICA_PORT;
use muster_dialect::conf::{Config, ControlHost};

/// The client port of a controller.
pub(super) fn client(config: &Config, host: &ControlHost) -> String {
    join(&host.addr, config.slurmctld_ports.0)
}

/// The Raft port of a controller.
pub(super) fn replica(config: &Config, host: &ControlHost) -> String {
    join(&host.addr, config.replica_port())
}

/// Replaces each port of the stored version on which this controller cannot listen by that of its `own` files. Otherwise it
/// could never start again: only a running controller learns of a newer version. Returns the Raft port.
pub(super) fn settle_ports(
    config: &mut Config,
    own: &Config,
    host: &ControlHost,
    keeps_privileges: bool,
    warnings: &mut Vec<String>,
) -> u16 {
    let mut warn = |why: String, port: u16| {
        warnings.push(format!("{why}: this controller uses port {port}, as its own files say"));
    };
    if config.slurmctld_ports.0 != own.slurmctld_ports.0
        && let Err(why) = try_listen(host, config.slurmctld_ports.0, keeps_privileges)
    {
        warn(why, own.slurmctld_ports.0);
        config.slurmctld_ports = own.slurmctld_ports;
    }
    let port = config.replica_port();
    if port == own.replica_port() {
        return port;
    }
    let is_wrong = config.has_word(&REPLICA_PORT) && config.word_number(&REPLICA_PORT) != Some(port);
    let tried = if is_wrong {
        Err(format!("{} is wrong", REPLICA_PORT.name))
    } else {
        try_listen(host, port, keeps_privileges)
    };
    let Err(why) = tried else { return port };
    warn(why, own.replica_port());
    own.replica_port()
}

fn try_listen(host: &ControlHost, port: u16, keeps_privileges: bool) -> Result<(), String> {
    if !keeps_privileges && port < first_unprivileged_port() {
        return Err(format!("SlurmUser may not listen on port {port}"));
    }
    let address = join(&host.addr, port);
    TcpListener::bind(&address).map(drop).map_err(|why| format!("cannot listen on {address}: {why}"))
}

fn first_unprivileged_port() -> u16 {
    let text = std::fs::read_to_string("/proc/sys/net/ipv4/ip_unprivileged_port_start").unwrap_or_default();
    text.trim().parse().unwrap_or(1024)
}

/// The host of `host:port`.
pub(super) fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}
