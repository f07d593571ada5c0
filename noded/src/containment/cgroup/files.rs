//! The files and directories of cgroups.

use std::fmt::Display;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use nix::errno::Errno;

use super::DELEGATED;
use crate::containment::search::Search;
use crate::host::reading::text;
use crate::host::shortage::is_shortage;
use crate::step_protocol::confinement::Hierarchy;

/// Empty if the file cannot be read.
pub(super) fn read(group: &Path, file: &str) -> String {
    text(group.join(file)).unwrap_or_default().trim().to_owned()
}

/// The number of a line `KEY NUMBER`; 0 if there is none.
pub(super) fn number(text: &str, key: &str) -> u64 {
    text.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(' ')?.parse().ok()).unwrap_or(0)
}

pub(super) fn write(group: &Path, file: &str, value: impl Display) -> io::Result<()> {
    let path = group.join(file);
    let opened = OpenOptions::new().write(true).open(&path);
    opened.and_then(|mut file| file.write_all(value.to_string().as_bytes())).map_err(|e| with_path(&path, e))
}

/// Makes a group, unless it exists.
pub(super) fn make(group: &Path) -> io::Result<()> {
    match fs::create_dir(group) {
        Err(e) if e.kind() != io::ErrorKind::AlreadyExists => Err(with_path(group, e)),
        _ => Ok(()),
    }
}

/// The group and all groups in it, the inner ones first.
pub(super) fn tree(search: &Search, group: &Path) -> Vec<PathBuf> {
    let entries = note(search, group, fs::read_dir(group)).into_iter().flatten();
    let entries = entries.map_while(|entry| note(search, group, entry));
    let inner = entries.filter(|entry| note(search, group, entry.file_type()).is_some_and(|kind| kind.is_dir()));
    inner.flat_map(|entry| tree(search, &entry.path())).chain([group.to_owned()]).collect()
}

/// The processes of this very group. The kernel writes 0 for those of other namespaces.
pub(super) fn pids(search: &Search, group: &Path) -> Vec<i32> {
    let path = group.join("cgroup.procs");
    let listed = note(search, &path, text(&path)).unwrap_or_default();
    listed.lines().filter_map(|pid| pid.parse().ok()).filter(|pid| *pid > 0).collect()
}

/// Two more errors say that a group has no process: it was just removed, or it is threaded and its parent lists them.
fn note<T>(search: &Search, path: &Path, read: io::Result<T>) -> Option<T> {
    match read.as_ref().err().and_then(io::Error::raw_os_error).map(Errno::from_raw) {
        Some(Errno::ENODEV | Errno::EOPNOTSUPP) => None,
        _ => search.note(path, read),
    }
}

/// A shortage keeps its number, by which it is recognised. ENODEV means that the group was just removed.
fn with_path(path: &Path, e: io::Error) -> io::Error {
    let kind = if e.raw_os_error() == Some(Errno::ENODEV as i32) { io::ErrorKind::NotFound } else { e.kind() };
    if is_shortage(&e) { e } else { io::Error::new(kind, format!("{}: {e}", path.display())) }
}

impl Hierarchy {
    pub(super) fn has(&self, controller: &str) -> bool {
        self.controllers.iter().any(|name| name == controller)
    }

    /// Lets the groups inside `group` use the controllers.
    pub(super) fn enable_below(&self, group: &Path) -> io::Result<()> {
        let words: String = DELEGATED.iter().filter(|name| self.has(name)).map(|name| format!("+{name} ")).collect();
        if self.is_unified && !words.is_empty() { write(group, "cgroup.subtree_control", words) } else { Ok(()) }
    }
}
