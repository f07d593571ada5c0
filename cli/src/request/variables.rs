//! `SLURM_*` variables that follow from options, and so are known before anything is allocated. The node adds the rest.

use std::fs::File;
use std::io::ErrorKind;

use muster_channel::read_at_most;
use muster_dialect::raw;
use muster_dialect::variables::requested_gpus;
use muster_fields::request::{gpu_count, tres_per_task};
use muster_proto::durable::Request;

use super::draft::Draft;
use crate::connect::{ENVIRONMENT_BYTES_MAX, ExportError, Here, Variables};

/// Options of a job that its steps take over as they were written, and their variables.
const PASSED_ON: [(&str, &str); 3] =
    [("acctg-freq", "SLURM_ACCTG_FREQ"), ("gpu-freq", "SLURM_GPU_FREQ"), ("network", "SLURM_NETWORK")];

impl Draft {
    /// The environment of a job, from `--export`, `--export-file` and other options.
    ///
    /// # Errors
    /// The file cannot be read.
    pub(crate) fn environment(&self, mine: &Variables, here: &Here) -> Result<Variables, ExportError> {
        let export = self.client.export.clone().unwrap_or_default();
        let mut out = match &self.client.export_file {
            Some(path) => from_file(path)?,
            None => mine.exported(&export),
        };
        forget_memory(&mut out);
        forget_cpus_per_task(&mut out);
        self.name_options(&mut out);
        self.name_gpus(&mut out);
        out.set("SLURM_SUBMIT_DIR", here.directory.as_str());
        out.set("SLURM_SUBMIT_HOST", here.host.as_str());
        out.set("SLURM_PRIO_PROCESS", here.nice.to_string());
        if let Some(text) = self.client.export_text.as_ref().filter(|text| !text.eq_ignore_ascii_case("ALL")) {
            out.set("SLURM_EXPORT_ENV", text.as_str());
        }
        if self.client.get_user_env || export.wants_login() {
            out.set("SLURM_GET_USER_ENV", "1");
        }
        Ok(out)
    }

    /// Variables of the options that were given.
    pub(crate) fn name_options(&self, out: &mut Variables) {
        let request = &self.job.request;
        let counts = [
            ("SLURM_NTASKS", request.ntasks),
            ("SLURM_NPROCS", request.ntasks),
            ("SLURM_CPUS_PER_TASK", request.cpus_per_task),
            ("SLURM_NTASKS_PER_NODE", request.ntasks_per_node),
            ("SLURM_NTASKS_PER_SOCKET", request.ntasks_per_socket),
            ("SLURM_NTASKS_PER_CORE", request.ntasks_per_core),
            ("SLURM_THREADS_PER_CORE", request.threads_per_core),
            ("SLURM_OVERCOMMIT", u32::from(request.overcommit)),
        ];
        for (name, count) in counts.into_iter().filter(|(_, count)| *count > 0) {
            out.set(name, count.to_string());
        }
        let per_task =
            tres_per_task(request.cpus_per_task_set.then_some(request.cpus_per_task), &request.tres_per_task);
        if !per_task.is_empty() {
            out.set("SLURM_TRES_PER_TASK", per_task);
        }
        if !request.distribution.is_empty() {
            out.set(
                "SLURM_DISTRIBUTION",
                request.distribution.split('=').next().unwrap_or_default().to_ascii_lowercase(),
            );
            if let Some((_, size)) = request.distribution.split_once("plane=") {
                out.set("SLURM_DIST_PLANESIZE", size);
            }
        }
        self.name_passed_on(out);
        self.name_task_options(out);
        self.name_plugin_options(out);
        if request.distribution == "arbitrary" && !request.required_nodes.is_empty() {
            out.set(super::task_hosts::OF_JOB, request.required_nodes.as_str());
        }
        if !self.job.dependency_text.is_empty() {
            out.set("SLURM_JOB_DEPENDENCY", self.job.dependency_text.as_str());
        }
    }

    /// Options that `srun` reads back from the environment of its job.
    fn name_passed_on(&self, out: &mut Variables) {
        for (option, name) in PASSED_ON {
            if let Some(Some(value)) = self.values.get(option) {
                out.set(name, value.as_str());
            }
        }
        if self.client.is_srun {
            return;
        }
        if let Some(hint) = &self.client.hint {
            out.set("SLURM_HINT", hint.as_str());
        }
        if self.client.open_mode_given {
            out.set("SLURM_OPEN_MODE", if self.job.exec.append { "a" } else { "t" });
        }
        if self.values.contains_key("oom-kill-step") {
            let is_on = self.job.exec.task_options.as_ref().is_some_and(|options| options.oom_kill_step);
            out.set("SLURM_OOM_KILL_STEP", u8::from(is_on).to_string());
        }
    }

    /// The GPUs that a job has asked for.
    pub(crate) fn name_gpus(&self, out: &mut Variables) {
        let request = &self.job.request;
        let per_task = gpu_count(&request.tres_per_task);
        if !self.step.gpu_bind.is_empty() {
            out.set("SLURM_GPU_BIND", self.step.gpu_bind.as_str());
            out.set("SLURM_TRES_BIND", format!("gres/gpu:{}", self.step.gpu_bind));
        } else if per_task != 0 {
            out.set("SLURM_TRES_BIND", format!("gres/gpu:per_task:{per_task}"));
        }
        let options = request.options();
        let counts = [
            ("SLURM_CPUS_PER_GPU", options.cpus_per_gpu.into()),
            ("SLURM_NTASKS_PER_GPU", options.ntasks_per_gpu.into()),
            ("SLURM_MEM_PER_GPU", request.mem_per_gres_mib),
        ];
        counts.into_iter().filter(|(_, count)| *count != 0).for_each(|(name, count)| out.set(name, count.to_string()));
        name_gpus_of("SLURM_GPUS_PER_TASK", &request.tres_per_task, out);
        name_gpus_of("SLURM_GPUS_PER_SOCKET", &request.tres_per_socket, out);
        self.name_gpu_totals(out);
    }

    /// `--gpus` and `--gpus-per-node` of a job or a step.
    pub(crate) fn name_gpu_totals(&self, out: &mut Variables) {
        name_gpus_of("SLURM_GPUS", &self.job.request.tres_per_job, out);
        name_gpus_of("SLURM_GPUS_PER_NODE", &self.client.gpus_per_node, out);
    }

    /// The variables of a job that `salloc` or `srun` asks for. The node adds the memory of a batch job.
    pub(crate) fn name_allocation(&self, out: &mut Variables) {
        forget_memory(out);
        self.name_options(out);
        self.name_gpus(out);
        name_memory(&self.job.request, out);
    }
}

/// Memory that a job has asked for. As in Slurm, neither a default nor `--mem=0` is named.
pub(crate) fn name_memory(request: &Request, out: &mut Variables) {
    let memory = [("SLURM_MEM_PER_NODE", request.mem_per_node_mib), ("SLURM_MEM_PER_CPU", request.mem_per_cpu_mib)];
    for (name, mib) in memory {
        if let Some(mib @ 1..) = mib {
            out.set(name, mib.to_string());
        }
    }
}

/// The three ways to ask for memory, as a job has them.
pub(crate) const MEMORY_VARIABLES: [&str; 3] = ["SLURM_MEM_PER_CPU", "SLURM_MEM_PER_GPU", "SLURM_MEM_PER_NODE"];

/// A job that is submitted by a job must not inherit that job's memory: `srun` refuses two kinds of it.
pub(crate) fn forget_memory(variables: &mut Variables) {
    MEMORY_VARIABLES.into_iter().for_each(|name| _ = variables.remove(name));
}

/// A batch job that is submitted by a job has one CPU for each task unless it asks for more. With the outer job's number,
/// its steps would not fit.
fn forget_cpus_per_task(variables: &mut Variables) {
    if variables.get("SLURM_CPUS_PER_TASK").is_some() {
        variables.set("SLURM_CPUS_PER_TASK", "1");
    }
    variables.remove("SLURM_TRES_PER_TASK");
}

fn name_gpus_of(name: &str, tres: &str, out: &mut Variables) {
    if let Some(gpus) = requested_gpus(tres) {
        out.set(name, gpus);
    }
}

/// A number from 3 on is an open file descriptor.
fn from_file(path: &str) -> Result<Variables, ExportError> {
    let real = match path.parse::<u32>() {
        Ok(fd) if fd >= 3 => format!("/proc/self/fd/{fd}"),
        _ => path.to_owned(),
    };
    let read = File::open(raw::name(&real)).and_then(|file| read_at_most(file, ENVIRONMENT_BYTES_MAX));
    let bytes = read.map_err(|why| match why.kind() {
        ErrorKind::InvalidData => ExportError::TooLarge,
        _ => ExportError::File(path.to_owned()),
    })?;
    Ok(Variables::from_nul_separated(&bytes))
}
