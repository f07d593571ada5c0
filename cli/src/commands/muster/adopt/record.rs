//! What `muster adopt` leaves for `muster init` and the import: which files it has taken, and what was accepted.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fs, io};

use muster_channel::{Home, replace_file};
use muster_dialect::conf::survey::Verdict;

/// See the module. Its file has the path in the first line, and a verdict in each further one.
pub(in super::super) struct AdoptionRecord {
    /// The site's slurm.conf, and not the copy of it.
    pub(in super::super) root: PathBuf,
    accepted: BTreeSet<String>,
}

impl AdoptionRecord {
    pub(super) fn new(root: &str, accepted: &[Verdict]) -> Self {
        Self { root: real_path(root), accepted: accepted.iter().map(line_of).collect() }
    }

    /// `None`: this host has adopted no files.
    pub(in super::super) fn read(home: &Home) -> Option<Self> {
        let text = fs::read_to_string(home.adopted()).ok()?;
        let mut lines = text.lines();
        let root = PathBuf::from(lines.next()?);
        Some(Self { root, accepted: lines.map(str::to_owned).collect() })
    }

    pub(super) fn store(&self, home: &Home) -> io::Result<()> {
        let mut text = format!("{}\n", self.root.display());
        for line in &self.accepted {
            text += &format!("{line}\n");
        }
        let _locked = home.lock()?;
        replace_file(&home.adopted(), &text, 0o600, None).map(drop)
    }

    /// Whether the operator has accepted this verdict on the files of `root`.
    pub(super) fn accepts(&self, root: &str, verdict: &Verdict) -> bool {
        self.root == real_path(root) && self.accepted.contains(&line_of(verdict))
    }
}

/// Only the folder is resolved: the other files lie beside a slurm.conf that is a link, and not beside its target.
fn real_path(root: &str) -> PathBuf {
    let root = std::path::absolute(root).unwrap_or_else(|_| root.into());
    let folder = root.parent().map(Path::canonicalize);
    match (folder, root.file_name()) {
        (Some(Ok(folder)), Some(name)) => folder.join(name),
        _ => root,
    }
}

fn line_of(verdict: &Verdict) -> String {
    format!("{}\t{}\t{}", verdict.file, verdict.what, verdict.remark).replace(['\n', '\r'], " ")
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::survey::Effect;

    use super::*;

    #[test]
    fn only_the_same_verdict_on_the_same_files_is_accepted() {
        let dir = tempfile::tempdir().unwrap();
        let home = Home::at(dir.path());
        let verdict = |what: &str| Verdict {
            effect: Effect::NotEnforced,
            file: "slurm.conf".to_owned(),
            remark: String::new(),
            what: what.to_owned(),
        };
        assert!(AdoptionRecord::read(&home).is_none());
        AdoptionRecord::new("/site/slurm.conf", &[verdict("MCSPlugin")]).store(&home).unwrap();
        let record = AdoptionRecord::read(&home).unwrap();
        assert!(record.accepts("/site/slurm.conf", &verdict("MCSPlugin")));
        assert!(!record.accepts("/site/slurm.conf", &verdict("OverTimeLimit")));
        assert!(!record.accepts("/other/slurm.conf", &verdict("MCSPlugin")));
    }
}
