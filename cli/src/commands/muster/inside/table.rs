//! The file for the table of the inner jobs.

use std::path::Path;

use nix::errno::Errno;
use nix::unistd::{AccessFlags, access};

use super::super::links::{failure_at, is_same_file};
use super::super::{REPORTER, print};
use crate::connect::to_stderr;

const STDOUT: &str = "/proc/self/fd/1";
const STDERR: &str = "/proc/self/fd/2";

/// Fails if the file cannot be written. It neither creates nor opens it.
pub(super) fn check(path: &Path) -> Result<(), String> {
    if is_same_file(path, STDOUT.as_ref()) || is_same_file(path, STDERR.as_ref()) {
        return Ok(());
    }
    let result = match access(path, AccessFlags::W_OK) {
        _ if path.is_dir() => Err(Errno::EISDIR),
        Err(Errno::ENOENT) => access(&path.with_file_name("."), AccessFlags::W_OK),
        result => result,
    };
    result.map_err(|error| format!("--sacct {}: {}", path.display(), error.desc()))
}

/// The outer job's output is not opened again, because that would erase it.
pub(super) fn write(path: &Path, text: &str) {
    if is_same_file(path, STDOUT.as_ref()) {
        print(text);
    } else if is_same_file(path, STDERR.as_ref()) {
        to_stderr(text);
    } else if let Err(why) = std::fs::write(path, text).map_err(failure_at(path)) {
        REPORTER.error(&format!("{why}. The table follows here:"));
        to_stderr(text);
    }
}
