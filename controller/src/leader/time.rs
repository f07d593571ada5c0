//! Time: ends jobs whose limits or deadlines have passed, charges running jobs, brings reservations forward, and
//! begins time slices. Apply checks each against cluster time.

use std::time::Duration;

use muster_model::cluster::TURNS_MAX;
use muster_proto::durable::{
    AdvanceReservations, AdvanceUsage, ExpireJobs, GiveTurns, NextOccurrence, PurgeRequests, command,
};
use tokio::time::Instant;

use super::late_nodes::RecentlySilent;
use super::reservation_programs;
use super::term::Term;
use crate::services::{next_start_ms, utc_offset_s};

/// Jobs in one command. Further ones follow in the next round.
const TOGETHER_MAX: usize = 1_000;

/// A new leader waits so long at most for the nodes with jobs. They try to connect every few seconds.
const REPORTS_WAIT_MAX: Duration = Duration::from_secs(15);
/// Charges wait longer for them, because a charge is not taken back. This is the default of `PriorityCalcPeriod`.
const CHARGES_WAIT_MAX: Duration = Duration::from_secs(300);

pub(super) async fn run(term: Term) {
    let look_again = term.controller.settings.timers.look_again;
    let mut slice_ms = 0;
    let mut recently_silent = RecentlySilent::default();
    let mut awaited = Awaited::at_start(&term);
    await_reports(&term, &mut awaited, look_again).await;
    loop {
        if term.member.proposer.time_lags() {
            // Nothing was proposed for long, or all controllers were down. This command changes nothing, but its time stamp moves cluster time.
            let _ = term
                .member
                .proposer
                .propose_as_leader(command::Body::PurgeRequests(PurgeRequests { max_rows: 0 }))
                .await;
        }
        let now_ms = term.member.now_ms();
        let is_early = term.controller.settings.timers.advance_usage.is_some_and(|every| {
            u128::from(now_ms.saturating_sub(term.member.local.read(|cluster| cluster.meta().usage_ms)))
                >= every.as_millis()
        });
        let may_charge = awaited.is_over(&term, CHARGES_WAIT_MAX);
        if may_charge && (is_early || term.member.local.read(|cluster| cluster.is_usage_due(now_ms))) {
            let advance = command::Body::AdvanceUsage(AdvanceUsage { utc_offset_s: utc_offset_s(now_ms) });
            let _ = term.member.proposer.propose_as_leader(advance).await;
        }
        let is_silent = |node| recently_silent.includes(&term, node);
        let uids = term.member.local.read(|cluster| cluster.due_unless_frozen(now_ms, TOGETHER_MAX, is_silent));
        let more = uids.len() >= TOGETHER_MAX;
        if !uids.is_empty() {
            let _ =
                term.member.proposer.propose_as_leader(command::Body::ExpireJobs(ExpireJobs { sluids: uids })).await;
        }
        advance_reservations(&term, now_ms).await;
        give_turns(&term, now_ms, &mut slice_ms).await;
        if !more {
            tokio::time::sleep(look_again).await;
        }
    }
}

/// The nodes with jobs that this leader has not heard yet. Their jobs may have ended while no controller answered.
/// Until the nodes have said so, such jobs would be charged, and could be taken for jobs that exceeded their limit.
struct Awaited {
    nodes: Vec<u32>,
    since: Instant,
}

impl Awaited {
    fn at_start(term: &Term) -> Self {
        let nodes = term.member.local.read(|cluster| {
            let busy = cluster.nodes.iter().filter(|node| node.is_reachable() && !node.allocations.is_empty());
            busy.map(|node| node.index()).collect()
        });
        Self { nodes, since: Instant::now() }
    }

    /// Reports follow the opening of a session. So the wait is over one call after the last node has come.
    fn is_over(&mut self, term: &Term, limit: Duration) -> bool {
        if self.nodes.is_empty() || self.since.elapsed() >= limit {
            return true;
        }
        let is_heard = |index: &u32| {
            let node = term
                .member
                .local
                .read(|cluster| cluster.nodes.get(*index).map(|it| (it.is_reachable(), it.row.unreported)));
            node.is_none_or(|(is_reachable, owes_journal)| {
                !is_reachable || (!owes_journal && term.member.sessions.link(*index).is_some())
            })
        };
        self.nodes.retain(|index| !is_heard(index));
        false
    }
}

/// Waits for the nodes if a time limit has passed.
async fn await_reports(term: &Term, awaited: &mut Awaited, look_again: Duration) {
    let now_ms = term.member.now_ms().max((term.controller.platform.wall_ms)());
    let is_due = term.member.local.read(|cluster| !cluster.due(now_ms, 1).is_empty());
    while is_due && !awaited.is_over(term, REPORTS_WAIT_MAX) {
        tokio::time::sleep(look_again).await;
    }
}

/// Resumes suspended jobs, once in each time slice. `served_ms`: the beginning of the last slice that was served.
async fn give_turns(term: &Term, now_ms: u64, served_ms: &mut u64) {
    let due = term.member.local.read(|cluster| {
        let slice_ms = cluster.slice_began_ms(now_ms);
        if std::mem::replace(served_ms, slice_ms) == slice_ms { Vec::new() } else { cluster.turns_due(now_ms) }
    });
    for sluids in due.chunks(TURNS_MAX) {
        let turns = command::Body::GiveTurns(GiveTurns { sluids: sluids.to_vec() });
        if term.member.proposer.propose_as_leader(turns).await.is_err() {
            *served_ms = 0;
            return;
        }
    }
}

/// Ends, repeats and removes reservations, and replaces their nodes.
async fn advance_reservations(term: &Term, now_ms: u64) {
    let due = term.member.local.read(|cluster| cluster.reservations_due(now_ms));
    if due.is_empty() {
        return;
    }
    let next = due.iter().map(|row| NextOccurrence { name: row.name.clone(), start_ms: next_start_ms(row, now_ms) });
    let advance = AdvanceReservations { reservations: next.collect() };
    if term.member.proposer.propose_as_leader(command::Body::AdvanceReservations(advance)).await.is_ok() {
        reservation_programs::after_advance(term, &due);
    }
}
