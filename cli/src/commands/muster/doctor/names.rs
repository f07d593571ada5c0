//! Whether this host can resolve the addresses of controllers and nodes. `srun` needs both.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use futures::StreamExt;
use muster_channel::outside::SLOW_FROM;
use muster_dialect::address;
use muster_proto::durable::{NodeBase, NodeRow};
use muster_proto::wire::NodeInfo;
use tokio::time::{Instant, timeout_at};

use crate::connect::Site;
use muster_fields::own::doctor::{Advice, Check, Findings, Level};

/// For all look-ups together.
const RESOLVED_WITHIN: Duration = Duration::from_secs(15);
const AT_ONCE: usize = 32;

/// The socket addresses of each HOST:PORT that resolves.
pub(super) type Resolved = BTreeMap<String, Vec<SocketAddr>>;

pub(super) async fn check(findings: &mut Findings, site: &Site, nodes: &[NodeInfo]) -> Resolved {
    let of_node = |node: &NodeInfo| {
        let row = node.row.as_ref().filter(|row| row.base() != NodeBase::Future)?;
        // A cloud node has no address until it is started.
        if node.cloud && row.address.is_empty() {
            return None;
        }
        Some((row.name.clone(), node_address(node, row)))
    };
    let hosts = site.controllers().into_iter().chain(nodes.iter().filter_map(of_node));
    let deadline = Instant::now() + RESOLVED_WITHIN;
    let look_up = async |(name, address): (String, String)| {
        // A look-up cannot be cancelled, so none begins after the deadline.
        let began = Instant::now();
        let found = match began < deadline {
            true => timeout_at(deadline, tokio::net::lookup_host(address.clone())).await.ok(),
            false => None,
        };
        (name, address, found, began.elapsed())
    };
    let mut results = futures::stream::iter(hosts).map(look_up).buffer_unordered(AT_ONCE);
    let mut resolved = Resolved::new();
    while let Some((name, address, found, took)) = results.next().await {
        let (level, what, advice) = match &found {
            Some(Ok(_)) if took >= SLOW_FROM => {
                (Level::Warning, "the look-up of its address is slow", Advice::CHECK_RESOLVER)
            }
            Some(Ok(_)) => (Level::Ok, "the address resolves", Advice::NONE),
            Some(Err(_)) => (Level::Failed, "the address does not resolve", Advice::ADD_ADDRESS),
            None => (Level::Failed, "the name service is too slow", Advice::CHECK_RESOLVER),
        };
        findings.add(Check::Names, level, &name, what, advice);
        if let Some(Ok(sockets)) = found {
            resolved.insert(address, sockets.collect());
        }
    }
    resolved
}

/// The HOST:PORT that the leader gives to `srun`.
pub(super) fn node_address(node: &NodeInfo, row: &NodeRow) -> String {
    match row.address.rsplit_once(':') {
        None => address::join(&node.address, node.port),
        Some(_) if row.node_addr.is_empty() => row.address.clone(),
        Some((_, registered_port)) => address::join(&row.node_addr, registered_port),
    }
}
