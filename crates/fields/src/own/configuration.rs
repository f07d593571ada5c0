//! Versions of the configuration, and the files of a host that become one.

use std::collections::BTreeMap;

use muster_dialect::conf::{Source, complete_fence_text, file_name};
use muster_proto::wire::{ConfigVersionInfo, HostConfig};
use schemars::JsonSchema;
use serde::Serialize;

/// A version of the configuration, without its files.
#[derive(Serialize, JsonSchema)]
pub struct ConfigVersion {
    version: u64,
    applied_ms: u64,
    by_uid: u32,
    by_user: String,
    host: String,
    /// The path of slurm.conf on `host`; empty: it was made from another version.
    source: String,
    why: String,
    /// SHA-256 of its files.
    hash: String,
}

impl From<ConfigVersionInfo> for ConfigVersion {
    fn from(info: ConfigVersionInfo) -> Self {
        let ConfigVersionInfo { version, applied_ms, by_uid, by_user, host, source, why, hash, .. } = info;
        Self { version, applied_ms, by_uid, by_user, host, source, why, hash: hex::encode(&hash) }
    }
}

/// The files of a host. A sister file that it lacks is taken from the version in force: a host without fence.conf must not
/// switch fencing off. The unchanged public form of fence.conf stands for the complete file too.
pub struct HostFiles<'a> {
    pub own: &'a dyn Source,
    pub in_force: &'a [(String, String)],
}

impl Source for HostFiles<'_> {
    fn read(&self, path: &str) -> Result<String, String> {
        self.own.read(path)
    }

    fn read_if_present(&self, path: &str) -> Result<Option<String>, String> {
        let stored = self.in_force.iter().find(|(known, _)| file_name(known) == file_name(path));
        let Some(own) = self.own.read_if_present(path)? else { return Ok(stored.map(|(_, text)| text.clone())) };
        Ok(Some(complete_fence_text(&own, self.in_force).unwrap_or(own)))
    }
}

/// The places, as HOST:PATH, that have files with these `fingerprints`. A tool such as Ansible may have written the same files
/// to the host that an undone version came from.
pub fn same_files(hosts: Vec<HostConfig>, fingerprints: &BTreeMap<String, u64>) -> Vec<String> {
    let is_same = |host: &HostConfig| !host.fingerprints.is_empty() && differing(host, fingerprints).is_empty();
    hosts.into_iter().filter(is_same).map(|host| host.source).collect()
}

/// The error for files that bring no change to `version`, if one of these controllers has an edit that was not sent.
/// `sent`: the fingerprints of these files. An edit that they contain is sent with them.
pub fn unsent_edits(controllers: &[HostConfig], version: u64, sent: &BTreeMap<String, u64>) -> Option<String> {
    // A controller that lags takes the newest version for an edit.
    let edited = controllers.iter().filter(|host| host.version >= version && !host.edited_files.is_empty());
    let edited = edited.filter(|host| host.fingerprints.is_empty() || !differing(host, sent).is_empty());
    let places: Vec<String> = edited.map(|host| format!("{} on {}", host.edited_files.join(", "), host.name)).collect();
    if places.is_empty() {
        return None;
    }
    Some(format!(
        "this host's files bring no change, but an edit is not in force: {}. Run this command there, or take the edit back",
        places.join("; ")
    ))
}

/// The names of the host's files that say something else than those with these `fingerprints`.
pub fn differing<'a>(host: &'a HostConfig, fingerprints: &BTreeMap<String, u64>) -> Vec<&'a str> {
    let differs = host.fingerprints.iter().filter(|(name, hash)| fingerprints.get(*name) != Some(hash));
    differs.map(|(name, _)| &name[..]).collect()
}
