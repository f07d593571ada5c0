//! The copies of the state that this leader sends, and the log entries that their receivers need afterwards.
//!
//! A receiver first gets the rows as of one entry. Then it *catches up*: it gets the entries after that one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tokio::sync::{Notify, watch};
use tokio::time::Instant;

use crate::repeats::Repeats;
use crate::status::CopyProgress;

/// By the replica id of the receiver.
#[derive(Default)]
pub(crate) struct Copies {
    /// A copy ends when its sender is dropped, which openraft may do at any time.
    running: Mutex<BTreeMap<u64, Weak<RunningCopy>>>,
    catch_ups: Mutex<BTreeMap<u64, CatchUp>>,
    /// The entries up to this one have no room on the disk. A follower that still lacks one of them gets a copy.
    no_room_up_to: AtomicU64,
    /// The failures of copies that this replica has sent or received.
    pub(crate) failures: Repeats,
}

/// One try, and the pause after its failure.
pub(super) struct RunningCopy {
    /// The last entry in its rows.
    index: u64,
    pub(super) progress: watch::Sender<CopyProgress>,
    /// The entries after `index` are not kept any longer.
    pub(super) abandoned: Notify,
}

struct CatchUp {
    /// The last entry that the receiver has, and since when.
    index: u64,
    since: Instant,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Copies {
    /// `index`: the last entry in the rows that are sent.
    pub(super) fn begin(&self, replica: u64, index: u64) -> Arc<RunningCopy> {
        let copy = Arc::new(RunningCopy { index, progress: watch::Sender::default(), abandoned: Notify::new() });
        lock(&self.running).insert(replica, Arc::downgrade(&copy));
        lock(&self.catch_ups).remove(&replica);
        copy
    }

    /// The receiver has installed the copy.
    pub(super) fn begin_catch_up(&self, replica: u64, copy: &RunningCopy) {
        lock(&self.catch_ups).insert(replica, CatchUp { index: copy.index, since: Instant::now() });
    }

    pub(crate) fn progress(&self, replica: u64) -> Option<CopyProgress> {
        let copy = lock(&self.running).get(&replica)?.upgrade()?;
        Some(copy.progress.borrow().clone())
    }

    /// Notes the last entry that each receiver has. Its catch-up ends at the entry `goal`, after `silence_max` without
    /// progress, or when `matched` is `None` because this replica does not send it entries any more.
    pub(crate) fn follow_catch_ups(&self, matched: impl Fn(u64) -> Option<u64>, goal: u64, silence_max: Duration) {
        lock(&self.catch_ups).retain(|replica, catch_up| {
            let Some(index) = matched(*replica) else { return false };
            if index > catch_up.index {
                (catch_up.index, catch_up.since) = (index, Instant::now());
            }
            catch_up.index < goal && catch_up.since.elapsed() < silence_max
        });
    }

    /// The indexes after which a receiver needs all entries.
    pub(crate) fn needed_after(&self) -> BTreeSet<u64> {
        let mut indexes: BTreeSet<u64> = self.sending().iter().map(|copy| copy.index).collect();
        indexes.extend(lock(&self.catch_ups).values().map(|it| it.index));
        indexes
    }

    /// Gives up the copies and catch-ups that need the entry `index`.
    pub(crate) fn abandon(&self, index: u64) {
        for copy in self.sending().iter().filter(|copy| copy.index < index) {
            copy.abandoned.notify_one();
        }
        lock(&self.catch_ups).retain(|_, catch_up| catch_up.index >= index);
    }

    /// Ends the appends to all followers that lack an entry up to `index`, because they delay its purge.
    pub(crate) fn note_no_room(&self, index: u64) {
        self.no_room_up_to.fetch_max(index, Ordering::Relaxed);
    }

    /// Whether a follower whose last entry is `index` needs entries that have no room.
    pub(super) fn is_too_far_behind(&self, index: u64) -> bool {
        index < self.no_room_up_to.load(Ordering::Relaxed)
    }

    fn sending(&self) -> Vec<Arc<RunningCopy>> {
        let running = lock(&self.running);
        running.values().filter_map(Weak::upgrade).filter(|copy| copy.progress.borrow().failure.is_none()).collect()
    }
}
