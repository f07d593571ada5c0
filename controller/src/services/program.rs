//! Runs a program of the site as this controller's user.

use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use muster_channel::BoxFuture;
use nix::sys::signal::{Signal, killpg};
use nix::unistd::Pid;
use tokio::process::{Child, Command};
use tokio::time::timeout;

use super::interpreter::{Interpreter, WorkerProcess};

/// `PATH` of the site's programs.
pub(super) const PATH: &str = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
/// Longest value of a variable, bytes. The kernel refuses 128 KiB with the name.
const VALUE_BYTES_MAX: usize = 127 * 1024;

/// One run of a program of the site.
#[derive(Clone, Copy, Debug)]
pub struct ProgramCall<'a> {
    /// Its path.
    pub program: &'a Path,
    /// Without its name.
    pub arguments: &'a [String],
    /// Its whole environment.
    pub variables: &'a [(String, String)],
    /// Its longest run.
    pub limit: Duration,
}

/// Runs prologs, epilogs, and the programs of triggers and of power saving.
pub trait Programs: Send + Sync + 'static {
    /// The program ends when the future is dropped. The error is for the log.
    fn run<'a>(&'a self, call: ProgramCall<'a>) -> BoxFuture<'a, Result<(), String>>;

    /// Starts a worker for a Lua script.
    fn interpreter(&self) -> std::io::Result<Box<dyn Interpreter>>;
}

/// Runs them as processes.
#[derive(Clone, Copy, Debug, Default)]
pub struct Processes;

impl Programs for Processes {
    fn run<'a>(&'a self, call: ProgramCall<'a>) -> BoxFuture<'a, Result<(), String>> {
        Box::pin(run(call.program, call.arguments, call.variables, call.limit))
    }

    fn interpreter(&self) -> std::io::Result<Box<dyn Interpreter>> {
        Ok(Box::new(WorkerProcess::start()?))
    }
}

/// Runs it with only these variables. Its process group is killed after `limit`, or when the future is dropped. The
/// error is for the log.
pub(super) async fn run(
    program: &Path,
    arguments: &[String],
    variables: &[(String, String)],
    limit: Duration,
) -> Result<(), String> {
    let failed = |why: &dyn std::fmt::Display| format!("{}: {why}", program.display());
    let mut command = Command::new(program);
    command.args(arguments).env_clear().env("PATH", PATH).current_dir("/");
    for (name, value) in variables {
        // A text of a job must not keep the program from starting.
        command.env(name, if value.len() > VALUE_BYTES_MAX || value.contains('\0') { "" } else { value });
    }
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
    let mut child = command.spawn().map_err(|why| failed(&why))?;
    let mut group = Group::of(&child);
    let status = timeout(limit, child.wait()).await.map_err(|_| failed(&"too slow"))?.map_err(|why| failed(&why))?;
    // Mail programs deliver in the background.
    group.0.take();
    if status.success() { Ok(()) } else { Err(failed(&status)) }
}

/// Kills the process group of a program when it is dropped.
pub(super) struct Group(Option<Pid>);

impl Group {
    pub(super) fn of(child: &Child) -> Self {
        Self(child.id().and_then(|id| i32::try_from(id).ok()).map(Pid::from_raw))
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        if let Some(group) = self.0 {
            // An error means that no process is left.
            let _ = killpg(group, Signal::SIGKILL);
        }
    }
}
