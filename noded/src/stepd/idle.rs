//! A guard between two short steps. It takes the name, the command line and the standard streams of the next one, so that it
//! looks like a guard that was started for that step (docs/internals/steps.md#guards).

use std::ffi::{CStr, OsStr};
use std::fs::File;
use std::os::fd::{FromRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::path::PathBuf;

use rustix::stdio::{dup2_stderr, dup2_stdin, dup2_stdout};

use crate::host::reading::text;
use crate::step_protocol::next_step::{self, NextStep};

/// Health checks count the processes that are called `slurmstepd`.
const IDLE_NAME: &CStr = c"muster-guard";

/// The guard's end of the socket on which it gets steps.
pub(super) struct StepSource(OwnedFd);

impl StepSource {
    /// To be called once, before any file is opened. `None` if no node daemon has started this process.
    pub(super) fn inherit() -> Option<Self> {
        std::env::var_os(next_step::VARIABLE)?;
        // SAFETY: the daemon that sets the variable passes this descriptor, and nothing else here owns it.
        Some(Self(unsafe { OwnedFd::from_raw_fd(next_step::DESCRIPTOR) }))
    }

    /// Releases the lock of the step that has ended, and returns the directory of the next one. `None`: this guard has to end.
    pub(super) fn next(&self) -> Option<PathBuf> {
        let mut line = CommandLine::of_single_thread()?;
        nix::sys::prctl::set_name(IDLE_NAME).ok()?;
        line.replace(IDLE_NAME.to_bytes());
        dup2_stdin(File::open("/dev/null").ok()?).ok()?;
        let NextStep { command_line, streams: [lock, connection, listener] } = next_step::receive(&self.0, line.bytes)?;
        dup2_stdin(lock).ok()?;
        dup2_stdout(connection).ok()?;
        dup2_stderr(listener).ok()?;
        line.replace(&command_line);
        Some(OsStr::from_bytes(command_line.split(|byte| *byte == 0).nth(2)?).into())
    }
}

/// The memory that the kernel shows as /proc/self/cmdline.
struct CommandLine {
    address: usize,
    bytes: usize,
}

impl CommandLine {
    /// `None` if this process has another thread. It must not fork then.
    fn of_single_thread() -> Option<Self> {
        // Fields are numbered as in proc(5). The name, field 2, may hold spaces and parentheses.
        let stat = text("/proc/self/stat").ok()?;
        let fields: Vec<&str> = stat.trim_end().rsplit_once(") ")?.1.split(' ').collect();
        let field = |number: usize| fields.get(number - 3)?.parse::<usize>().ok();
        let threads = field(20)?;
        let address = field(48)?;
        let bytes = field(49)?.checked_sub(address)?;
        (threads == 1 && address != 0 && bytes > IDLE_NAME.count_bytes()).then_some(Self { address, bytes })
    }

    /// `text` is no longer than the command line. The rest is filled with zeros.
    fn replace(&mut self, text: &[u8]) {
        // SAFETY: the kernel has put the arguments there, on the stack of this process's only thread. They were copied at the
        // start, and nothing refers to them.
        let line =
            unsafe { std::slice::from_raw_parts_mut(std::ptr::with_exposed_provenance_mut(self.address), self.bytes) };
        line.fill(0);
        line[..text.len()].copy_from_slice(text);
    }
}
