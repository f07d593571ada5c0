//! Tells the output of a program from that of a monitor beside it, by what `/proc` says about the step's processes.
//!
//! | a process writes | it is |
//! |---|---|
//! | to standard output or standard error, wherever these lead | progress |
//! | only to other files, or cannot be measured | unclear |
//! | in the background of a script | progress if the background computes, and otherwise unclear |
//! | there, while a later srun runs and the background is nearly idle | a monitor |
//! | and has the name of a known monitor | a monitor |
//!
//! A job with unclear writes is left alone, and its user is told.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::PathBuf;

use nix::libc;

use crate::containment::proc_files::{link, text};
use crate::containment::process::{self, Process};
use crate::host::since_boot_ms;

const MONITORS: [&str; 10] =
    ["nvidia-smi", "rocm-smi", "amd-smi", "dcgmi", "vmstat", "iostat", "mpstat", "pidstat", "sar", "top"];
/// A shell without job control starts `command &` with these two signals ignored (POSIX, "Signals and Error Handling").
const IGNORED_IN_BACKGROUND: u64 = 1 << (libc::SIGINT - 1) | 1 << (libc::SIGQUIT - 1);
/// Background processes that use one such part of a processor do more than watch.
const BUSY_PART: u64 = 10;
/// Linux reports processor time in hundredths of a second.
const TICK_MS: u64 = 10;

/// What the processes have done between two readings, from the weakest sign to the strongest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Sign {
    None,
    Unclear,
    /// A process in the foreground has written, but only to other files. That is unclear too.
    OtherFiles,
    Progress,
}

/// One reading of all processes of a step.
#[derive(Default)]
pub(super) struct Writers {
    pub(super) at_ms: u64,
    /// When the newest process in the foreground began. Both times count from the boot.
    pub(super) newest_start_ms: u64,
    /// By pid.
    processes: BTreeMap<i32, Writer>,
    /// The positions of descriptors 1 and 2 in the foreground. Processes that share a file have the same one.
    positions: BTreeSet<u64>,
    /// Processor time in the background, with that of reaped children.
    background_cpu_ms: u64,
    /// The job's program runs in a step of its own.
    has_srun: bool,
}

struct Writer {
    /// Bytes that the process and its reaped children have written to any descriptor. `None`: they cannot be read.
    written: Option<u64>,
    is_background: bool,
    /// Its standard output is a pipe or a device that the supervisor does not read, so only `written` shows it.
    has_hidden_output: bool,
}

impl Writers {
    pub(super) fn read(mut members: Vec<Process>, is_batch: bool) -> Self {
        members.retain(|member| !member.is_zombie());
        // Parents come before their children.
        members.sort_by_key(|member| (member.started, member.pid));
        let own_pipes = own_pipes();
        let mut all = Self { at_ms: since_boot_ms(), ..Self::default() };
        for member in members.iter().filter(|member| !MONITORS.contains(&member.name.as_str())) {
            // It passes on what the supervisors of its step have counted, and its other writes go to the cluster.
            if member.name == "srun" {
                // A process in the background that starts srun is the job's driver, and no monitor.
                let has_driver = all.processes.get(&member.parent).is_some_and(|parent| parent.is_background);
                all.has_srun = is_batch && !has_driver;
                continue;
            }
            all.add(member, &own_pipes);
        }
        all
    }

    fn add(&mut self, member: &Process, own_pipes: &BTreeSet<PathBuf>) {
        let number = |file: &str, key: &str| -> Option<u64> {
            text(member.pid, file).ok()?.lines().find_map(|line| line.strip_prefix(key)?.trim().parse().ok())
        };
        let written = number("io", "wchar:");
        // Fails if the process has ended or is in exec, and then that is why the counter is missing.
        let Ok(stat) = text(member.pid, "stat") else { return };
        let is_inherited = self.processes.get(&member.parent).is_some_and(|parent| parent.is_background);
        let is_background =
            is_inherited || process::stat_field(&stat, 33) & IGNORED_IN_BACKGROUND == IGNORED_IN_BACKGROUND;
        // The script has gone on after it started srun, as in `srun server & driver & wait`.
        self.has_srun &= is_inherited || !is_background;
        if is_background {
            self.background_cpu_ms += (14..=17).map(|field| process::stat_field(&stat, field) * TICK_MS).sum::<u64>();
        } else {
            self.newest_start_ms = self.newest_start_ms.max(member.started.saturating_mul(TICK_MS));
            let positions = [number("fdinfo/1", "pos:"), number("fdinfo/2", "pos:")];
            self.positions.extend(positions.into_iter().flatten().filter(|position| *position != 0));
        }
        // Reading the link does not touch the file.
        let output = link(member.pid, "fd/1").unwrap_or_default();
        let has_hidden_output = (output.is_relative() || output.starts_with("/dev")) && !own_pipes.contains(&output);
        self.processes.insert(member.pid, Writer { written, is_background, has_hidden_output });
    }

    pub(super) fn sign_since(&self, before: &Self) -> Sign {
        if !self.positions.is_subset(&before.positions) {
            return Sign::Progress;
        }
        let cpu_ms = self.background_cpu_ms.saturating_sub(before.background_cpu_ms);
        let is_busy = cpu_ms * BUSY_PART > self.at_ms.saturating_sub(before.at_ms);
        let mut strongest = Sign::None;
        for (pid, writer) in &self.processes {
            let written_before = before.processes.get(pid).and_then(|known| known.written).unwrap_or(0);
            let sign = match writer.written {
                None => Sign::Unclear,
                Some(written) if written == written_before => Sign::None,
                Some(_) if writer.is_background => self.sign_of_background(is_busy),
                Some(_) if writer.has_hidden_output => Sign::Progress,
                Some(_) => Sign::OtherFiles,
            };
            strongest = strongest.max(sign);
        }
        strongest
    }

    fn sign_of_background(&self, is_busy: bool) -> Sign {
        match (self.has_srun, is_busy) {
            (true, false) => Sign::None,
            (false, true) => Sign::Progress,
            (true, true) | (false, false) => Sign::Unclear,
        }
    }
}

/// The pipes through which this supervisor reads the output of its tasks, as `/proc` names them.
fn own_pipes() -> BTreeSet<PathBuf> {
    let descriptors = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    descriptors.filter_map(|entry| fs::read_link(entry.path()).ok()).filter(|target| target.is_relative()).collect()
}
