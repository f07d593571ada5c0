//! openraft's log on [`LogFiles`]. Recent entries are read from memory. All writes go through the appender.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::stream::Stream;
use openraft::storage::{IOFlushed, LogState, RaftLogStorage};
use openraft::{OptionalSend, RaftLogReader};
use prost::Message;
use tokio::time::Instant;

use super::convert::{decode_entry, encode_entry, log_id, position, vote, vote_record};
use super::read_ahead::without_commands;
use super::stored_log::StoredLog;
use super::{Entry, LogId, Types, Vote};
use crate::appender::{Appender, Effect, Work};
use crate::current_rows::CurrentRows;
use crate::encoding::Position;
use crate::errors::OpenError;
use crate::fault::{Fault, WRONG_CHECKSUM};
use crate::store::{Fact, LogFiles, LogOp, Store, failure};

/// Durable entries that stay in memory for replication and apply.
const RECENT_ENTRIES_MAX: usize = 16_384;
/// The same in bytes.
const RECENT_BYTES_MAX: usize = 64 << 20;
/// Bytes of one append to a follower, or of one read for applying.
pub(super) const READ_BYTES_MAX: usize = 1 << 20;

/// The log of one replica.
pub(crate) struct Log {
    files: Arc<dyn LogFiles>,
    appender: Appender,
    rows: CurrentRows,
    fault: Fault,
    memory: Mutex<Memory>,
}

struct Memory {
    last: Option<LogId>,
    purged: Option<LogId>,
    vote: Option<Vote>,
    voting: Voting,
    committed: Option<LogId>,
    recent: BTreeMap<u64, Recent>,
    recent_bytes: usize,
}

/// The progress of this replica's newest vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Voting {
    /// This process has not voted.
    Never,
    /// The vote waits for the disk.
    Writing,
    /// The vote became durable at this time, after this wait.
    Written(Instant, Duration),
}

struct Recent {
    entry: Entry,
    bytes: usize,
}

impl Memory {
    fn forget(&mut self, gone: impl IntoIterator<Item = (u64, Recent)>) {
        for (_, recent) in gone {
            self.recent_bytes -= recent.bytes;
        }
    }

    /// Drops the oldest durable entries.
    fn trim(&mut self, durable: u64) {
        while self.recent.len() > RECENT_ENTRIES_MAX || self.recent_bytes > RECENT_BYTES_MAX {
            match self.recent.first_entry() {
                Some(oldest) if *oldest.key() <= durable => self.recent_bytes -= oldest.remove().bytes,
                _ => return,
            }
        }
    }
}

impl Log {
    /// Reads the log, checks it against the watermark, and starts the appender. An earlier process may have ended
    /// before it synced its last entries. So they are synced here, before the new watermark includes them.
    pub(crate) fn open(store: &dyn Store, rows: CurrentRows, fault: Fault) -> Result<Log, OpenError> {
        let files = store.log();
        let io_error = |error: io::Error| OpenError::Io { path: store.path(), why: error.to_string() };
        let stored = StoredLog::read(&*files).map_err(io_error)?;
        stored.check().map_err(|why| OpenError::Damaged { path: store.path(), why })?;
        let mark = stored.new_mark();
        let appender = files
            .sync()
            .and_then(|()| files.set_watermark(&mark))
            .and_then(|()| Appender::start(files.clone(), mark, fault.clone(), store.blocks()))
            .map_err(io_error)?;
        let memory = Memory {
            last: stored.end().map(log_id),
            purged: stored.purged.map(log_id),
            vote: stored.vote.map(vote),
            voting: Voting::Never,
            committed: stored.committed.filter(|committed| Some(*committed) <= stored.end()).map(log_id),
            recent: BTreeMap::new(),
            recent_bytes: 0,
        };
        Ok(Log { files, appender, rows, fault, memory: Mutex::new(memory) })
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn appender(&self) -> &Appender {
        &self.appender
    }

    /// Writes the queue, then ends the appender.
    pub(crate) async fn stop(&self) {
        // It fails only if the writer has already ended.
        let _ = self.appender.write(Vec::new(), Effect::Stop).await;
    }

    pub(crate) fn background_errors(&self) -> io::Result<u64> {
        self.files.background_errors()
    }

    /// The position of the last entry.
    pub(crate) fn end(&self) -> Option<Position> {
        self.memory().last.as_ref().map(position)
    }

    /// The id of the last entry.
    pub(crate) fn last_id(&self) -> Option<LogId> {
        self.memory().last
    }

    /// The newest vote that is durable. No other replica knows of a newer one.
    pub(crate) fn vote(&self) -> Option<Vote> {
        self.memory().vote
    }

    pub(crate) fn voting(&self) -> Voting {
        self.memory().voting
    }

    /// Reads entries `from..to` up to `bytes_max`, but at least one if there is one.
    pub(super) fn read(&self, from: u64, to: u64, bytes_max: usize) -> io::Result<Vec<Entry>> {
        // The files may still have purged entries.
        let from = from.max(self.memory().purged.map_or(0, |purged| purged.index + 1));
        let recent_from = match self.memory().read_recent(from, to, bytes_max) {
            Ok(entries) => return Ok(entries),
            Err(recent_from) => recent_from,
        };
        let records = self.files.read(from, to.min(recent_from), bytes_max).inspect_err(|error| {
            // openraft ends too, but its error no longer has the kind.
            if error.kind() == WRONG_CHECKSUM {
                self.fault.set_error("log", error);
            }
        })?;
        if records.is_empty() && recent_from < to {
            // The log begins after `from`.
            return Ok(self.memory().read_recent(recent_from, to, bytes_max).unwrap_or_default());
        }
        records.into_iter().map(|record| decode_entry(record).map_err(failure)).collect()
    }
}

impl Memory {
    /// `Err`: the first index in memory, if it is after `from`.
    fn read_recent(&self, from: u64, to: u64, bytes_max: usize) -> Result<Vec<Entry>, u64> {
        let first = self.recent.first_key_value().map_or(u64::MAX, |(index, _)| *index);
        if from < first && from < to {
            return Err(first);
        }
        let mut bytes = 0;
        let mut entries = Vec::new();
        for (_, recent) in self.recent.range(from..to.max(from)) {
            if bytes > 0 && bytes + recent.bytes > bytes_max {
                break;
            }
            bytes += recent.bytes;
            entries.push(recent.entry.clone());
        }
        Ok(entries)
    }
}

/// The log as openraft uses it. Clones read.
#[derive(Clone)]
pub(crate) struct LogStorage {
    log: Arc<Log>,
}

impl LogStorage {
    pub(crate) fn new(log: Arc<Log>) -> LogStorage {
        LogStorage { log }
    }
}

fn bounds(range: impl RangeBounds<u64>) -> (u64, u64) {
    let from = match range.start_bound() {
        Bound::Included(from) => *from,
        Bound::Excluded(before) => before + 1,
        Bound::Unbounded => 0,
    };
    let to = match range.end_bound() {
        Bound::Included(last) => last + 1,
        Bound::Excluded(to) => *to,
        Bound::Unbounded => u64::MAX,
    };
    (from, to)
}

impl RaftLogReader<Types> for LogStorage {
    async fn try_get_log_entries<RB: RangeBounds<u64> + Clone + Debug + OptionalSend>(
        &mut self,
        range: RB,
    ) -> Result<Vec<Entry>, io::Error> {
        let (mut from, to) = bounds(range);
        let mut entries = Vec::new();
        while from < to {
            let more = self.log.read(from, to, READ_BYTES_MAX)?;
            let Some(last) = more.last() else { break };
            from = last.log_id.index + 1;
            entries.extend(more);
        }
        Ok(entries)
    }

    async fn limited_get_log_entries(&mut self, start: u64, end: u64) -> Result<Vec<Entry>, io::Error> {
        self.log.read(start, end, READ_BYTES_MAX)
    }

    /// openraft calls this only for the entries that it passes to the state machine.
    async fn entries_stream<RB>(&mut self, range: RB) -> impl Stream<Item = Result<Entry, io::Error>> + OptionalSend
    where
        RB: RangeBounds<u64> + Clone + Debug + OptionalSend,
    {
        let (from, to) = bounds(range);
        without_commands(self.log.clone(), from, to)
    }

    async fn read_vote(&mut self) -> Result<Option<Vote>, io::Error> {
        Ok(self.log.memory().vote)
    }
}

impl RaftLogStorage<Types> for LogStorage {
    type LogReader = LogStorage;

    async fn get_log_state(&mut self) -> Result<LogState<Types>, io::Error> {
        let memory = self.log.memory();
        Ok(LogState { last_purged_log_id: memory.purged, last_log_id: memory.last })
    }

    async fn get_log_reader(&mut self) -> LogStorage {
        self.clone()
    }

    /// Raft needs only term and candidate on disk. That the candidate has won is not written: it would cost each new
    /// leader two syncs, and then each follower two more.
    async fn save_vote(&mut self, vote: &Vote) -> Result<(), io::Error> {
        if self.log.vote().is_none_or(|before| before.leader_id != vote.leader_id) {
            let (record, began) = (vote_record(vote), Instant::now());
            let ops = vec![LogOp::Set(Fact::Vote, record.encode_to_vec())];
            self.log.memory().voting = Voting::Writing;
            self.log.appender.write(ops, Effect::Vote(record)).await?;
            self.log.memory().voting = Voting::Written(Instant::now(), began.elapsed());
        }
        self.log.memory().vote = Some(*vote);
        Ok(())
    }

    /// It is written with the next append. An old value does no harm: it only says how far to apply the log after a
    /// start, before a leader is known.
    async fn save_committed(&mut self, committed: Option<LogId>) -> Result<(), io::Error> {
        self.log.memory().committed = committed;
        Ok(())
    }

    async fn read_committed(&mut self) -> Result<Option<LogId>, io::Error> {
        Ok(self.log.memory().committed)
    }

    async fn append<I>(&mut self, entries: I, callback: IOFlushed<Types>) -> Result<(), io::Error>
    where
        I: IntoIterator<Item = Entry> + OptionalSend,
        I::IntoIter: OptionalSend,
    {
        let durable = self.log.appender.durable().borrow().map_or(0, |at| at.index);
        let work = {
            let mut memory = self.log.memory();
            let ops = memory.remember(entries, durable);
            memory.last.as_ref().map(|last| Work {
                ops,
                effect: Effect::Append(position(last)),
                done: Box::new(|result| callback.io_completed(result)),
            })
        };
        if let Some(work) = work {
            self.log.appender.submit(work).await;
        }
        Ok(())
    }

    async fn truncate_after(&mut self, last: Option<LogId>) -> Result<(), io::Error> {
        let from = last.as_ref().map_or(0, |last| last.index + 1);
        let end = {
            let mut memory = self.log.memory();
            let gone = memory.recent.split_off(&from);
            memory.forget(gone);
            memory.last = memory.last.min(last).max(memory.purged);
            memory.last.as_ref().map(position)
        };
        self.log.appender.write(vec![LogOp::TruncateFrom(from)], Effect::Truncate(end)).await
    }

    /// Raft sends no heartbeat while it waits here. So it waits only if the purge moves the end of the log, as after a
    /// snapshot was installed.
    async fn purge(&mut self, to: LogId) -> Result<(), io::Error> {
        self.log.rows.check_purge(to.index)?;
        let at = position(&to);
        let ops = vec![LogOp::PurgeTo(to.index), LogOp::Set(Fact::Purged, at.encode_to_vec())];
        {
            let mut memory = self.log.memory();
            let kept = memory.recent.split_off(&(to.index + 1));
            let gone = std::mem::replace(&mut memory.recent, kept);
            memory.forget(gone);
            memory.purged = memory.purged.max(Some(to));
            memory.last = memory.last.max(Some(to));
        }
        if Some(at) > *self.log.appender.durable().borrow() {
            return self.log.appender.write(ops, Effect::Purge(at)).await;
        }
        // An error ends the replica.
        self.log.appender.submit(Work { ops, effect: Effect::Purge(at), done: Box::new(drop) }).await;
        Ok(())
    }
}

impl Memory {
    /// Adds the entries to the memory, and returns the operations that write them.
    fn remember(&mut self, entries: impl IntoIterator<Item = Entry>, durable: u64) -> Vec<LogOp> {
        let mut ops = Vec::new();
        for entry in entries {
            let record: Bytes = encode_entry(&entry);
            let index = entry.log_id.index;
            self.last = Some(entry.log_id);
            self.recent_bytes += record.len();
            self.recent.insert(index, Recent { entry, bytes: record.len() });
            ops.push(LogOp::Put { index, record });
        }
        if let Some(committed) = self.committed.as_ref() {
            ops.push(LogOp::Set(Fact::Committed, position(committed).encode_to_vec()));
        }
        self.trim(durable);
        ops
    }
}
