//! Programs that the leader runs, and mail.

use muster_proto::durable::{call_row::Kind, command::Body, *};

use crate::cluster::dispatch::wanted;
use crate::cluster::testing::*;

/// What a new leader would run.
fn calls(scene: &Scene) -> Vec<CallRow> {
    scene.reloaded().calls.runnable().cloned().collect()
}

#[test]
fn nodes_wait_for_the_controllers_prolog_and_its_epilog_comes_after_it() {
    let mut scene = Scene::up_with(&format!("{CONF}PrologSlurmctld=/p\nEpilogSlurmctld=/e\n"));
    let sluid = scene.submit(batch());
    scene.place(sluid, &[(0, 1)]).unwrap();
    assert_eq!(wanted(&scene.cluster, 0), []);
    scene.cancel(ALICE, scene.job(sluid).row.job_id);
    scene.refused(sluid, 0, false);
    for kind in [Kind::Prolog, Kind::Epilog] {
        assert!(scene.cluster.purgeable(u64::MAX, 1).is_empty());
        let calls = calls(&scene);
        assert_eq!(calls.iter().map(CallRow::kind).collect::<Vec<_>>(), [kind]);
        scene.lead(Body::FinishCall(FinishCall { id: calls[0].id, failed: true }));
    }
    assert_eq!((scene.long_state(sluid), scene.cluster.purgeable(u64::MAX, 1)), ("CANCELLED", vec![sluid]));
}

#[test]
fn each_requested_mark_of_the_time_limit_is_mailed_once() {
    use muster_dialect::mail::{FAIL, TIME_LIMIT, TIME_LIMIT_50, TIME_LIMIT_90};
    let (mut scene, mut spec) = (Scene::up(), batch());
    spec.timing.time_limit_s = Some(600);
    spec.notify.mail_types = TIME_LIMIT_50 | TIME_LIMIT_90 | TIME_LIMIT | FAIL;
    scene.run(spec, &[(0, 1)]);
    for _ in 0..11 {
        scene.later(60_000);
        scene.lead(Body::ExpireJobs(ExpireJobs::default()));
        scene.lead(Body::ExpireJobs(ExpireJobs {
            sluids: scene.cluster.due(scene.cluster.now_ms(), 9),
            ..Default::default()
        }));
    }
    let mails = scene.cluster.outbox.in_turn(9).into_iter().filter_map(|row| row.facts);
    let minutes: Vec<_> = mails.map(|facts| (facts.event, facts.seconds / 60)).collect();
    assert_eq!(minutes, [(TIME_LIMIT_50, 5), (TIME_LIMIT_90, 9), (TIME_LIMIT, 10), (FAIL, 10)]);
}

#[test]
fn triggers_of_time_fire_at_their_offsets_and_once() {
    let mut scene = Scene::up();
    let sluid = scene.run(changed(batch(), |spec| spec.timing.time_limit_s = Some(600)), &[(0, 1)]);
    let job_id = scene.job(sluid).row.job_id;
    for (event, job_id, nodes, offset_s) in
        [(TriggerEvent::Time, job_id, "", -300), (TriggerEvent::Idle, 0, "n[1-2]", 120)]
    {
        let (events, nodes, program) = (vec![event.into()], nodes.to_owned(), "/p".to_owned());
        let trigger = Some(Trigger { events, job_id, nodes, offset_s, program, permanent: true });
        scene.client(0, Body::SetTrigger(SetTrigger { trigger, controllers: None }));
    }
    let mut fired = Vec::new();
    for minute in 1..9 {
        scene.later(60_000);
        scene.lead(Body::FireTriggers(FireTriggers::default()));
        fired.extend(calls(&scene).iter().skip(fired.len()).map(|call| (minute, call.command.join(" "))));
    }
    assert_eq!(fired, [(2, "/p n2".to_owned()), (5, format!("/p {job_id}"))]);
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
    assert_eq!(scene.cluster.triggers.len(), 1, "the trigger of a job ends with it");
}

#[test]
fn a_job_and_its_dependents_wait_for_the_controllers_epilog_but_not_for_ever() {
    for hangs in [false, true] {
        let mut scene = Scene::up_with(&format!("{CONF}EpilogSlurmctld=/e\n"));
        let sluid = scene.run(batch(), &[(0, 1)]);
        let term = DependencyTerm {
            kind: dependency_term::Kind::AfterOk.into(),
            job_id: scene.job(sluid).row.job_id,
            ..DependencyTerm::default()
        };
        let next = scene.submit(JobSpec { dependency: Some(Dependency { terms: vec![term], any: false }), ..batch() });
        scene.exit(sluid, 0, BATCH, 0);
        scene.released(sluid, 0);
        assert_eq!((scene.long_state(sluid), scene.started_by_cycle()), ("COMPLETING", vec![]));
        if hangs {
            scene.later(600_000);
            scene.lead(Body::ExpireJobs(ExpireJobs {
                sluids: scene.cluster.due(scene.now_ms, 9),
                ..Default::default()
            }));
        } else {
            scene.lead(Body::FinishCall(FinishCall { id: calls(&scene)[0].id, failed: true }));
        }
        assert_eq!((scene.long_state(sluid), scene.started_by_cycle()), ("COMPLETED", vec![next]));
    }
}

#[test]
fn users_have_their_own_triggers_if_the_site_allows_that() {
    let of_root = (Kind::Command, 0);
    for (line, expected) in
        [("", vec![of_root]), ("SlurmctldParameters=allow_user_triggers", vec![of_root, (Kind::UserCommand, ALICE)])]
    {
        let mut scene = Scene::up_with(&format!("{CONF}{line}"));
        for user in [ALICE, BOB, 0] {
            let trigger =
                Trigger { events: vec![TriggerEvent::Down.into()], program: "/p".into(), ..Trigger::default() };
            scene.client(user, Body::SetTrigger(SetTrigger { trigger: Some(trigger), controllers: None }));
            scene.client(BOB, Body::ClearTriggers(ClearTriggers { user: Some(user), ..ClearTriggers::default() }));
        }
        scene.lose(0);
        scene.lead(Body::FireTriggers(FireTriggers::default()));
        assert_eq!(calls(&scene).iter().map(|call| (call.kind(), call.user)).collect::<Vec<_>>(), expected);
    }
}
