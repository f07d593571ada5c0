//! `LaunchParameters=enable_nss_slurm`: the user of a step and that user's groups, for `libnss_slurm` and `scontrol getent`.
//!
//! The daemon writes them into the step's directory. The supervisor copies them to `/run/nss_slurm/PID` before it starts a task,
//! and keeps that file locked while it lives. The library finds it by the caller's ancestors, and never waits for the spool.
//! Programs of two versions share the format, which is that of `scontrol getent` below a line that names the node:
//!
//! ```text
//! NodeName=n1
//! JobId=12.0:
//! User:
//! alice:*:1001:1001::/home/alice:/bin/bash
//! Groups:
//! alice:*:1001:alice
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, DirBuilder, File, OpenOptions, Permissions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};

use muster_dialect::step::StepId;
use muster_proto::durable::Identity;
use tracing::warn;

use super::paths;
use crate::host::reading::unless_gone;
use crate::step_protocol::messages::Launch;

/// `crates/nss/` and `scontrol getent` read it.
const DIRECTORY: &str = "/run/nss_slurm";

/// Writes the entries into the directory of the step. A user who does not fit into a line of passwd(5) gets none.
pub(crate) fn write_entries(dir: &Path, launch: &Launch) -> io::Result<()> {
    let Some(entries) = launch.job().and_then(|job| entries(&job.identity)) else { return Ok(()) };
    let job_id = launch.facts().map_or(0, |facts| facts.job_id);
    let text = format!("NodeName={}\nJobId={job_id}.{}:\n{entries}", launch.node_name, StepId(launch.step));
    fs::write(dir.join(paths::NSS), text)
}

/// The entries that this supervisor offers to its descendants, until this is dropped.
pub(crate) struct PublishedEntries {
    path: PathBuf,
    _locked: File,
}

impl PublishedEntries {
    /// Publishes the entries of the step in `dir`, if it has any. After an error the step runs without them, because the node may
    /// know the user anyway.
    pub(crate) fn of_step(dir: &Path) -> Option<Self> {
        Self::publish(dir).unwrap_or_else(|e| {
            warn!("enable_nss_slurm: cannot write into {DIRECTORY}: {e}");
            None
        })
    }

    fn publish(dir: &Path) -> io::Result<Option<Self>> {
        let Some(text) = unless_gone(fs::read(dir.join(paths::NSS)))? else { return Ok(None) };
        DirBuilder::new().recursive(true).mode(0o755).create(DIRECTORY)?;
        // The modes must not depend on the umask.
        fs::set_permissions(DIRECTORY, Permissions::from_mode(0o755))?;
        let path = Path::new(DIRECTORY).join(std::process::id().to_string());
        unless_gone(fs::remove_file(&path))?;
        // No user can open the file, and so take its lock, before it is complete.
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&path)?;
        file.write_all(&text)?;
        file.lock()?;
        file.set_permissions(Permissions::from_mode(0o644))?;
        Ok(Some(Self { path, _locked: file }))
    }
}

impl Drop for PublishedEntries {
    fn drop(&mut self) {
        // Readers ignore a file that is not locked.
        let _ = fs::remove_file(&self.path);
    }
}

fn entries(identity: &Identity) -> Option<String> {
    let Identity { uid, gid, user_name, home, shell, .. } = identity;
    if user_name.is_empty() || ![user_name, home, shell].into_iter().all(|text| is_field(text)) {
        return None;
    }
    let mut text = format!("User:\n{user_name}:*:{uid}:{gid}::{home}:{shell}\nGroups:\n");
    for (gid, name) in group_names(identity) {
        // The leader stores the number of a group whose name it has not learnt.
        if !name.is_empty() && name != gid.to_string() && is_field(name) {
            text += &format!("{name}:*:{gid}:{user_name}\n");
        }
    }
    Some(text)
}

fn is_field(text: &str) -> bool {
    !text.contains([':', '\n', '\0'])
}

/// A job has the names of its groups in the order of their ids. If a group has no name or two, the lists do not match, and only
/// the name of the job's own group is certain.
fn group_names(identity: &Identity) -> BTreeMap<u32, &str> {
    let gids: BTreeSet<u32> = identity.groups.iter().copied().collect();
    let names = identity.group_names.iter().map(String::as_str);
    let paired: BTreeMap<u32, &str> = gids.iter().copied().zip(names).collect();
    let has_one_name_each = gids.len() == identity.group_names.len();
    if has_one_name_each && paired.get(&identity.gid).is_none_or(|name| *name == identity.group_name) {
        return paired;
    }
    BTreeMap::from([(identity.gid, identity.group_name.as_str())])
}

#[cfg(test)]
mod tests {
    use super::*;

    fn alice(group_names: &[&str]) -> Identity {
        Identity {
            uid: 7,
            gid: 20,
            groups: vec![20, 30, 10],
            user_name: "alice".to_owned(),
            group_name: "own".to_owned(),
            group_names: group_names.iter().map(ToString::to_string).collect(),
            home: "/home/alice".to_owned(),
            shell: "/bin/sh".to_owned(),
        }
    }

    fn groups(names: &[&str]) -> String {
        entries(&alice(names)).unwrap().split_once("Groups:\n").unwrap().1.to_owned()
    }

    #[test]
    fn a_group_is_listed_only_if_its_name_is_certain() {
        assert_eq!(groups(&["low", "own", "high"]), "low:*:10:alice\nown:*:20:alice\nhigh:*:30:alice\n");
        assert_eq!(groups(&["10", "own", "high"]), "own:*:20:alice\nhigh:*:30:alice\n");
        assert_eq!(groups(&["low", "own"]), "own:*:20:alice\n");
        assert_eq!(groups(&["own", "low", "high"]), "own:*:20:alice\n");
    }

    #[test]
    fn a_text_cannot_add_a_field_or_a_line() {
        assert_eq!(entries(&Identity { home: "/h\nroot".to_owned(), ..alice(&[]) }), None);
        assert_eq!(groups(&["a:b", "own", "c\nd"]), "own:*:20:alice\n");
    }
}
