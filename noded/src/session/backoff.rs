//! Spreads the tries of many nodes when the controllers are overloaded (docs/adr/0047).
//!
//! A try that times out has cost the controllers TLS handshakes, also for the relays that the node has tried. If thousands of nodes
//! repeated such tries at once, all of them would time out again, and no node would ever get a session.

use std::time::Duration;

use muster_dialect::conf::HEARTBEAT_MS_MAX;

/// A controller that is merely down refuses a connection sooner than this.
const SLOW_FAILURE: Duration = Duration::from_secs(1);
/// The spread doubles up to so many times the wait that the controllers have asked for.
const ASKED_WAITS_MAX: u32 = 4;
/// A fifth of the default `SlurmdTimeout`. The leader calls the nodes that have jobs, which ends their pause.
const SPREAD_MAX: Duration = Duration::from_secs(60);
/// The longest spread, in heartbeat intervals, if a short `SlurmdTimeout` or lease has shortened them.
const HEARTBEATS_MAX: u32 = 2;

/// See the module.
#[derive(Default)]
pub(super) struct Backoff {
    spread: Duration,
}

impl Backoff {
    /// Returns the time within which the node tries again, after a try that has failed and took `took`.
    ///
    /// `asked_wait`: how long the leader needs for all nodes. In a small cluster it is nearly zero, and so is the result.
    pub(super) fn after_failure(&mut self, took: Duration, asked_wait: Duration, heartbeat: Duration) -> Duration {
        if took < SLOW_FAILURE {
            return Duration::ZERO;
        }
        let is_shortened = heartbeat < Duration::from_millis(HEARTBEAT_MS_MAX.into());
        let longest = if is_shortened { heartbeat * HEARTBEATS_MAX } else { SPREAD_MAX };
        self.spread = (self.spread * 2).clamp(asked_wait, asked_wait * ASKED_WAITS_MAX).min(longest);
        self.spread
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn spreads_ms(took_ms: u64, asked_wait_ms: u64) -> [u128; 4] {
        let mut backoff = Backoff::default();
        let (took, asked_wait) = (Duration::from_millis(took_ms), Duration::from_millis(asked_wait_ms));
        [(); 4].map(|()| backoff.after_failure(took, asked_wait, Duration::from_secs(5)).as_millis())
    }

    #[test]
    fn many_nodes_spread_their_tries_further_after_each_time_out() {
        assert_eq!(spreads_ms(2_000, 2_000), [2_000, 4_000, 8_000, 8_000]);
        assert_eq!(spreads_ms(2_000, 20_000), [20_000, 40_000, 60_000, 60_000]);
    }

    #[test]
    fn a_short_slurmd_timeout_shortens_the_pause() {
        let [took, asked_wait, heartbeat] = [2, 20, 1].map(Duration::from_secs);
        assert_eq!(Backoff::default().after_failure(took, asked_wait, heartbeat), Duration::from_secs(2));
    }

    #[test]
    fn a_dead_controller_and_a_small_cluster_cause_no_long_pause() {
        assert_eq!(spreads_ms(1, 20_000), [0; 4]);
        assert_eq!(spreads_ms(2_000, 8), [8, 16, 32, 32]);
    }
}
