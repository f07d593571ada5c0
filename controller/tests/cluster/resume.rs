//! Sessions that nodes open without a credential and without a log entry.

use muster_channel::ResumeKey;
use muster_controller::Controller;
use muster_proto::durable::RegisterNode;
use muster_proto::wire::{from_node, to_node};
use prost::Message;

use crate::stage::{FakeNode, SLURM, hello, one, registration};

fn with_key(name: &str, key: &ResumeKey) -> RegisterNode {
    RegisterNode { resume_key: key.public().to_vec().into(), ..registration(name) }
}

/// Whether the leader lets `node` resume. `prove` gets the challenge and the Hello.
async fn resumes(controller: &Controller, node: RegisterNode, prove: impl FnOnce(&[u8], &[u8]) -> Vec<u8>) -> bool {
    let hello = hello(node).encode_to_vec();
    let mut node = FakeNode::begin(controller.client_address(), from_node::Body::Resume(hello.clone().into())).await;
    let Some(to_node::Body::Challenge(challenge)) = node.next().await else { panic!("no challenge") };
    node.say(from_node::Body::ResumeProof(prove(&challenge, &hello).into())).await;
    match node.next().await {
        Some(to_node::Body::Registered(_)) => true,
        Some(to_node::Body::CredentialNeeded(_)) => false,
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn only_the_daemon_that_registered_resumes_and_only_if_nothing_has_changed() {
    let controller = one().await;
    let (key, other) = (ResumeKey::new([[1; 16]; 2]), ResumeKey::new([[2; 16]; 2]));
    let own = |challenge: &[u8], hello: &[u8]| key.prove(challenge, hello);
    let foreign = |challenge: &[u8], hello: &[u8]| other.prove(challenge, hello);
    assert!(!resumes(&controller, with_key("n1", &key), own).await, "it has never registered");
    let node = FakeNode::open_as(controller.client_address(), SLURM, "node:n1", with_key("n1", &key)).await.unwrap();
    assert!(node.registered.unwrap().may_resume);

    let mut overheard = Vec::new();
    let record = |challenge: &[u8], hello: &[u8]| {
        overheard = own(challenge, hello);
        overheard.clone()
    };
    assert!(resumes(&controller, with_key("n1", &key), record).await);
    assert!(!resumes(&controller, with_key("n1", &key), |_, _| overheard).await, "a proof counts once");
    assert!(!resumes(&controller, with_key("n1", &key), foreign).await);
    assert!(!resumes(&controller, with_key("n1", &other), foreign).await);
    assert!(!resumes(&controller, with_key("n2", &key), own).await);
    let moved = RegisterNode { address: "elsewhere:6818".into(), ..with_key("n1", &key) };
    assert!(!resumes(&controller, moved, own).await, "a change needs a credential");
    controller.stop().await;
}
