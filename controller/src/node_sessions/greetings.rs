//! The nodes that wait to be registered. After an election there may be many thousands.
//!
//! A limited number is served at a time, in the order of arrival. The others cost nothing while they wait.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

/// Nodes whose credentials are checked or whose registrations are committed at a time: those of two log entries.
const SERVED_AT_ONCE_MAX: usize = 256;

/// See the module.
#[derive(Debug)]
pub(crate) struct Greetings {
    places: Semaphore,
    /// The last time at which a node had to wait.
    crowded: Mutex<Option<Instant>>,
}

impl Default for Greetings {
    fn default() -> Self {
        Self { places: Semaphore::new(SERVED_AT_ONCE_MAX), crowded: Mutex::default() }
    }
}

impl Greetings {
    /// Waits for a place. `None`: the sender has `left` before its turn.
    pub(crate) async fn admit(&self, left: impl Future) -> Option<SemaphorePermit<'_>> {
        if let Ok(place) = self.places.try_acquire() {
            return Some(place);
        }
        *self.crowded() = Some(Instant::now());
        let place = tokio::select! {
            biased;
            _ = left => None,
            place = self.places.acquire() => place.ok(),
        };
        *self.crowded() = Some(Instant::now());
        place
    }

    /// The time since a node last had to wait.
    pub(crate) fn calm_for(&self) -> Duration {
        self.crowded().map_or(Duration::MAX, |at| at.elapsed())
    }

    fn crowded(&self) -> MutexGuard<'_, Option<Instant>> {
        self.crowded.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use std::future::pending;

    use futures::future::join_all;
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_node_that_has_left_takes_no_place_and_the_crowd_is_remembered() {
        let (greetings, second) = (Greetings::default(), Duration::from_secs(1));
        let mut served = join_all((0..SERVED_AT_ONCE_MAX).map(|_| greetings.admit(pending::<()>()))).await;
        assert_eq!(greetings.calm_for(), Duration::MAX);
        assert!(greetings.admit(sleep(second)).await.is_none());
        let (next, ()) = tokio::join!(greetings.admit(pending::<()>()), async { drop(served.pop()) });
        assert!(next.is_some());
        sleep(second).await;
        assert_eq!(greetings.calm_for(), second);
    }
}
