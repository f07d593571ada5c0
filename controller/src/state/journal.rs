//! Recent changes, in memory, so that a watch can resume after a log index, on this replica or on another.
//!
//! ```text
//! apply ─► events with their index ─► ChangeJournal (the most recent ones) ─► each watch reads on from its position
//! ```
//!
//! An entry only names what changed (a sluid or a node index); a watch then reads the current record. So it is harmless to report a
//! change twice, but not to miss one. An entry carries the index of the group of log entries that it was applied with. That index may
//! be later than its own but never earlier, so a watch that resumes after an index misses nothing.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard};

use muster_model::cluster::Event;
use muster_raft_store::{Events, IndexedNotification, Notification};
use tokio::sync::watch;

use super::local_replica::LocalReplica;

/// Changes that are kept: some minutes of a busy cluster.
const ENTRIES_MAX: usize = 262_144;

/// One change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Change {
    /// By sluid.
    Job(u64),
    /// By the job's sluid and Slurm's step number.
    Step(u64, u32),
    /// By index.
    Node(u32),
}

#[derive(Debug)]
struct Entry {
    index: u64,
    /// The entries before this one cover every change up to this index.
    before: u64,
    change: Change,
}

#[derive(Debug, Default)]
struct Log {
    entries: VecDeque<Entry>,
    /// Position of the first entry. Positions only count up.
    first: u64,
    /// All changes after this index are here.
    since: u64,
    /// All changes up to this index were added.
    until: u64,
}

/// See the module.
#[derive(Debug)]
pub(crate) struct ChangeJournal {
    log: Mutex<Log>,
    /// Counts the changes of `log`.
    changed: watch::Sender<u64>,
    closed: watch::Sender<bool>,
}

/// The changes that a watch reads at once.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Batch {
    /// In order. The same change may occur more than once.
    pub(crate) changes: Vec<Change>,
    /// The position after them.
    pub(crate) next: u64,
    /// They complete all changes up to this index.
    pub(crate) index: u64,
}

impl Default for ChangeJournal {
    fn default() -> Self {
        Self { log: Mutex::default(), changed: watch::Sender::new(0), closed: watch::Sender::new(false) }
    }
}

impl ChangeJournal {
    /// Adds the changes of `events` for as long as the replica runs.
    pub(crate) async fn keep(self: Arc<Self>, local: Arc<LocalReplica>, mut events: Events) {
        while let Some(IndexedNotification { index, notification }) = events.next_indexed().await {
            match notification {
                None => self.complete(index),
                Some(Notification::Missed) => self.restart(local.applied()),
                Some(Notification::Event(event)) => match event {
                    Event::JobChanged { sluid, .. } => self.add(index, Change::Job(sluid)),
                    Event::StepChanged { sluid, step, .. } => self.add(index, Change::Step(sluid, step)),
                    Event::NodeChanged { node } => self.add(index, Change::Node(node)),
                    _ => {}
                },
            }
        }
    }

    /// Starts again: changes up to `index` are unknown.
    pub(crate) fn restart(&self, index: u64) {
        let mut log = self.log();
        log.first += log.entries.len() as u64 + 1;
        log.entries.clear();
        log.since = index;
        log.until = index;
        drop(log);
        self.changed.send_modify(|count| *count += 1);
    }

    fn add(&self, index: u64, change: Change) {
        let mut log = self.log();
        if log.entries.len() >= ENTRIES_MAX
            && let Some(oldest) = log.entries.pop_front()
        {
            log.first += 1;
            log.since = log.since.max(oldest.index);
        }
        let before = log.until;
        log.entries.push_back(Entry { index, before, change });
        drop(log);
        self.changed.send_modify(|count| *count += 1);
    }

    fn complete(&self, index: u64) {
        let mut log = self.log();
        log.until = log.until.max(index);
        drop(log);
        self.changed.send_modify(|count| *count += 1);
    }

    /// The position of the first change after `index`. `None`: older changes were dropped, or this replica has not applied `index`.
    pub(crate) fn position_after(&self, index: u64) -> Option<u64> {
        let log = self.log();
        if index < log.since || index > log.until {
            return None;
        }
        let before = log.entries.partition_point(|entry| entry.index <= index);
        Some(log.first + before as u64)
    }

    /// The position after the last change, and the index up to which the journal is complete.
    pub(crate) fn end(&self) -> (u64, u64) {
        let log = self.log();
        (log.first + log.entries.len() as u64, log.until)
    }

    /// At most `max` changes from `position` on. `None`: they were dropped.
    pub(crate) fn read(&self, position: u64, max: usize) -> Option<Batch> {
        let log = self.log();
        let skip = usize::try_from(position.checked_sub(log.first)?).ok()?;
        let changes: Vec<Change> = log.entries.iter().skip(skip).take(max).map(|entry| entry.change).collect();
        let left = log.entries.get(skip + changes.len());
        let index = left.map_or(log.until, |entry| entry.before);
        Some(Batch { next: position + changes.len() as u64, changes, index })
    }

    /// Signals that there may be new changes.
    pub(crate) fn changes(&self) -> watch::Receiver<u64> {
        self.changed.subscribe()
    }

    /// Becomes true when this controller stops.
    pub(crate) fn closing(&self) -> watch::Receiver<bool> {
        self.closed.subscribe()
    }

    pub(crate) fn close(&self) {
        self.closed.send_replace(true);
    }

    fn log(&self) -> MutexGuard<'_, Log> {
        self.log.lock().expect("no holder of this lock panics")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn journal_of(groups: &[(u64, &[u64])]) -> ChangeJournal {
        let journal = ChangeJournal::default();
        journal.restart(10);
        for (index, uids) in groups {
            uids.iter().for_each(|sluid| journal.add(*index, Change::Job(*sluid)));
            journal.complete(*index);
        }
        journal
    }

    #[test]
    fn a_watch_that_resumes_after_an_index_gets_every_later_change() {
        let journal = journal_of(&[(12, &[1, 2]), (15, &[3])]);
        let all = journal.read(journal.position_after(10).unwrap(), 100).unwrap();
        assert_eq!((all.changes.len(), all.index), (3, 15));
        // 11 is in the group of 12, whose changes are reported again.
        assert_eq!(journal.position_after(11), journal.position_after(10));
        let later = journal.read(journal.position_after(12).unwrap(), 100).unwrap();
        assert_eq!(later.changes, [Change::Job(3)]);
        assert_eq!(journal.read(later.next, 100).unwrap(), Batch { changes: vec![], next: later.next, index: 15 });
        assert_eq!((journal.position_after(9), journal.position_after(16)), (None, None));
    }

    #[test]
    fn a_part_of_a_group_completes_only_what_came_before_it() {
        let journal = journal_of(&[(12, &[1, 2]), (15, &[3, 4])]);
        let part = journal.read(journal.position_after(10).unwrap(), 3).unwrap();
        assert_eq!((part.changes.len(), part.index), (3, 12));
        journal.add(20, Change::Node(1));
        let (place, until) = journal.end();
        assert_eq!(until, 15, "20 is not complete");
        assert_eq!(journal.read(place, 1).unwrap().index, 15);
    }

    #[test]
    fn dropped_changes_are_reported_as_missing() {
        let journal = journal_of(&[(12, &[1])]);
        let (place, _) = journal.end();
        journal.restart(30);
        assert_eq!(journal.read(place, 1), None);
        assert_eq!(journal.position_after(12), None);
        for sluid in 0..=ENTRIES_MAX as u64 {
            journal.add(31 + sluid, Change::Job(sluid));
        }
        assert_eq!(journal.position_after(30), None);
    }
}
