//! Tells the plug-ins about the step.

use muster_dialect::cpus_per_node;
use muster_model::resources::BitSet;
use muster_proto::durable::StepNode;
use muster_proto::wire::AttemptFacts;
use muster_spank::{Job, Node, Step, Task, host};

use crate::job_user::JobUser;
use crate::job_variables;
use crate::step_protocol::messages::Launch;
use crate::stepd::plan::{Plan, Program};

/// The extern step has no `plan`.
pub(super) fn describe(launch: &Launch, plan: Option<&Plan>) {
    let (Some(job), Some(facts)) = (launch.job(), launch.facts()) else { return };
    let of_srun = launch.order.as_deref().filter(|_| plan.is_some_and(|plan| !plan.is_batch));
    let spec = of_srun.and_then(|order| order.spec.as_ref());
    let counts = cpus_per_node::parse(of_srun.map_or(&facts.tasks, |order| &order.step_tasks)).unwrap_or_default();
    // As in Slurm, a batch step has no count of nodes, the tasks of its job, and all CPUs for its script.
    let node_count = if plan.is_some_and(|plan| plan.is_batch) { 0 } else { counts.len() as u32 };
    let argv = match plan.map(|plan| &plan.program) {
        Some(Program::Same(argv)) => argv.clone(),
        Some(Program::ByTask(..)) | None => spec.map(|spec| spec.exec.args.clone()).unwrap_or_default(),
    };
    let (user, mut host) = (JobUser::of(job), host());
    host.job = Some(Job { uid: user.uid, gid: user.gid, id: facts.job_id, restarts: Some(facts.restarts) });
    host.step = Some(Step { id: launch.step, node_count, task_count: counts.iter().sum(), argv });
    let mut node = Node {
        position: of_srun.map_or(0, |order| order.step_position),
        cpus_per_task: spec.map_or(facts.node_cpus, |spec| spec.cpus_per_task).max(1),
        groups: user.gids().iter().map(|gid| gid.as_raw()).collect(),
        ..resources(facts, of_srun.and_then(|order| order.place.as_ref()))
    };
    if let Some(plan) = plan {
        node.tasks = plan.tasks.iter().map(|task| Task { global: task.global, ..Task::default() }).collect();
        host.environment = plan.environment.clone();
        host.given = job_variables::of_plugins(spec.map_or(&job.exec, |spec| &spec.exec));
    }
    host.node = Some(node);
}

/// A step without a `place` has all that its job has here.
fn resources(facts: &AttemptFacts, place: Option<&StepNode>) -> Node {
    let cores = |bitmap: &[u8]| BitSet::from_bytes(bitmap).iter().collect();
    Node {
        cpus: facts.node_cpus.try_into().unwrap_or(u16::MAX),
        job_cores: cores(&facts.node_cores),
        job_mem_mib: facts.node_mem_mib,
        step_cores: cores(place.map_or(&facts.node_cores[..], |place| &place.cores[..])),
        step_mem_mib: place.map(|place| place.mem_mib).filter(|mib| *mib != 0).unwrap_or(facts.node_mem_mib),

        array_job_id: if facts.array_task.is_some() { facts.array_job_id } else { facts.job_id },
        array_task: facts.array_task,
        ..Node::default()
    }
}

/// The next callback is about this task.
pub(super) fn select_task(local: usize, pid: u32, wait_status: Option<u32>) {
    let mut host = host();
    host.task = local;
    if let Some(task) = host.node.as_mut().and_then(|node| node.tasks.get_mut(local)) {
        (task.pid, task.wait_status) = (pid, wait_status);
    }
}
