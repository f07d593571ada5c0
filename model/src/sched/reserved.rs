//! How reservations divide a node over time: each keeps its part for its own jobs.
//!
//! ```text
//!              now          reservation begins      it ends
//! others       ████████████ what it leaves          ████████
//! its own jobs              its part
//! ```

use std::sync::Arc;

use muster_proto::durable::ReservationFlag;

use crate::policy::reservation::Reservation;
use crate::sched::amounts::{Amounts, Counted};
use crate::sched::timeline::{NEVER, Time, Timeline};

/// When a reservation holds, as the jobs of others see it, or its own.
#[derive(Clone, Copy, Debug)]
pub(super) struct Span {
    pub(super) from: Time,
    pub(super) until: Time,
}

impl Span {
    /// Rounded so that jobs of others never meet it.
    pub(super) fn outer(reservation: &Reservation, now_ms: u64) -> Self {
        let window = reservation.window(now_ms);
        Self { from: floor(window.start), until: floor(window.end.saturating_add(999)) }
    }

    /// Rounded so that its own jobs stay within.
    pub(super) fn inner(reservation: &Reservation, now_ms: u64) -> Self {
        let window = reservation.window(now_ms);
        Self { from: floor(window.start.saturating_add(999)), until: floor(window.end) }
    }

    /// What has begun already counts from the first step of a timeline on.
    fn since_now(self, now: Time) -> Self {
        Self { from: if self.from <= now { 0 } else { self.from }, ..self }
    }
}

fn floor(ms: u64) -> Time {
    Time::try_from(ms / 1_000).unwrap_or(NEVER - 1)
}

/// One node with its reservations.
pub(super) struct ReservedNode<'a> {
    /// Index of its row.
    pub(super) index: u32,
    /// All that it has.
    pub(super) total: Amounts,
    /// The reservations that have a part of it, now or later.
    pub(super) reservations: &'a [Arc<Reservation>],
    /// What is free, if there were no reservations.
    pub(super) free: &'a Timeline,
    /// What running jobs have within each reservation: its id, the expected end, and the amounts.
    pub(super) used: Vec<(u32, Time, Amounts)>,
    pub(super) counted: &'a Counted,
    pub(super) now: Time,
    pub(super) now_ms: u64,
}

impl ReservedNode<'_> {
    /// What is free for jobs of `own`; `None`: for jobs without a reservation.
    pub(super) fn line(&self, own: Option<&Reservation>) -> Timeline {
        let mut line = self.free.clone();
        for other in self.reservations.iter().filter(|other| other.keeps_out(own)) {
            self.each_part(other, Span::outer(other, self.now_ms), |from, until, part, used| {
                line.take(from, until, part.minus(used));
            });
        }
        if let Some(own) = own.filter(|own| own.confines()) {
            let span = Span::inner(own, self.now_ms);
            self.each_part(own, span, |from, until, part, used| {
                // What is not reserved at all, such as memory, limits nobody.
                let most = part.or(self.total).minus(used.min(part));
                line.change(from, until, |free| free.min(most));
            });
            let closed_until = if span.until <= self.now { NEVER } else { span.since_now(self.now).from };
            // Its jobs end with it, so what comes then does not matter to them.
            line.change(span.until, NEVER, |_| self.total);
            line.change(0, closed_until, |_| Amounts::default());
        }
        line
    }

    /// What is reserved, and how much of it the reservation's jobs use, over time. A whole node counts as unused.
    fn each_part(&self, reservation: &Reservation, span: Span, mut each: impl FnMut(Time, Time, Amounts, Amounts)) {
        let Some(cores) = reservation.cores_on(self.index) else { return };
        let Span { mut from, until } = span.since_now(self.now);
        if until <= self.now {
            return;
        }
        if cores == u32::MAX {
            return each(from, until, self.total, Amounts::default());
        }
        let part = self.counted.reserved(reservation, self.index, cores);
        let own = self.used.iter().filter(|(id, ..)| *id == reservation.row.id);
        let mut used: Vec<(Time, Amounts)> = own.map(|(_, end, taken)| (*end, *taken)).collect();
        used.sort_unstable_by_key(|(end, _)| *end);
        let mut taken = used.iter().fold(Amounts::default(), |sum, (_, more)| sum.plus(*more));
        for (end, back) in used {
            let end = end.min(until);
            if end > from {
                each(from, end, part, taken);
                from = end;
            }
            taken = taken.minus(back);
        }
        each(from, until, part, taken);
    }
}

/// When what is free next changes because one of these reservations begins or ends. A floating one moves all the time.
/// That matters only with `floats`.
pub(super) fn next_change<'a>(
    all: impl Iterator<Item = &'a Arc<Reservation>>,
    now: Time,
    floats: bool,
) -> Option<Time> {
    let now_ms = u64::from(now) * 1_000;
    let times = all.flat_map(|reservation| {
        if reservation.has(ReservationFlag::TimeFloat) {
            return [if floats { now + 1 } else { 0 }; 4];
        }
        let (outer, inner) = (Span::outer(reservation, now_ms), Span::inner(reservation, now_ms));
        [outer.from, inner.from, inner.until, outer.until]
    });
    times.filter(|at| *at > now).min()
}
