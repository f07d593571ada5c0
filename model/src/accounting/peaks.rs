//! `INCR_ONLY`: the highest fair share that an association had since any point in time.
//!
//! A job finds its value by the time of its submission, so no job is written when fair share changes
//! (docs/internals/policy.md#limits-and-priorities).

use muster_proto::durable::SharePeak;

/// Peaks of one association. If there are more, the two closest ones become one, with the higher factor.
const PEAKS_MAX: usize = 16;

/// By time. Each factor is lower than the one before.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Peaks(pub(super) Vec<SharePeak>);

impl Peaks {
    /// The association has this factor from now on.
    pub(crate) fn note(&mut self, now_ms: u64, factor: u64) {
        let peaks = &mut self.0;
        let higher = peaks.partition_point(|peak| peak.factor > factor);
        let since_ms = peaks.get(higher).map_or(now_ms, |peak| peak.since_ms);
        peaks.truncate(higher);
        peaks.push(SharePeak { since_ms, factor });
        let closest = (1..higher).min_by_key(|at| peaks[at - 1].factor - peaks[*at].factor);
        if let Some(at) = closest.filter(|_| peaks.len() > PEAKS_MAX) {
            peaks.remove(at);
        }
    }

    /// The highest factor since then, in units of 2⁻³².
    pub(crate) fn since(&self, since_ms: u64) -> u64 {
        let after = self.0.partition_point(|peak| peak.since_ms <= since_ms);
        self.0.get(after.saturating_sub(1)).map_or(0, |peak| peak.factor)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn each_time_has_the_highest_factor_since(factors in prop::collection::vec(0..50_u64, 1..=PEAKS_MAX)) {
            let mut peaks = Peaks::default();
            (0..).zip(&factors).for_each(|(at, factor)| peaks.note(at * 10, *factor));
            for at in 0..factors.len() {
                prop_assert_eq!(Some(&peaks.since(at as u64 * 10 + 5)), factors[at..].iter().max());
            }
        }
    }

    #[test]
    fn a_long_decline_is_bounded_and_lowers_no_job() {
        let mut peaks = Peaks::default();
        (0..100).for_each(|at| peaks.note(at, 100 - at));
        assert_eq!((peaks.0.len(), peaks.since(99)), (PEAKS_MAX, 1));
        assert!((0..100).all(|at| peaks.since(at) >= 100 - at));
    }
}
