//! The processes in the groups of a step: enter, list, freeze, kill.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use nix::libc;

use super::files::{pids, read, tree, write};
use super::{CPUACCT, CPUSET, DEVICES, FREEZER, MEMORY};
use crate::containment::process::Process;
use crate::containment::search::Search;
use crate::host::affinity::set_affinity;
use crate::step_protocol::confinement::{Cgroups, Hierarchy};

impl Cgroups {
    /// The hierarchy that has the controller, if the step uses it.
    pub(crate) fn with(&self, controller: &str) -> Option<&Hierarchy> {
        self.hierarchies.iter().find(|hierarchy| hierarchy.has(controller))
    }

    pub(super) fn of_step(&self, hierarchy: &Hierarchy) -> PathBuf {
        [&hierarchy.base].into_iter().chain(self.groups.iter().map(|group| &group.name)).collect()
    }

    /// The number of groups above those of the step. The last of them is that of the job.
    pub(super) fn step_depth(&self) -> Option<usize> {
        self.groups.iter().rposition(|group| group.name.starts_with("step_"))
    }

    /// A task has a group of its own where something is counted or denied, and in version 2, where only leaves have
    /// processes.
    pub(super) fn of_task(&self, hierarchy: &Hierarchy, local: usize) -> PathBuf {
        let step = self.of_step(hierarchy);
        let has_own = hierarchy.is_unified || hierarchy.has(MEMORY) || hierarchy.has(CPUACCT) || hierarchy.has(DEVICES);
        if has_own { step.join(format!("task_{local}")) } else { step }
    }

    /// Moves this process, which has one thread, into the groups of a task.
    pub(crate) fn enter(&self, local: usize) -> io::Result<()> {
        self.hierarchies.iter().try_for_each(|hierarchy| {
            // To move only the calling thread, the kernel needs no lock on all processes.
            write(&self.of_task(hierarchy, local), if hierarchy.is_unified { "cgroup.procs" } else { "tasks" }, 0)
        })?;
        if self.with(CPUSET).is_some() {
            // Newer kernels keep the daemon's narrower affinity within the cpuset. The cpuset holds also if this fails.
            let _ = set_affinity(0, self.cpus.iter().copied());
        }
        Ok(())
    }

    /// Moves another process, with all its threads, into the groups of the first task.
    pub(crate) fn adopt(&self, pid: u32) -> io::Result<()> {
        self.hierarchies.iter().try_for_each(|hierarchy| write(&self.of_task(hierarchy, 0), "cgroup.procs", pid))
    }

    /// The living processes of the step, whatever became of their supervisor.
    pub(crate) fn members(&self, search: &Search) -> Vec<Process> {
        let groups = self.with(FREEZER).map(|hierarchy| tree(search, &self.of_step(hierarchy))).unwrap_or_default();
        groups.iter().flat_map(|group| pids(search, group)).filter_map(|pid| search.read(pid)).collect()
    }

    /// Stops all processes so that no signal continues them, or lets them run. Returns whether that was possible.
    pub(crate) fn freeze(&self, frozen: bool) -> bool {
        self.with(FREEZER).is_some_and(|hierarchy| {
            let (file, value) = match hierarchy.is_unified {
                true => ("cgroup.freeze", if frozen { "1" } else { "0" }),
                false => ("freezer.state", if frozen { "FROZEN" } else { "THAWED" }),
            };
            write(&self.of_step(hierarchy), file, value).is_ok()
        })
    }

    /// Whether the step is frozen or being frozen. False if that cannot be read.
    pub(crate) fn is_frozen(&self) -> bool {
        let Some(hierarchy) = self.with(FREEZER) else { return false };
        let file = if hierarchy.is_unified { "cgroup.freeze" } else { "freezer.self_freezing" };
        read(&self.of_step(hierarchy), file).trim() == "1"
    }

    /// Kills all processes, however fast they fork, and leaves the step thawed.
    pub(crate) fn kill(&self) {
        let Some(hierarchy) = self.with(FREEZER) else { return };
        let search = Search::default();
        // Only version 2 has this file, since Linux 5.14.
        if write(&self.of_step(hierarchy), "cgroup.kill", 1).is_err() && !self.members(&search).is_empty() {
            self.freeze(true);
            self.members(&search).iter().for_each(|process| process.signal(libc::SIGKILL));
        }
        self.freeze(false);
    }

    /// Removes the groups of the step, and those of job and node if they are empty then.
    pub(crate) fn remove(&self) {
        for step in self.hierarchies.iter().map(|hierarchy| self.of_step(hierarchy)) {
            let outer = step.ancestors().take(self.groups.len()).skip(1).map(Path::to_owned);
            // The kernel refuses to remove a group that is in use.
            tree(&Search::default(), &step).into_iter().chain(outer).for_each(|group| _ = fs::remove_dir(group));
        }
    }
}
