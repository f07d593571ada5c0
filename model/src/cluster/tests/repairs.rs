//! The bounds of repairs, and the health of controllers in the audit.

use muster_proto::durable::{
    AdmitReplica, RecordReplicaHealth, ReplicaHealth, RetireForRepair, RetireReplica, StoreDamage, command::Body,
};

use crate::cluster::testing::*;
use crate::cluster::*;

const WEEK_MS: u64 = 7 * 86_400_000;

fn admission(name: &str, store: u8, predecessor: u64) -> AdmitReplica {
    let (name, store_id) = (name.to_owned(), vec![store; 16].into());
    AdmitReplica { name, store_id, feature_level: FEATURE_LEVEL_MAX, predecessor, ..AdmitReplica::default() }
}

fn admit(scene: &mut Scene, name: &str, store: u8, predecessor: u64) -> bool {
    matches!(scene.lead(Body::AdmitReplica(admission(name, store, predecessor))), Outcome::Done(_))
}

/// The replicas 1 to 5, of the controllers a to e.
fn five() -> Scene {
    let mut scene = Scene::founded();
    for (name, store) in ["a", "b", "c", "d", "e"].into_iter().zip(1..) {
        assert!(admit(&mut scene, name, store, 0));
    }
    scene
}

/// Returns the obstacle, and checks that apply agrees.
fn repair(scene: &mut Scene, replica: u64, voters: &[u64]) -> Option<RepairObstacle> {
    let obstacle = scene.cluster.repair_obstacle(voters, scene.now_ms);
    let command = RetireForRepair { replica, damage: StoreDamage::Checksum.into(), voters: voters.to_vec() };
    assert_eq!(matches!(scene.lead(Body::RetireForRepair(command)), Outcome::Done(_)), obstacle.is_none());
    obstacle
}

#[test]
fn repairs_run_one_at_a_time_and_replace_a_minority_in_seven_days() {
    let mut scene = five();
    assert_eq!(repair(&mut scene, 1, &[1, 2, 3, 4, 5]), None);
    let unfinished = Some(RepairObstacle::Unfinished("a".into()));
    assert_eq!(repair(&mut scene, 2, &[2, 3, 4, 5]), unfinished);
    assert!(admit(&mut scene, "a", 6, 1));
    assert_eq!(repair(&mut scene, 2, &[2, 3, 4, 5]), unfinished, "its successor does not vote yet");
    scene.later(1_000);
    assert_eq!(repair(&mut scene, 2, &[2, 3, 4, 5, 6]), None);
    assert!(admit(&mut scene, "b", 7, 2));
    scene.later(WEEK_MS - 2_000);
    assert_eq!(repair(&mut scene, 3, &[3, 4, 5, 6, 7]), Some(RepairObstacle::TooMany(2)));
    scene.later(1_500);
    assert_eq!(repair(&mut scene, 3, &[3, 4, 5, 6, 7]), None);
}

#[test]
fn no_repair_begins_during_an_upgrade_or_with_two_voters() {
    let mut scene = five();
    assert_eq!(repair(&mut scene, 1, &[1, 2]), Some(RepairObstacle::TooMany(0)));
    scene.lead(Body::AdmitReplica(AdmitReplica { version: "9".into(), ..admission("e", 5, 0) }));
    assert_eq!(repair(&mut scene, 1, &[1, 2, 3, 4, 5]), Some(RepairObstacle::Upgrade));
    let old = Scene::founded_at(FEATURE_LEVEL_MIN, CONF);
    assert_eq!(old.cluster.repair_obstacle(&[1, 2, 3], old.now_ms), Some(RepairObstacle::Upgrade));
}

#[test]
fn a_displaced_controller_gets_no_successor() {
    let in_repair = || {
        let mut scene = five();
        repair(&mut scene, 1, &[1, 2, 3, 4, 5]);
        scene
    };
    let mut cloned = in_repair();
    assert!(!admit(&mut cloned, "b", 6, 1), "under another name");
    assert!(admit(&mut cloned, "a", 6, 1) && admit(&mut cloned, "a", 6, 1));
    assert!(!admit(&mut cloned, "a", 7, 1), "a clone was faster");

    let mut removed = in_repair();
    removed.lead(Body::RetireReplica(RetireReplica { replica: 1 }));
    assert!(!admit(&mut removed, "a", 6, 1), "an operator has removed it meanwhile");
    removed.lead(Body::RetireReplica(RetireReplica { replica: 2 }));
    assert!(!admit(&mut removed, "b", 6, 2), "its removal was not for a repair");
}

#[test]
fn a_controller_that_flaps_adds_few_entries_and_its_last_health_is_recorded() {
    let (mut scene, mut entries) = (five(), 0);
    let mut see = |scene: &mut Scene, health: ReplicaHealth, lasted_ms| {
        scene.later(lasted_ms);
        let is_due =
            scene.cluster.is_health_due(scene.cluster.replicas.get(&1).unwrap(), health, lasted_ms, scene.now_ms);
        if is_due {
            scene.lead(Body::RecordReplicaHealth(RecordReplicaHealth {
                replica: 1,
                health: health.into(),
                lacks: String::new(),
            }));
            entries += 1;
        }
        (is_due, entries)
    };
    assert_eq!(see(&mut scene, ReplicaHealth::Lost, 4_000), (false, 0));
    for _ in 0..50 {
        see(&mut scene, ReplicaHealth::Lost, 10_000);
        see(&mut scene, ReplicaHealth::Well, 10_000);
    }
    assert_eq!(see(&mut scene, ReplicaHealth::Lost, 10_000), (false, 6));
    assert_eq!(see(&mut scene, ReplicaHealth::Lost, 600_000), (true, 7));
}
