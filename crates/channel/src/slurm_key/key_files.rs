//! Reads slurm.jwks or slurm.key. Slurm's authentication.html describes both.

use std::collections::BTreeSet;
use std::fs::{Metadata, OpenOptions};
use std::io::{self, ErrorKind, Read};
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use muster_dialect::text;
use nix::unistd::{User, getegid, geteuid};
use serde_json::Value;

use super::envelope::Key;
use crate::home::{Home, SITE_CONF};

/// Largest slurm.key or slurm.jwks, bytes.
const KEY_FILE_BYTES_MAX: u64 = 1 << 20;
const KEY_BYTES_MIN: usize = 16;

/// Where a host has its keys.
#[derive(Clone, Debug)]
pub struct KeyFiles {
    pub jwks: PathBuf,
    /// Used if `jwks` is absent or cannot be read.
    pub key: PathBuf,
    /// Who may own them. Empty: any user, because this process only signs.
    owners: Vec<u32>,
}

impl KeyFiles {
    /// Beside this slurm.conf. A copy that came from the cluster has no keys, so they are in /etc/slurm then.
    pub fn beside(slurm_conf: &Path) -> Self {
        let conf = if slurm_conf == Home::of_host().conf_copy() { Path::new(SITE_CONF) } else { slurm_conf };
        Self { jwks: conf.with_file_name("slurm.jwks"), key: conf.with_file_name("slurm.key"), owners: Vec::new() }
    }

    /// For a program without `-f`.
    pub fn of_host() -> Self {
        let named = std::env::var_os("SLURM_CONF").and_then(|path| std::path::absolute(path).ok());
        Self::beside(named.as_deref().unwrap_or(SITE_CONF.as_ref()))
    }

    /// For a daemon: the files must belong to root, to `slurm_user`, or to the daemon's user.
    pub fn owned_by(self, slurm_user: &str) -> Self {
        let named = User::from_name(slurm_user).ok().flatten().map(|user| user.uid.as_raw());
        Self { owners: [0, geteuid().as_raw()].into_iter().chain(named).collect(), ..self }
    }

    /// The default key is the first. An error names the file, and has nothing of its content.
    pub(super) fn read(&self) -> Result<Vec<Key>, String> {
        let text = |why: io::Error| why.to_string();
        let (path, keys) = match self.read_private(&self.jwks) {
            Err(why) if matches!(why.kind(), ErrorKind::NotFound | ErrorKind::PermissionDenied) => {
                (&self.key, self.read_private(&self.key).map_err(text).and_then(|it| Ok(vec![key_of(&it, None)?])))
            }
            read => (&self.jwks, read.map_err(text).and_then(|it| parse_jwks(&it))),
        };
        keys.map_err(|why| format!("{}: {why}", path.display()))
    }

    /// Follows symbolic links, because Kubernetes mounts a Secret with them.
    fn read_private(&self, path: &Path) -> io::Result<Vec<u8>> {
        // A pipe in place of the file must not block.
        let file = OpenOptions::new().read(true).custom_flags(nix::libc::O_NONBLOCK).open(path)?;
        self.check(&file.metadata()?).map_err(io::Error::other)?;
        let mut bytes = Vec::new();
        file.take(KEY_FILE_BYTES_MAX).read_to_end(&mut bytes)?;
        Ok(bytes)
    }

    fn check(&self, file: &Metadata) -> Result<(), String> {
        // In a pod, a Secret belongs to root, and the process reads it by its group.
        let forbidden = if file.uid() == 0 && file.gid() == getegid().as_raw() { 0o027 } else { 0o077 };
        if !file.is_file() || file.len() > KEY_FILE_BYTES_MAX {
            Err(format!("not a regular file of at most {KEY_FILE_BYTES_MAX} bytes"))
        } else if file.mode() & forbidden != 0 {
            Err("other users have access to it (chmod 600)".to_owned())
        } else if !self.owners.is_empty() && !self.owners.contains(&file.uid()) {
            Err(format!("belongs to uid {}, not to root or SlurmUser", file.uid()))
        } else {
            Ok(())
        }
    }
}

fn key_of(secret: &[u8], expires_s: Option<u64>) -> Result<Key, String> {
    if secret.len() < KEY_BYTES_MIN {
        return Err(format!("a key needs at least {KEY_BYTES_MIN} bytes"));
    }
    Ok(Key::new(secret, expires_s))
}

pub(super) fn parse_jwks(bytes: &[u8]) -> Result<Vec<Key>, String> {
    let json = text::decode(bytes, text::nowhere).map_err(|why| why.to_string())?;
    let document: Value = serde_json::from_str(&json).map_err(|why| format!("not JSON: {why}"))?;
    let entries = document["keys"].as_array().filter(|it| !it.is_empty()).ok_or("it has no list of \"keys\"")?;
    let (defaults, others): (Vec<_>, Vec<_>) = entries.iter().partition(|entry| entry["use"] == "default");
    if defaults.len() > 1 {
        return Err("more than one key is the default".to_owned());
    }
    let (mut names, mut keys) = (BTreeSet::new(), Vec::new());
    for entry in defaults.into_iter().chain(others) {
        let name = entry["kid"].as_str().filter(|it| names.insert(*it)).ok_or("each key needs a \"kid\" of its own")?;
        keys.push(parse_entry(entry).map_err(|why| format!("key {name:?}: {why}"))?);
    }
    Ok(keys)
}

fn parse_entry(entry: &Value) -> Result<Key, String> {
    if entry["alg"] != "HS256" || entry["kty"] != "oct" {
        return Err("\"alg\" must be HS256, and \"kty\" oct".to_owned());
    }
    let text = entry["k"].as_str().map(|it| it.trim_end_matches('=').replace('+', "-").replace('/', "_"));
    let secret = text.and_then(|it| URL_SAFE_NO_PAD.decode(it).ok()).ok_or("\"k\" must be in Base64")?;
    let expires_s = entry.get("exp").map(|it| it.as_u64().ok_or("\"exp\" must be a Unix time")).transpose()?;
    key_of(&secret, expires_s)
}
