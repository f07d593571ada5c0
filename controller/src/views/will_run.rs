//! `--test-only`: when and where a job would start. Nothing is created.

use muster_model::policy::Denial;
use muster_model::sched::{Standing, Update, will_run as estimate};
use muster_proto::durable::JobSpec;
use muster_proto::wire::Submitted;
use tokio::runtime::Handle;
use tokio::task::JoinSet;

use crate::context::ReplicaContext;
use crate::request::Refusal;

/// Searches on `runtime`, so that it delays no other request.
pub(crate) async fn will_run(
    member: &ReplicaContext,
    mut spec: JobSpec,
    runtime: &Handle,
) -> Result<Submitted, Refusal> {
    let now_ms = member.now_ms();
    let refuse = |why: Denial| Refusal::with(why.errno(), why.to_string());
    let (running, job_id) = member.local.read(|cluster| {
        if spec.policy.partitions.is_empty() {
            spec.policy.partitions = cluster.partitions.default().map(|it| it.name.clone()).unwrap_or_default();
        }
        let first = spec.policy.partitions.split(',').next().and_then(|name| cluster.partitions.get(name));
        let completed = cluster.complete_placement(&mut spec, first).map_err(refuse);
        completed.map(|()| (Update::of_running(cluster, now_ms), cluster.meta().next_job_id))
    })?;
    // If the client disconnects, the set is dropped, and a search that has not begun does not begin.
    let mut search = JoinSet::new();
    search.spawn_on(
        async move {
            let mut standing = Standing::default();
            standing.follow(running);
            estimate(&mut standing, &spec)
        },
        runtime,
    );
    let found = search.join_next().await.and_then(Result::ok).ok_or_else(Refusal::any_controller)?;
    let found = found.map_err(refuse)?;
    Ok(Submitted {
        job_id,
        estimated_start_ms: found.start_ms,
        estimated_nodes: found.nodes,
        partition: found.partition,
        estimated_cpus: found.cpus,
        ..Submitted::default()
    })
}
