//! Brings a controller's files up to the cluster's [`Trust`]: the authorities, their keys, and its own certificate.

use std::path::{Path, PathBuf};
use std::{fs, io};

use muster_proto::durable::{AuthorityStage, Trust};

use super::error::JoinError;
use super::keys::{lock_controller_files, sign_controller};
use crate::home::{Home, make_folder};
use crate::peers::identity::{KeyId, Role};
use crate::replace::replace_file;
use crate::tls::{Addresses, Authority, Certificate, IssueError, Key, TrustFile};

/// What [`install_trust`] has reached.
#[derive(Debug)]
pub enum Installed {
    /// The files have all that the version asks for.
    Completely,
    /// The files lack only this key of the prepared authority.
    WithoutNextKey(KeyId),
    /// This file stays, because the controller lacks this key of the authority that signs.
    LacksSigningKey(KeyId, TrustFile),
    /// The files stay, because they have this newer version.
    HasNewer(Trust),
}

/// The controller can start after each write, so an interrupted call can be repeated.
///
/// # Errors
/// A file cannot be read or written.
pub fn install_trust(
    home: &Home,
    cluster: &str,
    trust: &Trust,
    addresses: Addresses,
    now_s: u64,
) -> Result<Installed, JoinError> {
    let _locked = lock_controller_files();
    let (path, owners) = (home.authority(Role::Replica), home.owners(Role::Replica));
    let old = TrustFile::read(&path, &owners)?;
    if old.trust.version > trust.version {
        return Ok(Installed::HasNewer(old.trust));
    }
    if trust.version == 0 {
        return Ok(Installed::Completely);
    }
    let new = old.following(trust);
    let foreign = || IssueError::Foreign(path.clone());
    let signer = new.signer().ok_or_else(foreign)?;
    let Some(key) = find_authority_key(home, signer)? else { return Ok(Installed::LacksSigningKey(signer, old)) };
    let authority = Authority::of(cluster, new, key).ok_or_else(foreign)?.with_addresses(addresses);
    let own = Certificate::read(&home.pair(Role::Replica).0, &owners)?;
    if !own.has_issuer_of(authority.certificate()) {
        sign_controller(home, &authority, &own, now_s)?;
    }
    replace_file(&home.authority_key(), authority.key_pem(), 0o600, None)?;
    replace_file(&path, authority.file().text(), 0o644, None)?;
    sync_folder_of(&path)?;
    if trust.stage() == AuthorityStage::Switched && home.next_authority_keys().exists() {
        fs::remove_dir_all(home.next_authority_keys())?;
    }
    if trust.stage() == AuthorityStage::Prepared
        && let Some(next) = authority.file().authorities.last()
        && find_authority_key(home, next.key)?.is_none()
    {
        return Ok(Installed::WithoutNextKey(next.key));
    }
    Ok(Installed::Completely)
}

/// The key of the authority `id`, if this controller has it.
///
/// # Errors
/// A file cannot be used.
pub fn find_authority_key(home: &Home, id: KeyId) -> Result<Option<Key>, JoinError> {
    for path in [home.authority_key(), next_key(home, id)] {
        if !path.try_exists()? {
            continue;
        }
        let key = Key::read(&path, &home.owners(Role::Replica))?;
        if key.public().id() == id {
            return Ok(Some(key));
        }
    }
    Ok(None)
}

/// Keeps the key of an authority that does not sign here yet.
///
/// # Errors
/// The file cannot be written.
pub fn store_next_key(home: &Home, key: &Key) -> Result<(), JoinError> {
    let (folder, path) = (home.next_authority_keys(), next_key(home, key.public().id()));
    make_folder(&folder)?;
    replace_file(&path, key.pem(), 0o600, None)?;
    sync_folder_of(&path)?;
    Ok(sync_folder_of(&folder)?)
}

/// Each key has its own file, because a repeated request makes a second key while the log keeps the first.
fn next_key(home: &Home, id: KeyId) -> PathBuf {
    home.next_authority_keys().join(format!("{}.pem", hex::encode(id)))
}

/// The next stage relies on these files, also after a power failure.
fn sync_folder_of(path: &Path) -> io::Result<()> {
    fs::File::open(path.parent().unwrap_or(path))?.sync_all()
}
