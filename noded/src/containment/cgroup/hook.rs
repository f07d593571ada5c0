//! `PrologFlags=RunInJob`: the groups of a job in which its prolog or its epilog runs. Neither has a supervisor.

use std::fs::File;
use std::io::{self, Write};
use std::sync::Arc;

use muster_proto::durable::MemoryLimit;
use tokio::process::Command;

use super::FREEZER;
use crate::step_protocol::confinement::{Cgroups, Group};

/// Dropping it removes the groups that are empty.
pub(crate) struct HookGroups {
    cgroups: Cgroups,
    /// `cgroup.procs` in each hierarchy.
    files: Vec<Arc<File>>,
}

impl HookGroups {
    /// Makes the groups of the extern step, which starts later and takes over what the prolog has left in them.
    pub(crate) fn for_prolog(of_extern: Cgroups) -> io::Result<Self> {
        Self::make(of_extern)
    }

    /// As in Slurm, an epilog has no limits. Its group is beside that of the extern step, whose last kill must not hit it.
    pub(crate) fn for_epilog(mut cgroups: Cgroups) -> io::Result<Self> {
        cgroups.hierarchies.retain(|hierarchy| hierarchy.has(FREEZER));
        for hierarchy in &mut cgroups.hierarchies {
            hierarchy.controllers = vec![FREEZER.to_owned()];
        }
        if let Some(step) = cgroups.step_depth() {
            cgroups.groups.truncate(step);
        }
        cgroups.groups.push(Group { name: "epilog".to_owned(), ..Group::default() });
        Self::make(cgroups)
    }

    /// Lets the command's process enter the groups before its program starts.
    pub(crate) fn confine(&self, command: &mut Command) {
        let files = self.files.clone();
        let enter = move || files.iter().try_for_each(|file| (&**file).write_all(b"0"));
        // SAFETY: the child only calls write(2). It allocates nothing and takes no lock.
        unsafe { command.pre_exec(enter) };
    }

    /// Whether the kernel has killed a process for the job's limit. An epilog has none.
    pub(crate) fn has_exceeded_memory(&self) -> bool {
        self.cgroups.oom_kills(0) != 0 && self.cgroups.reached_limit() != MemoryLimit::Node
    }

    fn make(cgroups: Cgroups) -> io::Result<Self> {
        let mut made = Self { cgroups, files: Vec::new() };
        made.cgroups.create(1)?;
        for hierarchy in &made.cgroups.hierarchies {
            let path = made.cgroups.of_task(hierarchy, 0).join("cgroup.procs");
            made.files.push(Arc::new(File::options().write(true).open(path)?));
        }
        Ok(made)
    }
}

impl Drop for HookGroups {
    fn drop(&mut self) {
        self.cgroups.remove();
    }
}
