//! Cluster time: the leader stamps each batch with it.
//!
//! One wrong clock must not expire every time limit. Stamps follow the leader's wall clock. But from one stamp to the next, cluster time
//! may advance only as far as the leader's monotonic clock, plus a tolerance. A larger step needs a majority of replicas whose clocks
//! agree with it. Until then, cluster time advances with the monotonic clock. It never goes back.

use std::time::Duration;

use tokio::time::Instant;

/// A wall clock may differ this much without a comparison, ms.
pub(crate) const TOLERANCE_MS: u64 = 5_000;

/// The highest stamp that was applied, and when this process saw it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Stamper {
    applied_ms: u64,
    seen_at: Instant,
    /// The last large step of cluster time, or the start of this process.
    stepped_at: Instant,
}

/// The next stamp.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stamp {
    /// The stamp of the next batch.
    Now(u64),
    /// The wall clock is far ahead, so the other clocks must be compared: `wall` if they agree, else `otherwise`.
    Step {
        /// By this host's clock.
        wall: u64,
        /// By the monotonic clock.
        otherwise: u64,
    },
}

impl Stamper {
    pub(crate) fn new(applied_ms: u64, now: Instant) -> Self {
        Self { applied_ms, seen_at: now, stepped_at: now }
    }

    /// Cluster time in the state is now `applied_ms`.
    pub(crate) fn observe(&mut self, applied_ms: u64, now: Instant) {
        if applied_ms > self.paced_ms(now).saturating_add(TOLERANCE_MS) {
            self.stepped_at = now;
        }
        if applied_ms > self.applied_ms {
            (self.applied_ms, self.seen_at) = (applied_ms, now);
        }
    }

    /// The time since the last large step.
    pub(crate) fn steady_for(&self, now: Instant) -> Duration {
        now - self.stepped_at
    }

    /// Cluster time by the monotonic clock.
    fn paced_ms(&self, now: Instant) -> u64 {
        self.applied_ms.saturating_add(ms(now - self.seen_at))
    }

    pub(crate) fn next(&self, wall_ms: u64, now: Instant) -> Stamp {
        let paced = self.paced_ms(now);
        if wall_ms > paced.saturating_add(TOLERANCE_MS) {
            Stamp::Step { wall: wall_ms, otherwise: paced }
        } else if wall_ms.saturating_add(TOLERANCE_MS) < self.applied_ms {
            // This host's clock is far behind cluster time, but time limits must still expire.
            Stamp::Now(paced)
        } else {
            Stamp::Now(wall_ms.max(self.applied_ms))
        }
    }
}

/// Whether a majority of `voters` agrees with `wall_ms`. `clocks` are those of this replica and of the others that answered.
pub(crate) fn majority_agrees(wall_ms: u64, clocks: &[u64], voters: usize) -> bool {
    let agreeing = clocks.iter().filter(|clock| clock.abs_diff(wall_ms) <= TOLERANCE_MS).count();
    agreeing * 2 > voters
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
    fn a_stamp_follows_the_wall_clock_and_never_goes_back() {
        let start = Instant::now();
        let stamper = Stamper::new(100_000, start);
        assert_eq!(stamper.next(101_000, start), Stamp::Now(101_000));
        assert_eq!(stamper.next(99_000, start), Stamp::Now(100_000));
    }

    #[test]
    fn a_clock_far_ahead_must_be_confirmed_and_one_far_behind_is_ignored() {
        let start = Instant::now();
        let stamper = Stamper::new(100_000, start);
        let later = start + Duration::from_secs(2);
        assert_eq!(stamper.next(900_000, later), Stamp::Step { wall: 900_000, otherwise: 102_000 });
        assert_eq!(stamper.next(0, later), Stamp::Now(102_000));
    }

    #[test]
    fn cluster_time_is_steady_since_its_last_large_step() {
        let (start, s) = (Instant::now(), Duration::from_secs);
        let mut stamper = Stamper::new(100_000, start);
        stamper.observe(164_000, start + s(60));
        assert_eq!(stamper.steady_for(start + s(70)), s(70));
        stamper.observe(900_000, start + s(80));
        assert_eq!(stamper.steady_for(start + s(90)), s(10));
    }

    #[test]
    fn a_majority_counts_voters_and_not_answers() {
        assert!(majority_agrees(1_000, &[1_000], 1));
        assert!(!majority_agrees(1_000, &[1_000], 2));
        assert!(majority_agrees(1_000, &[1_000, 3_000], 3));
        assert!(!majority_agrees(1_000_000, &[1_000_000, 3_000, 3_000], 3));
    }
}
