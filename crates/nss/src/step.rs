//! Finds the entries of the step to which this process belongs. `noded/src/spool/nss.rs` writes them, and has their format.

use std::fs::{self, File, TryLockError};
use std::io::Read;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// It has a file for each step, whose name is the pid of the step's supervisor.
const DIRECTORY: &str = "/run/nss_slurm";
/// Ends the search if pids are reused during it, and so form a circle.
const ANCESTORS_MAX: usize = 1_024;

/// The lines of one section of the step's file, such as `User:`. A process outside of a step has none.
pub(crate) fn lines(heading: &str) -> Vec<String> {
    let text = own_file().unwrap_or_default();
    let section = text.lines().skip_while(|line| *line != heading).skip(1);
    section.take_while(|line| line.contains(":*:")).map(str::to_owned).collect()
}

/// The supervisor is a subreaper, so it stays an ancestor of every process of its step.
fn own_file() -> Option<String> {
    let directory = fs::metadata(DIRECTORY).ok()?;
    // A user namespace shows root under another id. Only root can create the folder.
    let root = fs::metadata("/run").ok().filter(|run| run.mode() & 0o022 == 0).map_or(0, |run| run.uid());
    if ![0, root].contains(&directory.uid()) || directory.mode() & 0o022 != 0 {
        return None;
    }
    let ancestors = std::iter::successors(Some(std::process::id()), |pid| parent(*pid));
    ancestors.take(ANCESTORS_MAX).find_map(file_of_supervisor)
}

/// A supervisor keeps its file locked. One that was killed has left a file whose pid may belong to any process by now.
fn file_of_supervisor(pid: u32) -> Option<String> {
    let mut file = File::open(Path::new(DIRECTORY).join(pid.to_string())).ok()?;
    if !matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)) {
        return None;
    }
    let mut text = String::new();
    file.read_to_string(&mut text).ok()?;
    Some(text)
}

/// The line is `PID (NAME) STATE PPID …`, and the name may have any bytes.
fn parent(pid: u32) -> Option<u32> {
    let stat = fs::read(format!("/proc/{pid}/stat")).ok()?;
    let after_name = stat.rsplit(|byte| *byte == b')').next()?;
    str::from_utf8(after_name).ok()?.split_whitespace().nth(1)?.parse().ok()
}
