//! From the orders of a leader to the variables of `muster_dialect::variables`.

use muster_dialect::variables::{ArrayTask, Job, exclusive};
use muster_proto::durable::{Exec, JobSpec, Sharing};
use muster_proto::wire::AttemptFacts;
use muster_spank::{Variables, parse_variables};

/// The variables about a job, for the prolog, the epilog, the batch script and the tasks.
pub(crate) fn job<'a>(spec: &'a JobSpec, facts: &'a AttemptFacts) -> Job<'a> {
    Job {
        cluster: &facts.cluster,
        id: facts.job_id,
        name: &spec.name,
        uid: spec.identity.uid,
        gid: spec.identity.gid,
        user: &spec.identity.user_name,
        group: &spec.identity.group_name,
        account: &spec.policy.account,
        qos: &spec.policy.qos,
        partition: &facts.partition,
        reservation: &spec.policy.reservation,
        dependency: &spec.dependency_text,
        comment: &spec.comment,
        work_dir: &spec.exec.work_dir,
        nodes: &facts.nodes,
        node_count: facts.node_count,
        cpus_per_node: &facts.cpus,
        start_s: facts.start_ms / 1000,
        time_limit_s: spec.timing.time_limit_s.filter(|limit| *limit != u32::MAX),
        restarts: facts.restarts,
        sluid: facts.sluid,
        licenses: &spec.request.licenses,
        extra: &spec.extra,
        exclusive: exclusive(facts.whole_leaves, facts.whole_nodes, facts.user_nodes),
        oversubscribes: spec.request.sharing() == Sharing::Shared,
        segment_size: spec.segment_size(),
        array: facts.array_task.map(|task| ArrayTask {
            job_id: facts.array_job_id,
            task,
            count: facts.array_count,
            min: facts.array_min,
            max: facts.array_max,
            step: facts.array_step,
        }),
    }
}

/// Their options and job control variables.
pub(crate) fn of_plugins(exec: &Exec) -> Variables {
    exec.task_options.as_ref().map(|options| parse_variables(&options.spank_variables)).unwrap_or_default()
}
