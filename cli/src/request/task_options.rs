//! How nodes bind and enclose tasks: `--cpu-bind`, `--mem-bind`, `--container`.

use muster_dialect::binding::{CpuBind, MemBind};
use muster_fields::request::OptionError;
use muster_proto::durable::TaskOptions;

use super::draft::{Draft, GivenOption};
use crate::connect::Variables;

const CPU_HELP: &str = "\
CPU bind options:
    --cpu-bind=[quiet|verbose,]TYPE
        none                            each task has all CPUs of the step
        threads, cores, sockets, ldoms  each task has its own; an ldom is a NUMA node
        rank, rank_ldom                 the CPU or NUMA node with the number of the task
        map_cpu:LIST, map_ldom:LIST     a number for each task: 0,4*2
        mask_cpu:LIST, mask_ldom:LIST   a mask for each task: 0x3,0xc*2
";
const MEMORY_HELP: &str = "\
Memory bind options:
    --mem-bind=[quiet|verbose,][prefer,]TYPE
        none           any NUMA node
        local          the NUMA nodes of the task's CPUs
        rank           the NUMA node with the number of the task
        map_mem:LIST   a number for each task: 0,1*2
        mask_mem:LIST  a mask for each task: 0x3,0xc*2
";

/// Takes the option if it is one of these.
pub(super) fn apply(draft: &mut Draft, given: GivenOption<'_>) -> Result<bool, OptionError> {
    let (options, text) = (&mut draft.job.exec.task_options, given.text());
    match given.name {
        "cpu-bind" if text == "help" => return Err(OptionError::Help(CPU_HELP.into())),
        "mem-bind" if text == "help" => return Err(OptionError::Help(MEMORY_HELP.into())),
        // `verbose` of the environment holds with a type of the command line.
        "cpu-bind" => {
            let line = "Failed to parse --cpu-bind= values.";
            CpuBind::parse(text).map_err(|e| OptionError::FatalAfter { why: e.to_string(), line })?;
            append(&mut options.get_or_insert_default().cpu_bind, text);
        }
        "mem-bind" => {
            MemBind::parse(text).map_err(|e| OptionError::Usage(e.to_string()))?;
            append(&mut options.get_or_insert_default().mem_bind, text);
        }
        "wait-for-children" => options.get_or_insert_default().wait_for_children = true,
        "container" => {
            let path = std::path::absolute(text).map_err(|_| OptionError::Specification("container"))?;
            options.get_or_insert_default().container = path.to_string_lossy().into_owned();
        }
        _ => return Ok(false),
    }
    Ok(true)
}

fn append(words: &mut String, more: &str) {
    *words = format!("{words},{more}").trim_matches(',').to_owned();
}

/// Removes `SLURM_CPU_BIND` if a node has set it. It describes the step in which this srun runs, and may not fit another.
pub(crate) fn forget_binding(variables: &mut Variables) {
    let part = |name| variables.get(&format!("SLURM_CPU_BIND_{name}")).unwrap_or_default().to_owned();
    if variables.get("SLURM_CPU_BIND") == Some(&format!("{},{}{}", part("VERBOSE"), part("TYPE"), part("LIST"))) {
        variables.remove("SLURM_CPU_BIND");
    }
}

impl Draft {
    /// For a step, with the binding that other options imply.
    pub(crate) fn task_options(&self) -> Option<Box<TaskOptions>> {
        let request = &self.job.request;
        let mut cpu_bind = String::from(match self.client.hint.as_deref() {
            Some("compute_bound" | "memory_bound") => "cores",
            Some(_) => "threads",
            None if request.threads_per_core != 0 => "threads",
            None if request.ntasks_per_core != 0 => "cores",
            None if request.ntasks_per_socket != 0 => "sockets",
            None => "",
        });
        let given = *self.job.exec.task_options.clone().unwrap_or_default();
        append(&mut cpu_bind, &given.cpu_bind);
        let (threads_per_core, tasks_per_socket) = (request.threads_per_core, request.ntasks_per_socket);
        let options =
            TaskOptions { cpu_bind, threads_per_core, tasks_per_socket, requested_context: String::new(), ..given };
        (options != TaskOptions::default()).then(|| Box::new(options))
    }

    /// Whether `--gres-flags` lets each task open all GPUs of its step.
    pub(crate) fn allows_task_sharing(&self) -> bool {
        let Some(Some(flags)) = self.values.get("gres-flags") else { return false };
        flags.split(',').any(|flag| flag.eq_ignore_ascii_case("allow-task-sharing"))
    }

    /// Their variables. srun reads `SLURM_MEM_BIND` of its job.
    pub(super) fn name_task_options(&self, out: &mut Variables) {
        let Some(options) = &self.job.exec.task_options else { return };
        let memory = MemBind::parse(&options.mem_bind).ok().filter(|_| !options.mem_bind.is_empty());
        for (name, value) in memory.iter().flat_map(MemBind::variables) {
            out.set(name, value);
        }
        if !options.cpu_frequency.is_empty() {
            out.set("SLURM_CPU_FREQ_REQ", options.cpu_frequency.as_str());
        }
        if !options.container.is_empty() {
            out.set("SLURM_CONTAINER", options.container.as_str());
        }
    }
}
