//! Counts the jobs that have stalled together, as they do when a file server hangs.
//!
//! Stalls are alike if they began at about the same time. So a job that is about to be overdue counts, whatever its own
//! time-out is, and jobs that have been stuck since yesterday do not protect one that hangs today.

/// Counting stops here, so that a decision costs little when all jobs of a large cluster stall.
const COUNTED_MAX: usize = 1_000;

/// A time in which a job has made no progress, or in which its GPUs had no load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stall {
    /// How long ago it began, ms.
    pub from_ago_ms: u64,
    /// How long ago it was measured, ms. Nothing is known about the time since.
    pub until_ago_ms: u64,
}

impl Stall {
    /// The time from `from_ago_ms` until now.
    pub fn since(from_ago_ms: u64) -> Self {
        Self { from_ago_ms, until_ago_ms: 0 }
    }

    /// The time that both have in common.
    #[must_use]
    pub fn and(self, other: Self) -> Self {
        Self {
            from_ago_ms: self.from_ago_ms.min(other.from_ago_ms),
            until_ago_ms: self.until_ago_ms.max(other.until_ago_ms),
        }
    }

    /// Its measured length.
    pub fn length_ms(self) -> u64 {
        self.from_ago_ms.saturating_sub(self.until_ago_ms)
    }
}

/// The present stalls of all watched jobs, sorted by their beginning.
pub struct Stalls(Vec<Stall>);

impl FromIterator<Stall> for Stalls {
    fn from_iter<I: IntoIterator<Item = Stall>>(stalls: I) -> Self {
        let mut stalls = Vec::from_iter(stalls);
        stalls.sort_by_key(|stall| stall.from_ago_ms);
        Self(stalls)
    }
}

impl Stalls {
    /// The number of stalls that began within half a time-out of this one, including itself. A stall that was measured
    /// for less than a quarter of the time-out is only the gap between two heartbeats.
    pub fn count_alike(&self, stall: Stall, timeout_ms: u64) -> usize {
        let latest_ms = stall.from_ago_ms.saturating_sub(timeout_ms / 2);
        let earliest_ms = stall.from_ago_ms.saturating_add(timeout_ms / 2);
        let first = self.0.partition_point(|other| other.from_ago_ms < latest_ms);
        let near = self.0[first..].iter().take_while(|other| other.from_ago_ms <= earliest_ms);
        near.filter(|other| other.length_ms() >= timeout_ms / 4).take(COUNTED_MAX).count()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stalls_that_are_not_overdue_yet_count_and_old_or_unmeasured_ones_do_not() {
        let own = Stall::since(600);
        let unmeasured = Stall { from_ago_ms: 590, until_ago_ms: 580 };
        let stalls: Stalls =
            [Stall::since(90_000), own, Stall::since(400), Stall::since(20), unmeasured].into_iter().collect();
        assert_eq!(stalls.count_alike(own, 600), 2);
    }
}
