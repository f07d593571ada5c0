//! Whether this host can resolve the addresses of controllers and nodes. `srun` needs both.

use std::time::Duration;

use futures::StreamExt;
use muster_channel::outside::SLOW_FROM;
use muster_dialect::address;
use muster_proto::durable::NodeBase;
use muster_proto::wire::NodeInfo;
use tokio::time::{Instant, timeout_at};

use crate::connect::Site;
use muster_fields::own::doctor::{Check, Findings, Level};

/// For all look-ups together.
const RESOLVED_WITHIN: Duration = Duration::from_secs(15);
const AT_ONCE: usize = 32;

pub(super) async fn check(findings: &mut Findings, site: &Site, nodes: &[NodeInfo]) {
    let of_node = |node: &NodeInfo| {
        let row = node.row.as_ref().filter(|row| row.base() != NodeBase::Future)?;
        // A cloud node has no address until it is started.
        if node.cloud && row.address.is_empty() {
            return None;
        }
        let address = if row.address.is_empty() || !row.node_addr.is_empty() {
            address::join(&node.address, node.port)
        } else {
            row.address.clone()
        };
        Some((row.name.clone(), address))
    };
    let hosts = site.controllers().into_iter().chain(nodes.iter().filter_map(of_node));
    let deadline = Instant::now() + RESOLVED_WITHIN;
    let look_up = async |(name, address): (String, String)| {
        // A look-up cannot be cancelled, so none begins after the deadline.
        let began = Instant::now();
        let found = match began < deadline {
            true => timeout_at(deadline, tokio::net::lookup_host(address)).await.ok(),
            false => None,
        };
        (name, found.map(|found| found.is_ok()), began.elapsed())
    };
    let mut results = futures::stream::iter(hosts).map(look_up).buffer_unordered(AT_ONCE);
    let advice = "add it to DNS or /etc/hosts, or give its address in slurm.conf";
    while let Some((name, found, took)) = results.next().await {
        match found {
            Some(true) if took >= SLOW_FROM => {
                let what = "the look-up of its address is slow";
                findings.add(Check::Names, Level::Warning, &name, what, "check the name servers of this host");
            }
            Some(true) => findings.ok(Check::Names, &name, "the address resolves"),
            Some(false) => findings.add(Check::Names, Level::Failed, &name, "the address does not resolve", advice),
            None => findings.add(Check::Names, Level::Failed, &name, "the name service is too slow", advice),
        }
    }
}
