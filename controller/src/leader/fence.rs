//! Fence: calls the agents of fence operations, and records the results.
//!
//! What is due is derived from the state each time (`Cluster::fence_duties`). The calls in progress are kept only to avoid a second one
//! at the same time. They end with this leadership.
//!
//! Devices know nothing of Raft's terms, so a call by the previous leader may still be running. Until its deadline has passed since
//! this leadership began, this leader starts no call, and fenced nodes get no work. This duty checks that by its own clock, and apply by
//! cluster time. The same holds for a call that another controller makes, because it keeps the same deadline.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use muster_model::cluster::{FenceDuty, Outcome};
use muster_proto::durable::{BeginFenceCall, CloseFence, EndFenceCall, FenceRow, RequestFence, command};
use muster_proto::wire::FenceResult;
use tokio::task::JoinSet;
use tokio::time::Instant;

use super::fence_call::{power_off, power_on};
use super::late_nodes::{RecentlyLost, late_nodes};
use super::term::Term;

/// Calls in progress at once. Further ones wait.
const CALLS_AT_ONCE_MAX: usize = 16;
/// Duties that are read at once.
const TOGETHER_MAX: usize = 1_000;
/// The reason in operations that the leader starts by itself.
const WHY: &str = "it does not answer, and its jobs wait for proof that they have ended";

/// The calls of this leadership. They are named by the id of their operation.
struct Calls {
    leading_since: Instant,
    tasks: JoinSet<u64>,
    busy: BTreeSet<u64>,
    /// When the last call of each open operation began.
    began: BTreeMap<u64, Instant>,
    lost: RecentlyLost,
}

pub(super) async fn run(term: Term) {
    let mut calls = Calls {
        leading_since: Instant::now(),
        tasks: JoinSet::new(),
        busy: BTreeSet::new(),
        began: BTreeMap::new(),
        lost: RecentlyLost::default(),
    };
    loop {
        let now_ms = term.member.now_ms();
        let newest = next_fence(&term);
        term.member.local.read(|cluster| {
            calls.began.retain(|fence, _| cluster.fences.get(*fence).is_some_and(|row| row.ended_ms == 0));
            calls.lost.look(cluster, now_ms);
        });
        for duty in term.member.local.read(|cluster| cluster.fence_duties(now_ms, TOGETHER_MAX)) {
            take(&term, duty, &mut calls).await;
        }
        // The first call of a new operation may be due at once.
        if next_fence(&term) != newest {
            continue;
        }
        tokio::select! {
            Some(done) = calls.tasks.join_next() => match done {
                Ok(fence) => drop(calls.busy.remove(&fence)),
                Err(why) => term.controller.fail(format!("a fence call ended: {why}")),
            },
            () = tokio::time::sleep(term.controller.settings.timers.look_again) => {}
        }
    }
}

fn next_fence(term: &Term) -> u64 {
    term.member.local.read(|cluster| cluster.meta().next_fence)
}

async fn take(term: &Term, duty: FenceDuty, calls: &mut Calls) {
    let has_room = calls.busy.len() < CALLS_AT_ONCE_MAX;
    match duty {
        FenceDuty::Request { name, epoch } => {
            tracing::warn!(name, "a lost node will be fenced unless it returns");
            let why = WHY.to_owned();
            propose(term, command::Body::RequestFence(RequestFence { name, why, epoch, force: false })).await;
        }
        FenceDuty::Close { fence } => {
            // Cluster time may have jumped since the call began.
            let began = calls.began.get(&fence).copied().unwrap_or(calls.leading_since);
            if has_deadline_passed(term, began, fence) {
                propose(term, command::Body::CloseFence(CloseFence { fence, ..CloseFence::default() })).await;
            }
        }
        // The storm guard of apply does not see a storm whose first nodes have returned before this fence was due.
        FenceDuty::Call { fence, .. } if calls.lost.is_storm_ending && is_new_and_automatic(term, fence) => {}
        FenceDuty::Call { fence, call } => {
            if has_room && has_deadline_passed(term, calls.leading_since, fence) && calls.busy.insert(fence) {
                let (term, began) = (term.clone(), Instant::now());
                calls.began.insert(fence, began);
                calls.tasks.spawn(async move {
                    let called = make_call(&term, began, fence, call).await;
                    pause_unless(called, &term).await;
                    fence
                });
            }
        }
        FenceDuty::PowerOn { fence } => {
            if has_room && calls.busy.insert(fence) {
                let term = term.clone();
                calls.tasks.spawn(async move {
                    let told = switch_on(&term, fence).await;
                    pause_unless(told, &term).await;
                    fence
                });
            }
        }
    }
}

fn is_new_and_automatic(term: &Term, fence: u64) -> bool {
    term.member
        .local
        .read(|cluster| cluster.fences.get(fence).is_some_and(|row| row.started_ms == 0 && !row.by_operator))
}

/// Without a pause, a leader whose proposals fail would try the same again and again, until it knows that it is none.
async fn pause_unless(committed: bool, term: &Term) {
    if !committed {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
    }
}

/// The result is not needed: the next round derives what is due again.
async fn propose(term: &Term, body: command::Body) -> Option<Outcome> {
    let proposed = term.member.proposer.propose_as_leader(body).await;
    proposed.inspect_err(|why| tracing::debug!(%why, "a fence command was not committed")).ok()
}

/// Whether the last call is over if it `began` no later than this, by this controller's clock.
fn has_deadline_passed(term: &Term, began: Instant, fence: u64) -> bool {
    let deadline_ms = term.member.local.read(|cluster| {
        let row = cluster.fences.get(fence).filter(|row| row.call > 0);
        row.map_or(0, |row| row.deadline_ms)
    });
    began.elapsed() >= Duration::from_millis(deadline_ms)
}

/// Within the call's deadline: commits the call, confirms the leadership, and calls the agents. Then records the result.
/// Returns whether that was possible.
async fn make_call(term: &Term, began: Instant, fence: u64, call: u32) -> bool {
    if hand_over_first(term, fence).await {
        return false;
    }
    let Some(row) = begin(term, fence, call).await else { return false };
    let until = began + Duration::from_millis(row.deadline_ms);
    // If this process was suspended, it must not call late. The next leader waits for the deadline that was committed above.
    if term.member.local.replica.read_index().await.is_err() || !term.is_current() {
        return false;
    }
    let FenceResult { off, word, .. } = power_off(term, &row, until).await;
    if off {
        tracing::warn!(node = row.node_name, level = row.level, word, "a node was fenced");
    } else {
        tracing::error!(node = row.node_name, level = row.level, word, "ALERT: a node could not be fenced");
    }
    propose(term, command::Body::EndFenceCall(EndFenceCall { fence, call, off, word })).await.is_some()
}

/// The operation, if its agents may be called now.
async fn begin(term: &Term, fence: u64, call: u32) -> Option<FenceRow> {
    let (voters, answering) = term.member.voters();
    let leader = term.member.local.identity.replica;
    let begin = BeginFenceCall { fence, call, leader, voters, answering, late_nodes: count_late_nodes(term) };
    match propose(term, command::Body::BeginFenceCall(begin)).await? {
        Outcome::Done(answer) if answer.count == 1 => {}
        Outcome::Done(answer) => {
            let node = term.member.local.read(|cluster| cluster.fences.get(fence).map(|row| row.node_name.clone()));
            tracing::warn!(fence, node, why = answer.message, "ALERT: a node is not fenced for now");
            return None;
        }
        other => {
            tracing::debug!(fence, ?other, "a fence call was not begun");
            return None;
        }
    }
    term.member.local.read(|cluster| cluster.fence_in_call(fence, call).cloned())
}

/// The silent nodes that the state does not show as silent yet.
fn count_late_nodes(term: &Term) -> u32 {
    let now_ms = term.member.now_ms();
    term.member.local.read(|cluster| {
        let unmarked = late_nodes(term, cluster, now_ms).into_iter().filter(|node| !node.row.not_responding);
        u32::try_from(unmarked.count()).unwrap_or(u32::MAX)
    })
}

/// A leader does not switch off its own host. It hands leadership over first. Returns whether it did.
async fn hand_over_first(term: &Term, fence: u64) -> bool {
    let local = &term.member.local;
    let here = local.read(|cluster| {
        let node = cluster.fences.get(fence).and_then(|row| cluster.nodes.get(row.node));
        node.map_or_else(BTreeSet::new, |node| cluster.replicas_on(node))
    });
    if !here.contains(&local.identity.replica) {
        return false;
    }
    for to in local.replica.members().into_iter().filter(|it| it.voter).map(|it| it.peer.replica) {
        if here.contains(&to) || !term.member.answers(to) {
            continue;
        }
        if local.hand_over_to(to).await.is_ok() {
            tracing::warn!(to, "leadership was handed over because this host is to be fenced");
            return true;
        }
    }
    false
}

/// Returns whether the result was committed.
async fn switch_on(term: &Term, fence: u64) -> bool {
    let Some(row) = term.member.local.read(|cluster| cluster.fences.get(fence).cloned()) else { return false };
    let word = power_on(term, &row).await;
    tracing::info!(node = row.node_name, word, "a fenced node was switched on");
    propose(term, command::Body::CloseFence(CloseFence { fence, powered_on: true, word })).await.is_some()
}
