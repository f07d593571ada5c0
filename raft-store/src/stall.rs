//! How long a disk write has been in progress, and how long recent ones took. The watchdog reads it.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use crate::peak::Peak;

/// Clones share the time.
#[derive(Clone, Default)]
pub(crate) struct Stall {
    since: Arc<Mutex<Option<Instant>>>,
    recent: Arc<Peak>,
    begun: Arc<Notify>,
}

/// The write is in progress until this is dropped.
pub(crate) struct WriteGuard(Stall);

impl Stall {
    pub(crate) fn begin(&self) -> WriteGuard {
        self.set(Some(Instant::now()));
        self.begun.notify_one();
        WriteGuard(self.clone())
    }

    /// Returns when a write has begun since the last call.
    pub(crate) async fn until_begun(&self) {
        self.begun.notified().await;
    }

    /// When the present write began.
    pub(crate) fn since(&self) -> Option<Instant> {
        *self.since.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The longest of the recent writes that have ended.
    pub(crate) fn slowest(&self) -> Duration {
        self.recent.get()
    }

    fn set(&self, since: Option<Instant>) {
        *self.since.lock().unwrap_or_else(PoisonError::into_inner) = since;
    }
}

impl Drop for WriteGuard {
    fn drop(&mut self) {
        self.0.recent.note(self.0.since().map(|since| since.elapsed()).unwrap_or_default());
        self.0.set(None);
    }
}
