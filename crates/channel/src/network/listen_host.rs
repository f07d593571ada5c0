//! The address on which a daemon listens.
//!
//! A host's own name often means something else on that host than on the others. Debian gives it 127.0.1.1. With
//! nss-myhostname it means the addresses that the host has at the moment, and during the boot 127.0.0.2 and `::1`.

use std::net::{IpAddr, Ipv4Addr, ToSocketAddrs};

const ALL_ADDRESSES: &str = "0.0.0.0";
const OWN_NAME_IN_DEBIAN: IpAddr = IpAddr::V4(Ipv4Addr::new(127, 0, 1, 1));

/// When a daemon whose address is its host's own name listens on all addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AllAddresses {
    /// Only if the name has no address that other hosts could reach.
    IfNeeded,
    /// Unless the site uses IPv6.
    Preferred,
}

/// The host to listen on for a daemon whose configured address is `host`.
///
/// Blocks: it asks the name service.
pub fn listen_host(host: &str, rule: AllAddresses) -> &str {
    if host.parse::<IpAddr>().is_ok() {
        return host;
    }
    let found: Vec<IpAddr> = (host, 0).to_socket_addrs().into_iter().flatten().map(|it| it.ip()).collect();
    if found.contains(&OWN_NAME_IN_DEBIAN) || (is_own_name(host) && takes_all(&found, rule)) {
        ALL_ADDRESSES
    } else {
        host
    }
}

fn is_own_name(host: &str) -> bool {
    let own = rustix::system::uname().nodename().to_string_lossy().to_lowercase();
    let host = host.to_lowercase();
    host != "localhost" && (host == own || Some(&*host) == own.split('.').next())
}

fn takes_all(found: &[IpAddr], rule: AllAddresses) -> bool {
    match rule {
        AllAddresses::Preferred => !found.iter().any(|address| address.is_ipv6() && !is_local(address)),
        // With 127.0.0.1, an administrator may want a cluster on one machine.
        AllAddresses::IfNeeded => {
            !found.is_empty() && found.iter().all(|it| is_local(it) && *it != Ipv4Addr::LOCALHOST)
        }
    }
}

fn is_local(address: &IpAddr) -> bool {
    address.is_loopback() || matches!(address, IpAddr::V6(address) if address.is_unicast_link_local())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_whose_address_has_not_come_yet_means_all_addresses() {
        for (found, expected) in [
            ("::1 127.0.0.2", [true, true]),
            ("fe80::1", [true, true]),
            ("", [false, true]),
            ("10.0.0.1 fe80::1", [false, true]),
            ("::1 127.0.0.1", [false, true]),
            ("2001:db8::1", [false, false]),
        ] {
            let addresses: Vec<IpAddr> = found.split_whitespace().map(|it| it.parse().unwrap()).collect();
            let rules = [AllAddresses::IfNeeded, AllAddresses::Preferred];
            assert_eq!(rules.map(|rule| takes_all(&addresses, rule)), expected, "{found}");
        }
    }
}
