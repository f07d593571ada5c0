//! Cluster time is set back after wrong clocks.

use muster_proto::durable::{Batch, Channel, Command, ContinueWork, SetTimeBack, command::Body};

use super::limits::job;
use super::past_usage::multifactor;
use super::usage::tick;
use crate::cluster::testing::*;
use crate::cluster::*;

const HOUR_MS: u64 = 3_600_000;
const LEAD_MS: u64 = 49 * HOUR_MS;

fn finish_work(scene: &mut Scene) {
    while let Some(work) = scene.cluster.next_work() {
        scene.lead(Body::ContinueWork(ContinueWork { work }));
    }
}

fn pass(scene: &mut Scene, ms: u64) {
    scene.later(ms);
    tick(scene);
    finish_work(scene);
}

fn set_back(scene: &mut Scene) {
    let to_ms = scene.now_ms - LEAD_MS;
    let outcome = scene.lead(Body::SetTimeBack(SetTimeBack { to_ms, by_ms: 0 }));
    assert!(matches!(outcome, Outcome::Done(answer) if answer.version == LEAD_MS));
    scene.now_ms = to_ms;
}

fn site() -> Scene {
    let mut scene = multifactor("");
    pass(&mut scene, HOUR_MS);
    scene
}

#[test]
fn jobs_keep_their_elapsed_time_and_the_times_that_users_named() {
    let mut scene = site();
    let right_ms = scene.now_ms;
    let early = scene.submit(job("alice", 1));
    pass(&mut scene, LEAD_MS);
    let running = scene.run(changed(job("alice", 1), |it| it.timing.time_limit_s = Some(600)), &[(0, 1)]);
    let waiting = scene.submit(job("bob", 1));
    let begin_ms = right_ms + 3 * LEAD_MS;
    let named = scene.submit(changed(job("bob", 1), |it| it.timing.begin_ms = begin_ms));
    scene.later(60_000);
    set_back(&mut scene);

    assert_eq!(scene.job(running).live_attempt().unwrap().start_ms, right_ms);
    assert_eq!(scene.cluster.due(right_ms + 599_000, 9), []);
    assert_eq!(scene.cluster.due(right_ms + 700_000, 9), [running]);
    finish_work(&mut scene);
    assert_eq!([early, waiting, named].map(|it| scene.job(it).row.submit_ms), [right_ms; 3]);
    assert_eq!([waiting, named].map(|it| scene.job(it).begin_ms()), [right_ms, begin_ms]);
    assert_eq!(scene.reloaded().digest(), scene.cluster.digest());
}

#[test]
fn a_batch_that_was_stamped_before_does_not_move_time_and_its_request_is_valid() {
    let mut scene = site();
    pass(&mut scene, LEAD_MS);
    let (stamp_ms, request) = (scene.now_ms, Some(scene.key(1, "submit")));
    set_back(&mut scene);
    let body = Some(Body::SubmitJob(submission(job("alice", 1))));
    let commands = vec![Command { origin: Some(origin(0, Channel::Client)), request, body }];
    let late = Batch { stamp_ms, time_corrections: 0, feature_level: FEATURE_LEVEL_MAX, generation: 1, commands };
    let outcomes = scene.cluster.apply(0, &late, &mut Changes::default());
    assert!(matches!(&outcomes[..], [Outcome::Done(answer)] if answer.job_id != 0), "{outcomes:?}");
    assert_eq!(scene.cluster.now_ms(), scene.now_ms);
}

#[test]
fn periods_that_are_closed_again_replace_no_report() {
    let mut scene = site();
    scene.run(job("alice", 1), &[(0, 1)]);
    pass(&mut scene, LEAD_MS);
    let rows_of =
        |scene: &Scene, table| -> Disk { scene.disk.clone().into_iter().filter(|((of, _), _)| *of == table).collect() };
    let before = rows_of(&scene, Table::UsageReports);
    set_back(&mut scene);
    pass(&mut scene, LEAD_MS / 2);
    assert_eq!(rows_of(&scene, Table::UsageReports), before);
    assert!(!rows_of(&scene, Table::ImportedReports).is_empty());
    pass(&mut scene, LEAD_MS);
    let after = rows_of(&scene, Table::UsageReports);
    assert!(after.len() > before.len() && before.iter().all(|(key, value)| after[key] == *value));
}
