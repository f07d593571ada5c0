//! Replaces this process with the installed program. The pid stays, so the service manager has nothing to do.

use std::ffi::CString;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::Command;

/// Tells the new program that its process is a daemon already.
const RESTARTED: &str = "MUSTER_NODED_RESTARTED";

/// How this daemon was started.
pub(super) struct Invocation {
    program: PathBuf,
    /// Paths on the command line are relative to it.
    directory: PathBuf,
}

impl Invocation {
    /// To be called at the start: later the program may be replaced, and the directory is another one.
    pub(super) fn of_this_process() -> std::io::Result<Self> {
        Ok(Self { program: std::env::current_exe()?, directory: std::env::current_dir().unwrap_or_default() })
    }

    /// Returns only if that fails.
    pub(super) fn again(self) -> anyhow::Error {
        muster_channel::log::flush();
        let _ = std::env::set_current_dir(&self.directory);
        let mut command = Command::new(&self.program);
        command.arg0(std::env::args_os().next().unwrap_or_default());
        let error = command.args(std::env::args_os().skip(1)).env(RESTARTED, std::process::id().to_string()).exec();
        anyhow::Error::from(error).context(format!("cannot restart into {}", self.program.display()))
    }
}

/// Gives a restarted process the name that it had, such as `slurmd`. The kernel has named it after the program's file.
pub(super) fn keep_name() {
    let called = std::env::args_os().next().map(PathBuf::from).filter(|_| is_restarted());
    if let Some(name) = called.and_then(|path| CString::new(path.file_name()?.as_encoded_bytes()).ok()) {
        let _ = nix::sys::prctl::set_name(&name);
    }
}

/// Whether an older program of this process has run [`Invocation::again`].
pub(super) fn is_restarted() -> bool {
    std::env::var(RESTARTED).is_ok_and(|pid| pid == std::process::id().to_string())
}
