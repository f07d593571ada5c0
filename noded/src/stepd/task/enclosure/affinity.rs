//! Binds the process of a task to its processors and NUMA nodes.

use muster_dialect::binding::{MemBind, MemRule, mask_text};
use nix::errno::Errno;
use nix::libc;

use super::cpu_binding::{CpuBinding, numbers};
use crate::host::affinity::{kernel_mask, set_affinity};
use crate::host::topology::memory_domains;
use crate::stepd::plan::TaskPlan;
use crate::stepd::plan::environment::Environment;
use crate::stepd::task::notice;

/// Of all tasks of the step.
pub(super) struct Binding {
    pub(super) cpus: CpuBinding,
    pub(super) memory: MemBind,
}

impl Binding {
    pub(super) fn apply(&self, task: &TaskPlan, node_name: &str, env: &mut Environment) -> Result<(), String> {
        let who = format!("{node_name}, task {:2} {:2} [{}]", task.global, task.local, std::process::id());
        let mask = self.cpus.of_task(task.local);
        set_affinity(0, mask.iter().map(|it| it.host_number))
            .map_err(|e| format!("cannot bind to CPUs: {}", e.desc()))?;
        env.extend(self.cpus.variables.iter().map(|(name, value)| ((*name).to_owned(), value.clone())));
        if let Some(label) = self.cpus.label {
            let done = if label == "NONE" { "" } else { " set" };
            notice::print(&format!("cpu-bind={label} - {who}: mask 0x{}{done}", mask_text(&numbers(mask), 1)));
        }
        if self.memory == MemBind::default() { Ok(()) } else { self.bind_memory(task.local, &who) }
    }

    fn bind_memory(&self, local: usize, who: &str) -> Result<(), String> {
        let (existing, (kind, label)) = (memory_domains(), self.memory.names());
        let domains = match &self.memory.rule {
            None | Some(MemRule::None) => Vec::new(),
            Some(MemRule::Local) => {
                self.cpus.of_task(local).iter().map(|it| it.domain).filter(|domain| existing.contains(domain)).collect()
            }
            Some(MemRule::Rank) => vec![existing[local % existing.len()]],
            Some(MemRule::Domains(list)) => list.of_task(local).to_vec(),
        };
        if let Some(missing) = domains.iter().find(|domain| !existing.contains(domain)) {
            let kind = kind.trim_end_matches(':');
            return Err(format!(
                "NUMA node {missing} does not exist; cannot bind local task {local} to it (--mem-bind={kind})"
            ));
        }
        if !domains.is_empty() {
            set_memory_policy(&domains, self.memory.prefers)
                .map_err(|e| format!("cannot bind memory: {}", e.desc()))?;
        }
        if self.memory.is_verbose {
            let (mask, done) = if domains.is_empty() { (&existing, "") } else { (&domains, " set") };
            let how = if self.memory.prefers { " PREFER " } else { "=" };
            notice::print(&format!("mem-bind{how}{label} - {who}: mask 0x{}{done}", mask_text(mask, 1)));
        }
        Ok(())
    }
}

fn set_memory_policy(domains: &[u32], prefers: bool) -> nix::Result<()> {
    let (mask, mode) =
        (kernel_mask(domains.iter().copied()), if prefers { libc::MPOL_PREFERRED } else { libc::MPOL_BIND });
    // SAFETY: the kernel reads one bit less of the mask than it is told.
    let result = unsafe { libc::syscall(libc::SYS_set_mempolicy, mode, mask.as_ptr(), 8 * size_of_val(&mask[..]) + 1) };
    match Errno::result(result) {
        // A kernel without NUMA has one node, so the task is bound to it.
        Ok(_) | Err(Errno::ENOSYS) => Ok(()),
        Err(e) => Err(e),
    }
}
