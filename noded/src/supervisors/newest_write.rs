//! Writes of a file in the spool of which only the newest counts. While the spool hangs, one of them waits.

use std::sync::{Arc, Mutex, PoisonError};

use super::steps::SpoolWork;

/// The value that waits for the spool.
pub(crate) struct NewestWrite<T>(Arc<Mutex<Option<T>>>);

impl<T> Default for NewestWrite<T> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<T: Send + 'static> NewestWrite<T> {
    /// `value` makes the value to write from the one that still waits. `write` is dropped if another one waits, so all
    /// calls must pass the same function.
    pub(crate) fn put(
        &self,
        value: impl FnOnce(Option<T>) -> T,
        write: impl FnOnce(T) + Send + 'static,
        use_spool: impl FnOnce(SpoolWork),
    ) {
        let mut waiting = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let is_queued = waiting.is_some();
        *waiting = Some(value(waiting.take()));
        drop(waiting);
        if is_queued {
            return;
        }
        let waiting = self.0.clone();
        use_spool(Box::new(move || {
            let newest = waiting.lock().unwrap_or_else(PoisonError::into_inner).take();
            if let Some(newest) = newest {
                write(newest);
            }
        }));
    }
}
