//! Runs `ResvProlog` when a reservation begins, and `ResvEpilog` when it has ended.
//!
//! The state has no record of these runs. So a new leader repeats the prologs of reservations that have just begun, and
//! an epilog is lost if the leader fails between the commit of the end and the program's start.

use std::collections::BTreeSet;
use std::time::Duration;

use muster_model::policy::reservation::window;
use muster_proto::durable::ReservationRow;

use super::term::Term;
use crate::services::program::ProgramKind;

/// A new leader runs the prologs of reservations that began at most so long ago, ms. That covers an election and a
/// restart of the only controller.
const CATCH_UP_MS_MAX: u64 = 60_000;
/// Longest run of one program: that of a trigger's.
const RUN_MAX: Duration = Duration::from_secs(300);

/// One occurrence of a reservation that holds now.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Occurrence {
    id: u32,
    start_ms: u64,
    name: String,
}

pub(super) async fn run(term: Term) {
    let mut known = active(&term);
    let long_ago_ms = term.member.now_ms().saturating_sub(CATCH_UP_MS_MAX);
    known.retain(|it| it.start_ms < long_ago_ms);
    loop {
        let now = active(&term);
        for begun in now.difference(&known) {
            start(&term, ProgramKind::ReservationProlog, &begun.name);
        }
        known = now;
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
    }
}

/// Runs the epilogs of those reservations that were `due`, and have been removed or moved to their next occurrence since.
pub(super) fn after_advance(term: &Term, due: &[ReservationRow]) {
    for row in due.iter().filter(|row| !row.deleted) {
        let goes_on = term.member.local.read(|cluster| {
            let now = cluster.reservations.row(&row.name);
            now.is_some_and(|now| now.id == row.id && now.start_ms == row.start_ms && !now.deleted)
        });
        if !goes_on {
            start(term, ProgramKind::ReservationEpilog, &row.name);
        }
    }
}

fn active(term: &Term) -> BTreeSet<Occurrence> {
    let now_ms = term.member.now_ms();
    term.member.local.read(|cluster| {
        let rows = cluster.reservations.rows().filter(|row| !row.deleted && window(row, now_ms).contains(&now_ms));
        rows.map(|row| Occurrence { id: row.id, start_ms: row.start_ms, name: row.name.clone() }).collect()
    })
}

/// The program may outlast the term, because no other leader would finish its work.
fn start(term: &Term, kind: ProgramKind, reservation: &str) {
    let (controller, arguments) = (term.controller.clone(), [reservation.to_owned()]);
    muster_channel::spawn(async move { controller.run_program_of(kind, &arguments, RUN_MAX).await });
}
