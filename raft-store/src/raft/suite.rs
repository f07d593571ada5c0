//! openraft's own storage suite, on both disks.

use std::sync::Arc;

use muster_model::cluster::{Cluster, FEATURE_LEVEL_MAX};
use openraft::StorageError;
use openraft::testing::log::{StoreBuilder, Suite};
use prost::Message;
use tokio::sync::watch;

use super::convert::log_id;
use super::read_ahead::restore_command;
use super::snapshot::{ReceivedSnapshot, SnapshotView, chunks};
use super::snapshot_receiver::receive;
use super::{Entry, Log, LogStorage, StateMachine, Types, Vote};
use crate::command::Command;
use crate::current_rows::CurrentRows;
use crate::encoding::{LogRecord, Payload, Position, VoteRecord};
use crate::fault::Fault;
use crate::identity::Identity;
use crate::replicated_state::ReplicatedState;
use crate::store::{self, Fact, LogOp, MemoryDisk, Store, StoreKind};

struct OnMemory;
struct OnDisk;

/// Closes the store on the test's thread. The log's writer would do so later, and RocksDB aborts if the process is ending then.
struct ClosedOnDrop {
    store: Arc<dyn Store>,
    _directory: tempfile::TempDir,
}

impl Drop for ClosedOnDrop {
    fn drop(&mut self) {
        self.store.close();
    }
}

fn build(kind: &StoreKind) -> (LogStorage, StateMachine) {
    build_on(&store::open(kind).unwrap())
}

fn build_on(store: &Arc<dyn Store>) -> (LogStorage, StateMachine) {
    // The suite purges and applies entries that it never stored.
    let rows = CurrentRows::unguarded(store.rows());
    let fault = Fault::new();
    let log = Arc::new(Log::open(&**store, rows.clone(), fault.clone()).unwrap());
    let state = ReplicatedState::new(store, rows, None, Cluster::new(), fault, |_| {}).unwrap();
    let (everything, durable) = watch::channel(Some(Position { term: u64::MAX, index: u64::MAX }));
    std::mem::forget(everything);
    (LogStorage::new(log.clone()), StateMachine::new(Arc::new(state), log, durable, None).unwrap())
}

/// Sends and receives the snapshot as replicas do. The suite itself passes the view on.
pub(super) async fn transfer(view: SnapshotView, store: &dyn Store) -> Result<ReceivedSnapshot, String> {
    let identity = Identity { cluster_id: [1; 16], generation: 1, replica: 1, store_id: [1; 16], name: String::new() };
    let chunks = chunks(view, &Vote::new_committed(1, 1), &identity, drop);
    receive(store, &identity, FEATURE_LEVEL_MAX, chunks).await.map(|(_, received)| received)
}

impl StoreBuilder<Types, LogStorage, StateMachine> for OnMemory {
    async fn build(&self) -> Result<((), LogStorage, StateMachine), StorageError<Types>> {
        let (log, machine) = build(&StoreKind::Memory(MemoryDisk::new(1)));
        Ok(((), log, machine))
    }
}

impl StoreBuilder<Types, LogStorage, StateMachine, ClosedOnDrop> for OnDisk {
    async fn build(&self) -> Result<(ClosedOnDrop, LogStorage, StateMachine), StorageError<Types>> {
        let directory = tempfile::tempdir().unwrap();
        let store = store::open(&StoreKind::Disk(directory.path().join("replica"))).unwrap();
        let (log, machine) = build_on(&store);
        Ok((ClosedOnDrop { store, _directory: directory }, log, machine))
    }
}

#[tokio::test]
async fn openraft_accepts_the_simulated_disk() {
    Suite::test_all(OnMemory).await.unwrap();
}

#[tokio::test]
async fn openraft_accepts_rocksdb() {
    Suite::test_all(OnDisk).await.unwrap();
}

#[tokio::test]
async fn a_vote_survives_a_power_failure() {
    use openraft::storage::{RaftLogReader, RaftLogStorage};
    let disk = MemoryDisk::new(1);
    let (mut log, _machine) = build(&StoreKind::Memory(disk.clone()));
    let vote = Vote::new(7, 2);
    log.save_vote(&vote).await.unwrap();
    disk.crash();
    let (mut again, _machine) = build(&StoreKind::Memory(disk));
    assert_eq!(again.read_vote().await.unwrap(), Some(vote));
}

#[tokio::test]
async fn entries_are_read_ahead_without_their_commands() {
    use futures::TryStreamExt;
    use openraft::EntryPayload;
    use openraft::storage::{RaftLogReader, RaftLogStorageExt};
    let store = store::open(&StoreKind::Memory(MemoryDisk::new(1))).unwrap();
    let log = Arc::new(Log::open(&*store, CurrentRows::unguarded(store.rows()), Fault::new()).unwrap());
    let mut storage = LogStorage::new(log.clone());
    // Two of them are more than one read.
    let bytes_of = |index: u64| vec![index as u8; 600_000];
    let entry = |index: u64| Entry {
        log_id: log_id(Position { term: 1, index }),
        payload: EntryPayload::Normal(Command::from_bytes(bytes_of(index).into())),
    };
    let command_of = |entry: &Entry| match &entry.payload {
        EntryPayload::Normal(command) => command.bytes().to_vec(),
        EntryPayload::Blank | EntryPayload::Membership(_) => panic!("{entry} has no command"),
    };
    storage.blocking_append((0..5).map(entry).collect::<Vec<_>>()).await.unwrap();
    let ahead: Vec<Entry> = storage.entries_stream(1..4).await.try_collect().await.unwrap();
    assert_eq!(ahead.len(), 3);
    for (mut entry, index) in ahead.into_iter().zip(1..) {
        assert!(command_of(&entry).is_empty());
        restore_command(&log, &mut entry).unwrap();
        assert!(command_of(&entry) == bytes_of(index), "entry {index}");
    }
    let missing = restore_command(&log, &mut entry(5)).unwrap_err();
    assert_eq!(missing.to_string(), "log entry 5 is missing");
}

#[tokio::test]
async fn opening_the_log_syncs_what_a_killed_process_had_written() {
    use openraft::storage::RaftLogStorage;
    let disk = MemoryDisk::new(1);
    let kind = StoreKind::Memory(disk.clone());
    let open = |store: &dyn Store| {
        Log::open(store, CurrentRows::unguarded(store.rows()), Fault::new()).unwrap();
    };
    let record = LogRecord { at: Position { term: 3, index: 1 }, payload: Some(Payload::Blank(true)) }.encode_to_vec();
    let vote = VoteRecord { term: 3, candidate: 2, won: true };
    let killed = store::open(&kind).unwrap();
    open(&*killed);
    let ops = [LogOp::Put { index: 1, record: record.into() }, LogOp::Set(Fact::Vote, vote.encode_to_vec())];
    killed.log().write(&ops).unwrap();
    killed.close();

    open(&*store::open(&kind).unwrap());
    disk.crash();
    let (mut log, _machine) = build(&kind);
    let end = log.get_log_state().await.unwrap().last_log_id;
    assert_eq!(end.map(|end| end.index), Some(1), "the watermark includes it");
}

#[tokio::test]
async fn a_row_larger_than_a_chunk_is_sent_in_parts() {
    use futures::StreamExt;
    use muster_model::cluster::{Row, Table};
    let from = store::open(&StoreKind::Memory(MemoryDisk::new(1))).unwrap();
    let at = Position { term: 1, index: 5 };
    let applied = crate::encoding::AppliedRecord { at, membership: Default::default(), installed: None };
    let value: Vec<u8> = (0..3 << 20).map(|at: u32| (at % 251) as u8).collect();
    let row = |key: &str, value: &[u8]| Row { table: Table::BlobBytes, key: key.into(), value: Some(value.to_vec()) };
    from.rows().write(&[row("a", b"small"), row("b", &value), row("c", &value[..800_000])], &applied).unwrap();
    let view = || SnapshotView {
        rows: from.rows().view().unwrap(),
        applied: applied.clone(),
        digest: Cluster::new().digest(),
    };
    let identity = Identity { cluster_id: [1; 16], generation: 1, replica: 1, store_id: [1; 16], name: String::new() };
    let sizes = chunks(view(), &Vote::new_committed(1, 1), &identity, drop).map(|chunk| chunk.len());
    let sizes: Vec<usize> = sizes.collect().await;
    assert!(sizes.iter().all(|size| *size <= super::CHUNK_BYTES_MAX) && sizes.len() > 6, "{sizes:?}");

    let to = store::open(&StoreKind::Memory(MemoryDisk::new(2))).unwrap();
    let rows = transfer(view(), &*to).await.unwrap().rows;
    assert_eq!(rows.get(Table::BlobBytes, b"a").unwrap().unwrap(), b"small");
    assert_eq!(rows.get(Table::BlobBytes, b"b").unwrap().unwrap(), value);
    assert_eq!(rows.get(Table::BlobBytes, b"c").unwrap().unwrap(), &value[..800_000]);
}
