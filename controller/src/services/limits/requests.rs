//! How many requests may be in progress at once.

use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use muster_channel::{Holder, Share, Shares};
use muster_dialect::conf::Config;
use tokio::sync::{Semaphore, SemaphorePermit};
use tokio::time::Instant;

use super::answers::AnswerMemory;
use super::budget::{BudgetCheck, Budgets};
use super::rate_limits::RateLimits;

/// Requests in progress that change something, without long polls.
const CHANGES_AT_ONCE_MAX: usize = 2_048;
/// Requests in progress that only read. They never take the places of changes.
const READS_AT_ONCE_MAX: usize = 2_048;
/// A larger request takes one place for each of these units that it begins: once decoded, it needs about thirty times its size.
const PLACE_BYTES: usize = 16 * 1024;
/// Long polls. Each costs little, and a user may have a thousand steps.
const WAITS_MAX: usize = 16_384;
/// Open watch streams.
const WATCHES_MAX: usize = 4_096;
/// Jobs whose nodes are being asked for measures.
const MEASUREMENTS_MAX: usize = 16;
/// The keys of the jobs that the REST API lists from the history, bytes. One user can sort a million.
const KEYS_BYTES_MAX: usize = 512 << 20;
/// Credentials of read requests that are checked at once. munged has two threads, and changes should not wait for reads.
const READ_CREDENTIALS_AT_ONCE_MAX: usize = 2;

/// See the module.
#[derive(Debug)]
pub(crate) struct Limits {
    pub(crate) answers: AnswerMemory,
    changes: Shares,
    reads: Shares,
    waits: Shares,
    watches: Shares,
    measurements: Shares,
    keys: Shares,
    budgets: Mutex<Budgets>,
    /// Read requests whose credential is being checked.
    read_credentials: Semaphore,
}

impl Limits {
    pub(crate) fn new(config: &Config) -> Self {
        let with_reserve = |places: usize| Shares::new(places, places / 8);
        Self {
            answers: AnswerMemory::default(),
            changes: with_reserve(CHANGES_AT_ONCE_MAX),
            reads: with_reserve(READS_AT_ONCE_MAX),
            waits: with_reserve(WAITS_MAX),
            watches: with_reserve(WATCHES_MAX),
            measurements: with_reserve(MEASUREMENTS_MAX),
            keys: with_reserve(KEYS_BYTES_MAX),
            budgets: Mutex::new(Budgets::new(RateLimits::of(config))),
            read_credentials: Semaphore::new(READ_CREDENTIALS_AT_ONCE_MAX),
        }
    }

    /// Applies the rate limits of a new configuration.
    pub(crate) fn apply_config(&self, config: &Config) {
        self.budgets().apply_config(RateLimits::of(config));
    }

    /// A place for a request of so many bytes. `None`: this holder has no place left.
    pub(crate) fn enter(&self, holder: Holder, reads: bool, bytes: usize) -> Option<Share> {
        let places = 1 + bytes / PLACE_BYTES;
        if reads { self.reads.take(holder, places) } else { self.changes.take(holder, places) }
    }

    /// A place for a long poll.
    pub(crate) fn wait(&self, holder: Holder) -> Option<Share> {
        self.waits.take(holder, 1)
    }

    /// A place for a watch.
    pub(crate) fn watch(&self, holder: Holder) -> Option<Share> {
        self.watches.take(holder, 1)
    }

    /// A place to ask the nodes of a job for measures.
    pub(crate) fn measure(&self, holder: Holder) -> Option<Share> {
        self.measurements.take(holder, 1)
    }

    /// Memory for the keys of a list of past jobs.
    pub(crate) fn keep_keys(&self, holder: Holder, bytes: usize) -> Option<Share> {
        self.keys.take(holder, bytes)
    }

    /// Charges one request to the budget of `uid`.
    pub(crate) fn spend(&self, uid: u32, now: Instant) -> BudgetCheck {
        self.budgets().spend(uid, now)
    }

    /// Charges for further requests that one request stands for.
    pub(crate) fn charge_requests(&self, uid: u32, requests: usize, now: Instant) {
        self.budgets().charge(uid, requests, now);
    }

    /// Charges the rows of an answer. Returns how long `uid` is then in debt.
    pub(crate) fn charge_rows(&self, uid: u32, rows: usize, now: Instant) -> Duration {
        self.budgets().charge_rows(uid, rows, now)
    }

    /// Waits until the credential of a read request may be checked. [`Limits::enter`] bounds how many wait.
    pub(crate) async fn check_reader(&self) -> Option<SemaphorePermit<'_>> {
        // It is never closed.
        self.read_credentials.acquire().await.ok()
    }

    pub(crate) fn watches(&self) -> usize {
        self.watches.in_use()
    }

    pub(crate) fn calls_in_progress(&self) -> usize {
        self.changes.in_use() + self.reads.in_use()
    }

    fn budgets(&self) -> std::sync::MutexGuard<'_, Budgets> {
        // The mutex protects counts only, which are valid even after a panic.
        self.budgets.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
