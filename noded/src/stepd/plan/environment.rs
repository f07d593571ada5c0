//! The environment of tasks: the user's own variables, and what Slurm tells about job, step and task.

use std::collections::BTreeMap;

use muster_dialect::cpus_per_node;
use muster_dialect::raw;
use muster_dialect::step::StepId;
use muster_dialect::tres::{GPU, GresRequest};
use muster_dialect::variables::{self, Layout, Node, Step, Variable};
use muster_model::agent::{AttemptKey, StepKey};
use muster_proto::durable::{JobKind, JobSpec, Request, StepSpec};
use muster_proto::wire::{AttemptFacts, LaunchStep};

use super::gpus::StepGpus;
use super::nice;
use crate::containment::own_step::{MARKER, marker};
use crate::job_variables;
use crate::spool::paths;
use crate::step_protocol::messages::Launch;

/// Largest environment that is passed on, variables.
const VARIABLES_MAX: usize = 100_000;

/// Where programs are searched for if nothing else is said.
pub(crate) const PATH_DEFAULT: &str = "/usr/local/bin:/usr/bin:/bin";

/// Names and values, sorted.
pub(crate) type Environment = BTreeMap<String, String>;

/// The variables that all tasks of the step share. `task_ids` are the numbers of the tasks on this node.
pub(crate) fn of_step(launch: &Launch, order: &LaunchStep, task_ids: &[u32]) -> Environment {
    let (job, facts) = (order.job.clone().unwrap_or_default(), order.facts.clone().unwrap_or_default());
    let is_batch = launch.step == StepId::BATCH.0;
    let node = Node { name: &launch.node_name, slurm_conf: &launch.slurm_conf, cpus: facts.node_cpus };
    let mut env = parse(&order.environment);
    add_user(&mut env, &job, wants_login(launch.step, &job));
    let attempt = AttemptKey { sluid: launch.sluid, attempt: launch.attempt };
    // Programs such as Snakemake remove SLURM_CONF with the other variables of Slurm before they call srun.
    set(&mut env, "MUSTER_CONF", &launch.slurm_conf);
    set(&mut env, MARKER, marker(&launch.mark, StepKey { attempt, step: launch.step }));
    // As in Slurm, srun decides the name that its tasks see: that of `--job-name`, the inherited one, or the program's.
    let name_of_srun = if is_batch { None } else { env.remove_entry("SLURM_JOB_NAME") };
    let is_main = is_batch || (job.kind() == JobKind::Run && launch.step == 0);
    let is_from_outside = !is_main && !env.contains_key("SLURM_JOB_NODELIST");
    set_all(&mut env, job_variables::job(&job, &facts).for_tasks());
    env.extend(name_of_srun);
    if is_from_outside && !order.step_nodes.is_empty() {
        // As in Slurm. Programs take the first node of this list for that of their task 0.
        set(&mut env, "SLURM_JOB_NODELIST", &order.step_nodes);
    }
    // The node's value is only for a job whose command has sent none.
    let nice_of_command = env.remove_entry(nice::VARIABLE);
    set_all(&mut env, node.variables());
    env.extend(nice_of_command);
    env.extend(x11_variables(launch, attempt));
    set_all(&mut env, variables::topology(&facts.switches, &facts.block, &launch.node_name));
    StepGpus::of(launch, order).name_all(&mut env);
    add_all(&mut env, variables::submission(&job.exec.work_dir, &job.alloc_host));
    let disables_hydra = launch.confinement.as_ref().is_some_and(|it| it.disables_hydra);
    let launchers = variables::launchers(|name| env.get(name).map(String::as_str), disables_hydra);
    set_all(&mut env, launchers);
    name_oom_rule(&mut env, launch, order);
    if is_batch {
        add_batch(&mut env, launch, &job, &facts, task_ids);
    } else {
        set(&mut env, "SLURM_JOB_GROUP", &job.identity.group_name);
        add(&mut env, "SLURM_JOB_LICENSES", &job.request.licenses);
        add_step(&mut env, order, task_ids);
    }
    super::het::add_variables(&mut env, order, task_ids);
    env
}

/// Whether the variables of a login are added to those of the batch script.
pub(crate) fn wants_login(step: u32, job: &JobSpec) -> bool {
    step == StepId::BATCH.0 && job.export_none
}

/// `--oom-kill-step` of srun. A batch script passes on that of its job.
pub(crate) fn ends_on_oom(order: &LaunchStep) -> bool {
    let of_srun = order.spec.as_ref().filter(|spec| spec.step_id != StepId::BATCH.0).map(|spec| &spec.exec);
    let exec = of_srun.or(order.job.as_ref().map(|job| &job.exec));
    exec.and_then(|exec| exec.task_options.as_ref()).is_some_and(|options| options.oom_kill_step)
}

/// A batch script passes `OOMKillStep` on to its steps, unless sbatch has set the variable to 0.
fn name_oom_rule(env: &mut Environment, launch: &Launch, order: &LaunchStep) {
    const NAME: &str = "SLURM_OOM_KILL_STEP";
    let follows_site = launch.step == StepId::BATCH.0 && env.get(NAME).is_none_or(|value| value != "0");
    let is_default = follows_site && launch.confinement.as_ref().is_some_and(|it| it.oom_kill_step);
    set(env, NAME, u8::from(is_default || ends_on_oom(order)).to_string());
}

/// Adds the variables of a single task. Call this after the fork, which gives the pid.
pub(crate) fn of_task(env: &mut Environment, local: usize, global: u32, pid: u32) {
    set_all(env, variables::task(local as u32, global, pid));
}

/// `K=V\0` each. Anything else is dropped.
fn parse(bytes: &[u8]) -> Environment {
    let variables = bytes.split(|byte| *byte == 0).take(VARIABLES_MAX);
    let pairs = variables.filter_map(|variable| {
        let text = raw::text(variable);
        text.split_once('=').filter(|(key, _)| !key.is_empty()).map(|(key, value)| (key.to_owned(), value.to_owned()))
    });
    pairs.collect()
}

/// Empty unless the job has a display on this node.
fn x11_variables(launch: &Launch, attempt: AttemptKey) -> Environment {
    let directory = paths::step(launch.spool.as_ref(), StepKey { attempt, step: StepId::EXTERN.0 });
    parse(&std::fs::read(directory.join(paths::X11)).unwrap_or_default())
}

fn add_user(env: &mut Environment, job: &JobSpec, has_login: bool) {
    let user = [
        ("USER", &job.identity.user_name),
        ("LOGNAME", &job.identity.user_name),
        ("HOME", &job.identity.home),
        ("SHELL", &job.identity.shell),
    ];
    // As in Slurm, only a login adds these four. It sets the other two itself.
    if has_login {
        user.into_iter().for_each(|(key, value)| add(env, key, value));
    } else {
        add(env, "PATH", PATH_DEFAULT);
        add(env, "TMPDIR", "/tmp");
    }
}

fn add_batch(env: &mut Environment, launch: &Launch, job: &JobSpec, facts: &AttemptFacts, task_ids: &[u32]) {
    let layout = Layout { node_count: facts.node_count, tasks_per_node: &facts.tasks, node_position: 0, task_ids };
    set(env, "ENVIRONMENT", "BATCH");
    set(env, "HOSTNAME", &launch.node_name);
    for name in ["SLURM_STEP_ID", "SLURM_STEPID"] {
        set(env, name, StepId::BATCH.0.cast_signed().to_string());
    }
    set_all(env, job_variables::job(job, facts).terms());
    set_all(env, layout.variables());
    drop_outdated(env, &job.request);
    renew_gpus(env, &job.request);
    set_all(env, requested(&job.request, facts).variables());
}

/// The request may have changed since sbatch wrote its variables, and srun refuses some that contradict each other.
fn drop_outdated(env: &mut Environment, request: &Request) {
    let per_gpu = (request.mem_per_gres_mib == 0).then_some("SLURM_MEM_PER_GPU");
    ["SLURM_MEM_PER_NODE", "SLURM_MEM_PER_CPU"].into_iter().chain(per_gpu).for_each(|name| _ = env.remove(name));
    if let Some(list) = env.get_mut("SLURM_TRES_PER_TASK").filter(|_| request.cpus_per_task_set) {
        let cpus = format!("cpu={}", request.cpus_per_task);
        *list = list
            .split(',')
            .map(|item| if item.starts_with("cpu=") { &cpus } else { item })
            .collect::<Vec<_>>()
            .join(",");
    }
}

/// The same for counts of GPUs that `scontrol update` has changed.
fn renew_gpus(env: &mut Environment, request: &Request) {
    const PER_TASK: &str = "SLURM_GPUS_PER_TASK";
    let count = |text: &str| GresRequest::gpus(&GresRequest::parse_gpus(text).unwrap_or_default());
    let lists = [
        ("SLURM_GPUS", &request.tres_per_job),
        ("SLURM_GPUS_PER_NODE", &request.tres_per_node),
        (PER_TASK, &request.tres_per_task),
    ];
    for (name, list) in lists {
        let Some((old, new)) = env.get(name).map(|old| count(old)).zip(variables::requested_gpus(list)) else {
            continue;
        };
        if old == count(&new) {
            continue;
        }
        if name == PER_TASK {
            renew_gpus_per_task(env, old, &GresRequest::parse_gpus(&new).unwrap_or_default());
        }
        set(env, name, new);
    }
}

fn renew_gpus_per_task(env: &mut Environment, old: u64, new: &[GresRequest]) {
    let binding = |count: u64| format!("gres/{GPU}:per_task:{count}");
    if let Some(implied) = env.get_mut("SLURM_TRES_BIND").filter(|it| **it == binding(old)) {
        *implied = binding(GresRequest::gpus(new));
    }
    if let Some(list) = env.get_mut("SLURM_TRES_PER_TASK") {
        let others =
            list.split(',').filter(|item| item.split([':', '=']).next() != Some("gres/gpu")).map(str::to_owned);
        *list = Vec::from_iter(others.chain(new.iter().map(GresRequest::as_tres))).join(",");
    }
}

/// The variables for the options of sbatch. Without a memory option, the memory is the default of the site.
pub(super) fn requested<'a>(request: &'a Request, facts: &AttemptFacts) -> variables::Request<'a> {
    let planned = || cpus_per_node::parse(&facts.tasks).unwrap_or_default().iter().sum();
    let ntasks = match (request.ntasks_set, request.ntasks, request.ntasks_per_node) {
        (true, asked, _) if asked > 0 => asked,
        (false, _, 0) => 0,
        _ => planned(),
    };
    let has_memory = request.mem_per_node_mib.is_some() || request.mem_per_cpu_mib.is_some();
    let (mem_per_node_mib, mem_per_cpu_mib) = match (facts.def_mem_per_node_mib, facts.def_mem_per_cpu_mib) {
        _ if request.mem_per_cpu_mib.is_some() => (None, request.mem_per_cpu_mib),
        _ if has_memory || request.mem_per_gres_mib != 0 => (request.mem_per_node_mib, None),
        (0, 0) => (None, None),
        (0, per_cpu) => (None, Some(per_cpu)),
        (per_node, _) => (Some(per_node), None),
    };
    variables::Request {
        ntasks,
        cpus_per_task: if request.cpus_per_task_set { request.cpus_per_task } else { 0 },
        ntasks_per_node: request.ntasks_per_node,
        ntasks_per_socket: request.ntasks_per_socket,
        ntasks_per_core: request.ntasks_per_core,
        threads_per_core: request.threads_per_core,
        overcommit: request.overcommit,
        distribution: &request.distribution,
        mem_per_node_mib,
        mem_per_cpu_mib,
    }
}

fn add_step(env: &mut Environment, order: &LaunchStep, task_ids: &[u32]) {
    let spec: StepSpec = order.spec.clone().unwrap_or_default();
    let node_count = cpus_per_node::parse(&order.step_tasks).map_or(0, |tasks| tasks.len() as u32);
    let layout = Layout { node_count, tasks_per_node: &order.step_tasks, node_position: order.step_position, task_ids };
    let step = Step {
        id: spec.step_id,
        nodes: &order.step_nodes,
        ntasks: spec.ntasks,
        umask: spec.exec.umask,
        cpus_per_task: if spec.cpus_per_task_set { spec.cpus_per_task } else { 0 },
        layout,
    };
    let of_job = variables::PRESERVED.into_iter().filter(|_| spec.preserve_env);
    let preserved: Vec<_> = of_job.filter_map(|name| env.remove_entry(name)).collect();
    set_all(env, step.variables());
    set_all(env, layout.variables());
    env.remove("SLURM_STEP_RESV_PORTS");
    add(env, "SLURM_STEP_RESV_PORTS", &spec.ports_text());
    add(env, "SLURM_SRUN_COMM_HOST", &spec.srun_host);
    env.extend(preserved);
}

fn set(env: &mut Environment, key: &str, value: impl Into<String>) {
    env.insert(key.to_owned(), value.into());
}

pub(super) fn set_all(env: &mut Environment, variables: Vec<Variable>) {
    variables.into_iter().for_each(|(key, value)| set(env, key, value));
}

/// Sets the variable if it has a value and the user has not set it.
fn add(env: &mut Environment, key: &str, value: &str) {
    if !value.is_empty() && !env.contains_key(key) {
        set(env, key, value);
    }
}

fn add_all(env: &mut Environment, variables: Vec<Variable>) {
    variables.iter().for_each(|(key, value)| add(env, key, value));
}

#[cfg(test)]
mod tests;
