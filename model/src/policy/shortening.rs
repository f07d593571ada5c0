//! A job that recovers from a fault gets a shorter time limit, if only a coming reservation keeps it from its full one.
//!
//! Otherwise a job with a limit of seven days would stand still after a fault in the week before a maintenance.

use std::collections::BTreeSet;

use muster_proto::durable::{Allocation, ReservationFlag};

use crate::policy::reservation::{Reservation, Reservations};
use crate::policy::reserved::{COMMIT_DELAY_MS, Stay};
use crate::resources::licenses::Licenses;

/// A shorter run would probably write no checkpoint.
const LIMIT_S_MIN: u32 = 10 * 60;
const MINUTE_MS: u64 = 60_000;

/// The time limits that end when a reservation begins, the shortest first. `full` is the job with its whole limit.
pub(crate) fn shorter_limits_s(all: &Reservations, full: &Stay) -> BTreeSet<u32> {
    let limits = coming(all, full).map(|it| minutes_until_s(it.row.start_ms, full.now_ms));
    limits.filter(|limit_s| *limit_s >= LIMIT_S_MIN).collect()
}

/// The start of a reservation that needs these nodes or licenses when the shorter limit ends. `None`: there is none, so
/// the job may not be shortened to it.
pub(crate) fn reservation_after_ms(
    all: &Reservations,
    full: &Stay,
    allocation: &Allocation,
    licenses: &Licenses,
    limit_s: u32,
) -> Option<u64> {
    if limit_s < LIMIT_S_MIN {
        return None;
    }
    let end_ms = full.now_ms + u64::from(limit_s) * 1_000;
    let begins_then = |it: &Reservation| (end_ms - COMMIT_DELAY_MS..end_ms + MINUTE_MS).contains(&it.row.start_ms);
    let needs_nodes = |it: &Reservation| allocation.nodes.iter().any(|part| full.loses_node_to(it, part.node));
    let needs_licenses = |it: &Reservation| licenses.keys().any(|name| it.licenses.contains_key(name));
    let in_the_way = coming(all, full).filter(|it| begins_then(it) && (needs_nodes(it) || needs_licenses(it)));
    in_the_way.map(|it| it.row.start_ms).min()
}

/// The whole minutes between two times, in seconds.
pub(crate) fn minutes_until_s(until_ms: u64, now_ms: u64) -> u32 {
    u32::try_from(until_ms.saturating_sub(now_ms) / MINUTE_MS * 60).unwrap_or(u32::MAX)
}

/// Whether the reservation will begin. One with `TIME_FLOAT` never does.
pub(crate) fn is_coming(reservation: &Reservation, now_ms: u64) -> bool {
    !reservation.has(ReservationFlag::TimeFloat) && now_ms < reservation.row.start_ms
}

/// The reservations that begin before the job would end.
fn coming<'a>(all: &'a Reservations, full: &'a Stay) -> impl Iterator<Item = &'a Reservation> {
    all.iter().map(|it| &**it).filter(|it| is_coming(it, full.now_ms) && full.meets(it))
}
