//! Calls the nodes that have not found this leader. If the last leader's host fell silent, their sessions stay open
//! until several heartbeats are missing.
//!
//! After most elections the nodes come by themselves. So only those with work are called at once, and the others when
//! their first heartbeat is overdue.

use std::collections::BTreeSet;
use std::time::Duration;

use futures::stream::{FuturesUnordered, StreamExt};
use muster_channel::tls::ExpectedPeer;
use muster_channel::{dial, seal};
use muster_dialect::conf::{HEARTBEAT_MS_MAX, heartbeat_ms};
use muster_model::cluster::Node;
use muster_proto::wire::node_client::NodeClient;
use muster_proto::wire::{Claim, SessionRedirect, Summons};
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

/// Ends when each node has come or was called once.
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
        let is_due = |node: &Node| is_overdue || !node.allocations.is_empty();
        let due: Vec<u32> = term.member.local.read(|cluster| {
            absent.extract_if(.., |node| cluster.nodes.get(*node).is_none_or(|node| is_due(node))).collect()
        });
        let mut calls = FuturesUnordered::new();
        for node in due {
            if calls.len() >= CALLS_AT_ONCE_MAX {
                calls.next().await;
            }
            calls.push(timeout(CALL_MAX, call(&term, node)));
        }
        calls.count().await;
    }
}

/// Without an answer the node comes later, by itself.
async fn call(term: &Term, node: u32) -> Option<()> {
    let (controller, member) = (&term.controller, &term.member);
    if member.sessions.link(node).is_some() {
        return None;
    }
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
        .map(drop)
}
