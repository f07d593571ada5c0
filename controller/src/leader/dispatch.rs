//! Dispatch: sends orders for attempts and steps that a node has not confirmed.
//!
//! The orders are derived from the state each time. What was sent to a node is kept for one session, so that orders which the node is
//! working on are repeated less often. Losing that costs only messages, because orders are idempotent.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_channel::NODE_MESSAGE_BYTES_MAX;
use muster_model::cluster::dispatch::{NodeOrder, wanted};
use muster_model::cluster::{BLOB_BYTES_MAX, BlobKey, Cluster, Event};
use muster_proto::durable::{RecordRefused, RecordStepExit, StepExit, command};
use muster_proto::wire::{Order, order};
use prost::Message;
use tokio::time::Instant;

use super::current_groups::CurrentGroups;
use super::order::{Draft, SharedFacts, draft};
use super::term::Term;
use super::wake::{Wake, WakeReason};
use crate::node_sessions::NodeLink;
use crate::propose::COMMAND_BYTES_MAX;
use crate::request::{ENVIRONMENT_BYTES_MAX, PROGRAM_BYTES_MAX};

/// An order that is not confirmed is repeated after this pause. Each further pause is twice as long.
const REPEAT_FIRST: Duration = Duration::from_secs(1);
/// Longest pause before an order is repeated.
const REPEAT_MAX: Duration = Duration::from_secs(30);
/// Size of a message without its order, bytes at most.
const FRAMING_BYTES: usize = 64;
/// The wait status of exit code 1.
const LAUNCH_FAILED: u32 = 1 << 8;
// The largest order that users can cause must fit: script, environment, arguments, and twice a log command for the rest.
const _: () = assert!(
    BLOB_BYTES_MAX as usize + ENVIRONMENT_BYTES_MAX + PROGRAM_BYTES_MAX + COMMAND_BYTES_MAX * 2
        < NODE_MESSAGE_BYTES_MAX
);

pub(super) async fn run(term: Term) {
    let groups = CurrentGroups::default();
    tokio::join!(biased; dispatch_loop(&term, &groups), groups.update_loop(&term));
}

async fn dispatch_loop(term: &Term, groups: &CurrentGroups) {
    let look_again = term.controller.settings.timers.look_again;
    let mut wake = Wake::new(term.member.local.replica.events(), look_again);
    let mut sent: BTreeMap<u32, SentOrders> = BTreeMap::new();
    let mut nodes: BTreeSet<u32> = term.member.sessions.nodes().into_iter().collect();
    let (mut kept, mut all_served) = (0, Instant::now());
    loop {
        // No event names a deleted node after its session has ended.
        if sent.len() > 2 * kept {
            sent.retain(|node, _| term.member.sessions.link(*node).is_some());
            kept = sent.len();
        }
        let (mut shared, mut refused) = (SharedFacts::default(), Vec::new());
        for node in nodes {
            refused.extend(serve(term, &mut sent, &mut shared, groups, node));
        }
        for report in refused {
            // If this controller no longer leads, its successor derives the same.
            let _ = term.member.proposer.propose_as_leader(report).await;
        }
        let named = tokio::select! {
            woken = wake.next(concerns) => match woken {
                WakeReason::Events(events) => Some(term.member.local.read(|cluster| nodes_of(cluster, &events))),
                WakeReason::Missed | WakeReason::Timeout => None,
            },
            () = term.member.sessions.arrived.notified() => Some(term.member.sessions.take_newcomers()),
        };
        // No event tells that an order has to be repeated, and a busy cluster has no pause between its events.
        nodes = named.filter(|_| all_served.elapsed() < look_again).unwrap_or_else(|| {
            all_served = Instant::now();
            term.member.sessions.nodes().into_iter().collect()
        });
    }
}

fn concerns(event: &Event) -> bool {
    matches!(event, Event::JobChanged { .. } | Event::StepChanged { .. } | Event::NodeChanged { .. })
}

/// The nodes that `events` concern.
fn nodes_of(cluster: &Cluster, events: &[Event]) -> BTreeSet<u32> {
    let (mut nodes, mut jobs, mut steps) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for event in events {
        match event {
            Event::JobChanged { only_on: Some(node), .. }
            | Event::StepChanged { only_on: Some(node), .. }
            | Event::NodeChanged { node } => {
                nodes.insert(*node);
            }
            Event::JobChanged { sluid, .. } if !jobs.insert(*sluid) => {}
            Event::StepChanged { sluid, step, .. } if !steps.insert((*sluid, *step)) => {}
            Event::JobChanged { sluid, .. } => {
                let attempt = cluster.jobs.get(*sluid).and_then(|job| job.newest_attempt());
                nodes.extend(attempt.into_iter().flat_map(|attempt| &attempt.nodes).map(|part| part.node));
            }
            Event::StepChanged { sluid, step, .. } => {
                let step = cluster.jobs.get(*sluid).and_then(|job| job.step(*step));
                nodes.extend(step.into_iter().flat_map(|step| step.nodes()).map(|part| part.node));
            }
            Event::ConfigChanged { .. } | Event::ReplicasChanged | Event::ScheduleAgain => {}
        }
    }
    nodes
}

/// Orders that were sent in one session.
struct SentOrders {
    session: u64,
    orders: BTreeMap<Key, SentOrder>,
}

#[derive(Clone, Copy)]
struct SentOrder {
    again_at: Option<Instant>,
    pause: Duration,
}

/// Identifies an order. Orders with different content have different keys.
type Key = (u64, u32, u8, u64, u64);

/// The kind of a key that stands for a time limit.
const LIMIT: u8 = 5;

fn key(wanted: &NodeOrder) -> Key {
    match *wanted {
        NodeOrder::Reboot { issued_ms, .. } => (0, 0, 0, issued_ms, 0),
        NodeOrder::RunHelpers { call, .. } => (0, 0, 1, call, 0),
        NodeOrder::PrepareAttempt { sluid, attempt } => (sluid, attempt, 0, 0, 0),
        NodeOrder::LaunchStep { sluid, attempt, step } => (sluid, attempt, 1, u64::from(step), 0),
        NodeOrder::Signal { sluid, attempt, step, signal_id, .. } => (sluid, attempt, 2, u64::from(step), signal_id),
        NodeOrder::EndStep { sluid, attempt, step, .. } => (sluid, attempt, 3, u64::from(step), 0),
        NodeOrder::EndAttempt { sluid, attempt, .. } => (sluid, attempt, 4, 0, 0),
        NodeOrder::LimitStep { sluid, attempt, step, time_limit_s } => {
            (sluid, attempt, 9, step.into(), time_limit_s.into())
        }
        // The node counts from its own start, so the key has no time.
        NodeOrder::UpdateAttempt { sluid, attempt, time_limit_s, grace_s, suspended, hang_timeout_s, mem_mib } => {
            let limits = u64::from(hang_timeout_s) << 32 | u64::from(time_limit_s);
            limit_key(sluid, attempt, limits, grace_s, suspended, mem_mib)
        }
    }
}

/// `limits` has the time limit in its lower half, and `--hang-timeout` in its upper one.
fn limit_key(sluid: u64, attempt: u32, limits: u64, grace_s: u32, suspended: bool, mem_mib: u64) -> Key {
    (sluid, attempt, LIMIT, limits, mem_mib << 33 | u64::from(grace_s) << 1 | u64::from(suspended))
}

/// Whether `key` is the time limit of an attempt for which orders are still wanted.
fn is_limit_of(key: &Key, keys: &BTreeSet<Key>) -> bool {
    let (sluid, attempt, kind, ..) = *key;
    kind == LIMIT && keys.range((sluid, attempt, 0, 0, 0)..(sluid, attempt, u8::MAX, 0, 0)).next().is_some()
}

/// Sends the orders for `node` that are due. Returns what to record for orders that cannot be sent.
fn serve(
    term: &Term,
    sent: &mut BTreeMap<u32, SentOrders>,
    shared: &mut SharedFacts,
    groups: &CurrentGroups,
    node: u32,
) -> Vec<command::Body> {
    let mut refused = Vec::new();
    let Some(link) = term.member.sessions.link(node) else {
        sent.remove(&node);
        return refused;
    };
    let known = sent.entry(node).or_insert_with(|| SentOrders { session: link.number, orders: BTreeMap::new() });
    if known.session != link.number {
        *known = SentOrders { session: link.number, orders: BTreeMap::new() };
    }
    let now = Instant::now();
    let drafts = term.member.local.read(|cluster| {
        // The session from before a node's sleep may still be open when the node has registered again.
        let is_current = cluster.nodes.get(node).is_some_and(|found| found.row.epoch == link.epoch);
        let all = if is_current { wanted(cluster, node) } else { Vec::new() };
        let keys: BTreeSet<Key> = all.iter().map(key).collect();
        known.orders.retain(|key, _| keys.contains(key) || is_limit_of(key, &keys));
        let due = all.iter().filter(|wanted| is_due(known.orders.get(&key(wanted)), now));
        let mut drafts = Vec::from_iter(due.filter_map(|it| Some((it.clone(), draft(cluster, shared, node, it)?))));
        drafts.iter_mut().for_each(|(_, draft)| groups.put_into(draft, cluster));
        drafts
    });
    for (wanted, draft) in drafts {
        // The order to hold contains the time limit too.
        let limit = match (&wanted, &draft.body) {
            (NodeOrder::PrepareAttempt { sluid, attempt }, order::Body::PrepareAttempt(prepare)) => {
                let mem_mib = prepare.allocation.as_ref().map_or(0, |share| share.mem_mib);
                Some(limit_key(*sluid, *attempt, prepare.time_limit_s.into(), prepare.grace_s, false, mem_mib))
            }
            _ => None,
        };
        match send(term, &link, node, draft) {
            Ok(true) => {}
            Ok(false) => return refused,
            Err(report) => refused.push(report),
        }
        if let Some(limit) = limit {
            remember(&mut known.orders, limit, SentOrder { again_at: None, pause: REPEAT_FIRST });
        }
        let pause = known.orders.get(&key(&wanted)).map_or(REPEAT_FIRST, |sent| (sent.pause * 2).min(REPEAT_MAX));
        // A time limit is sent once in a session.
        let again_at =
            (!matches!(wanted, NodeOrder::UpdateAttempt { .. } | NodeOrder::LimitStep { .. })).then(|| now + pause);
        remember(&mut known.orders, key(&wanted), SentOrder { again_at, pause });
    }
    refused
}

/// A time limit replaces the previous one of its attempt. So a value that held earlier is sent again.
fn remember(orders: &mut BTreeMap<Key, SentOrder>, key: Key, order: SentOrder) {
    let (sluid, attempt, kind, ..) = key;
    let limits = (sluid, attempt, LIMIT, 0, 0)..=(sluid, attempt, LIMIT, u64::MAX, u64::MAX);
    while let Some(previous) = orders.range(limits.clone()).next().map(|(key, _)| *key).filter(|_| kind == LIMIT) {
        orders.remove(&previous);
    }
    orders.insert(key, order);
}

fn is_due(sent: Option<&SentOrder>, now: Instant) -> bool {
    sent.is_none_or(|sent| sent.again_at.is_some_and(|at| at <= now))
}

/// Returns whether there was room for the order. `Err`: the node cannot take it; what to record instead.
#[expect(clippy::result_large_err, reason = "rare, and proposed at once")]
fn send(term: &Term, link: &NodeLink, node: u32, draft: Draft) -> Result<bool, command::Body> {
    let Draft { sluid, attempt, mut body, script, environment, variables, program } = draft;
    let launch = match &mut body {
        order::Body::LaunchStep(launch) => Some(launch),
        order::Body::PrepareAttempt(hold) => hold.launch.as_mut(),
        _ => None,
    };
    if let Some(launch) = launch {
        let blobs = [script, environment, program].map(|key| blob(term, key));
        let [Some(script), Some(environment), Some(program)] = blobs else {
            // The step has ended and its blobs were deleted. Or the store fails, which is reported elsewhere.
            let (job, node) = (term.job_text(sluid), term.node_name(node));
            tracing::warn!(%job, node, "the script, environment or arguments of a step are gone");
            return Ok(true);
        };
        launch.script = script;
        launch.environment = if variables.is_empty() { environment } else { [environment, variables].concat().into() };
        // It has the long fields of the same message.
        if let Err(why) = launch.spec.get_or_insert_default().merge(program) {
            let (job, node) = (term.job_text(sluid), term.node_name(node));
            tracing::error!(%job, node, %why, "the arguments of a step cannot be read");
        }
    }
    let fencing_token = Some(term.member.local.fencing_token(term.number));
    let order = Order { fencing_token, epoch: link.epoch, node, sluid, attempt, body: Some(body) };
    if order.encoded_len() > NODE_MESSAGE_BYTES_MAX - FRAMING_BYTES {
        let why = format!("its order has {} bytes, and {NODE_MESSAGE_BYTES_MAX} is the limit", order.encoded_len());
        return Err(unlaunched(term, order, why));
    }
    tracing::debug!(
        target: "flag::Agent",
        job = %term.job_text(sluid), node = term.node_name(node), order = %order.kind(), "Agent"
    );
    // A job that starts after `scontrol reconfigure` gets the new prolog, however far the hand-over has come.
    let has_config = term.member.config().is_none_or(|config| link.hand_over(&config));
    Ok(has_config && link.order(order))
}

/// Ends the step or attempt whose order cannot be sent.
fn unlaunched(term: &Term, order: Order, why: String) -> command::Body {
    let Order { epoch, node, sluid, attempt, .. } = order;
    tracing::error!(job = %term.job_text(sluid), node = term.node_name(node), why, "a step or job cannot be launched");
    match order.body {
        Some(order::Body::LaunchStep(launch)) => {
            let step_id = launch.spec.map_or(0, |spec| spec.step_id);
            let (wait_status, error) = (LAUNCH_FAILED, why);
            let exit = RecordStepExit {
                sluid,
                attempt,
                node,
                epoch,
                step_id,
                exit: StepExit { wait_status, error, ..StepExit::default() },
            };
            command::Body::RecordStepExit(exit)
        }
        _ => command::Body::RecordRefused(RecordRefused { sluid, attempt, node, epoch, why, ..Default::default() }),
    }
}

fn blob(term: &Term, key: Option<BlobKey>) -> Option<bytes::Bytes> {
    match key {
        None => Some(bytes::Bytes::new()),
        Some(key) => term.member.local.replica.blob(&key).ok().flatten(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_limit_that_returns_to_its_earlier_value_is_sent_again() {
        let mut sent = BTreeMap::new();
        let order = || SentOrder { again_at: None, pause: REPEAT_FIRST };
        let (long, short) = (limit_key(7, 1, 3_600, 0, false, 0), limit_key(7, 1, 1_800, 0, false, 0));
        for limit in [long, short] {
            assert!(is_due(sent.get(&limit), Instant::now()));
            remember(&mut sent, limit, order());
        }
        remember(&mut sent, (7, 1, 0, 0, 0), order());
        assert!(is_due(sent.get(&long), Instant::now()) && !is_due(sent.get(&short), Instant::now()));
        assert_eq!(sent.len(), 2);
    }
}
