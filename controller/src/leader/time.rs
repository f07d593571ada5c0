//! Time: ends jobs whose limits or deadlines have passed, charges running jobs, brings reservations forward, and
//! begins time slices. Apply checks each against cluster time.

use muster_model::cluster::TURNS_MAX;
use muster_proto::durable::{
    AdvanceReservations, AdvanceUsage, ExpireJobs, GiveTurns, NextOccurrence, PurgeRequests, command,
};

use super::awaited_nodes::AwaitedNodes;
use super::reservation_programs;
use super::term::Term;
use crate::services::{next_start_ms, utc_offset_s};

/// Jobs in one command. Further ones follow in the next round.
const TOGETHER_MAX: usize = 1_000;

pub(super) async fn run(term: Term) {
    let look_again = term.controller.settings.timers.look_again;
    let mut slice_ms = 0;
    let mut awaited = AwaitedNodes::at_start(&term);
    loop {
        if term.member.proposer.time_lags() {
            // Nothing was proposed for long, or all controllers were down. This command changes nothing, but its time stamp moves cluster time.
            let _ = term
                .member
                .proposer
                .propose_as_leader(command::Body::PurgeRequests(PurgeRequests { max_rows: 0 }))
                .await;
        }
        awaited.count_waits(&term);
        let now_ms = term.member.now_ms();
        let more = expire_jobs(&term, &mut awaited, now_ms).await;
        advance_reservations(&term, &mut awaited, now_ms).await;
        // After the ends, which may be dated back as far as the last charge.
        if !more && awaited.may_charge(&term) {
            awaited.note_charge();
            advance_usage(&term, now_ms).await;
        }
        give_turns(&term, now_ms, &mut slice_ms).await;
        if !more {
            tokio::time::sleep(look_again).await;
        }
    }
}

/// Returns whether further jobs are due.
async fn expire_jobs(term: &Term, awaited: &mut AwaitedNodes, now_ms: u64) -> bool {
    let expire = term.member.local.read(|cluster| {
        let follows_election = awaited.follows_election();
        let is_silent = |node, due_ms| awaited.is_silent(term, cluster, node, due_ms, now_ms);
        ExpireJobs { sluids: cluster.due_unless_silent(now_ms, TOGETHER_MAX, is_silent), follows_election }
    });
    let more = expire.sluids.len() >= TOGETHER_MAX;
    if !expire.sluids.is_empty() {
        let _ = term.member.proposer.propose_as_leader(command::Body::ExpireJobs(expire)).await;
    }
    more
}

async fn advance_usage(term: &Term, now_ms: u64) {
    let is_due = term.member.local.read(|cluster| {
        let passed_ms = u128::from(now_ms.saturating_sub(cluster.meta().usage_ms));
        let is_early = term.controller.settings.timers.advance_usage.is_some_and(|it| passed_ms >= it.as_millis());
        is_early || cluster.is_usage_due(now_ms)
    });
    if is_due {
        let advance = command::Body::AdvanceUsage(AdvanceUsage { utc_offset_s: utc_offset_s(now_ms) });
        let _ = term.member.proposer.propose_as_leader(advance).await;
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
async fn advance_reservations(term: &Term, awaited: &mut AwaitedNodes, now_ms: u64) {
    let due = term.member.local.read(|cluster| {
        let mut is_silent = |node, due_ms| awaited.is_silent(term, cluster, node, due_ms, now_ms);
        let mut due = cluster.reservations_due(now_ms);
        due.retain(|row| !cluster.would_end_silent_job(row, now_ms, &mut is_silent));
        due
    });
    if due.is_empty() {
        return;
    }
    let next = due.iter().map(|row| NextOccurrence { name: row.name.clone(), start_ms: next_start_ms(row, now_ms) });
    let advance = AdvanceReservations { reservations: next.collect() };
    if term.member.proposer.propose_as_leader(command::Body::AdvanceReservations(advance)).await.is_ok() {
        reservation_programs::after_advance(term, &due);
    }
}
