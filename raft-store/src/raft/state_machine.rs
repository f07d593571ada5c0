//! openraft's state machine: it passes committed entries in groups to the [`Applier`] on the apply thread.

use std::io;
use std::sync::{Arc, Mutex, PoisonError};

use futures::stream::{Stream, StreamExt};
use openraft::OptionalSend;
use openraft::storage::{EntryResponder, RaftSnapshotBuilder, RaftStateMachine};
use tokio::sync::watch;

use super::applier::{Applier, EARLIER_PANIC};
use super::convert::{applied as applied_parts, log_id};
use super::read_ahead::restore_command;
use super::snapshot::{ReceivedSnapshot, SnapshotData};
use super::{Log, LogId, Snapshot, SnapshotMeta, StoredMembership, Types};
use crate::background::run_in_background;
use crate::encoding::{AppliedRecord, Position};
use crate::fault::Fault;
use crate::replicated_state::ReplicatedState;
use crate::store::{CLOSED, failure};

/// Entries that are applied together. Their rows share a write.
const GROUP_ENTRIES_MAX: usize = 128;

/// The state machine that openraft drives. It works on its own thread, so that a slow command or a hanging disk does
/// not cause an election.
pub(crate) struct StateMachine {
    state: Arc<ReplicatedState>,
    applier: Arc<Mutex<Applier>>,
    log: Arc<Log>,
    durable: watch::Receiver<Option<Position>>,
}

impl StateMachine {
    /// Continues after `record`, which was read from the rows. `durable`: the last durable entry of this replica's log.
    pub(crate) fn new(
        state: Arc<ReplicatedState>,
        log: Arc<Log>,
        durable: watch::Receiver<Option<Position>>,
        record: Option<&AppliedRecord>,
    ) -> Result<StateMachine, String> {
        let applier = Arc::new(Mutex::new(Applier::new(state.clone(), record)?));
        Ok(StateMachine { state, applier, log, durable })
    }

    /// Waits until this replica's own log holds the entry durably. A quorum of the others may have committed it
    /// earlier.
    async fn wait_durable(&mut self, index: u64) -> io::Result<()> {
        let reached = self.durable.wait_for(|durable| durable.is_some_and(|durable| durable.index >= index)).await;
        reached.map(drop).map_err(|_| failure("the log is closed"))
    }

    /// Runs `work` on the apply thread. An error ends the process, and names `what` failed.
    async fn run<T: Send + 'static>(
        &self,
        what: &str,
        work: impl FnOnce(&mut Applier) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let applier = self.applier.clone();
        let done = self.state.thread.run(move || {
            let mut applier = applier.lock().map_err(|_| failure(EARLIER_PANIC))?;
            work(&mut applier)
        });
        report_error(&self.state.fault, what, done.await)
    }

    async fn apply_all<S>(&mut self, entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin,
    {
        let mut groups = entries.ready_chunks(GROUP_ENTRIES_MAX);
        while let Some(group) = groups.next().await {
            let mut group: Vec<EntryResponder<Types>> = group.into_iter().collect::<io::Result<_>>()?;
            if let Some((last, _)) = group.last() {
                self.wait_durable(last.log_id.index).await?;
            }
            for (entry, _) in &mut group {
                restore_command(&self.log, entry)?;
            }
            self.run("apply", move |applier| applier.apply(group)).await?;
            // In the simulation this is the only thread: the other tasks run now.
            tokio::task::yield_now().await;
        }
        Ok(())
    }
}

/// Sets the fault if `result` is an error. A closed store is not a fault, because this replica is stopping.
fn report_error<T>(fault: &Fault, what: &str, result: io::Result<T>) -> io::Result<T> {
    result.inspect_err(|error| {
        if error.kind() != CLOSED {
            fault.set_error(what, error);
        }
    })
}

/// openraft's description of a snapshot whose last entry is `applied`.
pub(crate) fn snapshot_meta(applied: &AppliedRecord) -> Result<SnapshotMeta, String> {
    let (at, last_membership) = applied_parts(applied)?;
    Ok(SnapshotMeta { last_log_id: Some(at), last_membership })
}

impl RaftStateMachine<Types> for StateMachine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = Flusher;

    async fn applied_state(&mut self) -> Result<(Option<LogId>, StoredMembership), io::Error> {
        let applier = self.applier.lock().unwrap_or_else(PoisonError::into_inner);
        Ok((applier.at, applier.membership.clone()))
    }

    async fn apply<S>(&mut self, entries: S) -> Result<(), io::Error>
    where
        S: Stream<Item = Result<EntryResponder<Types>, io::Error>> + Unpin + OptionalSend,
    {
        let applied = self.apply_all(entries).await;
        report_error(&self.state.fault, "apply", applied)
    }

    async fn get_snapshot_builder(&mut self) -> Flusher {
        Flusher { state: self.state.clone() }
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, snapshot: SnapshotData) -> Result<(), io::Error> {
        let received: Result<ReceivedSnapshot, String> = match snapshot {
            SnapshotData::Received(received) => Ok(*received),
            #[cfg(test)]
            SnapshotData::View(view) => super::suite::transfer(view, &*self.state.store).await,
            #[cfg(not(test))]
            SnapshotData::View(_) => Err("only a received snapshot can be installed".into()),
            SnapshotData::Flushed => Err("only a received snapshot can be installed".into()),
        };
        let received = report_error(&self.state.fault, "snapshot", received.map_err(failure))?;
        let meta = meta.clone();
        self.run("snapshot", move |applier| applier.install(&meta, received).map_err(failure)).await
    }

    async fn get_current_snapshot(&mut self) -> Result<Option<Snapshot>, io::Error> {
        self.run("rows", |applier| applier.snapshot()).await
    }
}

/// openraft calls this building a snapshot. It flushes the rows, so that the log before them can be purged.
pub(crate) struct Flusher {
    state: Arc<ReplicatedState>,
}

impl RaftSnapshotBuilder<Types> for Flusher {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> Result<Snapshot, io::Error> {
        let rows = self.state.rows.clone();
        let flushed = run_in_background(self.state.store.blocks(), "raft-flush", move || rows.flush()).await;
        let flushed = report_error(&self.state.fault, "flush", flushed)?;
        let meta = flushed.as_ref().map(snapshot_meta).transpose().map_err(failure)?.unwrap_or_default();
        Ok(Snapshot { meta, snapshot: SnapshotData::Flushed })
    }
}

/// Fails if the log ends before the last applied entry. That is allowed only if a snapshot brought this entry.
pub(crate) fn check_log_covers(applied: &AppliedRecord, log_end: Option<Position>) -> Result<(), String> {
    let end = log_end.map_or(0, |end| end.index);
    if end >= applied.at.index || applied.installed.is_some_and(|installed| installed.index >= applied.at.index) {
        return Ok(());
    }
    Err(format!("the log ends at entry {end}, although entry {} is applied in the rows", log_id(applied.at).index))
}
