//! Requests of one megabyte from an ordinary user delay all others only for a moment.

use muster_proto::durable::{CancelJobs, ContinueWork, JobTarget, TaskRange, dependency_term::Kind};

use super::dependencies::{term, waiting_for};
use crate::cluster::testing::*;
use crate::cluster::*;
use muster_proto::durable::command::Body;

#[test]
fn an_array_that_others_wait_for_with_thousands_of_terms_is_cancelled_at_once() {
    let mut scene = Scene::up_with(&CONF.replace("MaxArraySize=101", "MaxArraySize=1001"));
    scene.checks = false;
    let array = scene.submit(array(0, 999, 0));
    let terms: Vec<_> = (0..5_001).map(|at| term(Kind::AfterAny, 1, Some(at % 1_000))).collect();
    assert!(!matches!(scene.try_submit(waiting_for(terms.clone())), Outcome::Done(_)), "more than are allowed");
    let dependents: Vec<u64> = (0..2).map(|_| scene.submit(waiting_for(terms[..5_000].to_vec()))).collect();
    let targets =
        vec![JobTarget { job_id: 1, tasks: vec![TaskRange { first: 0, last: 998, step: 1 }], ..Default::default() }];
    scene.client(ALICE, Body::CancelJobs(CancelJobs { targets, ..CancelJobs::default() }));
    assert_eq!(scene.job(dependents[0]).reason(), muster_dialect::state::Reason::Dependency);
    scene.cancel(ALICE, 1);
    assert!(scene.job(array).is_over() && scene.cluster.check().is_empty());
    assert!(dependents.iter().all(|sluid| scene.job(*sluid).spec().dependency.is_none()));
}

#[test]
fn more_dependents_than_one_command_may_change_are_freed_by_the_next() {
    let mut scene = Scene::up();
    scene.checks = false;
    let first = scene.submit(batch());
    let dependents: Vec<u64> =
        (0..1_200).map(|_| scene.submit(waiting_for(vec![term(Kind::AfterAny, 1, None)]))).collect();
    scene.cancel(ALICE, 1);
    assert!(scene.job(first).is_over());
    assert_eq!(scene.cluster.next_work(), Some(0));
    scene.lead(Body::ContinueWork(ContinueWork { work: 0 }));
    assert_eq!((scene.cluster.next_work(), scene.cluster.check()), (None, vec![]));
    assert!(dependents.iter().all(|sluid| scene.job(*sluid).spec().dependency.is_none()));
}
