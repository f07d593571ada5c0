//! Steps. Format 1 keeps them in the row of their job, with the progress and the usage of each node.

use muster_model::resources::BitSet;
use muster_proto::durable::measure::Kind;
use muster_proto::durable::{Exec, PendingSignal, StepNode, StepProgress, StepRecord, StepSpec, TaskOptions, Usage};
use muster_proto::measures::{add_usage, of_task};

use crate::jobs::task_options;
use crate::old;

/// A step of a job of `user`, with its progress.
pub(crate) fn step(old: old::StepRecord, user: u32) -> StepRecord {
    let signal = |signal: &old::PendingSignal| PendingSignal {
        id: signal.id,
        signal: signal.signal,
        batch_only: signal.batch_only,
        nodes_left: positions(&old.nodes, |part| signal.nodes_left.contains(&part.node)).into(),
        by_uid: signal.by_uid,
        tells_restart: false,
        text: String::new(),
    };
    let progress = StepProgress {
        state: old.state,
        start_ms: old.start_ms,
        end_ms: old.end_ms,
        cause: old.cause,
        wait_status: old.wait_status,
        signals: old.signals.iter().map(signal).collect(),
        kill_at_once: old.kill_at_once,
        started: positions(&old.nodes, |part| part.started).into(),
        ended: positions(&old.nodes, |part| part.ended).into(),
        usage: usage(&old.nodes),
        ..StepProgress::default()
    };
    let part = |old: old::StepNode| StepNode {
        node: old.node,
        tasks: old.tasks,
        cores: old.cores,
        mem_mib: old.mem_mib,
        gres: old.gres,
        first_task: None,
    };
    let nodes = old.nodes.into_iter().map(part).collect();
    StepRecord { spec: old.spec.map(step_spec), user, nodes, progress: Some(progress) }
}

/// A bitmap over the nodes of the step.
fn positions(nodes: &[old::StepNode], is_set: impl Fn(&old::StepNode) -> bool) -> Vec<u8> {
    let mut bits = BitSet::default();
    (0..).zip(nodes).filter(|(_, part)| is_set(part)).for_each(|(at, _)| bits.insert(at));
    bits.to_bytes()
}

/// Format 1 measures a node, and not its tasks. The amounts of a node are given to its first task.
fn usage(nodes: &[old::StepNode]) -> Usage {
    let mut sum = Usage::default();
    for (at, part) in (0..).zip(nodes) {
        let Some(used) = &part.usage else { continue };
        let amounts = [
            (Kind::ResidentBytes, used.max_rss_kib.saturating_mul(1_024)),
            (Kind::Pages, used.pages),
            (Kind::ReadBytes, used.read_bytes),
            (Kind::WrittenBytes, used.write_bytes),
        ];
        let task = part.task_ids.first().copied().unwrap_or(0);
        let measures = amounts.into_iter().map(|(kind, amount)| of_task(kind, amount, task, at)).collect();
        let (user_us, system_us, out_of_memory) = (used.user_us, used.system_us, used.out_of_memory);
        add_usage(&mut sum, &Usage { user_us, system_us, out_of_memory, measures, ..Usage::default() });
    }
    sum
}

fn step_spec(old: old::StepSpec) -> StepSpec {
    let (cpu_bind, mem_bind, container) = (old.cpu_bind, old.mem_bind, old.container);
    StepSpec {
        exec: Exec {
            args: old.args,
            environment: old.environment,
            work_dir: old.work_dir,
            std_in: old.std_in,
            std_out: old.std_out,
            std_err: old.std_err,
            append: old.append,
            umask: old.umask,
            rlimits: old.rlimits,
            task_options: task_options(TaskOptions { cpu_bind, mem_bind, container, ..TaskOptions::default() }),
        },
        step_id: old.step_id,
        name: old.name,
        ntasks: old.ntasks,
        cpus_per_task: old.cpus_per_task,
        cpus_per_task_set: old.cpus_per_task_set,
        nodes: old.nodes,
        min_nodes: old.min_nodes,
        max_nodes: old.max_nodes,
        ntasks_per_node: old.ntasks_per_node,
        distribution: old.distribution,
        overcommit: old.overcommit,
        overlap: old.overlap,
        exact: old.exact,
        exclusive: old.exclusive,
        mem_per_node_mib: old.mem_per_node_mib,
        mem_per_cpu_mib: old.mem_per_cpu_mib,
        tres_per_node: old.tres_per_node,
        tres_per_task: old.tres_per_task,
        time_limit_s: old.time_limit_s,
        kill_on_bad_exit: old.kill_on_bad_exit,
        multi_prog: old.multi_prog,
        multi_prog_text: old.multi_prog_text,
        label: old.label,
        unbuffered: old.unbuffered,
        pty: old.pty,
        pty_rows: old.pty_rows,
        pty_columns: old.pty_columns,
        mpi: old.mpi,
        srun_host: old.srun_host,
        srun_pid: old.srun_pid,
        attached: old.attached,
        task_prolog: old.task_prolog,
        task_epilog: old.task_epilog,
        wait_s: old.wait_s,
        relative: old.relative,
        excluded_nodes: old.excluded_nodes,
        immediate: old.immediate,
        ..StepSpec::default()
    }
}
