//! The keys and certificates in a host's [`Home`]: stores them, and says when they need renewal.

use std::io;

use muster_proto::wire::Enrolled;

use super::error::JoinError;
use crate::home::{Home, make_folder, replace_file};
use crate::peers::identity::{Identity, Role};
use crate::tls::Addresses;
use crate::tls::{AUTHORITY_DAYS, Authority, Certificate, DAY_S, Key, MEMBER_DAYS};

/// A certificate is renewed when it has fewer days left. So a host may be off for half a year.
pub const RENEW_DAYS: u64 = MEMBER_DAYS / 2;

/// The private keys of a host. It keeps only those for which it gets a certificate.
pub struct HostKeys {
    /// For its node daemon.
    pub node: Key,
    /// For its controller.
    pub controller: Key,
}

/// The users that root gives files to. `None`: they belong to the user that writes them.
#[derive(Clone, Copy, Debug, Default)]
pub struct Owners {
    /// SlurmdUser.
    pub node: Option<u32>,
    /// SlurmUser.
    pub controller: Option<u32>,
}

impl HostKeys {
    /// A host keeps its keys, so that it can join again under its name at any time.
    ///
    /// # Errors
    /// A file cannot be used.
    pub fn read_or_make(home: &Home) -> Result<Self, JoinError> {
        let key = |role| match home.pair(role).1 {
            path if path.exists() => Key::read(&path, &home.owners(role)),
            _ => Key::generate(),
        };
        Ok(Self { node: key(Role::Node)?, controller: key(Role::Replica)? })
    }

    /// Stores the certificates of `enrolled` with their keys. Returns whether a file has changed.
    ///
    /// # Errors
    /// A file cannot be written.
    pub fn store(&self, home: &Home, enrolled: &Enrolled, owners: Owners, now_s: u64) -> io::Result<bool> {
        if enrolled.authority.is_empty() {
            return Ok(false);
        }
        let path = home.authority(Role::Client);
        path.parent().map_or(Ok(()), make_folder)?;
        let mut changed = replace_file(&path, &enrolled.authority, 0o644, None)?;
        let pairs = [
            (Role::Node, &self.node, &enrolled.node_certificate, owners.node),
            (Role::Replica, &self.controller, &enrolled.controller_certificate, owners.controller),
        ];
        for (role, key, certificate, owner) in pairs {
            let Some(new) = Certificate::parse(certificate) else { continue };
            let (cert_path, key_path) = home.pair(role);
            home.make_folder_of(role, owner)?;
            changed |= replace_file(&key_path, &key.pem(), 0o600, owner)?;
            let old = Certificate::read(&cert_path, &home.owners(role));
            if !old.is_ok_and(|old| (&old.identity, old.key) == (&new.identity, new.key) && !ends_soon(&old, now_s)) {
                changed |= replace_file(&cert_path, certificate, 0o644, owner)?;
            }
        }
        if !enrolled.authority_key.is_empty() {
            changed |= replace_file(&home.authority_key(), &enrolled.authority_key, 0o600, owners.controller)?;
            changed |= replace_file(&home.authority(Role::Replica), &enrolled.authority, 0o644, owners.controller)?;
        }
        if !enrolled.token_key.is_empty() {
            changed |= replace_file(&home.token_key(), &enrolled.token_key, 0o600, owners.controller)?;
        }
        if enrolled.has_token_key {
            changed |= replace_file(&home.token_key_marker(), "", 0o644, None)?;
        }
        Ok(changed)
    }
}

/// Whether this host has a certificate for `role` that needs renewal.
pub fn is_due(home: &Home, role: Role, now_s: u64) -> bool {
    Certificate::read(&home.pair(role).0, &home.owners(role)).is_ok_and(|own| ends_soon(&own, now_s))
}

fn ends_soon(certificate: &Certificate, now_s: u64) -> bool {
    certificate.ends_s < now_s + RENEW_DAYS * DAY_S
}

/// A controller has the authority's key, so it renews its certificates without the cluster, also expired ones. Returns
/// whether it was due.
///
/// # Errors
/// A file cannot be read or written.
pub fn renew_controller(home: &Home, addresses: Addresses, now_s: u64) -> Result<bool, JoinError> {
    if !is_due(home, Role::Replica, now_s) {
        return Ok(false);
    }
    let ((cert, key), owners) = (home.pair(Role::Replica), home.owners(Role::Replica));
    let Some(identity) = Certificate::read(&cert, &owners)?.identity else { return Ok(false) };
    let (root, owner) = (home.authority(Role::Replica), owners.last().copied());
    let mut authority = Authority::read(&identity.cluster, &root, &home.authority_key(), &owners)?;
    if authority.ends_s() < now_s + 2 * MEMBER_DAYS * DAY_S {
        authority = authority.renewed(now_s, AUTHORITY_DAYS)?;
        replace_file(&root, authority.certificate(), 0o644, owner)?;
    }
    let renewed =
        authority.with_addresses(addresses).sign(&identity, &Key::read(&key, &owners)?.public(), now_s, MEMBER_DAYS)?;
    Ok(replace_file(&cert, &renewed, 0o644, owner)?)
}

/// Makes a copy of another controller's files those of the controller `name`, with a key of its own. Returns whether they
/// named another one.
///
/// # Errors
/// A file cannot be read or written.
pub fn rename_controller(home: &Home, name: &str, addresses: Addresses, now_s: u64) -> Result<bool, JoinError> {
    let ((cert, key), owners) = (home.pair(Role::Replica), home.owners(Role::Replica));
    let other = Certificate::read(&cert, &owners)?.identity.filter(|other| other.name != name);
    let Some(own) = other.and_then(|other| Identity::new(&other.cluster, Role::Replica, name)) else {
        return Ok(false);
    };
    let authority = Authority::read(&own.cluster, &home.authority(Role::Replica), &home.authority_key(), &owners)?;
    let (new, owner) = (Key::generate()?, owners.last().copied());
    let signed = authority.with_addresses(addresses).sign(&own, &new.public(), now_s, MEMBER_DAYS)?;
    // The certificate is written last, so an interrupted call can be repeated.
    replace_file(&key, &new.pem(), 0o600, owner)?;
    Ok(replace_file(&cert, &signed, 0o644, owner)?)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::platform::Platform;
    use crate::tls::Tls;

    #[test]
    fn a_controller_renews_its_expired_certificate_and_its_authority() {
        let (dir, platform) = (tempfile::tempdir().unwrap(), Platform::real());
        let (home, now_s) = (Home::at(dir.path()), (platform.wall_ms)() / 1000);
        let then_s = now_s - 9 * 365 * DAY_S;
        let (authority, keys) =
            (Authority::create("c", then_s, AUTHORITY_DAYS).unwrap(), HostKeys::read_or_make(&home));
        let (keys, own) = (keys.unwrap(), Identity::new("c", Role::Replica, "c1").unwrap());
        let enrolled = Enrolled {
            authority: authority.certificate().to_owned(),
            authority_key: authority.key_pem(),
            controller_certificate: authority.sign(&own, &keys.controller.public(), then_s, MEMBER_DAYS).unwrap(),
            ..Enrolled::default()
        };
        assert!(keys.store(&home, &enrolled, Owners::default(), then_s).unwrap());
        assert!(!home.pair(Role::Node).1.exists(), "a key without a certificate is not kept");
        let tls = Tls::of_home(&home, Role::Replica, &platform).unwrap().unwrap();
        assert!(tls.own_problem().is_some());
        assert!(renew_controller(&home, Addresses::new(), now_s).unwrap());
        tls.reload();
        assert_eq!((tls.own_problem(), tls.ends_s()), (None, Some(now_s + MEMBER_DAYS * DAY_S)));
        assert!(!renew_controller(&home, Addresses::new(), now_s).unwrap());
        let root = Certificate::read(&home.authority(Role::Replica), &home.owners(Role::Replica)).unwrap();
        assert_eq!(root.ends_s, now_s + AUTHORITY_DAYS * DAY_S);
    }
}
