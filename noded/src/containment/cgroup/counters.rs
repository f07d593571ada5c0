//! What the kernel has counted for the groups of a step. That includes processes which no task has waited for.

use std::path::Path;

use muster_proto::durable::measure::Kind;
use muster_proto::durable::{MemoryLimit, Usage};
use rustix::param::clock_ticks_per_second;

use super::files::{number, read};
use super::{CPUACCT, MEMORY};
use crate::step_protocol::confinement::{Cgroups, Hierarchy};

/// In version 1, a group has reached its limit if its peak was less than this below. The last request may be a huge page.
const NEAR_LIMIT_BYTES: u64 = 4 << 20;

impl Cgroups {
    /// Processes of a task that the kernel has killed for lack of memory.
    pub(crate) fn oom_kills(&self, local: usize) -> u64 {
        self.with(MEMORY).map_or(0, |hierarchy| {
            let file = if hierarchy.is_unified { "memory.events" } else { "memory.oom_control" };
            number(&read(&self.of_task(hierarchy, local), file), "oom_kill")
        })
    }

    /// Why the kernel has killed a process. Its count of kills includes those for a shortage of the whole node.
    pub(crate) fn reached_limit(&self) -> MemoryLimit {
        let Some(hierarchy) = self.with(MEMORY) else { return MemoryLimit::Unknown };
        let step = self.of_step(hierarchy);
        if has_reached_limit(hierarchy, &step, "memory.events") {
            return MemoryLimit::Step;
        }
        let outer = step.ancestors().zip(self.groups.iter().rev()).skip(1);
        let mut limited = outer.filter(|(_, group)| group.memory_bytes.is_some());
        if limited.any(|(job, _)| has_reached_limit(hierarchy, job, "memory.events.local")) {
            return MemoryLimit::Job;
        }
        MemoryLimit::Node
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
        if stat.is_empty() {
            return None;
        }
        let keys = match memory.is_unified {
            true => ["anon", "shmem", "pgmajfault"],
            false => ["total_rss", "total_shmem", "total_pgmajfault"],
        };
        let [private, shared, faults] = keys.map(|key| number(&stat, key));
        let cpu_ms = (used.user_us + used.system_us) / 1_000;
        Some([(Kind::CpuMs, cpu_ms), (Kind::ResidentBytes, private + shared), (Kind::Pages, faults)])
    }
}

/// `events`: the file of version 2. Before Linux 5.2 there is only `memory.events`.
fn has_reached_limit(hierarchy: &Hierarchy, group: &Path, events: &str) -> bool {
    if hierarchy.is_unified {
        let events = if group.join(events).exists() { events } else { "memory.events" };
        return number(&read(group, events), "oom") > 0;
    }
    let room = |counter: &str| {
        let bytes = |file: &str| read(group, &format!("{counter}.{file}_in_bytes")).parse::<u64>().ok();
        Some(bytes("limit")?.saturating_sub(bytes("max_usage")?))
    };
    ["memory", "memory.memsw"].into_iter().filter_map(room).any(|bytes| bytes < NEAR_LIMIT_BYTES)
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
