//! The rule for a restart, as a compare-and-swap:
//!
//! > A changed file counts only if it replaces, on its host, the text that is in force. If it drops something or returns to an
//! > earlier text, a majority of the controllers must have it as an edit that is not yet sent.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::{self, Config, Source, Statements, directory_of};
use muster_dialect::{raw, text};
use muster_proto::durable::{ConfigFiles, ConfigRow};
use sha2::{Digest, Sha256};

use crate::config;

/// Stands in a record for a text on which no edit can build, because it is not the one in force.
const OUTDATED: &str = "outdated";

/// What a host remembers of its files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Record {
    /// By path, the digest of the last text that was in force while this host had it, or else of the first one that was seen.
    pub(super) bases: BTreeMap<String, String>,
    /// The paths that have had an earlier text at a start since then. A further edit builds on that text.
    pub(super) returned: BTreeSet<String>,
}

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
    #[error("it has the text of version {0}, which was replaced")]
    OldCopy(u64),
    #[error("{0}")]
    Invalid(String),
    #[error("the change removes all {0}")]
    RemovesAll(&'static str),
    #[error("{0}, and no majority of the controllers has the same unsent edit")]
    NoMajority(Doubt),
    /// The leader has refused the new version.
    #[error("{0}")]
    Refused(String),
}

/// Why one host is not trusted with a change. A full disk leaves a short file, and an old image an earlier one.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Doubt {
    #[error("{0} has the text of version {1}, which was replaced")]
    EarlierText(String, u64),
    #[error("{0} was edited after its return to an earlier text")]
    EarlierBase(String),
    #[error("the change removes {0}")]
    Removes(&'static str),
    #[error("the change drops a setting of {0}")]
    DropsKey(String),
}

impl Record {
    pub(super) fn of(own: &ConfigFiles) -> Self {
        let bases = own.iter().map(|(path, text)| (path.to_owned(), digest_of(text))).collect();
        Self { bases, returned: BTreeSet::new() }
    }

    /// Records the files that are as in force, and those that have returned to a text of the `history`.
    /// An edit that was not sent keeps the record of the text before it.
    pub(super) fn follow(&mut self, own: &ConfigFiles, in_force: &ConfigFiles, history: &[ConfigRow]) {
        for (path, digest) in Self::of(own).bases {
            if digest_in(in_force, own, &path).as_ref() == Some(&digest) {
                self.returned.remove(&path);
                self.bases.insert(path, digest);
            } else if self.has_replaced_base_in_latin_1(own, &path, in_force, history) {
                self.bases.insert(path, digest);
            }
        }
        let edits = self.edits(own, in_force);
        self.returned.extend(edits.paths.iter().filter(|path| edits.version_with(path, history).is_some()).cloned());
    }

    /// A stored record may be of a text whose comments were read as Latin-1. The same bytes are no edit.
    fn has_replaced_base_in_latin_1(
        &self,
        own: &ConfigFiles,
        path: &str,
        in_force: &ConfigFiles,
        history: &[ConfigRow],
    ) -> bool {
        let (Some(base), Some(own_text)) = (self.bases.get(path), text_of(own, path)) else { return false };
        // A base that is in force must stay, because the next edit builds on it.
        if !text::has_bad_byte(own_text) || digest_in(in_force, own, path).as_ref() == Some(base) {
            return false;
        }
        let mut stored = history.iter().filter_map(|row| text_in(row.files.as_ref()?, own, path));
        stored.any(|stored| digest_of(stored) == *base && is_same_up_to_bad_bytes(stored, own_text))
    }

    pub(super) fn mark_outdated(&mut self, path: &str) {
        self.bases.insert(path.to_owned(), OUTDATED.to_owned());
    }

    /// A file that the host lacks is no edit.
    pub(super) fn edits<'a>(&self, own: &'a ConfigFiles, in_force: &'a ConfigFiles) -> Edits<'a> {
        let edited = own.iter().filter(|(path, text)| self.bases.get(*path) != Some(&digest_of(text)));
        Edits { own, in_force, paths: edited.map(|(path, _)| path.to_owned()).collect() }
    }
}

impl Edits<'_> {
    /// Applies the rule. The files count or wait together. Returns the version in force with only the edited files replaced,
    /// and the reason if that needs a majority.
    pub(super) fn judge(
        &self,
        record: &Record,
        history: &[ConfigRow],
    ) -> Result<(ConfigFiles, Option<Doubt>), Obstacle> {
        for path in &self.paths {
            if record.bases.get(path) != digest_in(self.in_force, self.own, path).as_ref() {
                return Err(Obstacle::OtherBase(path.clone()));
            }
        }
        let parsed = conf::parse(self, self.own.root());
        let Some(new) = &parsed.config else { return Err(Obstacle::Invalid(parsed.errors().join("; "))) };
        let removed = match config::parse(self.in_force).config {
            Some(old) => removed_kind(&old, new)?,
            None => None,
        };
        let doubt = removed.map(Doubt::Removes).or_else(|| self.doubt_of_texts(&parsed.files, record, history));
        Ok((parsed.files.into_iter().collect(), doubt))
    }

    fn doubt_of_texts(&self, files: &[(String, String)], record: &Record, history: &[ConfigRow]) -> Option<Doubt> {
        let (old, new) = (Statements::of(&self.in_force.texts()), Statements::of(files));
        // No controller reports an edit that changes no setting, so it could never get a majority.
        if old == new {
            return None;
        }
        for path in &self.paths {
            if let Some(version) = self.version_with(path, history) {
                return Some(Doubt::EarlierText(path.clone(), version));
            }
            if record.returned.contains(path) {
                return Some(Doubt::EarlierBase(path.clone()));
            }
        }
        old.file_with_dropped_key(&new).map(Doubt::DropsKey)
    }

    /// The newest version that has the host's text of this file.
    fn version_with(&self, path: &str, history: &[ConfigRow]) -> Option<u64> {
        let digest = text_of(self.own, path).map(digest_of);
        let has_it = |files: &ConfigFiles| digest_in(files, self.own, path) == digest;
        history.iter().rfind(|row| row.files.as_ref().is_some_and(has_it)).map(|row| row.version)
    }
}

impl Source for Edits<'_> {
    fn read(&self, path: &str) -> Result<String, String> {
        let is_edited = self.paths.iter().any(|edited| edited == path);
        let text = if is_edited { text_of(self.own, path) } else { text_in(self.in_force, self.own, path) };
        text.map(str::to_owned).ok_or_else(|| "it is neither in force, nor a changed file of this host".to_owned())
    }
}

/// The first kind of thing of which `new` lacks some.
fn removed_kind(old: &Config, new: &Config) -> Result<Option<&'static str>, Obstacle> {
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

/// Only a comment can have a byte that is no text, so the rest of its line does not count.
fn is_same_up_to_bad_bytes(stored: &str, own: &str) -> bool {
    let is_same = |(stored, own): (&str, &str)| match own.split_once(char::REPLACEMENT_CHARACTER) {
        Some((before, _)) => stored.starts_with(before),
        None => stored == own,
    };
    stored.lines().count() == own.lines().count() && stored.lines().zip(own.lines()).all(is_same)
}

/// Lines with only a comment do not count, because templates put dates there.
///
/// DURABLE: in stored records, a script has no byte order mark, and each byte that is not UTF-8 counts as Latin-1.
fn digest_of(text: &str) -> String {
    let as_latin_1 = |letter| if raw::is_byte(letter) { char::from(u32::from(letter) as u8) } else { letter };
    let text: String = text.trim_prefix('\u{feff}').chars().map(as_latin_1).collect();
    let mut digest = Sha256::new();
    for line in text.lines().map(str::trim_end) {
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

    /// The verdict on the last of a host's `starts`. The last of `versions` is in force.
    fn restart(versions: &[ConfigFiles], starts: &[ConfigFiles]) -> Result<(ConfigFiles, Option<Doubt>), Obstacle> {
        let row = |(version, files): (u64, &ConfigFiles)| ConfigRow {
            version,
            files: Some(files.clone()),
            ..ConfigRow::default()
        };
        let history: Vec<ConfigRow> = (1..).zip(versions).map(row).collect();
        let (in_force, mut record) = (versions.last().unwrap(), Record::of(&starts[0]));
        for own in starts {
            record.follow(own, in_force, &history);
        }
        record.edits(starts.last().unwrap(), in_force).judge(&record, &history)
    }

    /// The doubt about the last of these settings of slurm.conf, if `KillWait` was 1 in version 1, and is 2 now.
    fn doubt(starts: &[&str]) -> Result<Option<Doubt>, Obstacle> {
        let starts: Vec<ConfigFiles> = starts.iter().map(|setting| with("/b", setting)).collect();
        restart(&[with("/a", "KillWait=1"), with("/a", "KillWait=2")], &starts).map(|(_, doubt)| doubt)
    }

    fn path() -> String {
        "/b/slurm.conf".to_owned()
    }

    #[test]
    fn only_the_changed_file_of_a_host_is_taken() {
        let stub = |setting| files("/b", setting, "NodeName=n1", "# To do.");
        assert_eq!(restart(&[with("/a", "")], &[stub(""), stub("KillWait=1")]), Ok((with("/b", "KillWait=1"), None)));
    }

    #[test]
    fn a_script_has_the_digest_of_its_stored_record() {
        let script = conf::text_of_file("job_submit.lua", b"\xef\xbb\xbfx = 'b\xe4r'");
        assert_eq!(digest_of(&script), digest_of("x = 'bär'"));
    }

    #[test]
    fn a_comment_that_was_recorded_as_latin_1_is_no_edit_but_a_setting_beside_it_is() {
        let (first, in_force) = (with("/b", "KillWait=1 # geändert"), with("/b", "KillWait=2 # geändert"));
        let history = [ConfigRow { version: 1, files: Some(first.clone()), ..ConfigRow::default() }];
        let edits = |setting| {
            let (mut record, own) = (Record::of(&first), with("/b", setting));
            record.follow(&own, &in_force, &history);
            record.edits(&own, &in_force).paths
        };
        assert_eq!(edits("KillWait=1 # ge\u{fffd}ndert"), [""; 0]);
        assert_eq!(edits("KillWait=3 # ge\u{fffd}ndert"), [path()]);
    }

    #[test]
    fn an_edit_of_an_outdated_text_waits() {
        assert_eq!(doubt(&["KillWait=1", "KillWait=3"]), Err(Obstacle::OtherBase(path())));
    }

    #[test]
    fn a_return_to_an_earlier_text_needs_a_majority_and_so_does_the_edit_after_it() {
        assert_eq!(doubt(&["KillWait=2", "KillWait=1\n# written today\r\n"]), Ok(Some(Doubt::EarlierText(path(), 1))));
        assert_eq!(doubt(&["KillWait=2", "KillWait=1", "KillWait=3"]), Ok(Some(Doubt::EarlierBase(path()))));
        assert_eq!(doubt(&["KillWait=2", "KillWait=1", "KillWait=2", "KillWait=3"]), Ok(None));
    }

    #[test]
    fn a_dropped_key_needs_a_majority() {
        assert_eq!(doubt(&["KillWait=2", ""]), Ok(Some(Doubt::DropsKey("slurm.conf".to_owned()))));
    }

    #[test]
    fn changed_files_wait_together() {
        let before = files("/b", "", "NodeName=n1", AGENTS);
        let own = files("/b", "KillWait=1", "NodeName=n[1-3]", AGENTS);
        assert_eq!(restart(&[with("/a", "")], &[before, own]), Err(Obstacle::OtherBase("/b/nodes.conf".to_owned())));
    }

    #[test]
    fn a_removal_needs_a_majority_and_that_of_the_last_one_a_command() {
        let removed = |nodes, fence| {
            restart(&[with("/a", "")], &[with("/a", ""), files("/a", "", nodes, fence)]).map(|(_, doubt)| doubt)
        };
        assert_eq!(removed("NodeName=n[1-3] CPUs=2", "NodeName=n[1-3] Agent=/bin/false"), Ok(None));
        assert_eq!(removed("NodeName=n1", "NodeName=n1 Agent=/bin/true"), Ok(Some(Doubt::Removes("nodes"))));
        assert_eq!(removed("NodeName=n[1-2]", "NodeName=n1 Agent=/bin/true"), Ok(Some(Doubt::Removes("fence agents"))));
        assert_eq!(removed("NodeName=n[1-2]", ""), Err(Obstacle::RemovesAll("fence agents")));
        assert_eq!(removed("", ""), Err(Obstacle::RemovesAll("nodes")));
    }
}
