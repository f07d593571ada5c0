//! Which jobs the conditions of a cancel select.

use muster_proto::durable::{CancelJobs, JobSpec, JobTarget, command::Body};

use crate::cluster::testing::*;

/// Two jobs ask for both partitions. The first one runs in `debug`, and the second one waits.
fn two_jobs() -> (Scene, [u64; 2]) {
    let mut scene = Scene::up();
    let jobs = [scene.run(in_both(batch()), &[(0, 1)]), scene.submit(in_both(batch()))];
    (scene, jobs)
}

fn in_both(spec: JobSpec) -> JobSpec {
    changed(spec, |it| it.policy.partitions = "debug,short".into())
}

fn of_partition(name: &str) -> CancelJobs {
    CancelJobs { partition: name.into(), ..CancelJobs::default() }
}

#[test]
fn a_running_job_is_selected_only_by_its_own_partition_and_no_condition_selects_nothing() {
    for (command, states) in
        [(of_partition("short"), ["RUNNING", "CANCELLED"]), (CancelJobs::default(), ["RUNNING", "PENDING"])]
    {
        let (mut scene, jobs) = two_jobs();
        scene.client(0, Body::CancelJobs(command));
        assert_eq!(jobs.map(|job| scene.long_state(job)), states);
    }
}

#[test]
fn the_id_of_an_array_spares_its_task_in_another_partition() {
    let (mut scene, [_, other]) = two_jobs();
    let waiting = scene.submit(in_both(array(1, 3, 0)));
    scene.place_task(waiting, Some(1), &[(1, 1)]).unwrap();
    let job_id = scene.job(waiting).row.job_id;
    let targets = vec![JobTarget { job_id, ..JobTarget::default() }];
    scene.client(0, Body::CancelJobs(CancelJobs { targets, ..of_partition("short") }));
    let started = scene.cluster.jobs.by_job_id(job_id, Some(1)).unwrap().sluid();
    assert_eq!([started, waiting, other].map(|job| scene.long_state(job)), ["CONFIGURING", "CANCELLED", "PENDING"]);
}
