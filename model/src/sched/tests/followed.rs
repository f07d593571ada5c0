//! A standing that follows each change knows the same as a new one.

use proptest::prelude::*;

use crate::cluster::Cluster;
use crate::cluster::testing::{BATCH, CONF, Scene, array};
use crate::cluster::tests::moves::{Move, moves, play};
use crate::sched::{Limits, Standing};

/// Reads what has changed.
pub(super) fn follow(standing: &mut Standing, cluster: &Cluster) {
    standing.follow(standing.look(cluster, 0));
    while !standing.is_complete() {
        standing.follow(standing.look(cluster, 0));
    }
}

fn assert_follows(moves: &[Move]) {
    let mut scene = Scene::up_with(&CONF.replace("ReturnToService=1", "ReturnToService=2"));
    let mut followed = Standing::of(&scene.cluster);
    for a_move in moves {
        play(&mut scene, a_move);
        follow(&mut followed, &scene.cluster);
        let plan = followed.clone().plan(&Limits::default());
        assert_eq!(plan, Standing::of(&scene.cluster).plan(&Limits::default()), "after {a_move:?}");
    }
}

/// The second job has `afterok` on the first.
#[test]
fn the_requeue_of_a_cancelled_job_changes_the_reason_of_its_dependent() {
    assert_follows(&[Move::Submit(3), Move::Cancel { job: 0, user: true }, Move::Submit(246), Move::Requeue(2)]);
}

#[test]
fn an_array_at_its_limit_needs_no_cycle_until_a_task_ends() {
    for is_forgotten in [false, true] {
        let mut scene = Scene::up();
        let sluid = scene.submit(array(1, 5, 1));
        scene.place_task(sluid, Some(1), &[(0, 1)]).unwrap();
        let mut standing = Standing::of(&scene.cluster);
        assert!(standing.plan(&Limits::default()).placements.is_empty());
        assert!(!standing.is_due(scene.cluster.now_ms() + 1_000));
        let first = scene.cluster.jobs.by_job_id(1, Some(1)).unwrap().sluid();
        scene.held(first, 0);
        scene.exit(first, 0, BATCH, 0);
        scene.released(first, 0);
        if is_forgotten {
            scene.cluster.forget_job(first);
        }
        follow(&mut standing, &scene.cluster);
        let started = standing.plan(&Limits::default()).placements.into_iter().map(|it| it.array_task);
        assert_eq!(Vec::from_iter(started), [Some(2)]);
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn whatever_happens_the_plan_is_that_of_a_new_standing(moves in proptest::collection::vec(moves(), 1..120)) {
        assert_follows(&moves);
    }
}
