//! Asks the fence devices for their state, one at a time, so that a wrong password is known before a node fails.
//!
//! `Cluster::due_fence_probe` says which device is next. The leader asks it, and one other controller only if that fails.

use std::time::Duration;

use muster_dialect::conf::FenceDevice;
use muster_dialect::timing::MISSED_BEATS;
use muster_model::cluster::device_id;
use muster_proto::durable::{ProbeAnswer, RecordFenceProbe, command};
use muster_proto::wire::{CallFenceAgents, FenceResult};
use tokio::time::{Instant, sleep, timeout_at};

use super::term::Term;
use crate::node_sessions::heartbeat_ms;
use crate::services::fence_agents::probe;

/// Pause while no device is due, and after a probe that was not recorded.
const IDLE: Duration = Duration::from_secs(2);
/// Pause after each probe, because finding the next one reads all nodes.
const BETWEEN_PROBES: Duration = Duration::from_millis(100);
/// The answer of another controller may take so long after the device's timeout.
const ANSWER_WAIT: Duration = Duration::from_secs(2);

/// The device to ask.
struct DueProbe {
    node: u32,
    name: String,
    device: FenceDevice,
}

pub(super) async fn run(term: Term) {
    loop {
        let now_ms = term.member.now_ms();
        let due = term.member.local.read(|cluster| {
            let due = cluster.due_fence_probe(now_ms)?;
            Some(DueProbe { node: due.node.index(), name: due.node.name().to_owned(), device: due.device.clone() })
        });
        let is_recorded = match due {
            Some(due) => record(&term, &due, ask(&term, &due).await).await,
            None => false,
        };
        sleep(if is_recorded { BETWEEN_PROBES } else { IDLE }).await;
    }
}

async fn ask(term: &Term, due: &DueProbe) -> FenceResult {
    let boot = running_boot(term, due);
    let mut result = probe(&*term.controller.settings.fence_agents, &due.name, &due.device).await;
    if result.answer() == ProbeAnswer::Failed
        && let Some(second) = ask_other_controller(term, due).await.filter(|it| it.answer() != ProbeAnswer::Failed)
    {
        tracing::warn!(node = due.name, why = result.word, "a fence device answers only another controller");
        result = second;
    }
    // A node that was off, and has been switched on since, has another boot.
    if result.answer() == ProbeAnswer::Off
        && boot.is_some()
        && is_heard_again(term, due).await
        && running_boot(term, due) == boot
    {
        result.set_answer(ProbeAnswer::FalselyOff);
    }
    result
}

/// `None`: no other controller answers, or a fence has begun.
async fn ask_other_controller(term: &Term, due: &DueProbe) -> Option<FenceResult> {
    let member = &term.member;
    if member.local.read(|cluster| cluster.fences.open().next().is_some()) {
        return None;
    }
    let peer = member.peers().into_iter().find(|peer| member.answers(peer.replica))?;
    let (probed_node, probed_device) = (due.name.clone(), device_id(&due.device).into());
    let request = CallFenceAgents { probed_node, probed_device, ..CallFenceAgents::default() };
    let until = Instant::now() + Duration::from_secs(due.device.timeout_s.into()) + ANSWER_WAIT;
    timeout_at(until, member.transport.call_fence_agents(&peer, &request)).await.ok()?
}

fn running_boot(term: &Term, due: &DueProbe) -> Option<String> {
    term.member.local.read(|cluster| {
        let node = cluster.nodes.get(due.node).filter(|node| node.is_reachable())?;
        Some(node.row.boot_id.clone())
    })
}

/// Whether the node sends a heartbeat from now on. One that arrives within the first interval may be older.
async fn is_heard_again(term: &Term, due: &DueProbe) -> bool {
    let Some(config) = term.member.config() else { return false };
    let beat = Duration::from_millis(heartbeat_ms(term.controller.settings.timers.heartbeat, &config.conf).into());
    sleep(beat).await;
    let since = Instant::now();
    while since.elapsed() < beat * MISSED_BEATS {
        sleep(beat / 4).await;
        let heard = term.member.heartbeats.silence(due.node);
        if heard.is_some_and(|(was_heard, silence)| was_heard && silence < since.elapsed()) {
            return true;
        }
    }
    false
}

async fn record(term: &Term, due: &DueProbe, FenceResult { answer, word, .. }: FenceResult) -> bool {
    let record =
        RecordFenceProbe { node: due.name.clone(), device: device_id(&due.device).into(), answer, error: word };
    let (node, level) = (&due.name, due.device.level);
    match record.answer() {
        ProbeAnswer::On | ProbeAnswer::Off => {}
        ProbeAnswer::Failed => tracing::error!(node, level, why = record.error, "a fence device cannot be asked"),
        ProbeAnswer::FalselyOff => tracing::error!(node, level, "a fence device says \"off\" about a node that runs"),
    }
    term.member.proposer.propose_as_leader(command::Body::RecordFenceProbe(record)).await.is_ok()
}
