//! The first frame of a node: its credential and its registration.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::{CredentialError, Peer};
use muster_model::cluster::{Outcome, WAS_DELETED};
use muster_proto::durable::{Channel, Command, Origin, RegisterNode, command};
use muster_proto::wire::to_node::Body as NodeMessage;
use muster_proto::wire::{CredentialNeeded, FromNode, Hello, Registered, SessionRefused, Signed, from_node};
use prost::Message;
use tokio::time::timeout;
use tonic::Streaming;

use super::answer::{RegisteredNode, any_controller, redirect, refused, welcome};
use super::belonging::{check_generation, check_order, check_peer, check_state, is_name_proven};
use super::holder::{silent_epoch, silent_ms};
use super::resume::Resumption;
use crate::context::{ControllerContext, ReplicaContext};
use crate::node_sessions::{Outbound, message};

/// A stream without a Hello is closed after this time.
const HELLO_WITHIN: Duration = Duration::from_secs(10);

/// During an election, a node waits for this time. Then it is redirected to any controller.
/// Shorter than the node's own timeout.
const LEADER_WAIT: Duration = Duration::from_secs(2);

/// Longest claimed name that is logged: the length of a DNS name.
const CLAIMED_CHARS_MAX: usize = 253;

/// Registers the node that sends the first frame. The error is the last message of the session. `claimed` becomes the name that the
/// node claims: the log then says which node was refused.
pub(super) async fn register(
    controller: &Arc<ControllerContext>,
    peer: &Peer,
    up: &mut Streaming<FromNode>,
    outbound: &Outbound,
    claimed: &mut String,
) -> Result<(RegisteredNode, Registered), NodeMessage> {
    let mut first = next_frame(up).await?;
    if let from_node::Body::Resume(hello) = first {
        let member = controller.member().ok_or_else(any_controller)?;
        let term = leading_term(&member).await.inspect_err(|_| note_redirect(&member, &claimed_name(&hello)))?;
        let say = async |body| outbound.send(message(body)).await.map_err(|_| any_controller());
        let challenge = controller.platform.random.id();
        say(NodeMessage::Challenge(challenge.to_vec().into())).await?;
        let from_node::Body::ResumeProof(proof) = next_frame(up).await? else {
            return Err(refused("the challenge was not answered", false));
        };
        let place = member.greetings.admit(up.message()).await.ok_or_else(any_controller)?;
        let resumption = Resumption { hello, challenge, proof };
        if let Some(resumed) = resumption.accept(controller, &member, peer, term).await {
            return Ok(resumed);
        }
        drop(place);
        say(NodeMessage::CredentialNeeded(CredentialNeeded {})).await?;
        first = next_frame(up).await?;
    }
    let from_node::Body::Hello(signed) = first else { return Err(refused("the first frame is not a Hello", true)) };
    *claimed = claimed_name(&signed.request);
    // Checked first: a controller that does not lead must not use up the credential, which is valid only once.
    let member = controller.member().ok_or_else(any_controller)?;
    let term = leading_term(&member).await.inspect_err(|_| note_redirect(&member, claimed))?;
    // A node sends nothing more before it is registered, so anything else in its stream is the end.
    let _place = member.greetings.admit(up.message()).await.ok_or_else(any_controller)?;
    let mut hello = authenticate(controller, peer, &signed).await?;
    let peer_host = peer.address.rsplit_once(':').map_or("", |(host, _)| host);
    hello.registration.iter_mut().for_each(|registration| peer_host.clone_into(&mut registration.peer_host));
    // With many nodes the credential check may have waited through an election.
    if !member.confirm_term(term).await {
        return Err(any_controller());
    }
    check_state(controller, &member, &hello, term).await?;
    if let Some(registration) = &mut hello.registration {
        registration.name_is_proven = is_name_proven(controller, &member, peer, &registration.name)?;
        let key = peer.certificate().filter(|_| controller.settings.home.is_some()).map(|(_, key)| key.to_vec());
        registration.node_key = key.unwrap_or_default().into();
        registration.silent_epoch = silent_epoch(&member, &registration.name);
        registration.silent_ms = silent_ms(&member, &registration.name);
    }
    drop(signed);
    check_generation(&member, &hello)?;
    check_not_deleted(&member, &hello)?;
    check_order(&member, &hello)?;
    propose(&member, &hello).await?;
    welcome(controller, &member, &hello, term).ok_or_else(|| refused("the node is not in the configuration", false))
}

fn note_redirect(member: &ReplicaContext, name: &str) {
    if let Some(node) = member.local.read(|cluster| cluster.nodes.by_name(name).map(|node| node.index())) {
        member.redirects.add(node);
    }
}

/// A daemon must not create its node again, however long ago that was deleted. After a restore it may have to.
fn check_not_deleted(member: &ReplicaContext, hello: &Hello) -> Result<(), NodeMessage> {
    let was_registered = hello.registered_generation == Some(member.local.identity.generation);
    let is_gone = |name: &&String| was_registered && member.local.read(|it| it.nodes.by_name(name).is_none());
    let gone = hello.registration.as_ref().map(|it| &it.name).filter(is_gone);
    gone.map_or(Ok(()), |name| Err(refused(&format!("{name} {WAS_DELETED}"), false)))
}

async fn next_frame(up: &mut Streaming<FromNode>) -> Result<from_node::Body, NodeMessage> {
    let frame = timeout(HELLO_WITHIN, up.message()).await.ok().and_then(Result::ok).flatten();
    let frame = frame.ok_or_else(|| refused("no Hello was received", false))?;
    frame.body.ok_or_else(|| refused("the first frame is not a Hello", true))
}

fn claimed_name(encoded_hello: &[u8]) -> String {
    let hello = Hello::decode(encoded_hello).unwrap_or_default();
    let name = hello.registration.map(|registration| registration.name).unwrap_or_default();
    name.chars().filter(|letter| letter.is_ascii_graphic()).take(CLAIMED_CHARS_MAX).collect()
}

/// Checks credential and certificate. A node may only register itself.
async fn authenticate(controller: &ControllerContext, peer: &Peer, signed: &Signed) -> Result<Hello, NodeMessage> {
    let speaker = controller.auth.verify_own(signed).await.map_err(|why| match why {
        // The node makes a new credential for this name.
        CredentialError::AnotherController => redirect(String::new(), controller.name().to_owned()),
        why => refused(&why.to_string(), false),
    })?;
    if !controller.auth.administrators.may_be_node(speaker.uid) {
        return Err(refused("only root, SlurmUser and SlurmdUser may register a node", true));
    }
    let hello = Hello::decode(&signed.request[..]).map_err(|_| refused("not a Hello", true))?;
    let name = hello.registration.as_ref().map_or("", |registration| registration.name.as_str());
    if speaker.claim.sender != format!("node:{name}") {
        return Err(refused("the credential is of another node", true));
    }
    check_peer(controller, peer, &hello)?;
    Ok(hello)
}

/// The term in which this controller leads. Waits a moment if there is no leader: otherwise all nodes would ask again and again
/// during an election.
async fn leading_term(member: &Arc<ReplicaContext>) -> Result<u64, NodeMessage> {
    member.until_led(LEADER_WAIT).await;
    let leadership = member.local.leadership();
    if !leadership.leads() {
        let leader = member.leader().filter(|row| row.replica != member.local.identity.replica);
        return Err(leader.map_or_else(any_controller, |row| redirect(row.client_address, row.name)));
    }
    Ok(leadership.term)
}

/// Proposes the registration, and waits until it is committed.
async fn propose(member: &ReplicaContext, hello: &Hello) -> Result<(), NodeMessage> {
    let Some(registration) = &hello.registration else { return Err(refused("no registration in the Hello", true)) };
    end_silence(member, registration);
    let host = registration.name.clone();
    let origin = Origin { host, channel: Channel::Node.into(), admin: true, ..Origin::default() };
    let body = command::Body::RegisterNode(registration.clone());
    let command = Command { origin: Some(origin), request: None, body: Some(body) };
    let pending = member.proposer.enqueue(command).await.map_err(|_| any_controller())?;
    match pending.outcome().await {
        Ok(Outcome::Done(answer)) if answer.error == 0 => Ok(()),
        Ok(Outcome::Done(answer) | Outcome::Rejected(answer)) => {
            Err(rejected(member, &registration.name, &registration.boot_id, answer.sentence()))
        }
        Ok(other) => Err(refused(&format!("{other:?}"), false)),
        Err(_) => Err(any_controller()),
    }
}

/// A registration may take older witnesses off the record, although they have extended the lease until now. So the
/// silence of the node has to end before the proposal, whose outcome may never arrive here.
fn end_silence(member: &ReplicaContext, registration: &RegisterNode) {
    let node = member.local.read(|cluster| cluster.nodes.by_name(&registration.name).cloned());
    let Some(node) = node.filter(|node| !node.row.witness_sets.is_empty() && !node.row.fencing) else { return };
    if node.row.boot_id == registration.boot_id && node.row.machine == registration.machine {
        member.heartbeats.frame_received(node.index());
    }
}

/// The state has refused the registration. If the boot counts as ended, the proof was wrong, and jobs may run twice.
fn rejected(member: &ReplicaContext, name: &str, boot_id: &str, why: String) -> NodeMessage {
    let node = member.local.read(|cluster| cluster.nodes.by_name(name).cloned());
    let boot_over = node.is_some_and(|node| node.row.superseded_boots.iter().any(|boot| boot == boot_id));
    if boot_over {
        tracing::error!(node = name, "ALERT: a node that counts as switched off still runs: check its fence device");
    }
    NodeMessage::Refused(SessionRefused { why, r#final: true, boot_over })
}
