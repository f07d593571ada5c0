//! Jobs that start before a long outage of all nodes, and whose time limits pass during it.

use muster_channel::Client;
use muster_proto::durable::{Dependency, DependencyTerm, JobKind, JobSpec, dependency_term};
use muster_proto::wire::Submit as Asked;

use super::submitter::submit;
use super::{patient, wishes};
use crate::oracle::Told;
use crate::sim::machine::Work;
use crate::sim::script;
use crate::sim::site::{OUTAGE_TIMEOUT_S, SLURM_UID};
use crate::sim::world::World;

/// A script that ends during the outage, long before its limit, unless its node loses power.
const SHORT_MS: u64 = 5_000;
const LONG_LIMIT_S: u32 = 20;
const SHORT_LIMIT_S: u32 = 6;

pub(super) async fn run(world: World) {
    let client = patient(&world, SLURM_UID, "timed");
    world.oracle.seen().results.timeout_ms = u64::from(OUTAGE_TIMEOUT_S) * 1_000;
    for nodes in [1, 2] {
        let mut spec = with_limit(&format!("in-time-{nodes}"), LONG_LIMIT_S);
        spec.request.min_nodes = nodes;
        spec.request.max_nodes = nodes;
        spec.request.ntasks = nodes;
        if let Some(job_id) = submit_timed(&world, &client, spec, SHORT_MS).await {
            // The run does not come to rest unless it starts.
            submit_timed(&world, &client, successor(job_id), 100).await;
        }
    }
    submit_timed(&world, &client, with_limit("overdue", SHORT_LIMIT_S), 60_000).await;
    let allocation = JobSpec { kind: JobKind::Alloc.into(), ..with_limit("idle-allocation", SHORT_LIMIT_S) };
    submit_timed(&world, &client, allocation, 0).await;
}

fn with_limit(name: &str, limit_s: u32) -> JobSpec {
    let mut spec = wishes::waiting(name.to_owned(), SLURM_UID, 0);
    spec.timing.time_limit_s = Some(limit_s);
    spec
}

fn successor(job_id: u32) -> JobSpec {
    let term = DependencyTerm { kind: dependency_term::Kind::AfterOk.into(), job_id, ..DependencyTerm::default() };
    JobSpec {
        dependency: Some(Dependency { terms: vec![term], any: false }),
        dependency_text: format!("afterok:{job_id}"),
        ..with_limit(&format!("after-{job_id}"), LONG_LIMIT_S)
    }
}

/// Returns the job id.
async fn submit_timed(world: &World, client: &Client, spec: JobSpec, run_ms: u64) -> Option<u32> {
    let work = Work { run_ms, status: 0, stubborn: false };
    let text = if spec.kind() == JobKind::Batch { script::text(work) } else { String::new() };
    let name = spec.name.clone();
    let asked = Asked { spec: Some(spec), script: text.into(), environment: "A=b\0".into(), ..Asked::default() };
    let Told::Accepted { job_id, sluid } = submit(world, client, &name, asked).await else { return None };
    world.oracle.seen().results.timed_jobs.insert(sluid);
    Some(job_id)
}
