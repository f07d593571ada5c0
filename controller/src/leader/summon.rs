//! Calls the nodes that have not found this leader. If the last leader's host fell silent, their sessions stay open
//! until several heartbeats are missing.
//!
//! After most elections the nodes come by themselves. So only those that have work, or for which a job waits, are called at once,
//! and the others when their first heartbeat is overdue.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::stream::{self, StreamExt};
use muster_channel::tls::ExpectedPeer;
use muster_channel::{dial, seal};
use muster_dialect::timing::{HEARTBEAT_MS_MAX, heartbeat_ms};
use muster_model::cluster::Node;
use muster_proto::wire::node_client::NodeClient;
use muster_proto::wire::{Claim, SessionRedirect, Summoned, Summons};
use prost::Message;
use tokio::time::{Instant, sleep, timeout};

use super::term::Term;
use crate::node_sessions::Pace;

/// Pause between two searches for absent nodes.
const PAUSE: Duration = Duration::from_millis(150);
/// Calls that are in progress at a time.
const CALLS_AT_ONCE_MAX: usize = 32;
/// Longest call of one node.
const CALL_MAX: Duration = Duration::from_secs(1);
/// Pause before the next call of nodes that still have a leader of another generation.
const REPEAT_PAUSE: Duration = Duration::from_secs(2);

/// Ends when each node has come, or was called at a time when it had no other leader.
pub(super) async fn run(term: Term) {
    let began = Instant::now();
    let beat_ms = term.member.config().map_or(HEARTBEAT_MS_MAX, |config| heartbeat_ms(config.conf.slurmd_timeout_s));
    let overdue_ms = beat_ms.saturating_add(Pace::spread_ms(term.member.node_count(), beat_ms));
    let mut absent: BTreeSet<u32> = term
        .member
        .local
        .read(|cluster| cluster.nodes.iter().filter(|it| it.is_reachable()).map(|it| it.index()).collect());
    while !absent.is_empty() {
        sleep(PAUSE).await;
        term.member.sessions.nodes().iter().for_each(|node| _ = absent.remove(node));
        let is_overdue = began.elapsed() >= Duration::from_millis(overdue_ms.into());
        let awaited = term.member.sessions.awaited();
        let is_due = |node: &Node| is_overdue || !node.allocations.is_empty() || awaited.contains(&node.index());
        let due: Vec<u32> = term.member.local.read(|cluster| {
            absent.extract_if(.., |node| cluster.nodes.get(*node).is_none_or(|node| is_due(node))).collect()
        });
        let calls = stream::iter(due).map(|node| call_if_absent(&term, node)).buffer_unordered(CALLS_AT_ONCE_MAX);
        let to_repeat: Vec<u32> = calls.filter_map(std::future::ready).collect().await;
        if !to_repeat.is_empty() {
            absent.extend(to_repeat);
            sleep(REPEAT_PAUSE).await;
        }
    }
}

/// Returns the node if it has to be called again. Without an answer it comes later, by itself.
async fn call_if_absent(term: &Term, node: u32) -> Option<u32> {
    if term.member.sessions.link(node).is_some() {
        return None;
    }
    let answer = timeout(CALL_MAX, call(term, node)).await.ok()??;
    if answer.has_other_leader { Some(node) } else { None }
}

/// Asks the node to open a session with this leader. The caller limits the time.
pub(super) async fn call(term: &Term, node: u32) -> Option<Summoned> {
    let (controller, member) = (&term.controller, &term.member);
    let (name, address) =
        member.local.read(|cluster| cluster.nodes.get(node).map(|it| (it.name().to_owned(), it.address())))?;
    let leader = SessionRedirect {
        leader_address: controller.client_address.clone(),
        leader_name: controller.name().to_owned(),
    };
    let summons = Summons { fencing_token: Some(member.local.fencing_token(term.number)), leader: Some(leader) };
    let claim = Claim {
        cluster: controller.cluster().to_owned(),
        cluster_id: member.local.identity.cluster_id.to_vec().into(),
        request_id: controller.platform.random.id().to_vec().into(),
        audience: format!("node:{name}"),
        sender: format!("replica:{}", controller.name()),
        ..Claim::default()
    };
    let signed = seal(&controller.credentials, summons.encode_to_vec(), claim).await.ok()?;
    let channel = dial(&controller.platform.wanting(&ExpectedPeer::node(&name)), &address, CALL_MAX);
    let answer = NodeClient::new(channel).summon(signed).await;
    answer
        .inspect_err(|status| tracing::debug!(node = name, why = status.message(), "a node was not called"))
        .ok()
        .map(tonic::Response::into_inner)
}
