//! As in Slurm, a task finds the folder that its `TMPDIR` names, or else gets `/tmp`.

use std::path::Path;

use muster_dialect::raw;
use nix::errno::Errno;
use nix::sys::stat::Mode;
use nix::unistd::{AccessFlags, access, mkdir};

use super::notice;
use crate::stepd::plan::environment::Environment;

const FALLBACK: &str = "/tmp";

/// Runs as the user, after the task prologs, which may set the variable. `tells`: it prints why the folder cannot be used.
pub(super) fn provide(env: &mut Environment, tells: bool) {
    let Some(folder) = env.get_mut("TMPDIR").filter(|folder| *folder != FALLBACK) else { return };
    let Some(why) = obstacle(folder) else { return };
    if tells {
        notice::print(&(notice::prefix() + &why));
        notice::print(&format!("{}Setting TMPDIR to {FALLBACK}", notice::prefix()));
    }
    FALLBACK.clone_into(folder);
}

/// Creates only the last part of the path.
fn obstacle(folder: &str) -> Option<String> {
    let name = raw::name(folder);
    let path = Path::new(&name);
    match mkdir(path, Mode::S_IRWXU) {
        Err(errno) if errno != Errno::EEXIST && !path.exists() => {
            Some(format!("Unable to create TMPDIR [{folder}]: {}", errno.desc()))
        }
        _ if !path.is_dir() => Some(format!("TMPDIR [{folder}] is not a directory")),
        _ => access(path, AccessFlags::W_OK | AccessFlags::X_OK)
            .err()
            .map(|_| format!("TMPDIR [{folder}] is not writeable")),
    }
}
