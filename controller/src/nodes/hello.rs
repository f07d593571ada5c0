//! The first frame of a node: its credential and its registration.

use std::sync::Arc;
use std::time::Duration;

use muster_channel::tls::Role;
use muster_channel::{CredentialError, Holder, Peer};
use muster_dialect::conf::{self, Config};
use muster_model::cluster::Outcome;
use muster_proto::durable::{Channel, Command, Origin, RegisterNode, command};
use muster_proto::wire::to_node::Body as NodeMessage;
use muster_proto::wire::{
    FromNode, Hello, Registered, SessionRedirect, SessionRefused, Signed, StoredConfig, from_node,
};
use muster_raft_store::Identity;
use prost::Message;
use tokio::time::timeout;
use tonic::Streaming;

use super::holder::silent_epoch;
use crate::context::{ControllerContext, ReplicaContext};

/// A stream without a Hello is closed after this time.
const HELLO_WITHIN: Duration = Duration::from_secs(10);

/// During an election, a node waits for this time. Then it is redirected to any controller.
/// Shorter than the node's own timeout.
const LEADER_WAIT: Duration = Duration::from_secs(2);

/// Longest claimed name that is logged: the length of a DNS name.
const CLAIMED_CHARS_MAX: usize = 253;

/// Heartbeats during a lease: twice as many as a session may miss before its node gives it up.
const BEATS_OF_LEASE: u32 = 8;

/// A node whose registration is committed.
pub(super) struct RegisteredNode {
    pub(super) member: Arc<ReplicaContext>,
    pub(super) node: u32,
    pub(super) epoch: u64,
    pub(super) name: String,
    /// The term in which it was registered. The session ends with it.
    pub(super) term: u64,
}

/// Registers the node that sends the first frame. The error is the last message of the session. `claimed` becomes the name that the
/// node claims: the log then says which node was refused.
pub(super) async fn register(
    controller: &Arc<ControllerContext>,
    peer: &Peer,
    up: &mut Streaming<FromNode>,
    claimed: &mut String,
) -> Result<(RegisteredNode, Registered), NodeMessage> {
    let first = timeout(HELLO_WITHIN, up.message()).await.ok().and_then(Result::ok).flatten();
    let first = first.ok_or_else(|| refused("no Hello was received", false))?;
    let signed = match first.body {
        Some(from_node::Body::Hello(signed)) => signed,
        _ => return Err(refused("the first frame is not a Hello", true)),
    };
    *claimed = claimed_name(&signed);
    // Checked first: a controller that does not lead must not use up the credential, which is valid only once.
    let member = controller.member().ok_or_else(any_controller)?;
    let term = leading_term(&member).await?;
    // A node sends nothing more before it is registered, so anything else in its stream is the end.
    let _place = member.greetings.admit(up.message()).await.ok_or_else(any_controller)?;
    let mut hello = authenticate(controller, peer, &signed).await?;
    let peer_host = peer.address.rsplit_once(':').map_or("", |(host, _)| host);
    hello.registration.iter_mut().for_each(|registration| peer_host.clone_into(&mut registration.peer_host));
    member.local.replica.read_index().await.map_err(|_| any_controller())?;
    // With many nodes the credential check may have waited through an election.
    if !member.local.leads_in(term) {
        return Err(any_controller());
    }
    if let Some(registration) = &mut hello.registration {
        registration.name_is_proven = is_name_proven(controller, &member, peer, &registration.name)?;
        let key = peer.certificate().filter(|_| controller.settings.home.is_some()).map(|(_, key)| key.to_vec());
        registration.node_key = key.unwrap_or_default().into();
        registration.silent_epoch = silent_epoch(&member, &registration.name);
    }
    propose(controller, member.clone(), hello, signed, term).await
}

fn claimed_name(signed: &Signed) -> String {
    let hello = Hello::decode(&signed.request[..]).unwrap_or_default();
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
    peer.check(Role::Node, Some(name)).map_err(|why| refused(&why.to_string(), false))?;
    if hello.cluster != controller.cluster() {
        return Err(refused("the node belongs to another cluster", true));
    }
    if !peer.proved(Holder::Trusted) {
        return Err(refused("this controller has no place for another connection", false));
    }
    Ok(hello)
}

/// Whether a machine that the cluster does not know may be believed. Refuses a certificate whose node has joined again
/// with another key: that revokes the older one.
fn is_name_proven(
    controller: &ControllerContext,
    member: &ReplicaContext,
    peer: &Peer,
    name: &str,
) -> Result<bool, NodeMessage> {
    let Some((_, key)) = peer.certificate() else {
        let config = member.config();
        return Ok(config.is_some_and(|config| config.conf.slurmctld_parameters.contains_key("muster_diskless_nodes")));
    };
    // A restored state may have an older key than the node.
    let newest = member.local.read(|cluster| {
        cluster.nodes.by_name(name).filter(|node| !node.row.unreported).map(|node| node.row.key.clone())
    });
    if controller.settings.home.is_some() && newest.is_some_and(|newest| !newest.is_empty() && newest[..] != key) {
        return Err(refused(&format!("another machine has joined as {name} since: run \"muster join\" here"), true));
    }
    Ok(true)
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
async fn propose(
    controller: &ControllerContext,
    member: Arc<ReplicaContext>,
    hello: Hello,
    signed: Signed,
    term: u64,
) -> Result<(RegisteredNode, Registered), NodeMessage> {
    let identity = &member.local.identity;
    let other = !hello.cluster_id.is_empty() && hello.cluster_id[..] != identity.cluster_id;
    let newer = hello.newest.as_ref().is_some_and(|newest| newest.generation > identity.generation);
    if other || newer {
        return Err(refused("the node obeys another cluster, or a newer generation of this one", true));
    }
    let Some(registration) = hello.registration else { return Err(refused("no registration in the Hello", true)) };
    let name = registration.name.clone();
    let boot_id = registration.boot_id.clone();
    end_silence(&member, &registration);
    let conf_hash = hello.conf_hash;
    let held = hello.stored_config.unwrap_or_default();
    let origin = Origin { host: name.clone(), channel: Channel::Node.into(), admin: true, ..Origin::default() };
    let body = command::Body::RegisterNode(registration);
    let command = Command { origin: Some(origin), request: None, body: Some(body) };
    drop(signed);
    let pending = member.proposer.enqueue(command).await.map_err(|_| any_controller())?;
    match pending.outcome().await {
        Ok(Outcome::Done(answer)) if answer.error == 0 => {}
        Ok(Outcome::Done(answer) | Outcome::Rejected(answer)) => {
            return Err(rejected(&member, &name, &boot_id, answer.message));
        }
        Ok(other) => return Err(refused(&format!("{other:?}"), false)),
        Err(_) => return Err(any_controller()),
    }
    let registered = member.local.read(|cluster| {
        let node = cluster.nodes.by_name(&name)?;
        let config = cluster.config()?;
        Some(Registered {
            fencing_token: Some(member.local.fencing_token(term)),
            node: node.index(),
            epoch: node.row.epoch,
            config_version: config.version,
            config: (!is_in_force(&held, identity, config.version)).then(|| config.files.clone()),
            heartbeat_ms: heartbeat_ms(controller.settings.timers.heartbeat, &config.conf),
            cluster: controller.cluster().to_owned(),
            lease_ms: node.row.lease_ms,
            wants_attempts: node.row.unreported,
            lease_wanted_ms: cluster.lease_wanted_of_ms(node),
            witnesses: node.row.witness_sets.last().cloned(),
        })
    });
    let registered = registered.ok_or_else(|| refused("the node is not in the configuration", false))?;
    compare_configurations(&member, &name, conf_hash);
    Ok((RegisteredNode { node: registered.node, epoch: registered.epoch, member, name, term }, registered))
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

/// Whether the node has these files already. After a recovery, a new generation may use the same version number for other files.
fn is_in_force(held: &StoredConfig, identity: &Identity, version: u64) -> bool {
    held.cluster_id[..] == identity.cluster_id && held.generation == identity.generation && held.version == version
}

/// Logs an error if a node's slurm.conf is not the one in force, as slurmctld does.
fn compare_configurations(member: &ReplicaContext, name: &str, conf_hash: u64) {
    let Some(config) = member.config() else { return };
    let differs = conf_hash != 0 && conf_hash != member.config_hash.of(&config);
    if differs && !config.conf.has_debug_flag("NO_CONF_HASH") {
        tracing::error!(
            "Node {name} appears to have a different slurm.conf than the slurmctld.  This could cause issues with \
             communication and functionality.  Please review both files and make sure they are the same.  If this is \
             expected ignore, and set DebugFlags=NO_CONF_HASH in your slurm.conf."
        );
    }
}

/// Short enough for `SlurmdTimeout` and for the lease: a hanging session may cost at most half of the lease.
fn heartbeat_ms(at_most: Duration, conf: &Config) -> u32 {
    let of_lease = match conf.fence.lease_s {
        0 => u32::MAX,
        lease_s => lease_s.saturating_mul(1_000) / BEATS_OF_LEASE,
    };
    let at_most = u32::try_from(at_most.as_millis()).unwrap_or(u32::MAX);
    at_most.min(conf::heartbeat_ms(conf.slurmd_timeout_s)).min(of_lease)
}

fn refused(why: &str, is_final: bool) -> NodeMessage {
    NodeMessage::Refused(SessionRefused { why: why.to_owned(), r#final: is_final, boot_over: false })
}

/// To the leader. Without an address: this controller has that name.
fn redirect(leader_address: String, leader_name: String) -> NodeMessage {
    NodeMessage::Redirect(SessionRedirect { leader_address, leader_name })
}

/// No leader is known: any controller may know more soon.
pub(super) fn any_controller() -> NodeMessage {
    redirect(String::new(), String::new())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn heartbeats_are_frequent_enough_for_a_short_slurmd_timeout_and_a_short_lease() {
        let beat = |slurmd_timeout: u32, fence: &str| {
            let slurm = format!("ClusterName=c\nSlurmctldHost=h\nNodeName=n1\nSlurmdTimeout={slurmd_timeout}\n");
            let files = [("/e/slurm.conf".to_owned(), slurm), ("/e/fence.conf".to_owned(), fence.to_owned())];
            let parsed = conf::parse(&conf::Stored(&files), "/e/slurm.conf");
            heartbeat_ms(Duration::from_secs(5), &parsed.config.expect("it has no errors"))
        };
        assert_eq!([beat(300, ""), beat(6, ""), beat(0, "")], [5_000, 1_000, 5_000]);
        assert_eq!(beat(300, "ProofOfDeath=lease LeaseSec=20"), 2_500);
        assert_eq!(beat(300, "ProofOfDeath=lease LeaseSec=120"), 5_000);
    }
}
