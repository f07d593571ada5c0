//! `scontrol update` of a job's request: refused, or the job waits with a reason, as in Slurm
//! 22.05.8. Other jobs are not affected.

use muster_dialect::errno;
use muster_dialect::state::Reason;
use muster_proto::durable::{
    Dependency, DependencyTerm, JobField, JobSpec, JobTarget, Sharing, UpdateJob, UpdatePartition, command::Body,
    dependency_term,
};

use crate::cluster::testing::*;
use crate::cluster::*;
use crate::sched::{Limits, Standing};

type Change = fn(&mut UpdateJob);

fn change(scene: &mut Scene, sluid: u64, change: Change) -> Outcome {
    let mut update = UpdateJob::of(JobTarget { sluid, ..Default::default() });
    change(&mut update);
    scene.client(ALICE, Body::UpdateJob(update))
}

/// A job that uses a small part of a node.
fn small() -> JobSpec {
    let mut spec = batch();
    spec.request.mem_per_cpu_mib = Some(100);
    spec
}

/// Plans once. No refusals are remembered, because there are none.
pub(super) fn schedule(scene: &mut Scene) {
    let wanted = Standing::of(&scene.cluster).plan(&Limits::default());
    let accepted = wanted.placements.len() as u32;
    assert_eq!(scene.lead(Body::CommitPlan(wanted)), Outcome::Planned { accepted, refused: Vec::new() });
}

#[test]
fn what_does_not_exist_is_refused_with_slurms_numbers() {
    let cases: [(Change, errno::SlurmError); 10] = [
        (
            |update| {
                update.set(JobField::MinNodes, |spec| spec.request.min_nodes = 3);
                update.set(JobField::MaxNodes, |spec| spec.request.max_nodes = 1);
            },
            errno::ESLURM_INVALID_NODE_COUNT,
        ),
        (|update| update.set(JobField::MinNodes, |spec| spec.request.min_nodes = 0), errno::ESLURM_INVALID_NODE_COUNT),
        (
            |update| update.set(JobField::RequiredNodes, |spec| spec.request.required_nodes = "n9".into()),
            errno::ESLURM_INVALID_NODE_NAME,
        ),
        (
            |update| update.set(JobField::ExcludedNodes, |spec| spec.request.excluded_nodes = "n9".into()),
            errno::ESLURM_INVALID_NODE_NAME,
        ),
        (
            |update| {
                update.set(JobField::RequiredNodes, |spec| spec.request.required_nodes = "n[1-2]".into());
                update.set(JobField::ExcludedNodes, |spec| spec.request.excluded_nodes = "n1".into());
            },
            errno::ESLURM_INVALID_NODE_NAME,
        ),
        (
            |update| update.set(JobField::Licenses, |spec| spec.request.licenses = "matlab*1".into()),
            errno::ESLURM_INVALID_LICENSES,
        ),
        (
            |update| update.set(JobField::Licenses, |spec| spec.request.licenses = "matlab, matlab".into()),
            errno::ESLURM_INVALID_LICENSES,
        ),
        (
            |update| update.set(JobField::Licenses, |spec| spec.request.licenses = "matlab,matlab:2".into()),
            errno::ESLURM_INVALID_LICENSES,
        ),
        (
            |update| update.set(JobField::Features, |spec| spec.request.features = "nosuch".into()),
            errno::ESLURM_INVALID_FEATURE,
        ),
        (
            |update| update.set(JobField::Features, |spec| spec.request.features = "(((".into()),
            errno::ESLURM_INVALID_FEATURE,
        ),
    ];
    let mut scene = Scene::up();
    let sluid = scene.submit(batch());
    for (at, (wrong, error)) in cases.into_iter().enumerate() {
        match change(&mut scene, sluid, wrong) {
            Outcome::Rejected(answer) => assert_eq!(answer.error, error.code, "case {at}"),
            other => panic!("case {at}: {other:?}"),
        }
    }
    assert_eq!(scene.job(sluid).request(), &batch().request);
}

#[test]
fn what_can_never_be_served_waits_and_keeps_no_node() {
    let cases: [(Change, Reason); 5] = [
        (
            |update| update.set(JobField::RequiredNodes, |spec| spec.request.required_nodes = "n[1-4]".into()),
            Reason::BadConstraints,
        ),
        (
            |update| {
                update.set(JobField::MinNodes, |spec| spec.request.min_nodes = 9);
            },
            Reason::PartitionNodeLimit,
        ),
        (
            |update| update.set(JobField::Memory, |spec| spec.request.mem_per_node_mib = Some(99_999)),
            Reason::BadConstraints,
        ),
        (|update| update.set(JobField::CpusPerTask, |spec| spec.request.cpus_per_task = 5), Reason::BadConstraints),
        (
            |update| {
                update.set(JobField::Licenses, |spec| spec.request.licenses = "matlab:0".into());
                update.set(JobField::Tasks, |spec| spec.request.ntasks = 1);
            },
            Reason::None,
        ),
    ];
    for (at, (change_to, reason)) in cases.into_iter().enumerate() {
        let mut scene = Scene::up();
        let mut spec = small();
        spec.request.max_nodes = if at == 0 { 1 } else { 0 };
        let sluid = scene.submit(spec);
        assert!(matches!(change(&mut scene, sluid, change_to), Outcome::Done(_)), "case {at}");
        let others: Vec<u64> = (0..4).map(|_| scene.submit(changed(small(), |spec| spec.identity.uid = BOB))).collect();
        schedule(&mut scene);
        assert_eq!(scene.job(sluid).reason(), reason, "case {at}");
        assert!(others.iter().all(|sluid| scene.job(*sluid).live_attempt().is_some()), "case {at}");
    }
}

#[test]
fn a_partition_that_becomes_exclusive_binds_who_starts_later() {
    let mut scene = Scene::up();
    for node in 0..4 {
        scene.run(batch(), &[(node, 1)]);
    }
    let keys = [("OverSubscribe".to_owned(), "EXCLUSIVE".to_owned())].into();
    scene.client(0, Body::UpdatePartition(UpdatePartition { name: "debug".into(), keys, ..Default::default() }));
    let beside = scene.submit(changed(small(), |spec| spec.policy.partitions = "short".into()));
    let alone = scene.submit(small());
    schedule(&mut scene);
    assert!(scene.job(beside).live_attempt().is_some(), "partition short shares n1 with who runs there");
    assert!(scene.job(alone).live_attempt().is_none());
}

#[test]
fn a_whole_node_that_grows_stays_whole() {
    let mut scene = Scene::up();
    let mut spec = on_nodes(4);
    spec.request.set_sharing(Sharing::Exclusive);
    scene.submit(spec);
    schedule(&mut scene);
    let larger = CONF.replace("CPUs=4 Sockets=1 CoresPerSocket=4", "CPUs=8 Sockets=1 CoresPerSocket=8");
    let files = Some(files(&larger));
    scene.client(0, Body::ApplyConfig(muster_proto::durable::ApplyConfig { files, ..Default::default() }));
    let other = scene.submit(small());
    schedule(&mut scene);
    assert!(scene.job(other).live_attempt().is_none());
}

/// A cluster with these further settings.
fn site_with(settings: &str) -> Scene {
    Scene::up_with(&format!("{settings}\n{CONF}"))
}

/// Sends an update of one field. Returns the number of its error, or 0.
fn set(scene: &mut Scene, user: u32, sluid: u64, field: JobField, value: impl FnOnce(&mut JobSpec)) -> u32 {
    let update = UpdateJob::of(JobTarget { sluid, ..Default::default() }).with(field, value);
    match scene.client(user, Body::UpdateJob(update)) {
        Outcome::Done(answer) | Outcome::Rejected(answer) => answer.error,
        other => panic!("{other:?}"),
    }
}

const DENIED: u32 = errno::ESLURM_ACCESS_DENIED.code;

#[test]
fn the_site_bounds_an_update_of_specialized_cores_and_of_the_wait_for_switches() {
    for (settings, cores) in [("AllowSpecResourcesUsage=yes", 1), ("", 0)] {
        let mut scene = site_with(settings);
        let sluid = scene.submit(small());
        for (user, error) in [(ALICE, DENIED), (0, 0)] {
            assert_eq!(set(&mut scene, user, sluid, JobField::CoreSpec, |it| it.request.core_spec = 1), error);
        }
        set(&mut scene, ALICE, sluid, JobField::SwitchWait, |it| it.request.options_mut().switch_wait_s = 900);
        set(&mut scene, ALICE, sluid, JobField::Switches, |it| it.request.options_mut().switches = 2);
        let request = scene.job(sluid).request();
        assert_eq!((request.core_spec, request.options().switches, request.options().switch_wait_s), (cores, 2, 300));
    }
}

#[test]
fn an_owner_extends_only_a_waiting_job_and_only_up_to_max_time() {
    let mut scene = site_with("");
    let spec = changed(small(), |it| (it.timing.time_limit_s, it.policy.nice) = (Some(600), 10));
    let running = scene.run(spec.clone(), &[(0, 1)]);
    let waiting = scene.submit(changed(spec, |it| it.policy.partitions = "short".into()));
    for field in [JobField::TimeLimit, JobField::TimeLimitMore] {
        for (sluid, seconds, error) in [(waiting, 900, 0), (waiting, 1_860, DENIED), (running, 900, DENIED)] {
            assert_eq!(set(&mut scene, ALICE, sluid, field, |it| it.timing.time_limit_s = Some(seconds)), error);
        }
    }
    assert_eq!(scene.job(waiting).time_limit_s(), Some(1_800));
    for (nice, error) in [(0, 0), (-1, DENIED)] {
        assert_eq!(set(&mut scene, ALICE, waiting, JobField::Nice, |it| it.policy.nice = nice), error);
    }
}

#[test]
fn more_cpus_keep_the_tasks_as_long_as_they_fit_on_the_node() {
    for (counts, cpus_per_task) in [(&[3][..], 1), (&[4, 2][..], 1), (&[8][..], 4)] {
        let mut scene = site_with("");
        let sluid = scene.submit(changed(small(), |it| {
            (it.request.ntasks, it.request.ntasks_set, it.request.max_nodes) = (2, true, 0);
        }));
        for cpus in counts.iter().copied() {
            let update = UpdateJob::of(JobTarget { sluid, ..Default::default() }).with(JobField::Cpus, |_| ());
            scene.client(ALICE, Body::UpdateJob(UpdateJob { cpus, ..update }));
        }
        schedule(&mut scene);
        let job = scene.job(sluid);
        assert!(job.live_attempt().is_some());
        assert_eq!(job.tres(&scene.cluster.inventory()).cpus, u64::from(counts[counts.len() - 1]));
        assert_eq!((job.request().ntasks, job.request().cpus_per_task), (2, cpus_per_task));
    }
}

#[test]
fn only_a_job_without_a_time_limit_of_its_own_gets_that_of_its_new_partition() {
    let mut scene = site_with("");
    for (own, after) in [(None, 1_800), (Some(7_200), 7_200)] {
        let sluid = scene.submit(changed(small(), |it| it.timing.time_limit_s = own));
        set(&mut scene, ALICE, sluid, JobField::Partitions, |it| it.policy.partitions = "short".into());
        assert_eq!(scene.job(sluid).time_limit_s(), Some(after));
    }
}

#[test]
fn a_held_job_keeps_its_new_singleton_and_starts_after_its_release() {
    let mut scene = site_with("");
    let sluid = scene.submit(changed(small(), |it| it.policy.hold = true));
    let terms = vec![DependencyTerm { kind: dependency_term::Kind::Singleton.into(), ..Default::default() }];
    set(&mut scene, ALICE, sluid, JobField::Dependency, |it| it.dependency = Some(Dependency { terms, any: false }));
    assert!(scene.job(sluid).spec().dependency.is_some());
    set(&mut scene, ALICE, sluid, JobField::Hold, |it| it.policy.hold = false);
    schedule(&mut scene);
    assert!(scene.job(sluid).live_attempt().is_some());
}

#[test]
fn an_operator_gives_a_running_job_only_licenses_that_are_free() {
    let mut scene = site_with("");
    let spec = changed(small(), |it| it.request.licenses = "matlab".into());
    let [one, other] = [0, 1].map(|node| scene.run(spec.clone(), &[(node, 1)]));
    let taken = errno::ESLURM_LICENSES_UNAVAILABLE.code;
    let cases = [(ALICE, one, "", DENIED), (0, one, "matlab:2", taken), (0, other, "", 0), (0, one, "matlab:2", 0)];
    for (user, sluid, list, error) in cases {
        assert_eq!(set(&mut scene, user, sluid, JobField::Licenses, |it| it.request.licenses = list.into()), error);
    }
    assert_eq!(scene.cluster.jobs.licenses_used()["matlab"], 2);
}

#[test]
fn the_memory_of_a_running_job_only_becomes_less_and_only_with_an_extern_step() {
    let invalid = errno::ESLURM_INVALID_TASK_MEMORY.code;
    for (settings, mib, error, after) in [
        ("PrologFlags=Contain", 60, 0, 60),
        ("PrologFlags=Contain", 100, invalid, 100),
        ("PrologFlags=Contain", 0, invalid, 100),
        ("", 60, errno::ESLURM_EXTERN_ONLY.code, 100),
    ] {
        let mut scene = site_with(settings);
        let sluid = scene.run(small(), &[(0, 1)]);
        assert_eq!(
            set(&mut scene, ALICE, sluid, JobField::Memory, |it| it.request.mem_per_node_mib = Some(mib)),
            error
        );
        assert_eq!(scene.cluster.nodes.get(0).unwrap().allocated_mem_mib(), after);
    }
}

#[test]
fn from_level_15_an_owner_can_lower_the_gpus_of_a_job_and_of_its_tasks() {
    type List = fn(&mut JobSpec) -> &mut String;
    let lists: [(JobField, List); 2] = [
        (JobField::TresPerJob, |spec| &mut spec.request.tres_per_job),
        (JobField::TresPerTask, |spec| &mut spec.request.tres_per_task),
    ];
    for (field, list) in lists {
        let mut scene = Scene::up_at(14, CONF);
        let sluid =
            scene.submit(changed(small(), |spec| (spec.request.ntasks, *list(spec)) = (1, "gres:gpu:2".into())));
        let set = |scene: &mut Scene, user, count| {
            let mut update = UpdateJob::of(JobTarget { sluid, ..Default::default() });
            update.set(field, |spec| *list(spec) = format!("gres:gpu:{count}"));
            let is_done = matches!(scene.client(user, Body::UpdateJob(update)), Outcome::Done(_));
            (is_done, list(&mut scene.job(sluid).spec().clone()).replace("gres:gpu:", ""))
        };
        assert_eq!(set(&mut scene, 0, 1), (false, "2".into()));
        scene.raise_level();
        assert_eq!(set(&mut scene, ALICE, 1), (true, "1".into()));
        assert_eq!(set(&mut scene, ALICE, 2), (false, "1".into()));
        assert_eq!(set(&mut scene, 0, 2), (true, "2".into()));
    }
}

#[test]
fn a_job_keeps_a_gpu_for_each_node() {
    let mut scene = Scene::up();
    let sluid = scene.submit(changed(on_nodes(2), |spec| spec.request.tres_per_job = "gres:gpu:2".into()));
    let one: Change = |update| update.set(JobField::TresPerJob, |spec| spec.request.tres_per_job = "gres:gpu:1".into());
    assert!(matches!(change(&mut scene, sluid, one), Outcome::Rejected(_)));
}
