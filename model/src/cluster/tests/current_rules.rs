//! Which jobs a submit accepts, and where they may run.

use muster_dialect::mail::END;
use muster_proto::durable::PlacementOptions;
use muster_proto::durable::dependency_term::Kind;

use super::dependencies::{term, waiting_for};
use crate::cluster::testing::*;
use crate::cluster::*;
use crate::sched::{Limits, Standing};

fn is_done(outcome: &Outcome) -> bool {
    matches!(outcome, Outcome::Done(_))
}

#[test]
fn the_result_of_an_unknown_job_cannot_be_waited_for() {
    let is_taken = |kind| is_done(&Scene::up().try_submit(waiting_for(vec![term(kind, 77, None)])));
    assert_eq!([Kind::AfterOk, Kind::AfterNotOk, Kind::AfterAny].map(is_taken), [false, false, true]);
}

#[test]
fn a_denied_account_is_denied_in_any_case() {
    let mut scene = Scene::up_with(&format!("{CONF}PartitionName=open Nodes=n1 DenyAccounts=Guest\n"));
    let spec = changed(batch(), |it| (it.policy.partitions, it.policy.account) = ("open".into(), "guest".into()));
    scene.try_submit(spec);
    assert_eq!(Standing::of(&scene.cluster).plan(&Limits::default()).placements, []);
}

#[test]
fn a_deadline_that_cannot_be_met_is_refused() {
    let mut scene = Scene::up();
    let timing = (Some(3_600), scene.now_ms + 60_000);
    let spec = changed(batch(), |it| (it.timing.time_limit_s, it.timing.deadline_ms) = timing);
    assert!(!is_done(&scene.try_submit(spec)));
}

#[test]
fn the_end_of_a_failed_job_is_mailed_but_never_to_an_unsafe_address() {
    let mails = |address: &str| {
        let mut scene = Scene::up();
        let spec = changed(batch(), |it| (it.notify.mail_types, it.notify.mail_user) = (END, address.to_owned()));
        let Outcome::Done(answer) = scene.try_submit(spec) else { return None };
        scene.place(answer.sluid, &[(0, 1)]).unwrap();
        scene.held(answer.sluid, 0);
        scene.started(answer.sluid, 0, BATCH);
        scene.exit(answer.sluid, 0, BATCH, 1 << 8);
        scene.released(answer.sluid, 0);
        Some((scene.cluster.outbox.in_turn(9).len(), answer.message.contains("no mail is sent")))
    };
    assert_eq!(mails("a@b.org"), Some((1, false)));
    assert_eq!(mails("-oQ/tmp"), Some((0, true)));
}

#[test]
fn a_pool_gives_any_of_its_nodes_and_no_other() {
    let mut scene = Scene::up();
    let sluid = scene.submit(changed(batch(), |spec| {
        (spec.request.required_nodes, spec.request.max_nodes) = ("n[2-3]".to_owned(), 1);
        spec.request.placement_options = Some(Box::new(PlacementOptions { node_pool: true, ..Default::default() }));
    }));
    assert!(scene.place(sluid, &[(0, 1)]).is_err());
    scene.place(sluid, &[(2, 1)]).unwrap();
}
