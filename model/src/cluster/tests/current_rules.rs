//! What feature level 5 changes. Below it, a log is applied as it always was.

use muster_dialect::mail::END;
use muster_proto::durable::dependency_term::Kind;
use muster_proto::durable::{PlacementOptions, command::Body};

use super::dependencies::{term, waiting_for};
use crate::cluster::testing::*;
use crate::cluster::*;
use crate::sched::{Limits, Standing};

/// What `observe` finds at level 4, and at the newest level.
fn by_level<T>(lines: &str, observe: impl Fn(&mut Scene) -> T) -> [T; 2] {
    [Feature::Retention.level(), FEATURE_LEVEL_MAX].map(|level| {
        let mut scene = Scene::up_at(level, &format!("{CONF}{lines}"));
        observe(&mut scene)
    })
}

fn is_done(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Done(_))
}

#[test]
fn the_result_of_an_unknown_job_cannot_be_waited_for() {
    let is_taken = |kind| by_level("", |scene| is_done(&scene.try_submit(waiting_for(vec![term(kind, 77, None)]))));
    assert_eq!(
        [Kind::AfterOk, Kind::AfterNotOk, Kind::AfterAny].map(is_taken),
        [[true, false], [true, false], [true; 2]]
    );
}

#[test]
fn a_denied_account_is_denied_in_any_case() {
    let may_run = by_level("PartitionName=open Nodes=n1 DenyAccounts=Guest\n", |scene| {
        let spec = changed(batch(), |it| (it.policy.partitions, it.policy.account) = ("open".into(), "guest".into()));
        let Outcome::Done(answer) = scene.try_submit(spec) else { return false };
        let in_memory = scene.cluster.partitions.get("open").map(|it| it.ignores_case);
        assert_eq!(scene.reloaded().partitions.get("open").map(|it| it.ignores_case), in_memory);
        let plan = Standing::of(&scene.cluster).plan(&Limits::default());
        scene.lead(Body::CommitPlan(plan));
        scene.job(answer.sluid).live_attempt().is_some()
    });
    assert_eq!(may_run, [true, false]);
}

#[test]
fn a_deadline_that_cannot_be_met_is_refused() {
    let is_taken = by_level("", |scene| {
        let timing = (Some(3_600), scene.now_ms + 60_000);
        is_done(&scene.try_submit(changed(batch(), |it| (it.timing.time_limit_s, it.timing.deadline_ms) = timing)))
    });
    assert_eq!(is_taken, [true, false]);
}

#[test]
fn the_end_of_a_failed_job_is_mailed_but_never_to_an_unsafe_address() {
    let mails = |address: &str| {
        by_level("", |scene| {
            let spec = changed(batch(), |it| (it.notify.mail_types, it.notify.mail_user) = (END, address.to_owned()));
            let Outcome::Done(answer) = scene.try_submit(spec) else { return None };
            scene.place(answer.sluid, &[(0, 1)]).unwrap();
            scene.held(answer.sluid, 0);
            scene.started(answer.sluid, 0, BATCH);
            scene.exit(answer.sluid, 0, BATCH, 1 << 8);
            scene.released(answer.sluid, 0);
            Some((scene.cluster.outbox.in_turn(9).len(), answer.message.contains("no mail is sent")))
        })
    };
    assert_eq!(mails("a@b.org"), [Some((0, false)), Some((1, false))]);
    assert_eq!(mails("-oQ/tmp"), [None, Some((0, true))]);
}

#[test]
fn a_pool_gives_any_of_its_nodes_and_no_other() {
    let mut scene = Scene::up();
    scene.raise_level();
    let sluid = scene.submit(changed(batch(), |spec| {
        (spec.request.required_nodes, spec.request.max_nodes) = ("n[2-3]".to_owned(), 1);
        spec.request.placement_options = Some(Box::new(PlacementOptions { node_pool: true, ..Default::default() }));
    }));
    assert!(scene.place(sluid, &[(0, 1)]).is_err());
    scene.place(sluid, &[(2, 1)]).unwrap();
}
