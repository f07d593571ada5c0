//! Every change that `muster why` advises lets the job start, on random clusters.

use muster_proto::durable::{JobSpec, JobTarget, UpdateJob, command::Body};
use proptest::prelude::*;
use proptest::sample::select;

use crate::cluster::Outcome;
use crate::cluster::testing::{Scene, batch};
use crate::sched::{Limits, Standing, update_of};

const PARTITIONS: [&str; 4] = [
    "PartitionName=a Nodes=ALL\nPartitionName=b Nodes=n1",
    "PartitionName=a Nodes=ALL MaxTime=15\nPartitionName=b Nodes=n[1-2] MaxNodes=1 PriorityTier=2",
    "PartitionName=a Nodes=n[1-2] MinNodes=2\nPartitionName=b Nodes=ALL MaxMemPerCPU=100",
    "PartitionName=a Nodes=n2 OverSubscribe=EXCLUSIVE\nPartitionName=b Nodes=ALL DefaultTime=5 DefMemPerCPU=900",
];

fn job() -> impl Strategy<Value = JobSpec> {
    let size = (0u32..3, 0u32..9, 0u32..8);
    (select(&["a", "b", "a,b"][..]), size, 1u32..30).prop_map(|(partitions, (nodes, tasks, kind), minutes)| {
        let mut spec = batch();
        spec.policy.partitions = partitions.into();
        spec.timing.time_limit_s = Some(minutes * 60);
        spec.request.min_nodes = nodes;
        spec.request.max_nodes = nodes;
        spec.request.ntasks = tasks;
        spec.request.mem_per_cpu_mib = Some(50);
        match kind {
            0 => spec.request.ntasks_per_node = 2,
            1 => spec.request.cpus_per_task = 2,
            2 => spec.request.required_nodes = "n2".into(),
            3 => spec.timing.time_min_s = minutes * 30,
            4 => spec.request.mem_per_cpu_mib = None,
            _ => {}
        }
        spec
    })
}

fn starts(scene: &Scene, sluid: u64) -> bool {
    Standing::of(&scene.cluster).plan(&Limits::default()).placements.iter().any(|it| it.sluid == sluid)
}

/// Starts what can start, and returns the jobs that wait.
fn fill(scene: &mut Scene, jobs: &[JobSpec]) -> Vec<u64> {
    for spec in jobs {
        scene.try_submit(spec.clone());
        let plan = Standing::of(&scene.cluster).plan(&Limits::default());
        scene.lead(Body::CommitPlan(plan));
        scene.prepare_all();
    }
    scene.cluster.jobs.iter().filter(|job| job.is_startable()).map(|job| job.sluid()).collect()
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_job_starts_after_each_change_that_is_advised(
        partitions in select(&PARTITIONS[..]),
        jobs in prop::collection::vec(job(), 2..8),
    ) {
        let conf = format!("{}{partitions}\n", crate::cluster::testing::CONF);
        let mut scene = Scene::up_with(&conf);
        for sluid in fill(&mut scene, &jobs) {
            let job = scene.job(sluid);
            let class_after = |update: &UpdateJob| scene.cluster.class_after_update(job, update);
            let readiness = scene.cluster.readiness(job);
            let why = Standing::of(&scene.cluster).why(job, &readiness, &Limits::default(), &class_after);
            for change in why.remedies {
                let mut changed = Scene::up_with(&conf);
                fill(&mut changed, &jobs);
                let target = Some(JobTarget { job_id: job.row.job_id, ..JobTarget::default() });
                let update = Body::UpdateJob(UpdateJob { target, ..update_of(&change) });
                let outcome = changed.client(job.spec().identity.uid, update);
                prop_assert!(matches!(outcome, Outcome::Done(_)), "{change:?} for job {}: {outcome:?}", job.row.job_id);
                prop_assert!(starts(&changed, sluid), "job {} waits after {change:?}", job.row.job_id);
            }
        }
    }
}
