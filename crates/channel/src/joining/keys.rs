//! The keys and certificates in a host's [`Home`]: stores them, and says when they need renewal.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};

use muster_proto::wire::Enrolled;

use super::error::JoinError;
use crate::home::{Home, make_folder};
use crate::peers::identity::{Identity, Role};
use crate::replace::replace_file;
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

    /// For a host whose keys are revoked.
    pub(super) fn make() -> Result<Self, JoinError> {
        Ok(Self { node: Key::generate()?, controller: Key::generate()? })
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
        let mut changed = false;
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
            if !old.is_ok_and(|old| is_as_good(&old, &new, now_s)) {
                changed |= replace_file(&cert_path, certificate, 0o644, owner)?;
            }
        }
        // After the certificates: an old authority accepts a new certificate, but a new authority does not accept an old one.
        changed |= replace_file(&path, &enrolled.authority, 0o644, None)?;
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
    Certificate::read(&home.pair(role).0, &home.owners(role)).is_ok_and(|own| own.is_due(now_s, RENEW_DAYS))
}

fn is_as_good(old: &Certificate, new: &Certificate, now_s: u64) -> bool {
    old.identity == new.identity && old.key == new.key && old.has_issuer_of(new) && !old.is_due(now_s, RENEW_DAYS)
}

/// Keeps a controller's renewal apart from its change of the authority. Its user cannot take the lock of [`Home`].
pub(super) fn lock_controller_files() -> MutexGuard<'static, ()> {
    static FILES: Mutex<()> = Mutex::new(());
    FILES.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A controller has the authority's key, so it renews its certificates without the cluster, also expired ones. Returns
/// whether it was due.
///
/// # Errors
/// A file cannot be read or written.
pub fn renew_controller(home: &Home, addresses: Addresses, now_s: u64) -> Result<bool, JoinError> {
    let _locked = lock_controller_files();
    if !is_due(home, Role::Replica, now_s) {
        return Ok(false);
    }
    let (root, owners) = (home.authority(Role::Replica), home.owners(Role::Replica));
    let own = Certificate::read(&home.pair(Role::Replica).0, &owners)?;
    let Some(identity) = &own.identity else { return Ok(false) };
    let mut authority = Authority::read(&identity.cluster, &root, &home.authority_key(), &owners)?;
    if authority.certificate().is_due(now_s, 2 * MEMBER_DAYS) {
        let days = days_to_cover(authority.certificate(), now_s, AUTHORITY_DAYS);
        authority = authority.renewed(now_s, days)?;
        replace_file(&root, &authority.file().text(), 0o644, owners.last().copied())?;
    }
    sign_controller(home, &authority.with_addresses(addresses), &own, now_s)
}

/// Replaces the controller's certificate `old`, and keeps its key. Returns whether the file was written.
pub(super) fn sign_controller(
    home: &Home,
    authority: &Authority,
    old: &Certificate,
    now_s: u64,
) -> Result<bool, JoinError> {
    let ((cert, key), owners) = (home.pair(Role::Replica), home.owners(Role::Replica));
    let Some(identity) = &old.identity else { return Ok(false) };
    let days = days_to_cover(old, now_s, MEMBER_DAYS);
    let key = Key::read(&key, &owners)?.public();
    // If the old one is not valid now, the clock may be wrong. The new one must then be valid at the right date too.
    let renewed = if old.is_due(now_s, 0) {
        authority.sign_since(identity, &key, 0, now_s, days)?
    } else {
        authority.sign(identity, &key, now_s, days)?
    };
    Ok(replace_file(&cert, &renewed, 0o644, owners.last().copied())?)
}

/// `days`, or more if `old` lasts longer. A certificate that is made while the clock is behind is then valid at the right date too.
fn days_to_cover(old: &Certificate, now_s: u64, days: u64) -> u64 {
    old.ends_s.saturating_sub(now_s).div_ceil(DAY_S).max(days)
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
    use muster_proto::durable::{AuthorityStage, Trust};

    use super::*;
    use crate::joining::{Installed, install_trust, store_next_key};
    use crate::platform::Platform;
    use crate::tls::Tls;

    /// The files of a controller that was founded at `then_s`.
    fn found(home: &Home, then_s: u64) {
        let authority = Authority::create("c", then_s, AUTHORITY_DAYS).unwrap();
        let keys = HostKeys::read_or_make(home).unwrap();
        let own = Identity::new("c", Role::Replica, "c1").unwrap();
        let enrolled = Enrolled {
            authority: authority.file().text(),
            authority_key: authority.key_pem(),
            controller_certificate: authority.sign(&own, &keys.controller.public(), then_s, MEMBER_DAYS).unwrap(),
            ..Enrolled::default()
        };
        assert!(keys.store(home, &enrolled, Owners::default(), then_s).unwrap());
    }

    #[test]
    fn a_renewal_at_any_date_is_valid_then_and_whenever_the_old_certificate_was() {
        const YEAR_S: u64 = 365 * DAY_S;
        let founded_s = 57 * YEAR_S;
        for now_s in [0, founded_s - YEAR_S, founded_s - DAY_S, founded_s + YEAR_S, founded_s + 20 * YEAR_S] {
            let dir = tempfile::tempdir().unwrap();
            let home = Home::at(dir.path());
            found(&home, founded_s);
            let files = [home.pair(Role::Replica).0, home.authority(Role::Replica)];
            let read = || files.each_ref().map(|path| Certificate::read(path, &home.owners(Role::Replica)).unwrap());
            let before = read();
            assert!(!renew_controller(&home, Addresses::new(), founded_s).unwrap());
            assert!(renew_controller(&home, Addresses::new(), now_s).unwrap(), "{now_s}");
            for (old, new) in before.iter().zip(read()) {
                assert!(new.begins_s <= old.begins_s && new.ends_s >= old.ends_s, "{now_s}");
                assert!(!new.is_due(now_s, RENEW_DAYS), "{now_s}");
            }
        }
    }

    #[test]
    fn browsers_accept_the_length_of_a_certificate_after_years_of_renewals() {
        let (dir, founded_s) = (tempfile::tempdir().unwrap(), 20_000 * DAY_S);
        let home = Home::at(dir.path());
        found(&home, founded_s);
        for renewal in 1..=25 {
            assert!(renew_controller(&home, Addresses::new(), founded_s + renewal * 200 * DAY_S).unwrap());
            let own = Certificate::read(&home.pair(Role::Replica).0, &home.owners(Role::Replica)).unwrap();
            assert!(own.ends_s - own.begins_s <= 825 * DAY_S, "renewal {renewal}");
        }
    }

    #[test]
    fn a_host_that_has_missed_four_authorities_still_accepts_the_controller() {
        let (dir, platform) = (tempfile::tempdir().unwrap(), Platform::real());
        let (home, now_s) = (Home::at(dir.path()), (platform.wall_ms)() / 1000);
        let root = home.authority(Role::Replica);
        let install = |trust: &Trust| install_trust(&home, "c", trust, Addresses::new(), now_s).unwrap();
        found(&home, now_s);
        let mut trust = Trust { stage: AuthorityStage::Switched.into(), ..Trust::default() };
        for version in 1..=4 {
            let old = Authority::read("c", &root, &home.authority_key(), &home.owners(Role::Replica)).unwrap();
            let new = old.successor(now_s).unwrap();
            trust.version = version;
            trust.authorities = vec![new.certificate.der.into()];
            trust.cross_certificates.insert(0, new.cross_certificate.into());
            assert!(matches!(install(&trust), Installed::LacksSigningKey(..)));
            Tls::of_home(&home, Role::Replica, &platform).expect("without the key, the files stay usable");
            store_next_key(&home, &new.key).unwrap();
            assert!(matches!(install(&trust), Installed::Completely));
            Tls::of_home(&home, Role::Replica, &platform).expect("the new authority has signed");
        }
        assert!(matches!(install(&Trust::default()), Installed::HasNewer(own) if own == trust));
        std::fs::copy(home.authority(Role::Client), &root).unwrap();
        Tls::of_home(&home, Role::Replica, &platform).expect("the chain leads to the first authority");
    }

    #[test]
    fn a_controller_renews_its_expired_certificate_and_its_authority() {
        let (dir, platform) = (tempfile::tempdir().unwrap(), Platform::real());
        let (home, now_s) = (Home::at(dir.path()), (platform.wall_ms)() / 1000);
        found(&home, now_s - 9 * 365 * DAY_S);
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
