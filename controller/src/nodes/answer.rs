//! What a node is told at the beginning of its session.

use std::sync::Arc;

use muster_model::cluster::Feature;
use muster_model::config::InForce;
use muster_proto::wire::to_node::Body as NodeMessage;
use muster_proto::wire::{Hello, Registered, SessionRedirect, SessionRefused, StoredConfig};
use muster_raft_store::Identity;

use crate::config::LEVEL_OF_0_6;
use crate::context::{ControllerContext, ReplicaContext};
use crate::node_sessions::{Pace, heartbeat_ms};

/// A node whose registration is committed.
pub(super) struct RegisteredNode {
    pub(super) member: Arc<ReplicaContext>,
    pub(super) node: u32,
    pub(super) epoch: u64,
    pub(super) name: String,
    /// As the node was told.
    pub(super) has_slurms_defaults: bool,
    /// The term in which it was registered. The session ends with it.
    pub(super) term: u64,
}

/// The answer to a node that the state has registered. `None`: it is not in the configuration.
pub(super) fn welcome(
    controller: &ControllerContext,
    member: &Arc<ReplicaContext>,
    hello: &Hello,
    term: u64,
) -> Option<(RegisteredNode, Registered)> {
    let name = hello.registration.as_ref()?.name.clone();
    let held = hello.stored_config.clone().unwrap_or_default();
    let registered = member.local.read(|cluster| {
        let node = cluster.nodes.by_name(&name)?;
        let config = cluster.config()?;
        let heartbeat_ms = heartbeat_ms(controller.settings.timers.heartbeat, &config.conf);
        // A node takes its defaults only together with the files.
        let has_defaults = held.has_slurms_defaults || !cluster.has(Feature::SameDefaults);
        let has_version = is_in_force(&held, &member.local.identity, config.version);
        let has_files = has_version && has_defaults && !may_have_secrets(hello, config);
        Some(Registered {
            fencing_token: Some(member.local.fencing_token(term)),
            node: node.index(),
            epoch: node.row.epoch,
            config_version: config.version,
            config: if has_files { None } else { Some(config.public_files().clone()) },
            heartbeat_ms,
            cluster: controller.cluster().to_owned(),
            lease_ms: node.row.lease_ms,
            wants_attempts: node.row.unreported,
            lease_wanted_ms: cluster.lease_wanted_of_ms(node),
            witnesses: node.row.witness_sets.last().cloned(),
            may_resume: !node.row.resume_key.is_empty(),
            spread_ms: Pace::spread_ms(cluster.nodes.count(), heartbeat_ms),
            has_slurms_defaults: cluster.has_slurms_defaults(),
        })
    })?;
    compare_configurations(member, &name, hello.conf_hash);
    let node = RegisteredNode {
        node: registered.node,
        epoch: registered.epoch,
        member: member.clone(),
        name,
        has_slurms_defaults: registered.has_slurms_defaults,
        term,
    };
    Some((node, registered))
}

/// Whether the node has these files already. After a recovery, a new generation may use the same version number for other files.
fn is_in_force(held: &StoredConfig, identity: &Identity, version: u64) -> bool {
    held.cluster_id[..] == identity.cluster_id && held.generation == identity.generation && held.version == version
}

/// Whether the node's copy may be from a leader of 0.6.0, which hands out the parameters of fence agents. A newer node
/// finds that out by itself.
fn may_have_secrets(hello: &Hello, config: &InForce) -> bool {
    hello.feature_level <= LEVEL_OF_0_6 && config.conf.fence.devices.iter().any(|device| !device.parameters.is_empty())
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

/// `is_final`: only an administrator can mend it.
pub(super) fn refused(why: &str, is_final: bool) -> NodeMessage {
    NodeMessage::Refused(SessionRefused { why: why.to_owned(), r#final: is_final, boot_over: false })
}

/// To the leader. Without an address: this controller has that name.
pub(super) fn redirect(leader_address: String, leader_name: String) -> NodeMessage {
    NodeMessage::Redirect(SessionRedirect { leader_address, leader_name })
}

/// No leader is known: any controller may know more soon.
pub(super) fn any_controller() -> NodeMessage {
    redirect(String::new(), String::new())
}
