//! A job that recovers from a fault gets a shorter time limit, if only a coming reservation keeps it from its full one.
//!
//! Otherwise a job with a limit of seven days would stand still after a fault in the week before a maintenance.

use std::collections::BTreeSet;

use muster_proto::durable::{Allocation, ReservationFlag, Timing};

use crate::policy::reservation::{Reservation, Reservations};
use crate::policy::reserved::{COMMIT_DELAY_MS, Stay};
use crate::resources::licenses::Licenses;

/// A shorter run would probably write no checkpoint.
const LIMIT_S_MIN: u32 = 10 * 60;
/// A job computes for at least so long before it gets its `--signal`.
const BEFORE_SIGNAL_S_MIN: u32 = 5 * 60;
const MINUTE_MS: u64 = 60_000;

/// A job that starts now, and that would have its full time limit.
pub(crate) struct FullRun<'a> {
    all: &'a Reservations,
    stay: Stay<'a>,
    licenses: &'a Licenses,
}

impl<'a> FullRun<'a> {
    /// `own` is the reservation that the job uses.
    pub(crate) fn new(
        all: &'a Reservations,
        own: Option<&'a Reservation>,
        licenses: &'a Licenses,
        now_ms: u64,
        limit_s: u32,
    ) -> Self {
        // A `Stay` may reach into a reservation by this delay, but the scheduler plans without it.
        let limit_s = limit_s.saturating_add((COMMIT_DELAY_MS / 1_000) as u32);
        Self { all, stay: Stay::new(own, now_ms, limit_s), licenses }
    }

    /// The time limits that end when a reservation begins, the shortest first.
    pub(crate) fn shorter_limits_s(&self, least_s: u32) -> BTreeSet<u32> {
        let limits = self.met().map(|it| minutes_until_s(it.row.start_ms, self.stay.now_ms));
        limits.filter(|limit_s| *limit_s >= least_s).collect()
    }

    /// The start of a reservation that needs the job's resources when the shorter limit ends. `None`: there is none, so
    /// the job may not be shortened to it.
    pub(crate) fn reservation_after_ms(&self, allocation: &Allocation, limit_s: u32) -> Option<u64> {
        let end_ms = self.stay.now_ms + u64::from(limit_s) * 1_000;
        let then = end_ms.saturating_sub(COMMIT_DELAY_MS)..end_ms + MINUTE_MS;
        let nodes: Vec<u32> = allocation.nodes.iter().map(|part| part.node).collect();
        self.starts_in_the_way_ms(&nodes).filter(|start_ms| then.contains(start_ms)).min()
    }

    /// The starts of the reservations that need these nodes, or the job's licenses, before the job would end.
    pub(crate) fn starts_in_the_way_ms(&self, nodes: &[u32]) -> impl Iterator<Item = u64> {
        let needs_nodes = move |it: &Reservation| nodes.iter().any(|node| self.stay.loses_node_to(it, *node));
        let is_own = move |it: &Reservation| self.stay.reservation.is_some_and(|own| own.row.id == it.row.id);
        let needs_licenses =
            move |it: &Reservation| !is_own(it) && self.licenses.keys().any(|name| it.licenses.contains_key(name));
        self.met().filter(move |it| needs_nodes(it) || needs_licenses(it)).map(|it| it.row.start_ms)
    }

    /// The reservations that hold before the job would end, without those that float.
    fn met(&self) -> impl Iterator<Item = &Reservation> {
        self.all.iter().map(|it| &**it).filter(|it| !it.has(ReservationFlag::TimeFloat) && self.stay.meets(it))
    }
}

/// The shortest time limit that such a job may get.
pub(crate) fn least_limit_s(timing: &Timing) -> u32 {
    let lead_s = timing.warn.map_or(0, |warn| warn.seconds_before);
    LIMIT_S_MIN.max(lead_s.saturating_add(BEFORE_SIGNAL_S_MIN))
}

/// The whole minutes between two times, in seconds.
pub(crate) fn minutes_until_s(until_ms: u64, now_ms: u64) -> u32 {
    u32::try_from(until_ms.saturating_sub(now_ms) / MINUTE_MS * 60).unwrap_or(u32::MAX)
}

/// Whether the reservation will begin. One with `TIME_FLOAT` never does.
pub(crate) fn is_coming(reservation: &Reservation, now_ms: u64) -> bool {
    !reservation.has(ReservationFlag::TimeFloat) && now_ms < reservation.row.start_ms
}
