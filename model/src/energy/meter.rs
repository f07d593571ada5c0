//! From two samples of one meter to the energy between them.

use muster_dialect::conf::ENERGY_PERIOD_S_MAX;
use muster_proto::durable::MeterState;

/// After a longer time without a sample, a counter may have wrapped more than once.
const GAP_MS: u64 = 2_000 * ENERGY_PERIOD_S_MAX;
/// Counters advance in steps, so a shorter time says little about the power.
const POWER_WINDOW_MS: u64 = 500;
/// A temperature has to move so far from the reported degree before another one is reported.
const DEAD_BAND_MILLIDEGREES: u32 = 1_000;

/// What a meter shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MeterValue {
    /// Energy since some time in the past.
    Counter {
        /// Its value.
        microjoules: u64,
        /// Where it wraps; 0: it only starts again when it is reset.
        range_uj: u64,
    },
    /// The power at this moment.
    Milliwatts(u64),
}

/// One meter at one moment. No two meters of a node measure the same part.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sample {
    /// It does not change within a boot.
    pub meter: String,
    /// For a GPU, its indexes among the node's devices: several with MIG. `None`: jobs share the meter by their CPUs.
    pub gpus: Option<Vec<u32>>,
    /// What it shows.
    pub value: MeterValue,
}

/// What a meter has counted since its previous sample.
pub(super) struct Interval {
    pub(super) microjoules: u64,
    pub(super) length_ms: u64,
    pub(super) is_estimate: bool,
}

/// Moves `state` on to a new sample.
pub(super) fn advance(state: &mut MeterState, value: MeterValue, now_ms: u64) -> Interval {
    let length_ms = now_ms.saturating_sub(state.read_ms);
    let expected_uj = state.milliwatts.saturating_mul(length_ms);
    let (microjoules, is_estimate) = match value {
        MeterValue::Milliwatts(milliwatts) => {
            (state.counter_uj, state.milliwatts) = (None, milliwatts);
            (expected_uj.midpoint(milliwatts.saturating_mul(length_ms)), true)
        }
        MeterValue::Counter { microjoules: now_uj, range_uj } => {
            let (mut used_uj, is_estimate) = match state.counter_uj.replace(now_uj) {
                None => (expected_uj, true),
                Some(before_uj) if before_uj <= now_uj => (now_uj - before_uj, false),
                Some(before_uj) => (range_uj.saturating_sub(before_uj).saturating_add(now_uj), range_uj == 0),
            };
            if length_ms > GAP_MS {
                used_uj = with_missed_wraps(used_uj, expected_uj, range_uj);
            }
            if length_ms >= POWER_WINDOW_MS {
                state.milliwatts = used_uj / length_ms;
            }
            (used_uj, is_estimate || length_ms > GAP_MS)
        }
    };
    state.read_ms = now_ms;
    Interval { microjoules, length_ms, is_estimate }
}

/// Adds the number of whole ranges that comes closest to the expected energy.
fn with_missed_wraps(used_uj: u64, expected_uj: u64, range_uj: u64) -> u64 {
    let wraps = expected_uj.saturating_sub(used_uj).saturating_add(range_uj / 2).checked_div(range_uj);
    used_uj.saturating_add(wraps.unwrap_or(0) * range_uj)
}

/// Rounds a temperature. One that wavers between two degrees keeps the degree that was `reported`.
pub fn whole_degrees(millidegrees: i32, reported: Option<i32>) -> i32 {
    let is_near = |degrees: &i32| millidegrees.abs_diff(degrees.saturating_mul(1_000)) < DEAD_BAND_MILLIDEGREES;
    reported.filter(is_near).unwrap_or(millidegrees.saturating_add(500).div_euclid(1_000))
}
