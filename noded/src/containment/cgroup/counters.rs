//! What the kernel has counted for the groups of a step. That includes processes which no task has waited for.

use std::path::Path;

use muster_proto::durable::Usage;
use muster_proto::durable::measure::Kind;
use rustix::param::clock_ticks_per_second;

use super::files::{number, read};
use super::{CPUACCT, MEMORY};
use crate::step_protocol::confinement::{Cgroups, Hierarchy};

impl Cgroups {
    /// Processes of a task that the kernel has killed for lack of memory.
    pub(crate) fn oom_kills(&self, local: usize) -> u64 {
        self.with(MEMORY).map_or(0, |hierarchy| {
            let file = if hierarchy.is_unified { "memory.events" } else { "memory.oom_control" };
            number(&read(&self.of_task(hierarchy, local), file), "oom_kill")
        })
    }

    /// The processor time of the step. `None` without `jobacct_gather/cgroup`.
    pub(crate) fn usage(&self) -> Option<Usage> {
        self.with(CPUACCT).map(|hierarchy| times(hierarchy, &self.of_step(hierarchy)))
    }

    /// What a task has used, and its memory now, without cached files. `None` without `jobacct_gather/cgroup`.
    pub(crate) fn amounts(&self, local: usize) -> Option<[(Kind, u64); 3]> {
        let (cpu, memory) = (self.with(CPUACCT)?, self.with(MEMORY)?);
        let used = times(cpu, &self.of_task(cpu, local));
        let stat = read(&self.of_task(memory, local), "memory.stat");
        let keys = match memory.is_unified {
            true => ["anon", "shmem", "pgmajfault"],
            false => ["total_rss", "total_shmem", "total_pgmajfault"],
        };
        let [private, shared, faults] = keys.map(|key| number(&stat, key));
        let cpu_ms = (used.user_us + used.system_us) / 1_000;
        Some([(Kind::CpuMs, cpu_ms), (Kind::ResidentBytes, private + shared), (Kind::Pages, faults)])
    }
}

fn times(hierarchy: &Hierarchy, group: &Path) -> Usage {
    let (file, keys, unit_us) = match hierarchy.is_unified {
        true => ("cpu.stat", ["user_usec", "system_usec"], 1),
        false => ("cpuacct.stat", ["user", "system"], 1_000_000 / clock_ticks_per_second()),
    };
    let stat = read(group, file);
    let [user_us, system_us] = keys.map(|key| number(&stat, key) * unit_us);
    Usage { user_us, system_us, ..Usage::default() }
}
