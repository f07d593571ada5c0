//! Tells the output of a program from that of a monitor beside it, by what `/proc` says about the step's processes.
//!
//! | a process writes | it is |
//! |---|---|
//! | only [messages](super::messages) to the job's own processes | nothing |
//! | to standard output or standard error, wherever these lead | progress |
//! | only to other files or hosts, or cannot be measured | unclear |
//! | in the background of a script | progress if the background computes, and otherwise unclear |
//! | there, while a later srun runs and the background is nearly idle | a monitor |
//! | and has the name of a known monitor | a monitor |
//!
//! A job with unclear writes is left alone, and its user is told.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::net::IpAddr;
use std::path::PathBuf;
use std::sync::Arc;

use nix::libc;

use super::descriptors::Descriptors;
use super::messages::{Peers, Traffic};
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
    /// A process in the foreground has written, but only to other files or hosts. That is unclear too.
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
    pub(super) peers: Arc<Peers>,
}

struct Writer {
    /// `None`: its counters cannot be read.
    traffic: Option<Traffic>,
    /// What its standard output and error are, as `/proc` names them.
    streams: [PathBuf; 2],
    is_background: bool,
    /// Its standard output is a pipe or a device that the supervisor does not read, so only `traffic` shows it.
    has_hidden_output: bool,
}

impl Writers {
    pub(super) fn read(
        mut members: Vec<Process>,
        is_batch: bool,
        known_peers: &Peers,
        nodes: &BTreeSet<IpAddr>,
    ) -> Self {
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
        // After all counters, so that each message which they have is seen on its connection.
        let mut open = Vec::new();
        for (pid, writer) in &mut all.processes {
            if let Some(traffic) = &mut writer.traffic {
                traffic.open = Descriptors::read(*pid);
                open.push((*pid, &traffic.open));
            }
        }
        all.peers = Arc::new(Peers::find(&open, known_peers, nodes));
        all
    }

    fn add(&mut self, member: &Process, own_pipes: &BTreeSet<PathBuf>) {
        let traffic = text(member.pid, "io").ok().map(|io| {
            let [written, read, stored] = ["wchar:", "rchar:", "write_bytes:"].map(|key| number(&io, key).unwrap_or(0));
            Traffic { written, read, stored, ..Traffic::default() }
        });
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
            let positions = ["fdinfo/1", "fdinfo/2"].map(|file| number(&text(member.pid, file).ok()?, "pos:"));
            self.positions.extend(positions.into_iter().flatten().filter(|position| *position != 0));
        }
        // Reading the link does not touch the file.
        let streams = ["fd/1", "fd/2"].map(|file| link(member.pid, file).unwrap_or_default());
        let output = &streams[0];
        let has_hidden_output = (output.is_relative() || output.starts_with("/dev")) && !own_pipes.contains(output);
        self.processes.insert(member.pid, Writer { traffic, streams, is_background, has_hidden_output });
    }

    pub(super) fn sign_since(&mut self, before: &Self) -> Sign {
        let cpu_ms = self.background_cpu_ms.saturating_sub(before.background_cpu_ms);
        let of_background = self.sign_of_background(cpu_ms * BUSY_PART > self.at_ms.saturating_sub(before.at_ms));
        let new = Traffic::default();
        let traffic_before = |pid: &i32| before.processes.get(pid).and_then(|it| it.traffic.as_ref()).unwrap_or(&new);
        // What tee, grep or a driver has read from the standard output or error of a process is no message.
        let (mut step_read, mut drained) = (0, BTreeSet::new());
        for (pid, writer) in &self.processes {
            let Some(traffic) = &writer.traffic else { continue };
            let read = traffic.read.saturating_sub(traffic_before(pid).read);
            if traffic.open.has_channel {
                step_read += read;
            }
            if read != 0 {
                drained.extend(traffic.open.inputs.iter().cloned());
            }
        }
        let mut strongest = if self.positions.is_subset(&before.positions) { Sign::None } else { Sign::Progress };
        for (pid, writer) in &mut self.processes {
            let shows_life = writer.traffic.as_mut().map(|traffic| {
                let is_read = writer.streams.iter().any(|stream| drained.contains(stream));
                let has_output = is_read && traffic.written != traffic_before(pid).written;
                traffic.shows_life(traffic_before(pid), &self.peers, step_read) || has_output
            });
            let sign = match shows_life {
                None => Sign::Unclear,
                Some(false) => Sign::None,
                Some(true) if writer.is_background => of_background,
                Some(true) if writer.has_hidden_output => Sign::Progress,
                Some(true) => Sign::OtherFiles,
            };
            strongest = strongest.max(sign);
        }
        strongest
    }

    pub(super) fn sends_to_unknown_host(&self, before: &Self) -> bool {
        self.processes.iter().any(|(pid, writer)| {
            let earlier = before.processes.get(pid).and_then(|it| it.traffic.as_ref());
            writer.traffic.as_ref().zip(earlier).is_some_and(|(now, then)| now.sends_to_unknown_host(then, &self.peers))
        })
    }

    fn sign_of_background(&self, is_busy: bool) -> Sign {
        match (self.has_srun, is_busy) {
            (true, false) => Sign::None,
            (false, true) => Sign::Progress,
            (true, true) | (false, false) => Sign::Unclear,
        }
    }
}

fn number(lines: &str, key: &str) -> Option<u64> {
    lines.lines().find_map(|line| line.strip_prefix(key)?.trim().parse().ok())
}

/// The pipes through which this supervisor reads the output of its tasks, as `/proc` names them.
fn own_pipes() -> BTreeSet<PathBuf> {
    let descriptors = fs::read_dir("/proc/self/fd").into_iter().flatten().flatten();
    descriptors.filter_map(|entry| fs::read_link(entry.path()).ok()).filter(|target| target.is_relative()).collect()
}
