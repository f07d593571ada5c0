//! The addresses of controllers.
//!
//! May wait: it runs before the controller serves.

use std::net::{IpAddr, TcpListener, ToSocketAddrs};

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

/// The Raft port of this controller. If it cannot listen on the port of the stored version, it takes `own_port`, that of its
/// own files. Otherwise it could never start again: only a running controller learns of a newer version.
pub(super) fn own_replica(
    config: &Config,
    host: &ControlHost,
    own_port: u16,
    keeps_privileges: bool,
    warnings: &mut Vec<String>,
) -> String {
    let (port, stored) = (config.replica_port(), replica(config, host));
    if port == own_port {
        return stored;
    }
    let why = if config.has_word(&REPLICA_PORT) && config.word_number(&REPLICA_PORT) != Some(port) {
        format!("{} is wrong", REPLICA_PORT.name)
    } else if !keeps_privileges && port < first_unprivileged_port() {
        format!("SlurmUser may not listen on port {port}")
    } else if let Err(why) = TcpListener::bind(&stored) {
        format!("cannot listen on {stored}: {why}")
    } else {
        return stored;
    };
    warnings.push(format!("{why}: this controller uses port {own_port}, as its own files say"));
    join(&host.addr, own_port)
}

fn first_unprivileged_port() -> u16 {
    let text = std::fs::read_to_string("/proc/sys/net/ipv4/ip_unprivileged_port_start").unwrap_or_default();
    text.trim().parse().unwrap_or(1024)
}

/// Whether all addresses of `host` are loopback addresses.
pub(super) fn is_loopback(host: &str) -> bool {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    if let Ok(ip) = host.parse::<IpAddr>() {
        return ip.is_loopback();
    }
    let found = (host, 0).to_socket_addrs().map(Iterator::collect::<Vec<_>>).unwrap_or_default();
    !found.is_empty() && found.iter().all(|address| address.ip().is_loopback())
}

/// The host of `host:port`.
pub(super) fn host_of(address: &str) -> &str {
    address.rsplit_once(':').map_or(address, |(host, _)| host)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_count_as_loopback() {
        for yes in ["127.0.0.1", "127.3.2.1", "::1", "[::1]", "localhost"] {
            assert!(is_loopback(yes), "{yes}");
        }
        for no in ["0.0.0.0", "10.1.2.3", "::", "no-such-host.invalid"] {
            assert!(!is_loopback(no), "{no}");
        }
        assert_eq!(host_of("[::1]:6817"), "[::1]");
    }
}
