//! Keeps writes out of the first moment of a flush.
//!
//! Before version 8.1, RocksDB chooses the families of an atomic flush first, and stops the writers later (its
//! HISTORY.md, #11148). A write in between can add a row to a family that was empty, and so was not chosen. The flushed
//! applied record then includes a row that is not flushed. The gate closes before the choice. It opens as soon as the
//! memtables are replaced, so writes do not wait for the disk.

use std::io;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// RocksDB does not announce that it has replaced the memtables, so a waiting writer asks at this interval.
const POLL_INTERVAL: Duration = Duration::from_micros(200);

/// Lets one writer pass at a time.
#[derive(Default)]
pub(super) struct FlushGate {
    is_closed: Mutex<bool>,
}

/// Opens the gate when it is dropped, if no writer has done that.
pub(super) struct ClosedGate<'a>(&'a FlushGate);

impl FlushGate {
    /// Waits for the present write, calls `prepare`, and closes the gate.
    pub(super) fn close(&self, prepare: impl FnOnce() -> io::Result<()>) -> io::Result<ClosedGate<'_>> {
        let mut is_closed = self.lock();
        prepare()?;
        *is_closed = true;
        Ok(ClosedGate(self))
    }

    /// Waits until the gate is open, or `has_begun` says that the flush has its memtables. Write while the result lives.
    pub(super) fn pass(&self, has_begun: impl Fn() -> io::Result<bool>) -> io::Result<MutexGuard<'_, bool>> {
        loop {
            let mut is_closed = self.lock();
            if !*is_closed || has_begun()? {
                *is_closed = false;
                return Ok(is_closed);
            }
            drop(is_closed);
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    fn lock(&self) -> MutexGuard<'_, bool> {
        self.is_closed.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for ClosedGate<'_> {
    fn drop(&mut self) {
        *self.0.lock() = false;
    }
}
