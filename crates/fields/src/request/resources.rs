//! How much: tasks, processors and memory.

use muster_dialect::memory::parse_mib;
use muster_dialect::options::Opt;
use muster_dialect::options::Takes::{No, Required};
use muster_proto::durable::{JobField, JobSpec, Request, UpdateJob};

use super::field::{ALL, Input, RequestField, option, put};
use super::json_form::JsonForm;
use super::lua_member::lua_count;
use super::option_error::{OptionError, count, number};

pub(super) const FIELDS: &[RequestField] = &[
    option(ALL, Opt::long("bb", Required).about("spec", "burst buffer to use"))
        .json("burst_buffer", JsonForm::Text)
        .variables(&["SBATCH_BURST_BUFFER", "SALLOC_BURST_BUFFER", "SLURM_BURST_BUFFER"])
        .text(|job| &mut job.burst_buffer.get_or_insert_default().directives),
    option(ALL, Opt::long("bbf", Required).about("file", "file that describes the burst buffer"))
        .text(|job| &mut job.burst_buffer.get_or_insert_default().directives),
    option(ALL, Opt::short('S', "core-spec", Required).about("n", "cores to set aside for the system"))
        .spelt_if_absent("unset")
        .json("core_specification", JsonForm::Count)
        .variables(&["SBATCH_CORE_SPEC", "SALLOC_CORE_SPEC", "SLURM_CORE_SPEC"])
        .parsed(|job, input| number(input.name, input.text()).map(|n| job.request.set_spec_cores(Some(n)))),
    option(ALL, Opt::long("thread-spec", Required).about("n", "threads to set aside for the system"))
        .spelt_if_absent("unset")
        .json("thread_specification", JsonForm::Count)
        .variables(&["SBATCH_THREAD_SPEC", "SALLOC_THREAD_SPEC", "SLURM_THREAD_SPEC"])
        .parsed(|job, input| number(input.name, input.text()).map(|n| job.request.options_mut().thread_spec = n)),
    option(ALL, Opt::long("cores-per-socket", Required).about("n", "only nodes with this many cores a socket"))
        .spelt_if_absent("-2")
        .lua(lua_count!("cores_per_socket", Short, Cores, request.cores_per_socket))
        .json("cores_per_socket", JsonForm::Count)
        .count(|job| &mut job.request.cores_per_socket)
        .update(&["ReqC[ores]"], JobField::Cores),
    option(ALL, Opt::short('c', "cpus-per-task", Required).about("n", "CPUs for each task"))
        .spelt_if_absent("0")
        .json("cpus_per_task", JsonForm::Count)
        .variables(&["SLURM_CPUS_PER_TASK", "SRUN_CPUS_PER_TASK"])
        .parsed(cpus_per_task)
        .update_with(&["CPUsPerTa[sk]"], |update, input| {
            put(update, JobField::CpusPerTask, input.text().parse().ok(), |job, n| job.request.cpus_per_task = n)
        }),
    option(
        ALL,
        Opt::short('B', "extra-node-info", Required)
            .about("S[:C[:T]]", "sockets, cores a socket and threads a core that nodes must have"),
    )
    .spelt_if_absent("unset")
    .parsed(extra_node_info),
    option(ALL, Opt::long("mem-per-cpu", Required).about("size[KMGT]", "memory for each CPU"))
        .json("memory_per_cpu", JsonForm::Size)
        .variables(&["SBATCH_MEM_PER_CPU", "SALLOC_MEM_PER_CPU", "SLURM_MEM_PER_CPU"])
        .parsed(|job, input| mib(input).map(|mib| without_memory(job).mem_per_cpu_mib = Some(mib)))
        .update(&["MinMemoryC[PU]"], JobField::Memory),
    option(ALL, Opt::long("mem-per-gpu", Required).about("size[KMGT]", "memory for each GPU"))
        .variables(&["SBATCH_MEM_PER_GPU", "SALLOC_MEM_PER_GPU", "SLURM_MEM_PER_GPU"])
        .parsed(|job, input| mib(input).map(|mib| without_memory(job).mem_per_gres_mib = mib)),
    option(ALL, Opt::long("mem", Required).about("size[KMGT]", "memory on each node"))
        .inherited()
        .json("memory_per_node", JsonForm::Size)
        .variables(&["SBATCH_MEM_PER_NODE", "SALLOC_MEM_PER_NODE", "SLURM_MEM_PER_NODE"])
        .parsed(|job, input| mib(input).map(|mib| without_memory(job).mem_per_node_mib = Some(mib)))
        .update(&["MinMemoryN[ode]"], JobField::Memory),
    option(ALL, Opt::long("mincpus", Required).about("n", "CPUs that each node must have"))
        .spelt_if_absent("-1")
        .json("minimum_cpus_per_node", JsonForm::Count)
        .count(|job| &mut job.request.min_cpus_per_node)
        .update(&["MinC[PUsNode]"], JobField::MinCpusPerNode),
    option(ALL, Opt::short('n', "ntasks", Required).about("n", "how many tasks"))
        .spelt_if_absent("1")
        .json("tasks", JsonForm::Count)
        .variables(&["SLURM_NPROCS", "SLURM_NTASKS"])
        .parsed(tasks)
        .update_with(&["NumTasks", "ReqProcs"], |update, input| {
            put(update, JobField::Tasks, input.text().parse().ok(), |job, n| job.request.ntasks = n)
        }),
    option(ALL, Opt::long("ntasks-per-core", Required).about("n", "at most so many tasks on a core"))
        .spelt_if_absent("-2")
        .json("tasks_per_core", JsonForm::Count)
        .variables(&["SLURM_NTASKS_PER_CORE"])
        .count(|job| &mut job.request.ntasks_per_core),
    option(ALL, Opt::long("ntasks-per-node", Required).about("n", "tasks on each node"))
        .spelt_if_absent("-2")
        .lua(lua_count!("ntasks_per_node", Short, TasksPerNode, request.ntasks_per_node))
        .json("tasks_per_node", JsonForm::Count)
        .variables(&["SLURM_NTASKS_PER_NODE"])
        .count(|job| &mut job.request.ntasks_per_node)
        .update(&["Ta[sksPerNode]"], JobField::TasksPerNode),
    option(ALL, Opt::long("tasks-per-node", Required).alias_of("ntasks-per-node")),
    option(ALL, Opt::long("ntasks-per-socket", Required).about("n", "at most so many tasks on a socket"))
        .spelt_if_absent("-2")
        .lua(lua_count!("ntasks_per_socket", Short, Unspecified, request.ntasks_per_socket))
        .json("tasks_per_socket", JsonForm::Count)
        .variables(&["SLURM_NTASKS_PER_SOCKET"])
        .count(|job| &mut job.request.ntasks_per_socket),
    option(ALL, Opt::short('O', "overcommit", No).about("", "more tasks than CPUs"))
        .spelt_if_absent("unset")
        .json("overcommit", JsonForm::Flag)
        .switches(&["SBATCH_OVERCOMMIT", "SALLOC_OVERCOMMIT", "SLURM_OVERCOMMIT"])
        .flag(|job| &mut job.request.overcommit),
    option(ALL, Opt::long("sockets-per-node", Required).about("n", "only nodes with this many sockets"))
        .spelt_if_absent("-2")
        .lua(lua_count!("sockets_per_node", Short, Sockets, request.sockets_per_node))
        .json("sockets_per_node", JsonForm::Count)
        .count(|job| &mut job.request.sockets_per_node)
        .update(&["ReqS[ockets]"], JobField::Sockets),
    option(ALL, Opt::long("threads-per-core", Required).about("n", "only nodes with this many threads a core"))
        .spelt_if_absent("-2")
        .lua(lua_count!("threads_per_core", Short, Threads, request.threads_per_core))
        .json("threads_per_core", JsonForm::Count)
        .variables(&["SBATCH_THREADS_PER_CORE", "SALLOC_THREADS_PER_CORE", "SLURM_THREADS_PER_CORE"])
        .count(|job| &mut job.request.threads_per_core)
        .update(&["ReqT[hreads]"], JobField::Threads),
    option(ALL, Opt::long("tmp", Required).about("size[KMGT]", "temporary disk that each node must have"))
        .lua(lua_count!("pn_min_tmp_disk", Long, TmpDisk, request.tmp_disk_mib))
        .json("temporary_disk_per_node", JsonForm::Size)
        .parsed(|job, input| mib(input).map(|mib| job.request.tmp_disk_mib = mib))
        .update(&["MinTm[pDiskNode]"], JobField::TmpDisk),
    RequestField::without_option().update_with(&["NumCPU[s]"], update_cpus),
];

fn tasks(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    count(input.name, input.text()).map(|n| (job.request.ntasks, job.request.ntasks_set) = (n, true))
}

fn cpus_per_task(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    count(input.name, input.text()).map(|n| (job.request.cpus_per_task, job.request.cpus_per_task_set) = (n, true))
}

/// Of a range, the job takes the least.
fn update_cpus(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    (update.cpus, _) = input.range().filter(|(least, most)| (1..=*most).contains(least))?;
    put(update, JobField::Cpus, Some(()), |_, ()| ())
}

fn mib(input: &Input<'_>) -> Result<u64, OptionError> {
    parse_mib(input.text()).map_err(|_| OptionError::Specification(input.name))
}

/// Each way to ask for memory replaces the others.
fn without_memory(job: &mut JobSpec) -> &mut Request {
    let request = &mut job.request;
    (request.mem_per_node_mib, request.mem_per_cpu_mib, request.mem_per_gres_mib) = (None, None, 0);
    request
}

/// `-B sockets[:cores[:threads]]`; `*` is any number.
fn extra_node_info(job: &mut JobSpec, input: &Input<'_>) -> Result<(), OptionError> {
    let part = |at: usize, which: &str| match input.text().split(':').nth(at) {
        None | Some("*" | "") => Ok(0),
        Some(value) => {
            let bad = || OptionError::Number { option: format!("{which} arg of -B"), value: value.to_owned() };
            value.split('-').next().and_then(|least| least.parse::<u32>().ok()).filter(|n| *n > 0).ok_or_else(bad)
        }
    };
    job.request.sockets_per_node = part(0, "first")?;
    job.request.cores_per_socket = part(1, "second")?;
    job.request.threads_per_core = part(2, "third")?;
    Ok(())
}
