//! How the leader of many nodes spreads and gathers their work. A small cluster waits for nothing.

use std::time::Duration;

use tokio::time::{Instant, sleep};

/// Nodes that return to a new leader in one millisecond.
const RETURNS_IN_MS: usize = 5;
/// Time that a slow leader takes for one registration, ms.
const REGISTRATION_MS: u64 = 2;
/// Questions to the quorum are gathered for one millisecond for each so many nodes.
const GATHERED_IN_MS: usize = 250;
/// Longest time for which they are gathered.
const GATHER_MS_MAX: usize = 40;

/// See the module.
#[derive(Debug)]
pub(crate) struct Pace {
    began: Instant,
}

impl Default for Pace {
    fn default() -> Self {
        Self { began: Instant::now() }
    }
}

impl Pace {
    /// The time over which `nodes` spread their return, ms. Two heartbeats are at most a quarter of a lease.
    pub(crate) fn spread_ms(nodes: usize, heartbeat_ms: u32) -> u32 {
        u32::try_from(nodes / RETURNS_IN_MS).unwrap_or(u32::MAX).min(heartbeat_ms.saturating_mul(2))
    }

    /// How long a node may have to wait if all `nodes` come at once, ms. If it left earlier, it would lose its place.
    pub(crate) fn wait_ms(nodes: usize) -> u64 {
        nodes as u64 * REGISTRATION_MS
    }

    /// Waits until the others continue too, so that all share one question to the quorum and one log entry.
    pub(crate) async fn gather(&self, nodes: usize) {
        let period_ms = (nodes / GATHERED_IN_MS).min(GATHER_MS_MAX) as u64;
        if let Some(past_ms) = (self.began.elapsed().as_millis() as u64).checked_rem(period_ms) {
            sleep(Duration::from_millis(period_ms - past_ms)).await;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn many_nodes_continue_together_and_few_at_once() {
        let pace = Pace::default();
        let continues_at = async |after_ms, nodes| {
            sleep(Duration::from_millis(after_ms)).await;
            pace.gather(nodes).await;
            pace.began.elapsed().as_millis()
        };
        let times = tokio::join!(continues_at(3, 10_000), continues_at(31, 10_000), continues_at(5, 100));
        assert_eq!(times, (40, 40, 5));
        assert_eq!([4, 10_000, 100_000].map(|nodes| Pace::spread_ms(nodes, 5_000)), [0, 2_000, 10_000]);
    }
}
