//! Keeps a failure that repeats from filling the log.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

const LOG_AGAIN: Duration = Duration::from_secs(60);

/// The reasons that were logged within the last minute, by the replica that they are about.
#[derive(Default)]
pub(crate) struct Repeats(Mutex<BTreeMap<(u64, String), Instant>>);

impl Repeats {
    /// True once a minute for each reason. Reasons that differ only in their numbers are the same.
    pub(crate) fn is_due(&self, replica: u64, why: &str) -> bool {
        let mut logged = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        logged.retain(|_, at| at.elapsed() < LOG_AGAIN);
        let key = (replica, why.replace(|it: char| it.is_ascii_digit(), ""));
        if logged.contains_key(&key) {
            return false;
        }
        logged.insert(key, Instant::now());
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_reason_of_each_replica_is_due_once_a_minute() {
        let repeats = Repeats::default();
        assert!(repeats.is_due(2, "10 MiB are free"));
        tokio::time::advance(LOG_AGAIN / 2).await;
        assert!(!repeats.is_due(2, "9 MiB are free"));
        assert!(repeats.is_due(2, "the connection broke") && repeats.is_due(3, "9 MiB are free"));
        tokio::time::advance(LOG_AGAIN / 2).await;
        assert!(repeats.is_due(2, "9 MiB are free") && !repeats.is_due(2, "the connection broke"));
    }
}
