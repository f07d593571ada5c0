//! The private folder of the cluster. It has the same path on each host, because jobs inherit `PATH`.
//!
//! The coordinator and the starters of one host share it. Each holds a shared lock, and the last one removes it.

use std::fs::{self, DirBuilder, File};
use std::io::ErrorKind;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use muster_channel::{INSIDE_VARIABLE, replace_file};
use nix::sys::prctl::set_child_subreaper;

use super::super::dev::folder::{check_path, link_commands, make_folder};
use super::super::dev::processes::{Processes, Programs};
use super::super::links::failure_at;
use super::messages::Files;

const NAME_PREFIX: &str = "muster-inside-";
/// The path of a Unix socket has 107 bytes at most, and this folder and a controller's socket add 62 to `--tmp`.
const TMP_BYTES_MAX: usize = 45;
/// How long a process that leaves waits for the others. They may be killed before they can remove the folder.
const LEAVE_TIMEOUT: Duration = Duration::from_secs(2);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Lines of each log that an error shows.
const LOG_LINES_MAX: usize = 5;

pub(super) struct Folder {
    path: PathBuf,
    lock: File,
}

impl Folder {
    /// Creates one with a new name in `tmp`.
    pub(super) fn create(tmp: &Path) -> Result<Self, String> {
        let tmp = std::path::absolute(tmp).map_err(failure_at(tmp))?;
        let text = tmp.to_string_lossy();
        if text.len() > TMP_BYTES_MAX || check_path(&text).is_err() {
            return Err(format!(
                "{text}: --tmp needs a path of at most {TMP_BYTES_MAX} bytes, without special characters"
            ));
        }
        Self::enter(&tmp.join(format!("{NAME_PREFIX}{:016x}", rand::random::<u64>())))
    }

    /// Creates it if this host lacks it.
    pub(super) fn enter(path: &Path) -> Result<Self, String> {
        // It is removed in the end, so a starter that is run by hand must not take any other folder.
        if !path.file_name().is_some_and(|name| name.to_string_lossy().starts_with(NAME_PREFIX)) {
            return Err(format!("{} is not a folder of muster inside", path.display()));
        }
        match DirBuilder::new().mode(0o700).create(path) {
            Ok(()) => fill(path).inspect_err(|_| _ = fs::remove_dir_all(path))?,
            Err(error) if error.kind() == ErrorKind::AlreadyExists => check_private(path)?,
            Err(error) => return Err(failure_at(path)(error)),
        }
        let lock = File::open(path).map_err(failure_at(path))?;
        lock.lock_shared().map_err(failure_at(path))?;
        Ok(Self { path: path.to_owned(), lock })
    }

    pub(super) fn path(&self) -> &Path {
        &self.path
    }

    pub(super) fn store(&self, files: &Files) -> Result<(), String> {
        for (name, text) in files {
            let path = self.path.join(name);
            make_folder(path.parent().unwrap_or(&self.path))?;
            replace_file(&path, text, 0o600, None).map_err(|error| error.to_string())?;
        }
        Ok(())
    }

    /// Returns what starts the daemons and commands of this cluster.
    pub(super) fn processes(&self) -> Result<Processes, String> {
        let mut processes = Processes::new(Programs::find()?, &self.path)?;
        // Orphans go to the guard, which reaps them.
        set_child_subreaper(false).map_err(|error| error.to_string())?;
        processes.variables.push((INSIDE_VARIABLE, self.path.display().to_string()));
        Ok(processes)
    }

    pub(super) fn log_of(&self, daemon: &str) -> PathBuf {
        self.path.join(format!("log/{daemon}.log"))
    }

    /// Adds the end of a daemon's log to an error, because the log is removed with the folder.
    pub(super) fn with_log(&self, error: &str, daemon: &str) -> String {
        let log = fs::read_to_string(self.log_of(daemon)).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        [&[error], &lines[lines.len().saturating_sub(LOG_LINES_MAX)..]].concat().join("\n")
    }

    /// Lets others remove it. This also holds for the guards of this process.
    pub(super) fn release(&self) {
        _ = self.lock.unlock();
    }

    /// Removes it, unless others still use it.
    pub(super) fn leave(&self) {
        self.release();
        let deadline = Instant::now() + LEAVE_TIMEOUT;
        while self.path.exists() && Instant::now() < deadline {
            if self.lock.try_lock().is_err() || fs::remove_dir_all(&self.path).is_err() {
                std::thread::sleep(POLL_INTERVAL);
            }
        }
    }
}

fn fill(path: &Path) -> Result<(), String> {
    for part in ["log", "run", "spool", "state"] {
        make_folder(&path.join(part))?;
    }
    link_commands(&path.join("bin"))
}

/// Another user can read the name on one host, and create it first on another.
fn check_private(path: &Path) -> Result<(), String> {
    let found = path.symlink_metadata().map_err(failure_at(path))?;
    if found.is_dir() && found.uid() == nix::unistd::geteuid().as_raw() && found.mode() & 0o777 == 0o700 {
        return Ok(());
    }
    Err(format!("{} exists, and is not a private folder of yours", path.display()))
}
