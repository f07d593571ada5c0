//! The rule for a restart, as a compare-and-swap:
//!
//! > A changed file counts only if it replaces, on its host, the text that is in force, and has never been in force itself.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::{self, Config, Parsed, Source, directory_of};
use muster_proto::durable::{ConfigFiles, ConfigRow};
use sha2::{Digest, Sha256};

/// Stands in a record for a text on which no edit can build, because it is not the one in force.
const OUTDATED: &str = "outdated";

/// By path, the digest of the last text that was in force while this host had it, or else of the first one that was seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Record(pub(super) BTreeMap<String, String>);

/// The files of a host, and those of their paths whose text differs from the record.
pub(super) struct Edits<'a> {
    own: &'a ConfigFiles,
    in_force: &'a ConfigFiles,
    pub(super) paths: Vec<String>,
}

/// Why changed files do not count.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Obstacle {
    #[error("the text that {0} had before is not the one in force")]
    OtherBase(String),
    #[error("{0} has the text of version {1}, which was replaced")]
    WasInForce(String, u64),
    #[error("the change removes all {0}")]
    RemovesAll(&'static str),
    #[error("the change removes {0}, and no majority of the controllers has these files")]
    NoMajority(&'static str),
    #[error("at this feature level, a new version would reset what scontrol has changed ({0})")]
    WouldReset(String),
    #[error("{0}")]
    Refused(String),
}

impl Record {
    pub(super) fn of(own: &ConfigFiles) -> Self {
        Self(own.iter().map(|(path, text)| (path.to_owned(), digest_of(text))).collect())
    }

    /// Records the files that are as in force. An edit that was not sent keeps the record of the text before it.
    pub(super) fn follow(&mut self, own: &ConfigFiles, in_force: &ConfigFiles) {
        for (path, digest) in Self::of(own).0 {
            if digest_in(in_force, own, &path).as_ref() == Some(&digest) {
                self.0.insert(path, digest);
            }
        }
    }

    pub(super) fn mark_outdated(&mut self, path: &str) {
        self.0.insert(path.to_owned(), OUTDATED.to_owned());
    }

    /// A file that the host lacks is no edit.
    pub(super) fn edits<'a>(&self, own: &'a ConfigFiles, in_force: &'a ConfigFiles) -> Edits<'a> {
        let edited = own.iter().filter(|(path, text)| self.0.get(*path) != Some(&digest_of(text)));
        Edits { own, in_force, paths: edited.map(|(path, _)| path.to_owned()).collect() }
    }
}

impl Edits<'_> {
    /// Applies the rule to each file. They count or wait together.
    pub(super) fn check(&self, record: &Record, history: &[ConfigRow]) -> Result<(), Obstacle> {
        for path in &self.paths {
            if let Some(version) = self.version_with(path, history) {
                return Err(Obstacle::WasInForce(path.clone(), version));
            }
            if record.0.get(path) != digest_in(self.in_force, self.own, path).as_ref() {
                return Err(Obstacle::OtherBase(path.clone()));
            }
        }
        Ok(())
    }

    /// The newest version that has the host's text of this file.
    pub(super) fn version_with(&self, path: &str, history: &[ConfigRow]) -> Option<u64> {
        let digest = text_of(self.own, path).map(digest_of);
        let has_it = |files: &ConfigFiles| digest_in(files, self.own, path) == digest;
        history.iter().rfind(|row| row.files.as_ref().is_some_and(has_it)).map(|row| row.version)
    }

    /// The version in force, with only the edited files replaced.
    pub(super) fn new_version(&self) -> Parsed {
        conf::parse(self, self.own.root())
    }
}

impl Source for Edits<'_> {
    fn read(&self, path: &str) -> Result<String, String> {
        let is_edited = self.paths.iter().any(|edited| edited == path);
        let text = if is_edited { text_of(self.own, path) } else { text_in(self.in_force, self.own, path) };
        text.map(str::to_owned).ok_or_else(|| "it is neither in force, nor a changed file of this host".to_owned())
    }
}

/// The first kind of thing of which `new` lacks some. An empty file is valid, so one host alone is not trusted with that.
pub(super) fn removed_kind(old: &Config, new: &Config) -> Result<Option<&'static str>, Obstacle> {
    let mut removed = None;
    for ((kind, before), (_, after)) in removable(old).into_iter().zip(removable(new)) {
        if after.is_empty() && !before.is_empty() {
            return Err(Obstacle::RemovesAll(kind));
        }
        if !before.is_subset(&after) {
            removed.get_or_insert(kind);
        }
    }
    Ok(removed)
}

fn removable(config: &Config) -> [(&'static str, BTreeSet<String>); 3] {
    let mut agents = BTreeSet::new();
    for name in config.nodes.iter().map(|node| &node.name) {
        let devices = config.fence.levels(name).into_iter().flat_map(|level| config.fence.devices_of(name, level));
        agents.extend((0..devices.count()).map(|number| format!("{name} {number}")));
    }
    [
        ("nodes", config.nodes.iter().map(|node| node.name.clone()).collect()),
        ("partitions", config.partitions.iter().map(|partition| partition.name.clone()).collect()),
        ("fence agents", agents),
    ]
}

pub(super) fn text_of<'a>(files: &'a ConfigFiles, path: &str) -> Option<&'a str> {
    files.iter().find(|(known, _)| *known == path).map(|(_, text)| text)
}

/// The text that `version` has for this `path` of `own`. Hosts may keep their files in different directories.
fn text_in<'a>(version: &'a ConfigFiles, own: &ConfigFiles, path: &str) -> Option<&'a str> {
    if path == own.root() {
        return text_of(version, version.root());
    }
    let name = path.strip_prefix(directory_of(own.root()));
    let moved = name.and_then(|name| text_of(version, &format!("{}{name}", directory_of(version.root()))));
    moved.or_else(|| text_of(version, path))
}

fn digest_in(version: &ConfigFiles, own: &ConfigFiles, path: &str) -> Option<String> {
    text_in(version, own, path).map(digest_of)
}

/// Lines with only a comment do not count, because templates put dates there.
fn digest_of(text: &str) -> String {
    let mut digest = Sha256::new();
    for line in text.trim_start_matches('\u{feff}').lines().map(str::trim_end) {
        if !line.is_empty() && !line.trim_start().starts_with('#') {
            digest.update(line);
            digest.update("\n");
        }
    }
    hex::encode(digest.finalize())
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASE: &str = "ClusterName=c\nSlurmctldHost=a\nInclude nodes.conf\nPartitionName=p Nodes=ALL\n";
    const AGENTS: &str = "NodeName=n[1-2] Agent=/bin/true\n";

    fn files(directory: &str, setting: &str, nodes: &str, fence: &str) -> ConfigFiles {
        let texts = [("slurm.conf", &format!("{BASE}{setting}")[..]), ("nodes.conf", nodes), ("fence.conf", fence)];
        texts.iter().map(|(name, text)| (format!("{directory}/{name}"), (*text).to_owned())).collect()
    }

    fn with(directory: &str, setting: &str) -> ConfigFiles {
        files(directory, setting, "NodeName=n[1-2]", AGENTS)
    }

    /// The new version after a restart, if the host had `before`. The last of `versions` is in force.
    fn restart(versions: &[ConfigFiles], before: &ConfigFiles, own: &ConfigFiles) -> Result<ConfigFiles, Obstacle> {
        let row = |(version, files): (u64, &ConfigFiles)| ConfigRow {
            version,
            files: Some(files.clone()),
            ..ConfigRow::default()
        };
        let history: Vec<ConfigRow> = (1..).zip(versions).map(row).collect();
        let (in_force, mut record) = (versions.last().unwrap(), Record::of(before));
        record.follow(own, in_force);
        let edits = record.edits(own, in_force);
        edits.check(&record, &history)?;
        Ok(edits.new_version().files.into_iter().collect())
    }

    #[test]
    fn only_the_changed_file_of_a_host_is_taken() {
        let stub = |setting| files("/b", setting, "NodeName=n1", "# To do.");
        assert_eq!(restart(&[with("/a", "")], &stub(""), &stub("KillWait=1")), Ok(with("/b", "KillWait=1")));
    }

    #[test]
    fn an_edit_of_an_outdated_text_and_a_return_to_an_earlier_one_wait() {
        let versions = [with("/a", ""), with("/a", "KillWait=1")];
        let path = || "/b/slurm.conf".to_owned();
        assert_eq!(restart(&versions, &with("/b", ""), &with("/b", "KillWait=2")), Err(Obstacle::OtherBase(path())));
        let earlier = with("/b", "# written today\r\n");
        assert_eq!(restart(&versions, &with("/b", "KillWait=1"), &earlier), Err(Obstacle::WasInForce(path(), 1)));
    }

    #[test]
    fn changed_files_wait_together() {
        let before = files("/b", "", "NodeName=n1", AGENTS);
        let own = files("/b", "KillWait=1", "NodeName=n[1-3]", AGENTS);
        assert_eq!(restart(&[with("/a", "")], &before, &own), Err(Obstacle::OtherBase("/b/nodes.conf".to_owned())));
    }

    #[test]
    fn a_removal_is_found_and_that_of_the_last_one_is_an_obstacle() {
        let removed = |nodes, fence| {
            let parsed = |files: ConfigFiles| crate::config::parse(&files).config.unwrap();
            removed_kind(&parsed(with("/a", "")), &parsed(files("/a", "", nodes, fence)))
        };
        assert_eq!(removed("NodeName=n[1-3] CPUs=2", "NodeName=n[1-3] Agent=/bin/false"), Ok(None));
        assert_eq!(removed("NodeName=n1", "NodeName=n1 Agent=/bin/true"), Ok(Some("nodes")));
        assert_eq!(removed("NodeName=n[1-2]", "NodeName=n1 Agent=/bin/true"), Ok(Some("fence agents")));
        assert_eq!(removed("NodeName=n[1-2]", ""), Err(Obstacle::RemovesAll("fence agents")));
        assert_eq!(removed("", ""), Err(Obstacle::RemovesAll("nodes")));
    }
}
