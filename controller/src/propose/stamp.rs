//! Cluster time: the leader stamps each batch with it.
//!
//! One wrong clock must not expire every time limit. Stamps follow the leader's wall clock. But from one stamp to the next, cluster time
//! may advance only as far as the leader's monotonic clock, plus a tolerance. A larger step goes only as far as the clocks of a
//! majority have come. It waits for some minutes if this host's clock has just jumped, because a wrong time server moves all
//! clocks at once. Until then, cluster time advances with the monotonic clock. Only an operator sets it back.

use std::time::Duration;

use tokio::time::Instant;

/// A wall clock may differ this much without a comparison, ms.
pub(crate) const TOLERANCE_MS: u64 = 5_000;

/// The highest stamp that was applied, and when this process saw it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stamper {
    applied_ms: u64,
    seen_at: Instant,
    /// How often cluster time was set back.
    corrections: u64,
    /// The last large step of cluster time, or the start of this process.
    stepped_at: Instant,
    /// The last reading of the wall clock, and its time.
    wall: (u64, Instant),
    /// When the wall clock was last found to have jumped.
    jumped_at: Option<Instant>,
    /// How long it must keep its new time before cluster time follows.
    hold: Duration,
}

/// The next stamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stamp {
    /// The stamp of the next batch.
    Now(u64),
    /// The wall clock is far ahead, so the other clocks must be asked: up to `wall` if they confirm it, else `otherwise`.
    Step {
        /// By this host's clock.
        wall: u64,
        /// By the monotonic clock.
        otherwise: u64,
    },
}

impl Stamper {
    pub(crate) fn new(applied_ms: u64, wall_ms: u64, now: Instant, hold: Duration) -> Self {
        Self { applied_ms, seen_at: now, corrections: 0, stepped_at: now, wall: (wall_ms, now), jumped_at: None, hold }
    }

    /// Cluster time in the state is `applied_ms`, after so many `corrections`.
    pub(crate) fn observe(&mut self, (applied_ms, corrections): (u64, u64), now: Instant) {
        if corrections < self.corrections {
            return;
        }
        if std::mem::replace(&mut self.corrections, corrections) < corrections {
            (self.applied_ms, self.seen_at) = (applied_ms, now);
        }
        if applied_ms > self.paced_ms(now).saturating_add(TOLERANCE_MS) {
            self.stepped_at = now;
        }
        if applied_ms > self.applied_ms {
            (self.applied_ms, self.seen_at) = (applied_ms, now);
        }
    }

    pub(crate) fn corrections(&self) -> u64 {
        self.corrections
    }

    /// The time since the last large step.
    pub(crate) fn steady_for(&self, now: Instant) -> Duration {
        now - self.stepped_at
    }

    /// Cluster time by the monotonic clock.
    fn paced_ms(&self, now: Instant) -> u64 {
        self.applied_ms.saturating_add(ms(now - self.seen_at))
    }

    pub(crate) fn next(&mut self, wall_ms: u64, now: Instant) -> Stamp {
        let (before_ms, before) = std::mem::replace(&mut self.wall, (wall_ms, now));
        if wall_ms.abs_diff(before_ms.saturating_add(ms(now - before))) > TOLERANCE_MS {
            self.jumped_at = Some(now);
        }
        let paced = self.paced_ms(now);
        let is_ahead = wall_ms > paced.saturating_add(TOLERANCE_MS);
        if is_ahead && self.jumped_at.is_some_and(|at| now < at + self.hold) {
            Stamp::Now(paced)
        } else if is_ahead {
            Stamp::Step { wall: wall_ms, otherwise: paced }
        } else if wall_ms.saturating_add(TOLERANCE_MS) < self.applied_ms {
            // This host's clock is far behind cluster time, but time limits must still expire.
            Stamp::Now(paced)
        } else {
            Stamp::Now(wall_ms.max(self.applied_ms))
        }
    }
}

/// The latest time that the clocks of a majority of `voters` have reached. `clocks` are those of this replica and of the others
/// that answered.
pub(crate) fn confirmed_ms(mut clocks: Vec<u64>, voters: usize) -> Option<u64> {
    clocks.sort_unstable();
    clocks.iter().rev().nth(voters / 2).copied()
}

fn ms(time: Duration) -> u64 {
    u64::try_from(time.as_millis()).unwrap_or(u64::MAX)
}

/// Pause after a refused step.
pub(crate) const STEP_RETRY: Duration = Duration::from_secs(1);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_correction_sets_the_stamps_back_and_an_older_reading_does_not_undo_it() {
        let start = Instant::now();
        let mut stamper = Stamper::new(900_000, 100_000, start, HOLD);
        stamper.observe((100_000, 1), start);
        stamper.observe((900_000, 0), start);
        assert_eq!((stamper.next(100_100, start), stamper.corrections()), (Stamp::Now(100_100), 1));
    }

    const HOLD: Duration = Duration::from_secs(600);

    #[test]
    fn a_stamp_follows_the_wall_clock_and_never_goes_back() {
        let start = Instant::now();
        let mut stamper = Stamper::new(100_000, 100_000, start, HOLD);
        assert_eq!(stamper.next(101_000, start), Stamp::Now(101_000));
        assert_eq!(stamper.next(99_000, start), Stamp::Now(100_000));
    }

    #[test]
    fn a_clock_far_ahead_must_be_confirmed_and_one_far_behind_is_ignored() {
        let start = Instant::now();
        let mut stamper = Stamper::new(100_000, 898_000, start, HOLD);
        let later = start + Duration::from_secs(2);
        assert_eq!(stamper.next(900_000, later), Stamp::Step { wall: 900_000, otherwise: 102_000 });
        assert_eq!(stamper.next(0, later), Stamp::Now(102_000));
    }

    #[test]
    fn cluster_time_is_steady_since_its_last_large_step() {
        let (start, s) = (Instant::now(), Duration::from_secs);
        let mut stamper = Stamper::new(100_000, 100_000, start, HOLD);
        stamper.observe((164_000, 0), start + s(60));
        assert_eq!(stamper.steady_for(start + s(70)), s(70));
        stamper.observe((900_000, 0), start + s(80));
        assert_eq!(stamper.steady_for(start + s(90)), s(10));
    }

    #[test]
    fn a_clock_that_has_jumped_is_followed_only_if_it_stays_there() {
        let (start, day_ms) = (Instant::now(), 86_400_000);
        let mut stamper = Stamper::new(0, 0, start, HOLD);
        let mut after = |ms: u64| stamper.next(day_ms + ms, start + Duration::from_millis(ms));
        assert_eq!([1_000, 600_999].map(&mut after), [Stamp::Now(1_000), Stamp::Now(600_999)]);
        assert_eq!(after(601_000), Stamp::Step { wall: day_ms + 601_000, otherwise: 601_000 });
    }

    #[test]
    fn a_majority_counts_voters_and_not_answers() {
        assert_eq!(confirmed_ms(vec![1_000], 1), Some(1_000));
        assert_eq!(confirmed_ms(vec![1_000], 2), None);
        assert_eq!(confirmed_ms(vec![9_000, 1_000], 3), Some(1_000));
        assert_eq!(confirmed_ms(vec![1_000_000, 2_000, 3_000], 3), Some(3_000));
    }
}
