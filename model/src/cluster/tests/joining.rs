//! Join tokens, and machines that take the name of a node.

use muster_proto::durable::{
    CreateJoinToken, EnrollHost, JoinRole, NodePhase, RegisterNode, RevokeJoinToken, command::Body,
};
use muster_proto::join_token::{hash_of, id_of};

use crate::cluster::testing::*;
use crate::cluster::*;

pub(super) fn token(secret: &str, role: JoinRole, ttl_s: u64, nodes: &str) -> Body {
    let hash = hash_of(secret.as_bytes()).to_vec().into();
    Body::CreateJoinToken(CreateJoinToken { hash, role: role.into(), ttl_s, nodes: nodes.to_owned() })
}

fn host(secret: &str) -> EnrollHost {
    EnrollHost { token_hash: hash_of(secret.as_bytes()).to_vec().into(), ..EnrollHost::default() }
}

pub(super) fn node(secret: &str, name: &str, key: u8, silent_epoch: Option<u64>) -> Body {
    Body::EnrollHost(EnrollHost { node: name.into(), node_key: vec![key; 32].into(), silent_epoch, ..host(secret) })
}

/// Empty if the command was carried out.
fn refusal(outcome: Outcome) -> String {
    match outcome {
        Outcome::Done(_) => String::new(),
        Outcome::Rejected(answer) => format!("{}: {}", answer.error, answer.message),
        other => panic!("{other:?}"),
    }
}

fn epoch(scene: &Scene) -> u64 {
    scene.cluster.nodes.get(0).unwrap().row.epoch
}

#[test]
fn a_token_is_valid_until_it_expires_or_is_revoked() {
    let mut scene = Scene::founded();
    assert_ne!(refusal(scene.client(1001, token("mine", JoinRole::Node, 0, ""))), "");
    scene.client(0, token("short", JoinRole::Node, 60, ""));
    scene.client(0, token("long", JoinRole::Node, 0, ""));
    let join = |scene: &mut Scene, secret| refusal(scene.lead(Body::EnrollHost(host(secret))));
    assert_eq!(join(&mut scene, "short"), "");
    assert!(join(&mut scene, "mine").contains("is not known"));
    scene.later(60_000);
    assert!(join(&mut scene, "short").contains("has expired"));
    assert_eq!(join(&mut scene, "long"), "");
    assert_eq!(scene.reloaded().join_tokens, scene.cluster.join_tokens);
    let revoke = Body::RevokeJoinToken(RevokeJoinToken { id: id_of(&hash_of(b"long")) });
    assert_ne!(refusal(scene.client(1001, revoke.clone())), "");
    assert_eq!(refusal(scene.client(0, revoke)), "");
    assert!(join(&mut scene, "long").contains("is not known"));
}

#[test]
fn the_id_of_a_token_is_not_enough_and_clients_cannot_enroll() {
    let mut scene = Scene::founded();
    scene.client(0, token("secret", JoinRole::Node, 0, ""));
    let mut guessed = hash_of(b"secret");
    guessed[31] ^= 1;
    let guess = EnrollHost { token_hash: guessed.to_vec().into(), ..EnrollHost::default() };
    assert!(refusal(scene.lead(Body::EnrollHost(guess))).contains("is not known"));
    assert_ne!(refusal(scene.client(0, Body::EnrollHost(host("secret")))), "");
}

#[test]
fn a_token_for_nodes_enrolls_no_controller_and_only_its_nodes() {
    let mut scene = Scene::founded();
    scene.client(0, token("some", JoinRole::Node, 0, "n[1-2]"));
    scene.client(0, token("boss", JoinRole::Controller, 0, ""));
    let controller = |secret| Body::EnrollHost(EnrollHost { controller: "c2".into(), ..host(secret) });
    assert!(refusal(scene.lead(controller("some"))).contains("is for nodes"));
    assert_eq!(refusal(scene.lead(controller("boss"))), "");
    assert_eq!(refusal(scene.lead(node("some", "n2", 1, Some(0)))), "");
    assert!(refusal(scene.lead(node("some", "n3", 1, Some(0)))).contains("only for n[1-2]"));
    assert!(refusal(scene.lead(node("some", "n9", 1, Some(0)))).contains("not a node"));
}

#[test]
fn only_a_silent_node_gets_another_key() {
    let mut scene = Scene::founded();
    scene.client(0, token("t", JoinRole::Node, 0, ""));
    scene.lead(node("t", "n1", 1, Some(0)));
    scene.register(0, "boot-1", 1);
    assert_eq!(refusal(scene.lead(node("t", "n1", 1, None))), "", "the node itself may join again");
    for outdated in [None, Some(0)] {
        assert!(refusal(scene.lead(node("t", "n1", 2, outdated))).contains("another machine runs as node n1"));
    }
    assert_eq!(refusal(scene.lead(node("t", "n1", 2, Some(epoch(&scene))))), "");
    assert_eq!(scene.cluster.nodes.get(0).unwrap().row.key, vec![2; 32]);
}

/// n1 after a boot that has kept nothing.
fn machine(number: u8, serial: &str, name_is_proven: bool, silent_epoch: Option<u64>) -> RegisterNode {
    let mut fresh = registration(0, &format!("boot-{number}"), number, Vec::new());
    fresh.hardware.as_mut().unwrap().serial = serial.as_bytes().to_vec().into();
    RegisterNode { machine: vec![100 + number; 32].into(), name_is_proven, silent_epoch, ..fresh }
}

/// A job runs on machine 1, whose serial number is "a".
fn busy() -> (Scene, u64) {
    let mut scene = Scene::founded();
    scene.node(Body::RegisterNode(machine(1, "a", true, None)));
    let job = scene.run(batch(), &[(0, 1)]);
    (scene, job)
}

#[test]
fn a_diskless_node_returns_if_its_name_is_proven_and_the_old_boot_is_silent() {
    let (mut scene, job) = busy();
    let silent = Some(epoch(&scene));
    let mut register = |command| refusal(scene.node(Body::RegisterNode(command)));
    assert!(register(machine(2, "a", false, silent)).contains("Diskless nodes need a certificate"));
    assert!(register(machine(2, "a", true, None)).contains("has answered"));
    assert_eq!(register(machine(2, "a", true, silent)), "");
    assert!(register(machine(3, "a", true, silent)).contains("has answered"), "two came at once");
    assert_eq!(scene.long_state(job), "PENDING");
    let old = machine(1, "a", true, Some(epoch(&scene)));
    assert!(refusal(scene.node(Body::RegisterNode(old))).contains("was declared over"));
}

#[test]
fn a_boot_on_other_hardware_does_not_prove_that_jobs_have_ended() {
    let (mut scene, job) = busy();
    let other = machine(2, "b", true, Some(epoch(&scene)));
    let copy_of_disk = RegisterNode { machine: vec![101; 32].into(), ..other.clone() };
    for command in [other.clone(), copy_of_disk] {
        assert!(refusal(scene.node(Body::RegisterNode(command))).contains("whose jobs may still run"));
    }
    assert_eq!(scene.long_state(job), "RUNNING");
    scene.exit(job, 0, BATCH, 0);
    scene.released(job, 0);
    assert_eq!(refusal(scene.node(Body::RegisterNode(other))), "");
}

#[test]
fn an_empty_spool_in_the_same_boot_does_not_prove_that_jobs_have_ended() {
    let (mut scene, job) = busy();
    let wiped = RegisterNode { boot_id: "boot-1".into(), ..machine(2, "a", true, Some(epoch(&scene))) };
    assert_eq!(refusal(scene.node(Body::RegisterNode(wiped))), "");
    assert_eq!(scene.job(job).live_attempt().unwrap().nodes[0].phase(), NodePhase::Lost);
}
