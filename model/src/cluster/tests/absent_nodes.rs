//! Plans for nodes that have no session with the leader.

use std::collections::BTreeSet;

use muster_proto::durable::command::Body;

use crate::cluster::testing::*;
use crate::cluster::tests::het::whole;
use crate::sched::{Limits, Standing, withhold_starts};

/// One cycle. Returns the jobs that start, each with its nodes.
fn cycle(scene: &mut Scene, standing: &mut Standing, absent: &[u32], avoided: &[u32]) -> Vec<(u64, Vec<u32>)> {
    let avoided: BTreeSet<u32> = avoided.iter().copied().collect();
    standing.catch_up(&scene.cluster, scene.now_ms);
    standing.avoid(&avoided);
    let mut plan = standing.plan(&Limits { estimates: false, ..Limits::default() });
    withhold_starts(&scene.cluster, &mut plan, &avoided, |node| absent.contains(&node.index()));
    let mut started = Vec::new();
    for placement in &plan.placements {
        let parts = placement.allocation.iter().flat_map(|allocation| &allocation.nodes);
        started.push((placement.sluid, parts.map(|part| part.node).collect()));
    }
    scene.lead(Body::CommitPlan(plan));
    started
}

#[test]
fn a_wide_job_keeps_its_place_while_one_of_its_nodes_is_late() {
    let (mut scene, mut standing) = (Scene::up(), Standing::default());
    let wide = scene.submit(whole(4, 60));
    scene.submit(whole(1, 1));
    assert_eq!(cycle(&mut scene, &mut standing, &[3], &[]), []);
    assert_eq!(scene.job(wide).row.reason_detail, "", "an election writes no reasons");
    assert_eq!(cycle(&mut scene, &mut standing, &[3], &[3]), []);
    assert_eq!(scene.job(wide).row.reason_detail, "ReqNodeNotAvail, UnavailableNodes:n4");
    assert_eq!(cycle(&mut scene, &mut standing, &[], &[]), [(wide, vec![0, 1, 2, 3])]);
}

#[test]
fn a_job_takes_a_heavier_node_when_the_first_one_has_not_returned() {
    let mut scene = Scene::up_with(&CONF.replace("Features=slow", "Features=slow Weight=9"));
    let mut standing = Standing::default();
    let job = scene.submit(whole(1, 60));
    assert_eq!(cycle(&mut scene, &mut standing, &[0, 1], &[]), []);
    assert_eq!(cycle(&mut scene, &mut standing, &[0, 1], &[0, 1]), [(job, vec![2])]);
}

#[test]
fn the_tasks_of_an_array_start_one_by_one_and_the_components_of_a_job_together() {
    let (mut scene, mut standing) = (Scene::up(), Standing::default());
    let first = scene.submit_het(whole(1, 60), vec![whole(1, 60)]).unwrap();
    let tasks = scene.submit(changed(array(0, 1, 0), |spec| spec.request.cpus_per_task = 4));
    assert_eq!(cycle(&mut scene, &mut standing, &[1, 2], &[]), [(tasks, vec![3])]);
    assert_eq!(cycle(&mut scene, &mut standing, &[], &[]), [(first, vec![0]), (first + 1, vec![1]), (tasks, vec![2])]);
}
