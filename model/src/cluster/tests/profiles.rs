//! What the cluster keeps of a job's use, and the rule for idle GPUs.

use muster_proto::durable::{ActOnIdleGpus, Profile, ProfileInterval, RecordReleased, command::Body};

use crate::cluster::Outcome;
use crate::cluster::testing::{ALICE, Scene, batch, on_nodes};

#[test]
fn each_node_adds_its_profile_once() {
    let mut scene = Scene::up();
    let sluid = scene.run(on_nodes(2), &[(0, 1), (1, 1)]);
    scene.cancel(ALICE, scene.job(sluid).row.job_id);
    let intervals = vec![ProfileInterval { cpu_ms: 700, ..ProfileInterval::default() }];
    for node in [0, 0, 1] {
        let epoch = scene.cluster.nodes.get(node).unwrap().row.epoch;
        let profile = Some(Box::new(Profile { intervals: intervals.clone(), ..Profile::of_node() }));
        scene.node(Body::RecordReleased(RecordReleased {
            sluid,
            attempt: 1,
            node,
            epoch,
            profile,
            ..Default::default()
        }));
    }
    let profile = scene.job(sluid).newest_attempt().unwrap().profile.clone().unwrap();
    assert_eq!((profile.nodes, profile.total().cpu_ms), (2, 1_400));
}

#[test]
fn a_job_is_ended_only_after_a_warning_in_the_same_idle_time() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    let acts = |scene: &mut Scene, idle_s: u64, ends| {
        let action = ActOnIdleGpus { sluid, attempt: 1, idle_ms: idle_s * 1_000, ends, grace_s: 60 };
        matches!(scene.lead(Body::ActOnIdleGpus(action)), Outcome::Done(_))
    };
    assert!(!acts(&mut scene, 100, true), "an end without a warning");
    assert!(acts(&mut scene, 100, false));
    assert!(!acts(&mut scene, 100, false), "the same warning again");
    scene.later(30_000);
    assert!(!acts(&mut scene, 130, true), "an end within the grace time");
    scene.later(60_000);
    assert!(!acts(&mut scene, 70, true), "an end after work that followed the warning");
    assert_eq!(scene.long_state(sluid), "RUNNING");
    assert!(acts(&mut scene, 190, true));
    assert_eq!(scene.job(sluid).state().long(), "CANCELLED");
}

#[test]
fn a_warning_that_announced_no_end_allows_none() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    let acts = |scene: &mut Scene, grace_s, ends| {
        let action = ActOnIdleGpus { sluid, attempt: 1, idle_ms: 1_000_000, ends, grace_s };
        matches!(scene.lead(Body::ActOnIdleGpus(action)), Outcome::Done(_))
    };
    assert!(acts(&mut scene, 0, false));
    scene.later(90_000);
    assert!(!acts(&mut scene, 60, true), "an end right after the site has set muster_idle_gpu_end");
    assert!(acts(&mut scene, 60, false), "a new warning that announces the end");
    scene.later(60_000);
    assert!(acts(&mut scene, 60, true));
}
