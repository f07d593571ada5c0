//! The rows in force. The log is purged only up to an entry that these rows hold durably.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError, RwLock};
use std::time::Duration;

use tokio::time::Instant;

use crate::encoding::AppliedRecord;
use crate::store::{RowFiles, failure};

/// Clones share the rows.
#[derive(Clone)]
pub(crate) struct CurrentRows {
    rows: Arc<RwLock<Arc<dyn RowFiles>>>,
    /// One more than the applied index that was read back after a flush.
    durable: Arc<AtomicU64>,
    flushed: Arc<Mutex<Option<Instant>>>,
}

impl CurrentRows {
    pub(crate) fn new(rows: Arc<dyn RowFiles>) -> CurrentRows {
        CurrentRows { rows: Arc::new(RwLock::new(rows)), durable: Arc::default(), flushed: Arc::default() }
    }

    /// Rows that allow every purge.
    #[cfg(test)]
    pub(crate) fn unguarded(rows: Arc<dyn RowFiles>) -> CurrentRows {
        let current = CurrentRows::new(rows);
        current.durable.store(u64::MAX, Ordering::SeqCst);
        current
    }

    pub(crate) fn get(&self) -> Arc<dyn RowFiles> {
        self.rows.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Runs `work` on the rows in force. If it fails because a snapshot replaced them, it runs again on the new ones.
    pub(crate) fn with<T>(&self, work: impl Fn(&dyn RowFiles) -> io::Result<T>) -> io::Result<T> {
        loop {
            let rows = self.get();
            match work(&*rows) {
                // This cannot loop for ever: each round needs another new snapshot.
                Err(_) if self.get().place() != rows.place() => {}
                result => return result,
            }
        }
    }

    /// Puts the rows of a snapshot in force.
    pub(crate) fn replace(&self, rows: Arc<dyn RowFiles>) {
        *self.rows.write().unwrap_or_else(PoisonError::into_inner) = rows;
    }

    /// Flushes the rows. Returns the applied record that would be left after a power failure.
    pub(crate) fn flush(&self) -> io::Result<Option<AppliedRecord>> {
        let applied = self.with(|rows| rows.persist())?;
        self.durable.fetch_max(applied.as_ref().map_or(0, |applied| applied.at.index + 1), Ordering::SeqCst);
        *self.flushed.lock().unwrap_or_else(PoisonError::into_inner) = Some(Instant::now());
        Ok(applied)
    }

    /// How long ago this process last flushed the rows.
    pub(crate) fn flushed_ago(&self) -> Option<Duration> {
        self.flushed.lock().unwrap_or_else(PoisonError::into_inner).map(|at| at.elapsed())
    }

    /// Fails unless the rows hold entry `index` durably. Flushes them if necessary.
    pub(crate) fn check_purge(&self, index: u64) -> io::Result<()> {
        if self.durable.load(Ordering::SeqCst) > index {
            return Ok(());
        }
        match self.flush()? {
            Some(applied) if applied.at.index >= index => Ok(()),
            _ => Err(failure(format!("the log cannot be purged up to {index}: the rows do not hold it durably"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::{self, StoreKind};

    #[test]
    fn the_rows_answer_at_each_moment_of_a_switch() {
        let directory = tempfile::tempdir().unwrap();
        let store = store::open(&StoreKind::Disk(directory.path().join("store"))).unwrap();
        let (old, fresh) = (store.rows(), store.fresh_rows().unwrap());
        let current = CurrentRows::new(old.clone());
        let replaced = Mutex::new(Some(store.switch_rows(fresh.clone()).unwrap()));
        assert_eq!(current.with(|rows| rows.background_errors()).unwrap(), 0, "before the new rows are handed over");

        let overtaken = current.with(|rows| {
            current.replace(fresh.clone());
            replaced.lock().unwrap().take();
            rows.background_errors().map(|_| rows.place())
        });
        assert_eq!(overtaken.unwrap(), fresh.place());
        assert!(old.background_errors().is_err());
    }
}
