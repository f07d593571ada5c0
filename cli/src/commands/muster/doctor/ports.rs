//! Whether this host can connect to the nodes in service, as `srun` must.
//!
//! A node opens its connection to the leader itself, so its heartbeats say nothing about its own port.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use futures::StreamExt;
use muster_fields::own::doctor::{Advice, Check, Findings, Level, serves};
use muster_proto::wire::NodeInfo;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use super::names::{Resolved, node_address};
use crate::connect::os_error;

/// Within this time, the kernel repeats a lost packet twice.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(4);
/// No connection begins later than this, so that a firewall before thousands of nodes cannot hold the command up.
const BEGUN_WITHIN: Duration = Duration::from_secs(6);
/// Stays well below the usual limit of 1,024 open files.
const AT_ONCE: usize = 256;

enum Outcome {
    Connected,
    Failed(String),
    NoTime,
}

/// Returns the names of the nodes that cannot be reached. An address that does not resolve has its finding already.
pub(super) async fn check(findings: &mut Findings, nodes: &[NodeInfo], resolved: &Resolved) -> BTreeSet<String> {
    let deadline = Instant::now() + BEGUN_WITHIN;
    let mut probes = Vec::new();
    for node in nodes {
        let Some(row) = &node.row else { continue };
        let address = node_address(node, row);
        if serves(row)
            && let Some(sockets) = resolved.get(&address)
        {
            probes.push(async move { (&row.name, address, connect(sockets, deadline).await) });
        }
    }
    let mut outcomes = futures::stream::iter(probes).buffer_unordered(AT_ONCE);
    let mut unreachable = BTreeSet::new();
    while let Some((name, address, outcome)) = outcomes.next().await {
        match outcome {
            Outcome::Connected => findings.ok(Check::Nodes, name, "its port accepts connections from this host"),
            Outcome::NoTime => {
                findings.add(Check::Nodes, Level::Warning, name, "its port was not tried in time", Advice::TRY_SRUN)
            }
            Outcome::Failed(why) => {
                let what = format!("srun on this host cannot reach {address}: {why}");
                findings.add(Check::Nodes, Level::Failed, name, &what, Advice::OPEN_PORT_FOR_SRUN);
                unreachable.insert(name.clone());
            }
        }
    }
    unreachable
}

async fn connect(sockets: &[SocketAddr], deadline: Instant) -> Outcome {
    if Instant::now() >= deadline {
        return Outcome::NoTime;
    }
    match timeout(CONNECT_TIMEOUT, TcpStream::connect(sockets)).await {
        Ok(Ok(_)) => Outcome::Connected,
        Ok(Err(why)) => Outcome::Failed(os_error(&why)),
        Err(_) => Outcome::Failed(format!("no answer within {} s", CONNECT_TIMEOUT.as_secs())),
    }
}
