//! Revoked hosts, and the stages in which the certificate authority is replaced.

use muster_proto::durable::AuthorityStage::{self, Prepared, Single, Switched};
use muster_proto::durable::{
    AdmitReplica, EnterAuthorityStage, JoinRole, RecordControllerKey, RefusalCode, RestoreTrust, RetireReplica,
    RevokeHost, Trust, command::Body,
};

use super::joining::{node, token};
use crate::cluster::testing::*;
use crate::cluster::*;

fn code(outcome: Outcome) -> Option<RefusalCode> {
    match outcome {
        Outcome::Done(_) => None,
        Outcome::Rejected(answer) => Some(answer.coded.unwrap_or_default().code()),
        other => panic!("{other:?}"),
    }
}

fn admit(scene: &mut Scene) -> u64 {
    let command = AdmitReplica {
        name: "spare".into(),
        address: "spare:1".into(),
        store_id: vec![9; 16].into(),
        feature_level: FEATURE_LEVEL_MAX,
        ..AdmitReplica::default()
    };
    let Outcome::Done(answer) = scene.lead(Body::AdmitReplica(command)) else { panic!("not admitted") };
    answer.replica
}

fn controllers_follow(scene: &mut Scene) {
    let trust_version = scene.cluster.trust().version;
    let replicas: Vec<u64> = scene.cluster.replicas.iter().map(|row| row.replica).collect();
    for replica in replicas {
        let key = vec![100 + replica as u8; 32].into();
        scene.lead(Body::RecordControllerKey(RecordControllerKey { replica, key, trust_version }));
    }
}

fn revoke(scene: &mut Scene, name: &str) -> Option<RefusalCode> {
    code(scene.client(0, Body::RevokeHost(RevokeHost { name: name.into() })))
}

fn enter(scene: &mut Scene, stage: AuthorityStage, next: &'static str) -> Option<RefusalCode> {
    let command = EnterAuthorityStage {
        stage: stage.into(),
        current: "old".into(),
        next: next.into(),
        cross_certificate: next.into(),
    };
    code(scene.client(0, Body::EnterAuthorityStage(command)))
}

#[test]
fn a_revoked_node_returns_only_with_a_new_token_and_a_new_key() {
    let mut scene = Scene::up();
    let epoch = Some(scene.cluster.nodes.get(0).unwrap().row.epoch);
    let is_drained = |scene: &Scene| scene.cluster.nodes.get(0).unwrap().row.drain;
    scene.client(0, token("old", JoinRole::Node, 0, ""));
    scene.lead(node("old", "n1", 1, epoch));
    for name in ["", "n2", "n[1-2]", "ALL"] {
        assert_eq!(revoke(&mut scene, name), Some(RefusalCode::HostHasNoKey), "{name}");
    }
    scene.client(1001, Body::RevokeHost(RevokeHost { name: "n1".into() }));
    assert_eq!(*scene.cluster.trust(), Trust::default());

    assert_eq!(revoke(&mut scene, "n1"), None);
    let revoked = scene.cluster.trust().clone();
    assert_eq!(revoke(&mut scene, "n1"), None);
    assert_eq!(*scene.reloaded().trust(), revoked, "a repeat changes nothing");
    scene.client(0, token("new", JoinRole::Node, 0, ""));
    assert_eq!(code(scene.lead(node("old", "n1", 2, epoch))), Some(RefusalCode::HostIsRevoked));
    assert_eq!(code(scene.lead(node("new", "n1", 1, epoch))), Some(RefusalCode::HostIsRevoked));
    assert!(is_drained(&scene));
    assert_eq!(code(scene.lead(node("new", "n1", 2, epoch))), None);
    assert!(!is_drained(&scene) && scene.cluster.trust().has_revoked(&[1; 32]));
    assert_eq!(code(scene.lead(node("old", "n1", 3, epoch))), None, "the image of a diskless node works again");
}

#[test]
fn a_controller_keeps_its_key_on_record_and_is_revoked_only_after_its_removal() {
    let mut scene = Scene::up();
    let replica = admit(&mut scene);
    controllers_follow(&mut scene);
    assert_eq!(admit(&mut scene), replica);
    assert_eq!(revoke(&mut scene, "spare"), Some(RefusalCode::ControllerIsMember));
    scene.client(0, Body::RetireReplica(RetireReplica { replica }));
    assert_eq!(revoke(&mut scene, "spare"), None);
    assert!(scene.cluster.trust().has_revoked(&[100 + replica as u8; 32]));
}

#[test]
fn stages_come_in_order_and_wait_for_every_controller() {
    let mut scene = Scene::up();
    admit(&mut scene);
    assert_eq!(enter(&mut scene, Prepared, "lost with its leader"), None);
    assert_eq!(enter(&mut scene, Prepared, "new"), None);
    for (next, wrong) in [(Switched, [Prepared, Single]), (Single, [Prepared, Switched])] {
        assert_eq!(enter(&mut scene, next, ""), Some(RefusalCode::ControllersBehindStage));
        controllers_follow(&mut scene);
        for stage in wrong {
            assert_eq!(enter(&mut scene, stage, "other"), Some(RefusalCode::WrongAuthorityStage));
        }
        assert_eq!(enter(&mut scene, next, ""), None);
    }
    let trust = scene.cluster.trust().clone();
    assert_eq!(trust.authorities, ["new"]);
    assert_eq!(trust.cross_certificates, ["new"]);
    assert_eq!(trust.former_authorities, ["old"]);

    scene.lead(Body::RestoreTrust(RestoreTrust { trust: None, replaced_version: trust.version - 1 }));
    assert_eq!(*scene.cluster.trust(), trust, "a leader that has read an older state replaces nothing");
}
