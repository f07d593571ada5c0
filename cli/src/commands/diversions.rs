//! On a node that has moved in, Muster's commands have the paths of Slurm's, because the site's scripts name these.
//!
//! dpkg keeps Slurm's programs below [`DIVERTED`], also when it updates them. With [`USE_SLURM`], the usual paths lead there.

use std::ffi::{CStr, OsStr};
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use nix::libc;

/// The variable that selects Slurm's commands.
pub(super) const USE_SLURM: &str = "MUSTER_USE_SLURM";
/// Where packages have Slurm's commands.
pub(super) const USUAL: &str = "/usr/bin";
pub(super) const DIVERTED: &str = "/usr/lib/muster/slurm";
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

/// Puts links to `muster` in place of those of these commands that a package has installed.
pub(super) fn add<'a>(names: impl Iterator<Item = &'a str>, muster: &Path) -> io::Result<()> {
    for name in names {
        let (usual, diverted) = paths_of(name);
        let is_packaged =
            !is_link_to(&usual, muster) && run("dpkg-query", &["--search".as_ref(), usual.as_ref()]).is_ok();
        if !diverted.exists() && !(is_packaged && usual.exists()) {
            continue;
        }
        fs::create_dir_all(DIVERTED)?;
        divert("--add", &usual, &diverted)?;
        if !is_link_to(&usual, muster) {
            symlink(muster, &usual)?;
        }
    }
    Ok(())
}

/// Undoes [`add`].
pub(super) fn remove<'a>(names: impl Iterator<Item = &'a str>, muster: &Path) -> io::Result<()> {
    if !exist() {
        return Ok(());
    }
    for (usual, diverted) in names.map(paths_of).filter(|(_, diverted)| diverted.exists()) {
        if is_link_to(&usual, muster) {
            fs::remove_file(&usual)?;
        }
        divert("--remove", &usual, &diverted)?;
    }
    fs::remove_dir(DIVERTED)
}

fn paths_of(name: &str) -> (PathBuf, PathBuf) {
    (Path::new(USUAL).join(name), Path::new(DIVERTED).join(name))
}

fn is_link_to(path: &Path, muster: &Path) -> bool {
    path.canonicalize().is_ok_and(|target| target == muster)
}

/// dpkg does nothing if that is done already.
fn divert(action: &str, usual: &Path, diverted: &Path) -> io::Result<()> {
    let words: [&OsStr; 6] =
        [OWNER.as_ref(), "--rename".as_ref(), "--divert".as_ref(), diverted.as_ref(), action.as_ref(), usual.as_ref()];
    run("dpkg-divert", &words)
}

fn run(program: &str, words: &[&OsStr]) -> io::Result<()> {
    let output = Command::new(program).args(words).stdin(Stdio::null()).output()?;
    if output.status.success() {
        return Ok(());
    }
    Err(io::Error::other(String::from_utf8_lossy(&output.stderr).trim_end().to_owned()))
}
