//! The addresses of controllers.
//!
//! May wait: it runs before the controller serves.

use std::net::TcpListener;
use std::path::Path;

use muster_channel::last_start;

pub(super) use muster_dialect::address::join;
use muster_dialect::conf::parameters::REPLICA_PORT;
use muster_dialect::conf::{Config, ControlHost};

/// In the state directory.
const PORTS_FILE: &str = "ports";

/// The client port of a controller.
pub(super) fn client(config: &Config, host: &ControlHost) -> String {
    join(&host.addr, config.slurmctld_ports.0)
}

/// The Raft port of a controller.
pub(super) fn replica(config: &Config, host: &ControlHost) -> String {
    join(&host.addr, config.replica_port())
}

/// The ports to use if a controller cannot listen on those of the stored version.
pub(super) struct FallbackPorts {
    clients: (u16, u16),
    replica: u16,
    /// It completes "this controller uses port 6817, as …".
    source: &'static str,
}

impl FallbackPorts {
    pub(super) fn of_own_files(own: &Config) -> Self {
        Self { clients: own.slurmctld_ports, replica: own.replica_port(), source: "its own files say" }
    }

    /// For a host that has joined, whose files are only a copy of the stored version.
    pub(super) fn of_last_start(state_dir: &Path) -> Option<Self> {
        let (clients, replica) = last_start::read(&state_dir.join(PORTS_FILE))?;
        Some(Self { clients, replica, source: "at its last start" })
    }
}

/// Records the ports on which this controller has begun to listen.
pub(super) fn record_ports(state_dir: &Path, clients: (u16, u16), replica: u16) {
    last_start::record(&state_dir.join(PORTS_FILE), &(clients, replica));
}

/// Replaces each port of the stored version on which this controller cannot listen by that of the `fallback`. Otherwise it
/// could never start again: only a running controller learns of a newer version. Returns the Raft port.
pub(super) fn settle_ports(
    config: &mut Config,
    fallback: &FallbackPorts,
    host: &ControlHost,
    keeps_privileges: bool,
    warnings: &mut Vec<String>,
) -> u16 {
    let mut warn = |why: String, port: u16| {
        warnings.push(format!("{why}: this controller uses port {port}, as {}", fallback.source));
    };
    if config.slurmctld_ports.0 != fallback.clients.0
        && let Err(why) = try_listen(host, config.slurmctld_ports.0, keeps_privileges)
    {
        warn(why, fallback.clients.0);
        config.slurmctld_ports = fallback.clients;
    }
    let port = config.replica_port();
    if port == fallback.replica {
        return port;
    }
    let is_wrong = config.has_word(&REPLICA_PORT) && config.word_number(&REPLICA_PORT) != Some(port);
    let tried = if is_wrong {
        Err(format!("{} is wrong", REPLICA_PORT.name))
    } else {
        try_listen(host, port, keeps_privileges)
    };
    let Err(why) = tried else { return port };
    warn(why, fallback.replica);
    fallback.replica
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
