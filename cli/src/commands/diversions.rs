//! On a node that has moved in, Muster's commands have the paths of Slurm's, because the site's scripts name these.
//!
//! dpkg keeps Slurm's programs below [`DIVERTED`], also when it updates them. With [`USE_SLURM`], the usual paths lead there.

use std::ffi::{CStr, OsStr};
use std::fs::{self, Permissions};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use nix::libc;
use nix::unistd::{AccessFlags, access};

use super::VERBS;

/// The variable that selects Slurm's commands.
pub(super) const USE_SLURM: &str = "MUSTER_USE_SLURM";
/// Where packages have Slurm's commands.
pub(super) const USUAL: &str = "/usr/bin";
pub(super) const DIVERTED: &str = "/usr/lib/muster/slurm";
/// The package has the program beside the links.
const MUSTER: &str = "muster";
/// The files of this package are not diverted, so it can replace Slurm's at the end of the move.
const OWNER: &str = "--package=muster-client";

/// Replaces this process by Slurm's command, if it was started in place of that and the variable asks for it.
pub(super) fn pass_to_slurm(arguments: &[String]) -> io::Result<()> {
    if std::env::var_os(USE_SLURM).is_none_or(|value| value.is_empty()) {
        return Ok(());
    }
    // SAFETY: Linux gives each program the path of its execve(2) as a C string, which lives as long as the process.
    let started = unsafe { CStr::from_ptr(libc::getauxval(libc::AT_EXECFN) as *const libc::c_char) };
    let started = Path::new(OsStr::from_bytes(started.to_bytes()));
    let is_usual =
        started.parent().and_then(|folder| folder.canonicalize().ok()).is_some_and(|it| it == Path::new(USUAL));
    match started.file_name().map(|name| Path::new(DIVERTED).join(name)) {
        Some(program) if is_usual && program.exists() => {
            Err(Command::new(program).args(arguments.iter().map(|word| muster_dialect::raw::name(word))).exec())
        }
        _ => Ok(()),
    }
}

/// Whether this host has diverted commands.
pub(super) fn exist() -> bool {
    Path::new(DIVERTED).is_dir()
}

/// The usual paths of Slurm's commands that a package has installed. It is empty unless all of them can be replaced.
pub(super) fn replaceable() -> Vec<PathBuf> {
    let is_writable = |folder: &Path| access(folder, AccessFlags::W_OK).is_ok();
    if !is_writable(USUAL.as_ref()) || !Path::new(DIVERTED).parent().is_some_and(is_writable) {
        return Vec::new();
    }
    let is_packaged = |usual: &Path| run("dpkg-query", &["--search".as_ref(), usual.as_ref()]).is_ok();
    let is_slurms =
        |usual: &PathBuf| diverted(usual).exists() || (usual.exists() && !is_musters(usual) && is_packaged(usual));
    let all: Vec<PathBuf> = usual_paths().filter(is_slurms).collect();
    // The site may have diverted one of them itself.
    if all.iter().all(|usual| divert(&["--test", "--no-rename", "--add"], usual).is_ok()) { all } else { Vec::new() }
}

/// Puts links to `muster` in place of these files.
pub(super) fn add(paths: &[PathBuf]) -> io::Result<()> {
    for usual in paths {
        fs::create_dir_all(DIVERTED)?;
        fs::set_permissions(DIVERTED, Permissions::from_mode(0o755))?;
        divert(&["--rename", "--add"], usual)?;
        if !is_musters(usual) {
            symlink(MUSTER, usual)?;
        }
    }
    Ok(())
}

/// Undoes [`add`], also one that was interrupted.
pub(super) fn remove() -> io::Result<()> {
    if !exist() {
        return Ok(());
    }
    for usual in usual_paths() {
        // A diversion is also recorded while Slurm's file has not been renamed yet, or is not installed.
        let true_name = run("dpkg-divert", &["--truename".as_ref(), usual.as_ref()])?;
        if Path::new(&true_name) != diverted(&usual) {
            continue;
        }
        if is_musters(&usual) && diverted(&usual).exists() {
            fs::remove_file(&usual)?;
        }
        divert(&["--rename", "--remove"], &usual)?;
    }
    fs::remove_dir(DIVERTED)
}

/// Whether this command is a link to `muster`.
pub(super) fn is_musters(command: &Path) -> bool {
    command.canonicalize().is_ok_and(|program| program.ends_with(MUSTER))
}

fn usual_paths() -> impl Iterator<Item = PathBuf> {
    VERBS.iter().map(|(name, _)| Path::new(USUAL).join(name))
}

fn diverted(usual: &Path) -> PathBuf {
    Path::new(DIVERTED).join(usual.file_name().unwrap_or_default())
}

/// dpkg does nothing if that is done already.
fn divert(action: &[&str], usual: &Path) -> io::Result<()> {
    let target = diverted(usual);
    let mut words: Vec<&OsStr> = vec![OWNER.as_ref(), "--divert".as_ref(), target.as_ref()];
    words.extend(action.iter().map(OsStr::new));
    words.push(usual.as_ref());
    run("dpkg-divert", &words).map(drop)
}

fn run(program: &str, words: &[&OsStr]) -> io::Result<String> {
    let output = Command::new(program).args(words).stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned());
    }
    Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim_end().to_owned()))
}
