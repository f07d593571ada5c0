//! Whether most controllers have the same edit, and have not sent it.
//!
//! The same text is not enough: after a rollback, most hosts still have the text that the operator has rejected.

use muster_dialect::conf::{MAIN_FILE, file_name, fingerprints};
use muster_model::config::InForce;
use muster_proto::durable::ConfigFiles;
use muster_proto::wire::HostConfig;

/// `hosts`: the answer of each controller. `edited`: paths of this host's `own` files. `new`: the version that they make.
pub(super) fn has_majority(
    hosts: &[Option<HostConfig>],
    own: &ConfigFiles,
    edited: &[String],
    new: &ConfigFiles,
    in_force: &InForce,
) -> bool {
    let old = fingerprints(in_force.files.iter());
    let mut changed = fingerprints(new.iter());
    changed.retain(|name, hash| old.get(name) != Some(hash));
    let own_hashes = fingerprints(own.iter());
    // A fingerprint covers the included files too, so it may be that of the new version, or that of this host's files.
    let has_text = |host: &HostConfig, name: &String, hash: &u64| {
        host.fingerprints.get(name).is_some_and(|its| its == hash || Some(its) == own_hashes.get(name))
    };
    let agrees = |host: &&HostConfig| {
        // A controller that lags compares its files with another version.
        host.version == in_force.version
            && changed.iter().all(|(name, hash)| has_text(host, name, hash))
            && edited.iter().all(|path| has_edited(host, name_of(path, own.root())))
    };
    hosts.iter().flatten().filter(agrees).count() > hosts.len() / 2
}

fn has_edited(host: &HostConfig, name: &str) -> bool {
    let root = host.source.split_once(':').map_or("", |(_, path)| path);
    host.edited_files.iter().any(|path| name_of(path, root) == name)
}

/// Hosts may keep their files in different directories, and may have different names for the `root` file.
fn name_of<'a>(path: &'a str, root: &str) -> &'a str {
    if path == root { MAIN_FILE } else { file_name(path) }
}
