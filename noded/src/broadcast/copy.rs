//! The process that writes one file of sbcast: it becomes the user and copies its standard input.
//!
//! May wait: it runs in a process of its own.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File, FileTimes, OpenOptions, Permissions};
use std::io::{self, Read, Write};
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, UNIX_EPOCH};

use nix::errno::Errno;

use crate::job_user::JobUser;

/// Exit code when the file exists and `--force` was not given: EEXIST.
const EXISTS: u8 = 17;

/// Runs the process. An error is written to standard error, and its number is the exit code.
///
/// `arguments`: uid, gid, groups (comma list or `-`), mode (octal), size, force (0/1), times (modified,accessed in ms, or `-`), path,
/// whether its directory is made (0/1), the handle of the job's namespace (may be empty).
#[must_use]
pub fn copy_as_user(arguments: &[OsString]) -> ExitCode {
    match copy(arguments) {
        Ok(()) => ExitCode::SUCCESS,
        Err(e) => {
            eprint!("{}", reason(&e));
            let number = e.raw_os_error().and_then(|number| u8::try_from(number).ok()).unwrap_or(1);
            ExitCode::from(if e.kind() == io::ErrorKind::AlreadyExists { EXISTS } else { number })
        }
    }
}

fn reason(error: &io::Error) -> String {
    match error.raw_os_error() {
        Some(number) => Errno::from_raw(number).desc().to_owned(),
        None if error.kind() == io::ErrorKind::AlreadyExists => "File exists".to_owned(),
        None => error.to_string(),
    }
}

fn copy(arguments: &[OsString]) -> io::Result<()> {
    let text = |at: usize| arguments.get(at).and_then(|text| text.to_str()).unwrap_or_default();
    let invalid = || io::Error::from(io::ErrorKind::InvalidInput);
    let number = |at: usize| text(at).parse::<u64>().map_err(|_| invalid());
    let groups = text(2).split(',').filter_map(|group| group.parse().ok()).collect();
    let user = JobUser { uid: number(0)? as u32, gid: number(1)? as u32, groups };
    let mode = u32::from_str_radix(text(3), 8).map_err(|_| invalid())? & 0o777;
    let (size, force) = (number(4)?, text(5) == "1");
    let path = Path::new(arguments.get(7).ok_or_else(invalid)?);
    crate::namespace::enter(text(9))?;
    user.take_identity()?;
    if let Some(directory) = path.parent().filter(|_| text(8) == "1") {
        make_own_directory(directory, &user)?;
    }
    if !force && path.symlink_metadata().is_ok() {
        return Err(io::ErrorKind::AlreadyExists.into());
    }
    let fresh = beside(path);
    let file = OpenOptions::new().write(true).create_new(true).mode(0o600).open(&fresh)?;
    let written = fill(file, size, mode, text(6));
    let placed = written.and_then(|()| {
        if force {
            fs::rename(&fresh, path)
        } else {
            // Fails if a file was put there since it was looked for.
            fs::hard_link(&fresh, path)
        }
    });
    if placed.is_err() || !force {
        let _ = fs::remove_file(&fresh);
    }
    placed
}

/// Libraries are loaded from it, so a directory that another user has put there is refused.
fn make_own_directory(path: &Path, user: &JobUser) -> io::Result<()> {
    let is_own = || path.symlink_metadata().is_ok_and(|found| found.is_dir() && found.uid() == user.uid);
    fs::DirBuilder::new().mode(0o700).create(path).or_else(|e| if is_own() { Ok(()) } else { Err(e) })
}

/// A hidden name in the same directory.
fn beside(path: &Path) -> PathBuf {
    let mut name = OsString::from(".");
    name.push(path.file_name().unwrap_or(OsStr::new("file")));
    name.push(format!(".{}", std::process::id()));
    path.with_file_name(name)
}

fn fill(mut file: File, size: u64, mode: u32, times: &str) -> io::Result<()> {
    let copied = io::copy(&mut io::stdin().lock().take(size.saturating_add(1)), &mut file)?;
    if copied < size {
        return Err(io::Error::other("the file is incomplete"));
    }
    if copied > size {
        return Err(io::Error::other("the file is larger than announced"));
    }
    file.flush()?;
    file.set_permissions(Permissions::from_mode(mode))?;
    let time = |text: &str| Some(UNIX_EPOCH + Duration::from_millis(text.parse().ok()?));
    if let Some((modified, accessed)) = times.split_once(',').and_then(|(one, other)| time(one).zip(time(other))) {
        file.set_times(FileTimes::new().set_modified(modified).set_accessed(accessed))?;
    }
    Ok(())
}
