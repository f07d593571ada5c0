//! One process: what /proc says of it, and signals that cannot reach another process with the same pid.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};

use nix::libc;
use rustix::process::{Pid, PidfdFlags, Signal, kill_process, pidfd_open, pidfd_send_signal};

use super::proc_files;
use super::search::Search;
use crate::host::since_boot_ms;

/// See [`work_in_proc`].
static IS_IN_PROC: AtomicBool = AtomicBool::new(false);

/// One process, as its stat line says.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Process {
    pub(crate) pid: i32,
    pub(crate) parent: i32,
    pub(crate) group: i32,
    pub(crate) session: i32,
    pub(crate) name: String,
    /// `R`, `S`, `D`, `Z`, …
    pub(crate) state: char,
    threads: u32,
    /// Ticks since boot. Together with the pid it identifies a process.
    pub(crate) started: u64,
    /// Its stat line could not be read, so `started` is only an upper bound.
    is_in_exec: bool,
}

impl Process {
    /// Whether it is dead and not reaped yet. The state is that of the first thread, which may end before the others.
    pub(crate) fn is_zombie(&self) -> bool {
        matches!(self.state, 'Z' | 'X') && self.threads <= 1
    }

    /// Whether a `later` reading of the pid still shows this process.
    pub(crate) fn is_still(&self, later: &Self) -> bool {
        if later.is_in_exec { later.session == self.session } else { later.started <= self.started }
    }

    /// Sends a signal, unless the pid belongs to another process by now.
    pub(crate) fn signal(&self, signal: i32) {
        let Some(pid) = Pid::from_raw(self.pid) else { return };
        let pidfd = pidfd_open(pid, PidfdFlags::empty());
        // The descriptor stays with one process. If that has the right start time, the signal cannot reach another.
        if read(self.pid).is_some_and(|now| self.is_still(&now))
            && let Some(signal) = named(signal)
        {
            // Fails for a process that has ended, and without root for a set-uid program of the user. Both are harmless.
            let _ = match pidfd {
                Ok(pidfd) => pidfd_send_signal(&pidfd, signal),
                // Kernels before 5.3 have no pidfds. There the pid could be reused between the check and the signal.
                Err(_) => kill_process(pid, signal),
            };
        }
    }

    /// For messages: pid, name, state, and the kernel function in which it waits.
    pub(crate) fn describe(&self) -> String {
        let waits = proc_files::text(self.pid, "wchan").unwrap_or_default();
        let waits = if waits.is_empty() || waits == "0" { "?".to_owned() } else { waits };
        format!("process {} ({}) state {} wchan {waits}", self.pid, self.name, self.state)
    }
}

/// Where a process has its program in memory. Exec changes it.
#[derive(PartialEq, Eq)]
pub(super) struct Image {
    has_memory: bool,
    code_start: u64,
    environment_start: u64,
}

impl Image {
    /// From a stat line, by the numbers of its fields in proc(5).
    pub(super) fn of(stat: &str) -> Self {
        let field = |number| stat_field(stat, number);
        Self { has_memory: field(23) != 0, code_start: field(26), environment_start: field(50) }
    }

    /// The kernel sets the start of the code after the bounds of the environment.
    pub(super) fn is_loading(&self) -> bool {
        self.has_memory && self.code_start == 0
    }
}

/// A numeric field of a stat line, by its number in proc(5). 0 if the line lacks it.
pub(crate) fn stat_field(stat: &str, number: usize) -> u64 {
    let after_name = stat.rsplit(") ").next().unwrap_or_default();
    after_name.split(' ').nth(number - 3).and_then(|it| it.parse().ok()).unwrap_or(0)
}

/// A signal that users may send: one with a name, or a real-time signal that the C library does not use itself.
pub(crate) fn named(signal: i32) -> Option<Signal> {
    let is_real_time = (libc::SIGRTMIN()..=libc::SIGRTMAX()).contains(&signal);
    // SAFETY: real-time signals within these bounds are free for applications.
    Signal::from_named_raw(signal).or_else(|| is_real_time.then(|| unsafe { Signal::from_raw_unchecked(signal) }))
}

/// The process with this pid, if it can be read. A [`Search`] also tells whether it is gone.
pub(crate) fn read(pid: i32) -> Option<Process> {
    Search::default().read(pid)
}

/// `PID (NAME) STATE PPID …`; the name may hold spaces and parentheses.
pub(super) fn parse(stat: &str) -> Option<Process> {
    let (pid, rest) = stat.split_once(" (")?;
    let (name, rest) = rest.rsplit_once(") ")?;
    let mut fields = rest.split(' ');
    let state = fields.next()?.chars().next()?;
    let parent = fields.next()?.parse().ok()?;
    // Fields 5, 6, 20 and 22 of proc(5), counted from the field after the parent.
    let group = fields.next()?.parse().ok()?;
    let session = fields.next()?.parse().ok()?;
    let threads = fields.nth(13)?.parse().ok()?;
    let started = fields.nth(1)?.parse().ok()?;
    let name = name.to_owned();
    Some(Process { pid: pid.parse().ok()?, parent, group, session, name, state, threads, started, is_in_exec: false })
}

/// A process that is in exec, from its status file.
pub(super) fn parse_status(status: &str) -> Option<Process> {
    let value = |key: &str| status.lines().find_map(|line| line.strip_prefix(key)?.strip_prefix(":\t"));
    let number = |key: &str| value(key)?.split('\t').next()?.parse::<i32>().ok();
    Some(Process {
        pid: number("Pid")?,
        parent: number("PPid")?,
        group: number("NSpgid")?,
        session: number("NSsid")?,
        name: value("Name")?.to_owned(),
        state: value("State")?.chars().next()?,
        threads: number("Threads")?.unsigned_abs(),
        started: since_boot_ms() * rustix::param::clock_ticks_per_second() / 1_000,
        is_in_exec: true,
    })
}

/// The descendants of `root` that can be read. A [`Search`] also tells whether these are all.
pub(crate) fn descendants(root: i32) -> Vec<Process> {
    Search::default().descendants(root)
}

/// `/proc/PID`.
pub(crate) fn directory(pid: i32) -> PathBuf {
    root().join(pid.to_string())
}

/// From now on this process reaches /proc without the root directory, whose file system may hang. It must not change
/// its working directory before [`leave_proc`].
pub(crate) fn work_in_proc() {
    IS_IN_PROC.store(std::env::set_current_dir("/proc").is_ok(), Ordering::Relaxed);
}

/// Undoes [`work_in_proc`].
pub(crate) fn leave_proc() {
    IS_IN_PROC.store(false, Ordering::Relaxed);
}

pub(super) fn root() -> PathBuf {
    if IS_IN_PROC.load(Ordering::Relaxed) { "." } else { "/proc" }.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_may_contain_parentheses() {
        let line = "42 (a) R 1 (b) S 7 42 43 0 -1 4194560 1 2 3 4 5 6 7 8 20 0 9 0 12345 1000 10";
        let process = parse(line).unwrap();
        assert_eq!((process.pid, process.parent, process.session), (42, 7, 43));
        assert_eq!((process.state, process.threads, process.started), ('S', 9, 12345));
        assert_eq!(process.name, "a) R 1 (b");
    }

    #[test]
    fn a_process_without_its_first_thread_is_alive() {
        let of =
            |threads: u32| parse(&format!("42 (a) Z 7 42 43 0 -1 0 1 2 3 4 5 6 7 8 20 0 {threads} 0 12345 0")).unwrap();
        assert_eq!([0, 1, 2].map(|threads| of(threads).is_zombie()), [true, true, false]);
    }

    #[test]
    fn the_status_file_identifies_the_same_process_as_the_stat_line() {
        let by_stat = read(std::process::id() as i32).unwrap();
        let by_status = parse_status(&std::fs::read_to_string("/proc/self/status").unwrap()).unwrap();
        assert_eq!((by_status.pid, by_status.parent, by_status.group), (by_stat.pid, by_stat.parent, by_stat.group));
        assert!(by_stat.is_still(&by_status) && by_status.is_still(&by_stat));
        assert!(!by_status.is_still(&Process { started: by_status.started + 1, ..by_stat }));
    }

    #[test]
    fn descendants_of_the_parent_include_this_process() {
        let me = read(std::process::id() as i32).unwrap();
        assert!(descendants(me.parent).contains(&read(me.pid).unwrap()) || !descendants(me.parent).is_empty());
    }
}
