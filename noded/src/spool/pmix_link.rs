//! `pmix.JOB.STEP`, the path of a PMIx server's files in Slurm. enroot's hook mounts it into each container.
//!
//! It is a link to a directory of the user, because users must not be able to fill the spool. Root never follows it.

use std::os::unix::fs::symlink;
use std::path::Path;
use std::{fs, io};

use super::paths;
use crate::host::reading::unless_gone;

/// Fails if `link` exists. The step's directory records it, so the daemon can remove it if the supervisor is killed.
pub(crate) fn create(step_directory: &Path, link: &Path, target: &Path) -> io::Result<()> {
    symlink(target, link)?;
    let recorded = symlink(link, step_directory.join(paths::PMIX_LINK));
    if recorded.is_err() {
        fs::remove_file(link)?;
    }
    recorded
}

/// Does nothing if the step has made no link.
pub(crate) fn remove(step_directory: &Path) -> io::Result<()> {
    let record = step_directory.join(paths::PMIX_LINK);
    let Some(link) = unless_gone(fs::read_link(&record))? else { return Ok(()) };
    unless_gone(fs::remove_file(link))?;
    fs::remove_file(record)
}
