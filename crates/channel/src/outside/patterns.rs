//! Finds the programs that `Prolog`, `PrologSlurmctld` and the like name.

use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// Programs that one pattern may match.
const PROGRAMS_MAX: usize = 100;

/// The paths that a pattern such as `/etc/slurm/prolog.d/*` matches, sorted. A path without a `*` matches itself.
///
/// Blocks: it reads the directory.
#[must_use]
pub fn programs(pattern: &str) -> Vec<PathBuf> {
    let path = Path::new(pattern);
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    let Some((before, after)) = name.split_once('*') else { return vec![path.to_owned()] };
    let Ok(entries) = std::fs::read_dir(path.parent().unwrap_or(Path::new("/"))) else { return Vec::new() };
    let matches = |path: &PathBuf| {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        name.len() >= before.len() + after.len() && name.starts_with(before) && name.ends_with(after) && path.is_file()
    };
    let mut found: Vec<PathBuf> = entries.filter_map(|entry| Some(entry.ok()?.path())).filter(matches).collect();
    found.sort();
    found.truncate(PROGRAMS_MAX);
    found
}

/// Like [`programs`], but a directory that cannot be read is an error.
///
/// Blocks: it reads the directory of a pattern with a `*`.
pub fn matching(pattern: &str) -> io::Result<Vec<PathBuf>> {
    if is_pattern(pattern)
        && let Some(directory) = Path::new(pattern).parent()
    {
        std::fs::read_dir(directory)?;
    }
    Ok(programs(pattern))
}

/// Only a `*` in the last part of a path stands for other names.
#[must_use]
pub fn is_pattern(path: &str) -> bool {
    Path::new(path).file_name().is_some_and(|name| name.as_bytes().contains(&b'*'))
}
