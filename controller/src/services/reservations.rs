//! When reservations repeat. The leader computes this, because "every day at 8:00" depends on its time zone.

use muster_dialect::date::{self, Repetition};
use muster_model::policy::reservation::repetition;
use muster_proto::durable::{ReservationFlag, ReservationRow};

/// Start of the next occurrence that ends after `now_ms`; 0: it does not repeat.
pub(crate) fn next_start_ms(row: &ReservationRow, now_ms: u64) -> u64 {
    let repetition = match repetition(row) {
        Some(ReservationFlag::Hourly) => Repetition::Hourly,
        Some(ReservationFlag::Daily) => Repetition::Daily,
        Some(ReservationFlag::Weekday) => Repetition::Weekday,
        Some(ReservationFlag::Weekend) => Repetition::Weekend,
        Some(ReservationFlag::Weekly) => Repetition::Weekly,
        _ => return 0,
    };
    let seconds = |ms: u64| i64::try_from(ms / 1_000).unwrap_or(i64::MAX);
    let missed_ms = now_ms.saturating_sub(row.length_ms);
    let next = date::next(seconds(row.start_ms), seconds(missed_ms), repetition, &muster_channel::time_zone());
    next.and_then(|next| u64::try_from(next).ok()).map_or(0, |next| next * 1_000 + row.start_ms % 1_000)
}
