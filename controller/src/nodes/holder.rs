//! Whether the machine that has a node's name still answers. Only the leader knows, so it tells the state.

use std::time::Duration;

use muster_dialect::timing::{SILENT_BEATS_MAX, heartbeat_ms};

use crate::context::ReplicaContext;

/// A machine is silent when a node would give its session up, but not sooner than a node needs to find a new leader.
const SILENT_LEAST: Duration = Duration::from_secs(5);
const LOOK_EVERY: Duration = Duration::from_millis(100);

/// For how long this leader has not heard the node.
pub(super) fn silent_ms(member: &ReplicaContext, name: &str) -> u64 {
    let index = member.local.read(|cluster| cluster.nodes.by_name(name).map(|node| node.index()));
    index.and_then(|index| member.heartbeats.silence(index)).map_or(0, |(_, silence)| silence.as_millis() as u64)
}

/// The epoch of the node, if no machine has answered under its name lately.
pub(super) fn silent_epoch(member: &ReplicaContext, name: &str) -> Option<u64> {
    let node = member.local.read(|cluster| cluster.nodes.by_name(name).cloned())?;
    let (heard, silence) = member.heartbeats.silence(node.index()).unwrap_or((false, Duration::ZERO));
    // A new leader has not heard any node yet. Then the state says which ones were silent before.
    let was_silent = !heard && (node.row.epoch == 0 || node.row.not_responding || !node.is_awake());
    (was_silent || silence >= limit(member)).then_some(node.row.epoch)
}

/// The same, but waits until the machine has answered again or has been silent for long enough. A diskless node may
/// boot faster than that.
pub(crate) async fn await_silent_epoch(member: &ReplicaContext, name: &str) -> Option<u64> {
    let index = member.local.read(|cluster| cluster.nodes.by_name(name).map(|node| node.index()))?;
    let last_frame = || member.heartbeats.of(index).map(|heartbeat| heartbeat.at);
    let before = last_frame();
    let decided = async {
        loop {
            let epoch = silent_epoch(member, name);
            if epoch.is_some() || last_frame() != before {
                return epoch;
            }
            tokio::time::sleep(LOOK_EVERY).await;
        }
    };
    tokio::time::timeout(limit(member) + SILENT_LEAST, decided).await.ok().flatten()
}

fn limit(member: &ReplicaContext) -> Duration {
    let beat_ms = heartbeat_ms(member.config().map_or(0, |config| config.conf.slurmd_timeout_s));
    (Duration::from_millis(beat_ms.into()) * SILENT_BEATS_MAX).max(SILENT_LEAST)
}
