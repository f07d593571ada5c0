//! Makes the groups of a step, and writes their limits.

use std::io;
use std::path::{Path, PathBuf};

use super::files::{make, read, write};
use super::{CPUSET, DEVICES, MEMORY, PIDS, devices};
use crate::step_protocol::confinement::{Cgroups, Group, Hierarchy};

/// Tries to make the cgroups of a step. Another step that ends meanwhile may remove the empty groups of job and node.
const CREATE_TRIES_MAX: usize = 20;
/// Version 1 shows a number above this for a group without a memory limit.
const UNLIMITED_BYTES: u64 = 1 << 62;

impl Cgroups {
    /// Makes all groups for so many tasks.
    pub(crate) fn create(&self, tasks: usize) -> io::Result<()> {
        self.hierarchies.iter().try_for_each(|hierarchy| {
            let is_removed = |made: &io::Result<()>| made.as_ref().is_err_and(|e| e.kind() == io::ErrorKind::NotFound);
            let mut tries = (1..CREATE_TRIES_MAX).map(|_| self.create_groups(hierarchy));
            tries.find(|made| !is_removed(made)).unwrap_or_else(|| self.create_groups(hierarchy))?;
            self.restrict_step(hierarchy)?;
            (0..tasks).try_for_each(|local| make_in(hierarchy, &self.of_task(hierarchy, local)))
        })
    }

    /// Keeps one task from devices that its step has.
    pub(crate) fn deny_to_task(&self, local: usize, files: &[String]) -> io::Result<()> {
        let Some(hierarchy) = self.with(DEVICES) else { return Ok(()) };
        devices::deny(&self.of_task(hierarchy, local), hierarchy.is_unified, files)
    }

    /// Lowers the limit of the job's group, which is the outermost one that has a limit.
    pub(crate) fn lower_job_memory(&self, bytes: u64, swap_bytes: Option<u64>) -> io::Result<()> {
        let Some(hierarchy) = self.with(MEMORY) else { return Ok(()) };
        let Some(depth) = self.groups.iter().position(|group| group.memory_bytes.is_some()) else { return Ok(()) };
        let mut job = PathBuf::from(&hierarchy.base);
        job.extend(self.groups[..=depth].iter().map(|group| &group.name));
        let (file, swap_file, swap_bytes) = if hierarchy.is_unified {
            ("memory.max", "memory.swap.max", swap_bytes)
        } else {
            ("memory.limit_in_bytes", "memory.memsw.limit_in_bytes", swap_bytes.map(|swap| swap.saturating_add(bytes)))
        };
        if read(&job, file).parse().is_ok_and(|old: u64| old <= bytes) {
            return Ok(());
        }
        write(&job, file, bytes)?;
        limit_swap(&job, swap_file, swap_bytes)
    }

    fn create_groups(&self, hierarchy: &Hierarchy) -> io::Result<()> {
        let mut path = PathBuf::from(&hierarchy.base);
        for group in &self.groups {
            path.push(&group.name);
            make_in(hierarchy, &path)?;
            hierarchy.enable_below(&path)?;
            match (hierarchy.has(MEMORY), hierarchy.is_unified) {
                (true, true) => limit_memory_v2(&path, group)?,
                (true, false) => limit_memory_v1(&path, group, self.swappiness)?,
                (false, _) => {}
            }
            if hierarchy.has(CPUSET) && !group.cpus.is_empty() {
                write(&path, "cpuset.cpus", list(&group.cpus))?;
            }
            if let Some(pids) = group.pids.filter(|_| hierarchy.has(PIDS)) {
                write(&path, "pids.max", pids)?;
            }
        }
        Ok(())
    }

    fn restrict_step(&self, hierarchy: &Hierarchy) -> io::Result<()> {
        let step = self.of_step(hierarchy);
        if hierarchy.has(CPUSET) {
            write(&step, "cpuset.cpus", list(&self.cpus))?;
        }
        if hierarchy.has(DEVICES) { devices::deny(&step, hierarchy.is_unified, &self.denied_files) } else { Ok(()) }
    }
}

fn list(cpus: &[u32]) -> String {
    cpus.iter().map(u32::to_string).collect::<Vec<_>>().join(",")
}

/// A new cpuset of version 1 is empty, and takes no process. It gets what its parent has.
fn make_in(hierarchy: &Hierarchy, group: &Path) -> io::Result<()> {
    make(group)?;
    if hierarchy.has(CPUSET) && !hierarchy.is_unified {
        for file in ["cpuset.cpus", "cpuset.mems"].into_iter().filter(|file| read(group, file).is_empty()) {
            let inherited = read(&group.join(".."), file);
            // The parent was removed, and another step is making it again.
            if inherited.is_empty() {
                return Err(io::ErrorKind::NotFound.into());
            }
            write(group, file, inherited)?;
        }
    }
    Ok(())
}

/// In both versions, a job keeps the limit that its first step has written, also if the site changes the rule.
fn limit_memory_v2(path: &Path, group: &Group) -> io::Result<()> {
    let is_set = || read(path, "memory.max").parse::<u64>().is_ok();
    let Some(bytes) = group.memory_bytes.filter(|_| !is_set()) else { return Ok(()) };
    limit_swap(path, "memory.swap.max", group.swap_bytes)?;
    write(path, "memory.max", bytes)
}

fn limit_memory_v1(path: &Path, group: &Group, swappiness: Option<u32>) -> io::Result<()> {
    if read(path, "memory.use_hierarchy") == "0" {
        write(path, "memory.use_hierarchy", 1)?;
    }
    let is_set = || read(path, "memory.limit_in_bytes").parse().is_ok_and(|bytes: u64| bytes < UNLIMITED_BYTES);
    let Some(bytes) = group.memory_bytes.filter(|_| !is_set()) else { return Ok(()) };
    write(path, "memory.limit_in_bytes", bytes)?;
    limit_swap(path, "memory.memsw.limit_in_bytes", group.swap_bytes.map(|swap| swap.saturating_add(bytes)))?;
    swappiness.map_or(Ok(()), |swappiness| write(path, "memory.swappiness", swappiness))
}

/// A kernel that does not count swap lacks the file. That matters only on a host with swap.
fn limit_swap(path: &Path, file: &str, bytes: Option<u64>) -> io::Result<()> {
    let has_swap = || read(Path::new("/proc"), "swaps").lines().count() > 1;
    match bytes.map(|bytes| write(path, file, bytes)) {
        Some(Err(e)) if e.kind() != io::ErrorKind::NotFound => Err(e),
        // Not `NotFound`: a second try would find the memory limit, and succeed.
        Some(Err(e)) if path.exists() && has_swap() => Err(io::Error::other(e)),
        _ => Ok(()),
    }
}
