//! `auth/none`: the receiver believes the uid that the sender claims. It works only if the configuration enables it, and
//! only on loopback.

use std::net::{IpAddr, ToSocketAddrs};

use bytes::Bytes;

use super::credential::{CredentialError, Credentials};

const PREFIX: &[u8] = b"none:";
/// Addresses that a refusal names. No further one is looked up.
const NAMED_MAX: usize = 4;

/// Accepts any claimed uid.
#[derive(Clone, Copy, Debug)]
pub struct NoAuth {
    uid: u32,
    gid: u32,
}

impl NoAuth {
    /// Makes credentials of `uid` and `gid`: those of this process, or in the simulation those of the simulated user.
    pub fn new(uid: u32, gid: u32) -> Self {
        Self { uid, gid }
    }

    /// Checks that `auth/none` is allowed among these hosts.
    ///
    /// # Errors
    /// The text names hosts that have another address than a loopback address, or none.
    ///
    /// Blocks: it asks the name service.
    pub fn check_loopback(hosts: &[&str]) -> Result<(), String> {
        let others: Vec<&str> = hosts.iter().copied().filter(|host| !is_loopback_host(host)).take(NAMED_MAX).collect();
        if others.is_empty() {
            return Ok(());
        }
        Err(format!(
            "AuthType=auth/none checks no identities, so it is allowed on loopback addresses only. These are not: {}",
            others.join(", ")
        ))
    }
}

/// Blocks: it asks the name service.
fn is_loopback_host(host: &str) -> bool {
    let host = host.trim_start_matches('[').trim_end_matches(']');
    if let Ok(ip) = host.parse::<IpAddr>() {
        return ip.is_loopback();
    }
    let found = (host, 0).to_socket_addrs().map(Iterator::collect::<Vec<_>>).unwrap_or_default();
    !found.is_empty() && found.iter().all(|address| address.ip().is_loopback())
}

impl Credentials for NoAuth {
    fn wrap(&self, payload: &[u8]) -> Result<Bytes, CredentialError> {
        let mut credential = PREFIX.to_vec();
        credential.extend_from_slice(&self.uid.to_be_bytes());
        credential.extend_from_slice(&self.gid.to_be_bytes());
        credential.extend_from_slice(payload);
        Ok(credential.into())
    }

    fn unwrap(&self, credential: &[u8]) -> Result<(Vec<u8>, u32, u32), CredentialError> {
        let rest = credential.strip_prefix(PREFIX);
        let rest = rest.ok_or_else(|| CredentialError::Invalid("not one of auth/none".into()))?;
        let (uid, rest) = split_u32(rest)?;
        let (gid, payload) = split_u32(rest)?;
        Ok((payload.to_vec(), uid, gid))
    }

    fn blocks(&self) -> bool {
        false
    }

    fn name(&self) -> &'static str {
        "auth/none"
    }
}

fn split_u32(bytes: &[u8]) -> Result<(u32, &[u8]), CredentialError> {
    let (number, rest) = bytes.split_first_chunk::<4>().ok_or_else(|| CredentialError::Invalid("too short".into()))?;
    Ok((u32::from_be_bytes(*number), rest))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loopback_addresses_are_allowed() {
        assert_eq!(NoAuth::check_loopback(&["127.0.0.1", "127.3.2.1", "::1", "[::1]", "localhost"]), Ok(()));
        let why = NoAuth::check_loopback(&["0.0.0.0", "::1", "10.1.2.3", "::", "no-such-host.invalid"]).unwrap_err();
        assert!(why.ends_with("These are not: 0.0.0.0, 10.1.2.3, ::, no-such-host.invalid"), "{why}");
    }
}
