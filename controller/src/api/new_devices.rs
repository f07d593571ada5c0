//! After a reconfiguration, the nodes with devices read their gres.conf again, before the command gets its answer.
//!
//! Otherwise the next job could get a device that was just taken out. Only a node knows its lines, because its gres.conf may be
//! local. A node whose devices have changed ends its session, and registers again, so its answer comes in the next session.

use std::time::Duration;

use futures::future::join_all;
use muster_dialect::hostlist;
use tokio::time::{sleep, timeout};

use crate::context::ReplicaContext;

/// How long the leader waits for the nodes. Shorter than one try of a command.
const FOLLOW_WITHIN: Duration = Duration::from_secs(10);
/// The pause between two looks for the next session of a node.
const SESSION_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Returns a warning that names the connected nodes which have not followed.
pub(super) async fn await_new_devices(member: &ReplicaContext) -> Option<String> {
    let nodes: Vec<(u32, String)> = member.local.read(|cluster| {
        let with_devices =
            cluster.nodes.iter().filter(|node| !node.line.written_gres.is_empty() && !node.row.not_responding);
        let connected = with_devices.filter(|node| member.sessions.link(node.index()).is_some());
        connected.map(|node| (node.index(), node.name().to_owned())).collect()
    });
    let follow =
        async |(node, name)| (timeout(FOLLOW_WITHIN, has_followed(member, node)).await != Ok(true)).then_some(name);
    let late: Vec<String> = join_all(nodes.into_iter().map(follow)).await.into_iter().flatten().collect();
    let what = "may still give out the previous devices: \"muster config drift\" says why";
    (!late.is_empty()).then(|| format!("{} {what}", hostlist::fold(&late)))
}

async fn has_followed(member: &ReplicaContext, node: u32) -> bool {
    loop {
        if let Some(has_followed) = ask(member, node).await {
            return has_followed;
        }
        sleep(SESSION_POLL_INTERVAL).await;
    }
}

/// `None`: the node's turn for the version has not come, or its session has ended or has no room.
async fn ask(member: &ReplicaContext, node: u32) -> Option<bool> {
    let version = member.config()?.version;
    let mut answers = member.sessions.link(node).filter(|link| link.has_config(version))?.ask_host_config(true)?;
    answers.changed().await.ok()?;
    let answer = answers.borrow();
    // A node of 0.6.0 needs a restart for its devices.
    Some(answer.version >= version && answer.needs_restart.iter().all(|key| key != "gres.conf"))
}
