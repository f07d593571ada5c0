//! Network addresses as text.

use std::fmt::Display;

/// `host:port`, with an IPv6 address in brackets (RFC 3986). `host` may have them already.
#[must_use]
pub fn join(host: &str, port: impl Display) -> String {
    if host.contains(':') && !host.starts_with('[') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_ipv6_address_gets_brackets() {
        let joined = ["c1", "10.0.0.1", "fd00::1", "[fd00::1]"].map(|host| join(host, 6817));
        assert_eq!(joined, ["c1:6817", "10.0.0.1:6817", "[fd00::1]:6817", "[fd00::1]:6817"]);
    }
}
