//! The directory of one step: made by the node daemon, and locked for as long as anything of the step lives.

use std::fs::{self, DirBuilder, File, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::Path;

use muster_dialect::step::StepId;
use muster_model::agent::StepKey;
use prost::Message;

use super::lock::Lock;
use super::{exit_record, paths, pmix_link, script};
use crate::host::reading::{text, unless_gone};
use crate::step_protocol::messages::Launch;

/// Makes the directory with its launch file and its lock file. The file that is returned holds the lock.
pub(crate) fn create(dir: &Path, launch: &Launch) -> io::Result<File> {
    DirBuilder::new().mode(0o700).create(dir)?;
    let mut file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(dir.join(paths::LAUNCH))?;
    file.write_all(&launch.encode_to_vec())?;
    exit_record::reserve(dir)?;
    let mut options = OpenOptions::new();
    let lock = options.read(true).write(true).create(true).truncate(false).mode(0o600).open(dir.join(paths::LOCK))?;
    lock.try_lock()?;
    Ok(lock)
}

/// Whether the step's supervisor, its guard or one of its processes lives. A lock that cannot be tried counts as taken.
pub(crate) fn is_locked(dir: &Path) -> bool {
    match unless_gone(OpenOptions::new().read(true).write(true).open(dir.join(paths::LOCK))) {
        Ok(Some(lock)) => Lock::take(lock).is_none(),
        Ok(None) => false,
        Err(_) => true,
    }
}

/// Whether the node daemon ended before it started the supervisor. The socket is made before that start, and the supervisor
/// removes it only after it has written its exit record.
pub(crate) fn has_never_begun(dir: &Path) -> bool {
    let is_absent = |file| matches!(dir.join(file).try_exists(), Ok(false));
    !is_locked(dir) && is_absent(paths::SOCKET) && is_absent(paths::EXIT) && matches!(session(dir), Ok(None))
}

/// Every step that has a directory.
pub(crate) fn list(spool: &Path) -> io::Result<Vec<StepKey>> {
    let entries = match fs::read_dir(paths::steps(spool)) {
        // A file in its place holds no step.
        Err(e) if e.kind() == io::ErrorKind::NotADirectory => return Ok(Vec::new()),
        entries => unless_gone(entries)?.into_iter().flatten(),
    };
    let steps = entries.map(|entry| Ok(entry?.file_name().to_str().and_then(StepKey::parse)));
    steps.filter_map(Result::transpose).collect()
}

/// The step's launch file, if it can be read.
pub(crate) fn launch(dir: &Path) -> Option<Launch> {
    try_launch(dir).ok()?
}

/// `None` if the launch file was removed, or never completed. No supervisor starts without it.
pub(crate) fn try_launch(dir: &Path) -> io::Result<Option<Launch>> {
    Ok(unless_gone(fs::read(dir.join(paths::LAUNCH)))?.and_then(|bytes| Launch::decode(&bytes[..]).ok()))
}

/// The session that the step's supervisor leads or led.
pub(crate) fn session(dir: &Path) -> io::Result<Option<i32>> {
    Ok(unless_gone(text(dir.join(paths::LOCK)))?.and_then(|pid| pid.parse().ok()))
}

/// Removes the large files of all steps of which nothing lives. The journal may not know of their exits yet.
pub(crate) fn shrink_ended(spool: &Path) {
    let has_ended = |step: &StepKey| exit_record::read(&paths::step(spool, *step)).is_some_and(|record| record.empty);
    list(spool).into_iter().flatten().filter(has_ended).for_each(|step| shrink(spool, step));
}

/// Removes script and launch file of a step of which nothing lives. They may have megabytes, and are of no more use.
pub(crate) fn shrink(spool: &Path, step: StepKey) {
    // A script that cannot be removed now is removed with the directory, which needs the launch file for that.
    if remove_script(spool, step).is_ok() {
        let _ = fs::remove_file(paths::step(spool, step).join(paths::LAUNCH));
    }
}

/// Removes the directory, the step's script and its link for PMIx.
pub(crate) fn remove(spool: &Path, step: StepKey) -> io::Result<()> {
    remove_script(spool, step)?;
    pmix_link::remove(&paths::step(spool, step))?;
    fs::remove_dir_all(paths::step(spool, step))
}

fn remove_script(spool: &Path, step: StepKey) -> io::Result<()> {
    if step.step != StepId::BATCH.0 {
        return Ok(());
    }
    let facts = launch(&paths::step(spool, step)).and_then(|launch| launch.order?.facts);
    facts.map_or(Ok(()), |facts| script::remove(spool, facts.job_id, step.attempt.attempt))
}
