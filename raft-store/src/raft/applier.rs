//! Applies entries: changes the state in memory, writes the rows together with the applied record, then sends the
//! outcomes. All of this blocks. Only one thread at a time uses it.

use std::io;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError};
use std::time::Duration;

use muster_model::cluster::{Changes, Event, Outcome};
use openraft::EntryPayload;
use openraft::storage::{ApplyResponder, EntryResponder};
use tokio::time::Instant;

use super::convert::{applied as applied_parts, position, stored_membership_record};
use super::snapshot::{ReceivedSnapshot, SnapshotData, SnapshotView};
use super::state_machine::snapshot_meta;
use super::{Entry, LogId, Outcomes, Snapshot, SnapshotMeta, StoredMembership, Types};
use crate::apply_progress::cannot_be_applied;
use crate::encoding::{AppliedRecord, Position};
use crate::errors::describe_old_input;
use crate::replicated_state::ReplicatedState;
use crate::store::failure;

/// Rows in one write. The last entry may add more.
const GROUP_ROWS_MAX: usize = 1_000;
/// After a panic the state may be incomplete, and nothing more is applied.
pub(super) const EARLIER_PANIC: &str = "an earlier batch failed while it was applied";

/// The state with its position in the log.
pub(super) struct Applier {
    state: Arc<ReplicatedState>,
    pub(super) at: Option<LogId>,
    pub(super) membership: StoredMembership,
    installed: Option<Position>,
}

/// Entries that are applied, but not yet stored.
#[derive(Default)]
struct Group {
    changes: Changes,
    answers: Vec<(Option<ApplyResponder<Types>>, Outcomes)>,
    end: Option<LogId>,
    /// How long it took to apply them.
    took: Duration,
    /// One of them has raised the feature level.
    raises_level: bool,
}

impl Applier {
    /// Continues after the record in the rows.
    pub(super) fn new(state: Arc<ReplicatedState>, record: Option<&AppliedRecord>) -> Result<Applier, String> {
        let parts = record.map(applied_parts).transpose()?;
        let (at, membership) = parts.map_or((None, StoredMembership::default()), |(at, members)| (Some(at), members));
        let installed = record.and_then(|record| record.installed);
        Ok(Applier { state, at, membership, installed })
    }

    /// Applies `entries`, which this replica's log holds durably, and sends the outcomes to the proposers.
    pub(super) fn apply(&mut self, entries: Vec<EntryResponder<Types>>) -> io::Result<()> {
        let mut group = Group::default();
        for (entry, responder) in entries {
            let started = Instant::now();
            let at = entry.log_id;
            let mut outcomes = self.apply_entry(entry, &mut group).map_err(failure)?;
            outcomes.took = started.elapsed();
            group.took += outcomes.took;
            group.answers.push((responder, outcomes));
            group.end = Some(at);
            if group.changes.rows.len() >= GROUP_ROWS_MAX {
                self.store(std::mem::take(&mut group))?;
            }
        }
        self.state.progress.end_group()?;
        self.store(group)
    }

    fn apply_entry(&mut self, entry: Entry, group: &mut Group) -> Result<Outcomes, String> {
        let mut outcomes = Outcomes::default();
        // Readers wait for the lock below, so the batch is decoded before it is taken, and dropped after it is
        // released.
        let batch = match &entry.payload {
            EntryPayload::Normal(command) => Some(command.take_batch()?),
            EntryPayload::Blank | EntryPayload::Membership(_) => None,
        };
        let mut cluster = self.state.cluster.write().map_err(|_| EARLIER_PANIC)?;
        if let (Some(batch), EntryPayload::Normal(command)) = (&batch, &entry.payload) {
            let index = entry.log_id.index;
            if let Some(level) = cluster.level_below_minimum(batch) {
                return Err(format!("{TOO_OLD}{}", describe_old_input(&format!("entry {index} of the log"), level)));
            }
            let level_before = cluster.meta().feature_level;
            self.state.progress.begin(index, command).map_err(|error| error.to_string())?;
            // A release build ends at a panic. The daemon's panic hook then logs the same text.
            let applied = catch_unwind(AssertUnwindSafe(|| {
                (self.state.before_apply)(batch);
                cluster.apply(index, batch, &mut group.changes)
            }));
            outcomes.each = applied.map_err(|_| format!("{POISON}{}", cannot_be_applied(index, command)))?;
            self.state.progress.end();
            refuse_halt(&outcomes)?;
            group.raises_level |= level_before != 0 && cluster.meta().feature_level > level_before;
        }
        if let EntryPayload::Membership(members) = entry.payload {
            self.membership = StoredMembership::new(Some(entry.log_id), members);
            group.changes.events.push(Event::ReplicasChanged);
        }
        self.state.index.store(entry.log_id.index, Ordering::SeqCst);
        self.state.digests.note(entry.log_id.index, cluster.digest());
        self.at = Some(entry.log_id);
        Ok(outcomes)
    }

    fn record(&self, at: &LogId) -> AppliedRecord {
        AppliedRecord {
            at: position(at),
            membership: stored_membership_record(&self.membership),
            installed: self.installed,
        }
    }

    fn store(&self, group: Group) -> io::Result<()> {
        let Group { changes, answers, end, took, raises_level } = group;
        let Some(end) = end else { return Ok(()) };
        // The watchdog measures only the write. A command that takes long to apply does so on every replica, so another
        // leader would not help.
        let writing = self.state.stall.begin();
        let started = Instant::now();
        self.state.rows.get().write(&changes.rows, &self.record(&end))?;
        self.state.times.add(took + started.elapsed());
        drop(writing);
        // The next release cannot apply the entries before the raise, so a kill must not leave them only in the log.
        if raises_level {
            self.state.rows.flush()?;
        }
        self.state.publish(position(&end), changes.events);
        for (responder, outcomes) in answers {
            if let Some(responder) = responder {
                responder.send(outcomes);
            }
        }
        Ok(())
    }

    /// A view of the state as it is applied now. Later entries do not change it.
    pub(super) fn snapshot(&self) -> io::Result<Option<Snapshot>> {
        let rows = self.state.rows.get().view()?;
        let Some(applied) = rows.applied()? else { return Ok(None) };
        let cluster = self.state.cluster.read().unwrap_or_else(PoisonError::into_inner);
        let digest = cluster.digest();
        let meta = snapshot_meta(&applied).map_err(failure)?;
        let view = SnapshotView { rows, applied, digest };
        Ok(Some(Snapshot { meta, snapshot: SnapshotData::View(view) }))
    }

    /// Replaces the state and the rows by those of a snapshot.
    pub(super) fn install(&mut self, meta: &SnapshotMeta, snapshot: ReceivedSnapshot) -> Result<(), String> {
        let (at, membership) = applied_parts(&snapshot.applied)?;
        if meta.last_log_id != Some(at) {
            return Err("the snapshot is not the one that was announced".into());
        }
        let state = &self.state;
        let replaced = state.store.switch_rows(snapshot.rows.clone()).map_err(|error| error.to_string())?;
        let before = {
            let mut cluster = state.cluster.write().map_err(|_| EARLIER_PANIC)?;
            state.rows.replace(snapshot.rows);
            let before = std::mem::replace(&mut *cluster, snapshot.cluster);
            state.digests.clear();
            state.digests.note(at.index, cluster.digest());
            state.index.store(at.index, Ordering::SeqCst);
            before
        };
        // Dropping a large state takes time, so it happens after the lock is released. The old rows must close
        // after `rows.replace`: a thread that gets an error from them then repeats its call on the new rows.
        drop((before, replaced));
        state.publish(position(&at), Vec::new());
        state.notifications.send_missed(at.index);
        (self.at, self.membership, self.installed) = (Some(at), membership, snapshot.applied.installed);
        Ok(())
    }
}

/// Begins the error of an entry that needs a newer program.
pub(crate) const BEYOND: &str = "an entry is beyond this program: ";

/// Begins the error of an entry that needs an older program.
pub(crate) const TOO_OLD: &str = "an entry is too old for this program: ";

/// Begins the error of an entry that makes the program panic.
pub(crate) const POISON: &str = "applying panicked: ";

/// Fails if this version does not support a command of the batch. The batch is then not stored, and a newer version can
/// apply it later.
fn refuse_halt(outcomes: &Outcomes) -> Result<(), String> {
    match outcomes.each.iter().find_map(|outcome| if let Outcome::Halt(why) = outcome { Some(why) } else { None }) {
        Some(why) => Err(format!("{BEYOND}{why}")),
        None => Ok(()),
    }
}
