//! After a restore, what nodes run is adopted, and nothing runs twice (P3, P4).

use muster_proto::durable::adoption_row::Outcome as Adoption;
use muster_proto::durable::{
    AdoptAttempts, ApplyConfig, ArrayTask, BeginGeneration, Dependency, DependencyTerm, EndAdoption, JobTarget,
    KnownAttempt, NodeAttempt, NodeBase, NodeStep, RegisterNode, RequeueJob, StepExit, command::Body,
    dependency_term::Kind,
};

use crate::cluster::testing::*;
use crate::cluster::*;

/// Returns a sluid that the old generation may have used after the snapshot.
pub(super) fn restore(scene: &mut Scene) -> u64 {
    let sluid = scene.cluster.meta().next_sluid + 10;
    let store_id = vec![9; 16].into();
    scene.lead(Body::BeginGeneration(BeginGeneration { generation: 2, replica: 9, store_id, ..Default::default() }));
    sluid
}

pub(super) fn found(sluid: u64, job_id: u32, nodes: &str, cores: u8) -> NodeAttempt {
    NodeAttempt {
        sluid,
        attempt: 1,
        spec: Some(changed(batch(), |spec| spec.requeue = Some(true))),
        // The node in it is not the one that reports.
        allocation: allocation("debug", &[(3, cores)]).nodes.pop(),
        job_id,
        partition: "debug".to_owned(),
        nodes: nodes.to_owned(),
        start_ms: 1,
        time_limit_s: u32::MAX,
        steps: vec![NodeStep { step_id: BATCH, ..NodeStep::default() }],
        ..NodeAttempt::default()
    }
}

pub(super) fn report(scene: &mut Scene, node: u32, attempts: Vec<NodeAttempt>) -> Outcome {
    let (epoch, kept) =
        (scene.cluster.nodes.get(node).unwrap().row.epoch, attempts.iter().map(|it| (it.sluid, it.attempt)));
    let report = AdoptAttempts { node, epoch, kept: kept.collect(), attempts, last: true, ..AdoptAttempts::default() };
    let outcome = scene.node(Body::AdoptAttempts(report));
    assert_eq!(scene.reloaded().digest(), scene.cluster.digest());
    outcome
}

fn nodes_of(scene: &Scene, sluid: u64) -> Vec<u32> {
    (0..4).filter(|node| scene.cluster.nodes.get(*node).unwrap().allocations.contains_key(&sluid)).collect()
}

pub(super) fn result(scene: &Scene, sluid: u64) -> Option<Adoption> {
    scene.cluster.adoptions.get(&sluid).map(|row| row.outcome())
}

#[test]
fn older_jobs_wait_for_all_nodes_and_new_ones_for_their_own() {
    let mut scene = Scene::up();
    let older = scene.submit(batch());
    restore(&mut scene);
    let (new, licensed) =
        (scene.submit(batch()), scene.submit(changed(batch(), |it| it.request.licenses = "matlab".into())));
    assert!(scene.place(new, &[(0, 1)]).is_err());
    (0..3).for_each(|node| _ = report(&mut scene, node, Vec::new()));
    assert_eq!(scene.place(new, &[(0, 1)]), Ok(()));
    assert!(scene.place(older, &[(0, 2)]).is_err() && scene.place(licensed, &[(0, 4)]).is_err());
    let end = Body::EndAdoption(EndAdoption { why: "n4 is in repair".to_owned() });
    assert!(matches!(scene.client(ALICE, end.clone()), Outcome::Rejected(_)));
    scene.client(0, end);
    assert_eq!(scene.place(older, &[(0, 2)]), Ok(()));
}

#[test]
fn a_node_that_has_booted_and_joined_since_the_snapshot_stays_in_service() {
    let mut scene = Scene::up();
    restore(&mut scene);
    let with_key = |key| RegisterNode { node_key: vec![key; 32].into(), ..registration(0, "boot-2", 1, Vec::new()) };
    scene.node(Body::RegisterNode(with_key(7)));
    report(&mut scene, 0, Vec::new());
    scene.node(Body::RegisterNode(with_key(8)));
    let row = &scene.cluster.nodes.get(0).unwrap().row;
    assert_eq!((row.base(), &row.key[..]), (NodeBase::Up, &[7; 32][..]));
}

#[test]
fn a_node_that_the_snapshot_lacks_is_awaited_if_the_restore_has_its_line() {
    let mut scene = Scene::up();
    let older = scene.submit(batch());
    let (store_id, files) = (vec![9; 16].into(), Some(files(&format!("{CONF}NodeName=n5 CPUs=4\n"))));
    let begin = BeginGeneration { generation: 2, replica: 9, store_id, files, ..Default::default() };
    scene.lead(Body::BeginGeneration(begin));
    (0..4).for_each(|node| _ = report(&mut scene, node, Vec::new()));
    assert!(scene.place(older, &[(0, 1)]).is_err(), "it may run on n5");
}

#[test]
fn a_node_that_is_added_again_after_the_restore_keeps_its_jobs() {
    let mut scene = Scene::up();
    let sluid = restore(&mut scene);
    (0..4).for_each(|node| _ = report(&mut scene, node, Vec::new()));
    let files = Some(files(&CONF.replace("n[3-4]", "n[3-5]").replace("n[1-4]", "n[1-5]")));
    scene.client(0, Body::ApplyConfig(ApplyConfig { files, ..ApplyConfig::default() }));
    scene.register_holding(4, "boot-1", 1, vec![KnownAttempt { sluid, attempt: 1, lives: true }]);
    report(&mut scene, 4, vec![found(sluid, 50, "n5", 1)]);
    assert_eq!((result(&scene, sluid), scene.long_state(sluid)), (Some(Adoption::Adopted), "RUNNING"));
}

#[test]
fn a_node_gets_no_work_onto_other_nodes_and_reports_once() {
    let mut scene = Scene::up();
    let sluid = restore(&mut scene);
    report(&mut scene, 1, vec![NodeAttempt { steps: Vec::new(), ..found(sluid, 50, "n[1-2]", 1) }]);
    assert_eq!(nodes_of(&scene, sluid), [1]);
    report(&mut scene, 2, vec![found(sluid, 50, "n[1-3]", 1), found(sluid + 1, 51, "n4", 1)]);
    assert!(matches!(report(&mut scene, 2, vec![found(sluid + 2, 52, "n3", 1)]), Outcome::Stale(_)));
    report(&mut scene, 0, vec![found(sluid, 50, "n[1-2]", 1)]);
    assert_eq!((nodes_of(&scene, sluid), scene.cluster.jobs.len()), (vec![0, 1], 1));
    assert_eq!(scene.job(sluid).live_attempt().unwrap().nodes[0].node, 0);
    let requeue = RequeueJob { target: Some(JobTarget { sluid, ..JobTarget::default() }), ..RequeueJob::default() };
    assert!(matches!(scene.client(0, Body::RequeueJob(requeue)), Outcome::Rejected(_)));
}

#[test]
fn cores_ids_and_past_jobs_are_not_taken_twice() {
    let mut scene = Scene::up();
    let known = scene.run(batch(), &[(0, 1)]);
    let sluid = restore(&mut scene);
    let of_past = found(known - 1, 53, "n1", 8);
    report(
        &mut scene,
        0,
        vec![found(known, 1, "n1", 1), found(sluid, 50, "n1", 3), found(sluid + 1, 1, "n1", 4), of_past],
    );
    assert_eq!(
        [known, sluid, sluid + 1].map(|it| result(&scene, it)),
        [None, Some(Adoption::Refused), Some(Adoption::Refused)]
    );
    assert_eq!((scene.cluster.jobs.len(), scene.long_state(known)), (1, "RUNNING"));
}

#[test]
fn jobs_that_are_over_leave_their_cores_to_later_ones() {
    let mut scene = Scene::up();
    let vanished = scene.run(batch(), &[(0, 1)]);
    let sluid = restore(&mut scene);
    let exit = StepExit { wait_status: 3 << 8, ..StepExit::default() };
    let steps = vec![NodeStep { step_id: BATCH, ended: true, exit, ..NodeStep::default() }];
    report(
        &mut scene,
        0,
        vec![NodeAttempt { released: true, steps, ..found(sluid, 50, "n1", 1) }, found(sluid + 1, 51, "n1", 1)],
    );
    assert_eq!([vanished, sluid, sluid + 1].map(|it| scene.long_state(it)), ["PENDING", "FAILED", "RUNNING"]);
    assert!(scene.place(vanished, &[(1, 1)]).is_err(), "it is held, because its result is lost");
}

#[test]
fn a_job_that_was_requeued_since_continues_in_any_order_of_the_reports() {
    for is_new_first in [true, false] {
        let mut scene = Scene::up();
        let sluid = scene.run(batch(), &[(0, 1)]);
        restore(&mut scene);
        let mut reports = vec![(0, Vec::new()), (1, vec![NodeAttempt { attempt: 2, ..found(sluid, 1, "n2", 1) }])];
        reports.rotate_left(is_new_first.into());
        scene.checks = false;
        reports.into_iter().for_each(|(node, attempts)| _ = report(&mut scene, node, attempts));
        assert_eq!(
            (scene.long_state(sluid), nodes_of(&scene, sluid), scene.cluster.check()),
            ("RUNNING", vec![1], vec![])
        );
    }
}

#[test]
fn tasks_that_run_leave_their_array() {
    let mut scene = Scene::up();
    let whole = scene.submit(array(1, 4, 0));
    let sluid = restore(&mut scene);
    let task = |sluid, job_id, task, node| NodeAttempt {
        array_job_id: 1,
        array_task: Some(task),
        ..found(sluid, job_id, node, 1)
    };
    report(&mut scene, 0, vec![task(sluid, 50, 1, "n1")]);
    // The last task has the sluid and the id of the array.
    report(&mut scene, 1, vec![task(whole, 1, 4, "n2")]);
    report(&mut scene, 2, vec![task(sluid + 2, 52, 3, "n3")]);
    let of = |task| scene.cluster.jobs.by_job_id(1, Some(task)).unwrap();
    assert_eq!([1, 2, 3, 4].map(|task| of(task).status().long()), ["RUNNING", "PENDING", "RUNNING", "RUNNING"]);
    assert!(of(1).may_requeue() && scene.cluster.is_in_doubt(of(2)) && scene.cluster.jobs.len() == 4);
}

#[test]
fn a_job_with_batch_features_goes_on_if_any_node_reports_its_script() {
    for (has_script, state) in [(true, "RUNNING"), (false, "COMPLETING")] {
        let mut scene = Scene::up();
        let sluid = restore(&mut scene);
        let mut attempt = found(sluid, 50, "n[1,3]", 1);
        attempt.spec.as_mut().unwrap().request.options_mut().batch_features = "slow".into();
        report(&mut scene, 0, vec![NodeAttempt { steps: Vec::new(), ..attempt.clone() }]);
        if has_script {
            report(&mut scene, 2, vec![attempt]);
        }
        scene.client(0, Body::EndAdoption(EndAdoption { why: "gone".to_owned() }));
        assert_eq!(scene.long_state(sluid), state);
    }
}

#[test]
fn a_job_whose_first_node_never_reports_ends() {
    let mut scene = Scene::up();
    let sluid = restore(&mut scene);
    report(&mut scene, 1, vec![NodeAttempt { steps: Vec::new(), done: vec![0, 40], ..found(sluid, 50, "n[1-2]", 1) }]);
    assert_eq!(scene.job(sluid).steps().next_number(), 41);
    scene.client(0, Body::EndAdoption(EndAdoption { why: "gone".to_owned() }));
    scene.released(sluid, 1);
    assert_eq!(scene.long_state(sluid), "NODE_FAIL");
}

#[test]
fn nothing_follows_from_a_lost_result_until_a_person_decides() {
    let mut scene = Scene::up();
    let with_mail =
        changed(batch(), |it| (it.requeue, it.notify.mail_types) = (Some(false), muster_dialect::mail::FAIL));
    let lost = scene.run(with_mail, &[(0, 1)]);
    let after = |kind: Kind| {
        let terms = vec![DependencyTerm { kind: kind.into(), job_id: 1, ..DependencyTerm::default() }];
        changed(batch(), |it| {
            (it.dependency, it.kill_on_invalid_dependency) = (Some(Dependency { terms, any: false }), true);
        })
    };
    let (next, undo) = (scene.submit(after(Kind::AfterOk)), scene.submit(after(Kind::AfterNotOk)));
    restore(&mut scene);
    (0..4).for_each(|node| _ = report(&mut scene, node, Vec::new()));
    scene.later(600_000);
    for sluid in [lost, next, undo] {
        assert!(scene.long_state(sluid) == "PENDING" && scene.place(sluid, &[(1, 1)]).is_err(), "{sluid}");
    }
    assert_eq!((result(&scene, lost), scene.cluster.outbox.in_turn(9).len()), (Some(Adoption::Held), 0));
    scene.cancel(0, 1);
    assert_eq!((scene.long_state(next), scene.place(undo, &[(1, 1)])), ("CANCELLED", Ok(())));
}

#[test]
fn a_later_run_counts_although_the_first_one_is_not_over_yet() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(1, 1)]);
    requeue(&mut scene, sluid);
    restore(&mut scene);
    report_forgotten(&mut scene, sluid, 2);
    report(&mut scene, 1, Vec::new());
    let job = scene.job(sluid);
    assert_eq!((job.is_held(), job.newest_attempt().map(|it| it.number)), (true, Some(2)));
    assert_eq!(result(&scene, sluid), Some(Adoption::Held));
}

/// Node 0 tells that it has forgotten this attempt.
fn report_forgotten(scene: &mut Scene, sluid: u64, attempt: u32) {
    let (epoch, forgotten) = (scene.cluster.nodes.get(0).unwrap().row.epoch, [(sluid, attempt)].into());
    scene.node(Body::AdoptAttempts(AdoptAttempts { epoch, forgotten, last: true, ..AdoptAttempts::default() }));
}

fn requeue(scene: &mut Scene, sluid: u64) {
    let target = Some(JobTarget { sluid, ..JobTarget::default() });
    scene.client(0, Body::RequeueJob(RequeueJob { target, ..RequeueJob::default() }));
}

#[test]
fn a_later_run_of_one_component_holds_all_of_them() {
    for (told, is_requeued, order) in
        [(0, true, [0, 1, 2]), (1, true, [2, 0, 1]), (0, false, [0, 2, 1]), (1, false, [1, 0, 2])]
    {
        let mut scene = Scene::up();
        let first = scene.submit_het(batch(), vec![batch()]).unwrap();
        scene.place_het(first, &[(1, 1), (2, 1)]);
        scene.held(first, 1);
        scene.held(first + 1, 2);
        if is_requeued {
            requeue(&mut scene, first);
        }
        restore(&mut scene);
        for node in order {
            if node == 0 {
                report_forgotten(&mut scene, first + told, 2)
            } else {
                _ = report(&mut scene, node, Vec::new())
            }
        }
        for job in [first, first + 1].map(|sluid| scene.job(sluid)) {
            assert_eq!((job.is_held(), job.is_startable(), job.run()), (true, true, 3), "{told} {order:?}");
        }
    }
}

#[test]
fn a_job_that_was_over_in_the_snapshot_does_not_repeat_the_number_of_a_later_run() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(1, 1)]);
    scene.exit(sluid, 1, BATCH, 0);
    scene.released(sluid, 1);
    restore(&mut scene);
    report_forgotten(&mut scene, sluid, 2);
    assert_eq!((scene.long_state(sluid), result(&scene, sluid)), ("COMPLETED", None));
    requeue(&mut scene, sluid);
    assert_eq!((scene.job(sluid).is_held(), scene.job(sluid).run()), (false, 3));
}

#[test]
fn tasks_that_ran_after_the_snapshot_are_held_and_the_others_are_not() {
    let mut scene = Scene::up();
    let whole = scene.submit(array(1, 4, 0));
    let sluid = restore(&mut scene);
    let forgotten_tasks = [(sluid, 1), (sluid + 1, 3), (sluid + 2, 99)]
        .map(|(sluid, task)| (sluid, ArrayTask { array_job_id: 1, task }))
        .into();
    let epoch = scene.cluster.nodes.get(0).unwrap().row.epoch;
    scene.node(Body::AdoptAttempts(AdoptAttempts { epoch, forgotten_tasks, last: true, ..AdoptAttempts::default() }));
    let of = |task| scene.cluster.jobs.by_job_id(1, Some(task)).unwrap().sluid();
    assert_eq!([of(1), of(3), whole].map(|it| result(&scene, it)), [Some(Adoption::Held), Some(Adoption::Held), None]);
    assert_eq!(crate::resources::array::tasks(&scene.job(whole).row.pending_tasks).collect::<Vec<_>>(), [2, 4]);
}

#[test]
fn an_allocation_without_a_result_decides_no_dependency() {
    let mut scene = Scene::up();
    let [awaited, alone] = [1, 2].map(|cores| scene.run(salloc(1), &[(0, cores)]));
    let (kind, job_id) = (Kind::AfterNotOk.into(), scene.job(awaited).row.job_id);
    let terms = vec![DependencyTerm { kind, job_id, ..DependencyTerm::default() }];
    let cleanup = scene.submit(changed(batch(), |it| it.dependency = Some(Dependency { terms, any: false })));
    restore(&mut scene);
    (0..4).for_each(|node| _ = report(&mut scene, node, Vec::new()));
    assert_eq!([awaited, alone].map(|it| result(&scene, it)), [Some(Adoption::Held), Some(Adoption::Vanished)]);
    assert!(scene.job(awaited).is_held() && scene.place(cleanup, &[(1, 1)]).is_err());
    scene.cancel(ALICE, job_id);
    assert_eq!(scene.place(cleanup, &[(1, 1)]), Ok(()));
}
