//! Every change that `muster why` advises lets the job start, and no larger size would, on random clusters.

use muster_proto::durable::{JobSpec, JobTarget, Request, UpdateJob, command::Body};
use muster_proto::wire::fewer_gpus::Per;
use muster_proto::wire::{FewerGpus, JobChange};
use proptest::prelude::*;
use proptest::sample::select;

use crate::cluster::Outcome;
use crate::cluster::testing::{Scene, batch, changed};
use crate::resources::GresKind;
use crate::sched::{Limits, Resource, Standing, Why, update_of};

const PARTITIONS: [&str; 4] = [
    "PartitionName=a Nodes=ALL\nPartitionName=b Nodes=n1",
    "PartitionName=a Nodes=ALL MaxTime=15\nPartitionName=b Nodes=n[1-2] MaxNodes=1 PriorityTier=2",
    "PartitionName=a Nodes=n[1-2] MinNodes=2\nPartitionName=b Nodes=ALL MaxMemPerCPU=100",
    "PartitionName=a Nodes=n2 OverSubscribe=EXCLUSIVE\nPartitionName=b Nodes=ALL DefaultTime=5 DefMemPerCPU=900",
];

fn job() -> impl Strategy<Value = JobSpec> {
    let size = (0u32..3, 0u32..9, 0u32..12);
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
            5 | 6 => spec.request.tres_per_node = format!("gres:gpu:{}", kind - 4),
            7 => spec.request.tres_per_job = format!("gres:gpu:{}", 2 + minutes % 3),
            8 => spec.request.tres_per_task = format!("gres:gpu:{}", 1 + minutes % 2),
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

fn why(scene: &Scene, sluid: u64) -> Why {
    let job = scene.job(sluid);
    let class_after = |update: &UpdateJob| scene.cluster.class_after_update(job, update);
    Standing::of(&scene.cluster).why(job, &scene.cluster.readiness(job), &Limits::default(), &class_after)
}

/// Whether the owner's update is accepted, and the job then starts.
fn starts_after(conf: &str, jobs: &[JobSpec], sluid: u64, change: &JobChange) -> bool {
    let mut scene = Scene::up_with(conf);
    fill(&mut scene, jobs);
    let job = scene.job(sluid).clone();
    let target = Some(JobTarget { job_id: job.row.job_id, ..JobTarget::default() });
    let outcome = scene.client(job.spec().identity.uid, Body::UpdateJob(UpdateJob { target, ..update_of(change) }));
    matches!(outcome, Outcome::Done(_)) && starts(&scene, sluid)
}

fn gpus(per: Per, count: u32) -> Option<FewerGpus> {
    Some(FewerGpus { per: per.into(), count, list: format!("gres/gpu:{count}") })
}

/// The same change with one more of each number that it lowers.
fn larger(change: &JobChange) -> Vec<JobChange> {
    let mut all = Vec::new();
    if change.nodes != 0 {
        let tasks = if change.tasks == 0 { 0 } else { change.tasks.max(change.nodes + 1) };
        all.push(JobChange { nodes: change.nodes + 1, tasks, ..change.clone() });
    }
    if change.tasks != 0 {
        all.push(JobChange { tasks: change.tasks + 1, ..change.clone() });
    }
    if let Some(fewer) = &change.gpus {
        all.push(JobChange { gpus: gpus(fewer.per(), fewer.count + 1), ..change.clone() });
    }
    all
}

#[test]
fn a_job_that_is_longer_than_the_running_ones_is_offered_the_free_gpus() {
    let conf = crate::cluster::testing::CONF.replace("Features=slow", "Gres=gpu:2");
    let job = |minutes: u32, edit: fn(&mut Request)| {
        changed(batch(), |spec| {
            spec.timing.time_limit_s = Some(minutes * 60);
            spec.request.mem_per_cpu_mib = Some(50);
            edit(&mut spec.request);
        })
    };
    fn on_nodes(request: &mut Request, nodes: u32) {
        (request.min_nodes, request.max_nodes, request.ntasks) = (nodes, nodes, nodes);
        request.tres_per_node = "gres:gpu:2".into();
    }
    let by_task = |request: &mut Request| {
        (request.ntasks, request.ntasks_set, request.tres_per_task) = (6, true, "gres:gpu:1".into());
    };
    let cases = [
        (job(90, |it| on_nodes(it, 4)), 8, JobChange { nodes: 2, ..JobChange::default() }),
        (
            job(90, |it| it.tres_per_job = "gres:gpu:6".into()),
            6,
            JobChange { gpus: gpus(Per::Job, 4), ..JobChange::default() },
        ),
        (job(90, by_task), 6, JobChange { tasks: 4, ..JobChange::default() }),
    ];
    for (spec, needed, change) in cases {
        let mut scene = Scene::up_with(&conf);
        let waiting = fill(&mut scene, &[job(60, |it| on_nodes(it, 2)), spec]);
        let Why { shortages, remedies, .. } = why(&scene, waiting[0]);
        let any_gpu = Resource::Gres(GresKind { name: "gpu".into(), kind: String::new() });
        let short = Vec::from_iter(shortages.into_iter().map(|it| (it.resource, it.needed, it.free, it.kept)));
        assert_eq!((short, remedies), (vec![(any_gpu, needed, 4, 0)], vec![change]));
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 128, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn a_job_starts_after_each_change_that_is_advised_and_not_with_one_more(
        partitions in select(&PARTITIONS[..]),
        jobs in prop::collection::vec(job(), 2..8),
    ) {
        let conf = format!("{}{partitions}\n", crate::cluster::testing::CONF);
        let mut scene = Scene::up_with(&conf);
        for sluid in fill(&mut scene, &jobs) {
            for change in why(&scene, sluid).remedies {
                prop_assert!(starts_after(&conf, &jobs, sluid, &change), "job {sluid} waits after {change:?}");
                for more in larger(&change) {
                    prop_assert!(!starts_after(&conf, &jobs, sluid, &more), "job {sluid} got {change:?}, not {more:?}");
                }
            }
        }
    }
}
