//! The nodes that this controller has sent to the leader. If one of them stays silent there, it runs and lacks that link.
//!
//! A follower does not authenticate a node, so this serves only to advise the operator.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// A node without a leader calls each controller again within this time.
const RECENT: Duration = Duration::from_secs(20);
/// Nodes that are remembered. It keeps the health reports small.
const NODES_MAX: usize = 256;

/// The time of the last redirect, by node index.
#[derive(Debug, Default)]
pub(crate) struct Redirects(Mutex<BTreeMap<u32, Instant>>);

impl Redirects {
    pub(crate) fn add(&self, node: u32) {
        let mut times = self.times();
        if times.len() < NODES_MAX || times.contains_key(&node) {
            times.insert(node, Instant::now());
        }
    }

    /// How long ago each node was redirected. Forgets those that are not recent.
    pub(crate) fn recent_ms(&self) -> BTreeMap<u32, u64> {
        let mut times = self.times();
        times.retain(|_, at| at.elapsed() < RECENT);
        times.iter().map(|(node, at)| (*node, at.elapsed().as_millis() as u64)).collect()
    }

    fn times(&self) -> MutexGuard<'_, BTreeMap<u32, Instant>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
