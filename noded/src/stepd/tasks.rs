//! The tasks of the step on this node: which were started, and how each ended.

use std::cell::RefCell;
use std::collections::BTreeMap;

use muster_dialect::exit_code::OUT_OF_MEMORY;
use muster_proto::durable::measure::Kind;
use muster_proto::durable::{FailedTask, Measure};
use muster_proto::measures::{add_measure, of_task};
use muster_proto::wire::{PidInfo, TaskExited, TaskStarted, from_tasks};
use nix::libc;
use rustix::process::Pid;

use crate::containment::consumption::Consumption;
use crate::containment::memory_meter::MemoryMeter;
use crate::containment::own_step::supervisor_peak_bytes;
use crate::containment::process::Process;
use crate::step_protocol::confinement::Cgroups;

/// A task that was forked.
#[derive(Clone, Debug)]
pub(super) struct Task {
    pub(super) local: usize,
    pub(super) global: u32,
    pub(super) pid: i32,
    /// Whether its files are open, and its start was reported to srun.
    pub(super) is_started: bool,
    pub(super) status: Option<i32>,
    /// The highest amounts so far.
    pub(super) used: Consumption,
    /// When it was reaped, by the wall clock; 0: it lives.
    pub(super) end_ms: u64,
}

/// All of them, in the order in which they were forked.
#[derive(Default)]
pub(super) struct Tasks(RefCell<Vec<Task>>);

impl Tasks {
    pub(super) fn add(&self, task: Task) {
        self.0.borrow_mut().push(task);
    }

    pub(super) fn has_live(&self) -> bool {
        self.0.borrow().iter().any(|task| task.status.is_none())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.borrow().is_empty()
    }

    pub(super) fn live_pids(&self) -> Vec<Pid> {
        let tasks = self.0.borrow();
        tasks.iter().filter(|task| task.status.is_none()).filter_map(|task| Pid::from_raw(task.pid)).collect()
    }

    /// The process id of a task, unless the task has ended and another process has got its id.
    pub(super) fn unreused_pid(&self, global: u32) -> Option<i32> {
        let tasks = self.0.borrow();
        let task = tasks.iter().find(|task| task.global == global)?;
        let is_reused = task.status.is_some() && crate::containment::process::read(task.pid).is_some();
        if is_reused { None } else { Some(task.pid) }
    }

    /// How the step ends. A task that still lives was killed. `None` if there was no task.
    pub(super) fn highest_status(&self) -> Option<u32> {
        self.0.borrow().iter().map(|task| task.status.unwrap_or(libc::SIGKILL) as u32).max()
    }

    /// The first task that ended badly.
    pub(super) fn first_failure(&self) -> Option<FailedTask> {
        let failure = |task: &Task| {
            let wait_status = task.status.filter(|status| *status != 0)?.cast_unsigned();
            Some(FailedTask { task: task.global, wait_status, end_ms: task.end_ms, node: 0 })
        };
        self.0.borrow().iter().filter_map(failure).min_by_key(|task| task.end_ms)
    }

    /// The task that was forked last has opened its files. Returns what to tell srun. The task may have ended already.
    pub(super) fn on_started(&self, host: &str) -> Vec<from_tasks::Body> {
        let mut tasks = self.0.borrow_mut();
        let Some(task) = tasks.last_mut() else { return Vec::new() };
        task.is_started = true;
        let started = TaskStarted { task: task.global, pid: task.pid as u32, host: host.to_owned() };
        let exited = task.status.map(|status| exited(task.global, status));
        [from_tasks::Body::TaskStarted(started)].into_iter().chain(exited).collect()
    }

    /// A child was reaped. Returns what to tell srun if it was a task.
    pub(super) fn on_reaped(
        &self,
        pid: i32,
        status: i32,
        used: &Consumption,
        meter: &MemoryMeter,
        is_out_of_memory: impl Fn(usize) -> bool,
    ) -> Option<from_tasks::Body> {
        let mut tasks = self.0.borrow_mut();
        let task = tasks.iter_mut().find(|task| task.pid == pid && task.status.is_none())?;
        // Without the bit for a core dump, as Slurm shows it.
        let status = if is_out_of_memory(task.local) { OUT_OF_MEMORY as i32 } else { status & !0x80 };
        task.status = Some(status);
        task.end_ms = (muster_channel::Platform::real().wall_ms)();
        // The task began as a copy of the supervisor, so a peak up to the supervisor's own may be from before exec(2).
        let doubtful_bytes = if meter.measures_resident_set() { supervisor_peak_bytes() } else { u64::MAX };
        task.used.complete(used, doubtful_bytes);
        task.is_started.then(|| exited(task.global, status))
    }

    /// Measures the tasks that live. `members`: the processes of the step, each after its parent. A process belongs to
    /// the task of its parent, and an orphan to the task that leads its process group.
    /// Returns the resident memory of all members, also of those without a task, bytes.
    pub(super) fn sample(&self, members: &[Process], meter: &MemoryMeter, cgroups: Option<&Cgroups>) -> u64 {
        let mut tasks = self.0.borrow_mut();
        let live = tasks.iter().enumerate().filter(|(_, task)| task.status.is_none());
        let mut task_of: BTreeMap<i32, usize> = live.map(|(at, task)| (task.pid, at)).collect();
        let mut sums = vec![Consumption::default(); tasks.len()];
        let mut stray_bytes = 0;
        for (process, used) in members.iter().zip(Consumption::of_processes(members, meter)) {
            let found = [process.pid, process.parent, process.group].iter().find_map(|pid| task_of.get(pid).copied());
            let Some(at) = found else {
                stray_bytes += used.resident_bytes();
                continue;
            };
            task_of.insert(process.pid, at);
            sums[at].add(&used);
        }
        for (task, sum) in tasks.iter_mut().zip(&mut sums) {
            let amounts: Vec<_> =
                cgroups.and_then(|cgroups| cgroups.amounts(task.local)).into_iter().flatten().collect();
            // The cgroups of the tasks count every process.
            if amounts.iter().any(|(kind, _)| *kind == Kind::ResidentBytes) {
                stray_bytes = 0;
            }
            sum.replace(amounts);
            task.used.raise_to(sum);
        }
        sums.iter().map(Consumption::resident_bytes).sum::<u64>() + stray_bytes
    }

    /// The sum of the peaks that are known.
    pub(super) fn resident_bytes(&self) -> u64 {
        self.0.borrow().iter().map(|task| task.used.resident_bytes()).sum()
    }

    /// Takes in the kernel's peak of each task, of which up to `cache_bytes` were cached files.
    pub(super) fn raise_to_peaks(&self, cgroups: &Cgroups, cache_bytes: u64) {
        for task in self.0.borrow_mut().iter_mut() {
            let Some(peak_bytes) = cgroups.task_peak_bytes(task.local) else { continue };
            let bytes = peak_bytes.saturating_sub(cache_bytes).max(task.used.resident_bytes());
            task.used.replace([(Kind::ResidentBytes, bytes)]);
        }
    }

    /// What all tasks have used so far. `node`: the position of this node in the step.
    pub(super) fn measures(&self, node: u32) -> Vec<Measure> {
        let mut sums = Vec::new();
        for task in self.0.borrow().iter() {
            for (kind, amount) in task.used.amounts() {
                add_measure(&mut sums, &of_task(kind, amount, task.global, node));
            }
        }
        sums
    }

    /// A process as scontrol lists it, with the numbers of its task if it is one.
    pub(super) fn info(&self, process: &Process, step_id: u32) -> PidInfo {
        let tasks = self.0.borrow();
        let task = tasks.iter().find(|task| task.pid == process.pid);
        PidInfo {
            pid: process.pid as u32,
            job_id: 0,
            step_id,
            local_id: task.map_or(0, |task| task.local as u32),
            global_id: task.map_or(0, |task| task.global),
            task: task.is_some(),
        }
    }
}

fn exited(task: u32, status: i32) -> from_tasks::Body {
    from_tasks::Body::TaskExited(TaskExited { task, wait_status: status as u32 })
}
