//! Jobs that wait for others.

use muster_dialect::errno;
use muster_dialect::state::Reason;
use muster_proto::durable::{
    Dependency, DependencyTerm, JobField, JobSpec, JobTarget, PurgeJobs, UpdateJob, command::Body,
    dependency_term::Kind,
};

use crate::cluster::testing::*;
use crate::cluster::*;
use crate::policy::DependencyState;

pub(super) fn term(kind: Kind, job_id: u32, array_task: Option<u32>) -> DependencyTerm {
    DependencyTerm { kind: kind.into(), job_id, array_task, ..DependencyTerm::default() }
}

pub(super) fn waiting_for(terms: Vec<DependencyTerm>) -> JobSpec {
    JobSpec { dependency: Some(Dependency { terms, any: false }), ..batch() }
}

#[test]
fn a_dependent_starts_after_its_job_and_keeps_it_in_memory_until_then() {
    let mut scene = Scene::up();
    let first = scene.run(batch(), &[(0, 1)]);
    let after = |kind: Kind| waiting_for(vec![term(kind, 1, None)]);
    let ok = scene.submit(after(Kind::AfterOk));
    let not_ok = scene.submit(after(Kind::AfterNotOk));
    assert_eq!(scene.job(ok).reason(), Reason::Dependency);
    assert!(scene.place(ok, &[(1, 1)]).is_err());
    scene.exit(first, 0, BATCH, 0);
    assert!(scene.place(ok, &[(1, 1)]).is_err(), "completing is not over");
    scene.released(first, 0);
    assert_eq!(scene.job(not_ok).reason(), Reason::DependencyNeverSatisfied);
    scene.later(300_000);
    assert!(scene.cluster.purgeable(scene.now_ms, 10).is_empty(), "not_ok still waits for it");
    scene.place(ok, &[(1, 1)]).unwrap();
}

#[test]
fn a_dependency_that_is_met_when_it_is_submitted_does_not_hold_the_job() {
    let mut scene = Scene::up();
    let first = scene.run(batch(), &[(0, 1)]);
    scene.exit(first, 0, BATCH, 0);
    scene.released(first, 0);
    let next = scene.submit(waiting_for(vec![term(Kind::AfterOk, 1, None)]));
    assert!(scene.job(next).spec().dependency.is_none() && scene.job(next).row.eligible_ms == scene.now_ms);
    let mut hopeless = waiting_for(vec![term(Kind::AfterNotOk, 1, None)]);
    hopeless.kill_on_invalid_dependency = true;
    let hopeless = scene.submit(hopeless);
    assert_eq!(scene.long_state(hopeless), "CANCELLED");
}

#[test]
fn an_earlier_job_of_the_name_holds_a_singleton_and_tasks_of_one_array_do_not_hold_each_other() {
    let mut scene = Scene::up();
    let single = |spec| JobSpec {
        dependency: Some(Dependency { terms: vec![term(Kind::Singleton, 0, None); 3], any: false }),
        ..spec
    };
    let first = scene.submit(single(array(1, 3, 0)));
    let second = scene.submit(single(batch()));
    scene.place_task(first, Some(1), &[(0, 1)]).unwrap();
    scene.place_task(first, Some(2), &[(0, 2)]).unwrap();
    assert!(scene.place(second, &[(1, 1)]).is_err());
    scene.cancel(ALICE, 1);
    for sluid in [first, first + 2, first + 3] {
        scene.refused(sluid, 0, false);
    }
    scene.place(second, &[(1, 1)]).unwrap();
}

#[test]
fn a_job_cannot_wait_for_itself_even_by_way_of_others() {
    let mut scene = Scene::up();
    let first = scene.submit(batch());
    scene.submit(waiting_for(vec![term(Kind::AfterAny, 1, None)]));
    scene.submit(waiting_for(vec![term(Kind::AfterOk, 2, None)]));
    let mut change = |job_id: u32, on: u32| {
        let target = Some(JobTarget { job_id, ..JobTarget::default() });
        let new = Some(Dependency { terms: vec![term(Kind::AfterAny, on, None)], any: false });
        let command = UpdateJob { target, ..UpdateJob::default() };
        match scene.client(ALICE, Body::UpdateJob(command.with(JobField::Dependency, |spec| spec.dependency = new))) {
            Outcome::Rejected(answer) => answer.error,
            _ => 0,
        }
    };
    assert_eq!(change(1, 1), errno::ESLURM_DEPENDENCY.code);
    assert_eq!([change(1, 2), change(1, 3)], [errno::ESLURM_CIRCULAR_DEPENDENCY.code; 2]);
    assert_eq!(change(3, 1), 0);
    assert!(scene.job(first).spec().dependency.is_none());
}

/// Array 1 with the tasks 1 to 4. Task 3 runs. The others ended long ago: 1 has failed, 2 and 4 have completed.
fn array_with_old_results(scene: &mut Scene) -> u64 {
    let own = scene.submit(array(1, 4, 0));
    let sluid_of = |scene: &Scene, task| scene.cluster.jobs.by_job_id(1, Some(task)).unwrap().sluid();
    for task in 1..=4 {
        scene.place_task(own, Some(task), &[(task - 1, 1)]).unwrap();
        scene.held(sluid_of(scene, task), task - 1);
    }
    for (task, wait_status) in [(1, 256), (2, 0), (4, 0)] {
        let sluid = sluid_of(scene, task);
        scene.exit(sluid, task - 1, BATCH, wait_status);
        scene.released(sluid, task - 1);
    }
    purge_later(scene);
    sluid_of(scene, 3)
}

fn purge_later(scene: &mut Scene) {
    scene.later(300_000);
    let sluids = scene.cluster.purgeable(scene.now_ms, 10);
    scene.lead(Body::PurgeJobs(PurgeJobs { sluids }));
}

#[test]
fn dependencies_on_an_array_count_its_purged_tasks() {
    use DependencyState::{Met, Never, Waits};
    let mut scene = Scene::up();
    let running = array_with_old_results(&mut scene);
    assert_eq!(scene.cluster.jobs.len(), 2, "the running task, and the array's own record");
    let cases = [
        (Kind::AfterOk, None, Never, Never),
        (Kind::AfterNotOk, None, Waits, Met),
        (Kind::AfterAny, None, Waits, Met),
        (Kind::AfterOk, Some(1), Never, Never),
        (Kind::AfterNotOk, Some(1), Met, Met),
        (Kind::AfterOk, Some(2), Met, Met),
        (Kind::AfterNotOk, Some(2), Never, Never),
    ];
    let sluids = cases.map(|(kind, task, ..)| scene.submit(waiting_for(vec![term(kind, 1, task)])));
    let states = |cluster: &Cluster| sluids.map(|it| cluster.dependency_state(cluster.jobs.get(it).unwrap()));
    assert_eq!(states(&scene.cluster), cases.map(|(_, _, before, _)| before));
    assert_eq!(states(&scene.reloaded()), states(&scene.cluster));
    scene.exit(running, 2, BATCH, 0);
    scene.released(running, 2);
    assert_eq!(states(&scene.cluster), cases.map(|(.., after)| after));
}

#[test]
fn aftercorr_follows_each_purged_task() {
    use DependencyState::{Met, Never, Waits};
    let mut scene = Scene::up();
    array_with_old_results(&mut scene);
    let dependency = waiting_for(vec![term(Kind::AfterCorr, 1, None)]).dependency;
    let second = scene.submit(JobSpec { dependency, ..array(1, 4, 0) });
    let (cluster, job_id) = (&scene.cluster, scene.job(second).row.array_job_id);
    let states = [1, 2, 3, 4].map(|task| cluster.dependency_state(cluster.jobs.by_job_id(job_id, Some(task)).unwrap()));
    assert_eq!(states, [Never, Met, Waits, Met]);
}

#[test]
fn aftercorr_waits_for_the_same_task_after_a_restart() {
    let mut scene = Scene::up();
    let first = scene.submit(array(1, 3, 0));
    let second = scene.submit(array(2, 2, 0));
    // The last task of an array takes the array's own record. A reboot lets it wait again.
    scene.place_task(second, Some(2), &[(0, 1)]).unwrap();
    scene.prepare_all();
    scene.register(0, "boot-2", 1);
    assert_eq!(scene.long_state(second), "PENDING");
    let target = Some(JobTarget { job_id: 2, array_task: Some(2), ..JobTarget::default() });
    let dependency = waiting_for(vec![term(Kind::AfterCorr, 1, None)]).dependency;
    let update = UpdateJob { target, ..UpdateJob::default() };
    scene.client(ALICE, Body::UpdateJob(update.with(JobField::Dependency, |spec| spec.dependency = dependency)));
    assert_eq!(scene.job(second).row.array_task, Some(2), "its record is older than that of its counterpart");
    for task in [1, 2] {
        scene.place_task(first, Some(task), &[(task, 1)]).unwrap();
    }
    scene.prepare_all();
    let failing = scene.cluster.jobs.by_job_id(1, Some(1)).unwrap().sluid();
    scene.exit(failing, 1, BATCH, 1 << 8);
    scene.released(failing, 1);

    let reloaded = scene.reloaded();
    assert_eq!(reloaded.dependency_state(reloaded.jobs.get(second).unwrap()), DependencyState::Waits);
    assert!(reloaded.jobs == scene.cluster.jobs);
}

#[test]
fn the_own_record_of_an_array_is_purged_last() {
    let mut scene = Scene::up();
    let running = array_with_old_results(&mut scene);
    scene.exit(running, 2, BATCH, 0);
    scene.released(running, 2);
    for left in [1, 0] {
        purge_later(&mut scene);
        assert_eq!(scene.cluster.jobs.len(), left);
    }
}
