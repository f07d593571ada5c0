//! What the rows need from the RocksDB that is linked.

use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use muster_model::cluster::{Row, Table};
use rocksdb::Options;
use rocksdb::perf::{PerfContext, PerfMetric, PerfStatsLevel, set_perf_stats};

use super::RowFiles;
use super::families::existing;
use super::flush_gate::FlushGate;
use super::rocks_log::Database;
use super::rocks_rows::RocksRows;
use crate::encoding::{AppliedRecord, Position};

/// The row of entry `index`. The tables take turns, so most of them are empty when a flush begins.
fn row_of(index: u64) -> Row {
    let table = Table::ALL[index as usize % Table::ALL.len()];
    Row { table, key: index.to_be_bytes().to_vec(), value: Some(vec![1]) }
}

fn apply(rows: &RocksRows, index: u64) {
    let applied = AppliedRecord { at: Position { term: 1, index }, ..AppliedRecord::default() };
    rows.write(&[row_of(index)], &applied).unwrap();
}

/// Fails unless the checkpoint has the rows from `first` up to its applied record, and not the next one.
fn check_checkpoint(path: &Path, first: u64) {
    let flushed = RocksRows::open_read_only(path, 1).unwrap();
    let applied = flushed.applied().unwrap().unwrap().at.index;
    let has = |index: u64| flushed.get(row_of(index).table, &row_of(index).key).unwrap().is_some();
    assert_eq!((first..=applied + 1).find(|index| !has(*index)), Some(applied + 1), "the first missing row");
    std::fs::remove_dir_all(path).unwrap();
}

#[test]
fn a_write_waits_until_the_flush_has_its_memtables_and_no_longer() {
    let (gate, questions) = (FlushGate::default(), AtomicU64::new(0));
    let has_begun = || Ok(questions.fetch_add(1, Ordering::SeqCst) == 2);
    let _flush = gate.close(|| Ok(())).unwrap();
    drop(gate.pass(has_begun).unwrap());
    assert_eq!(questions.load(Ordering::SeqCst), 3, "the write did not wait for the memtables");
    drop(gate.pass(has_begun).unwrap());
    assert_eq!(questions.load(Ordering::SeqCst), 3, "the next write does not ask");
}

/// Without the gate and with RocksDB 7.8, this fails within a few flushes if both threads have a core.
#[test]
fn a_flush_during_writes_has_every_row_up_to_its_applied_record() {
    const FLUSHES: usize = 60;
    let folder = tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir()).unwrap();
    let (rows, copy) = (RocksRows::open(&folder.path().join("rows"), 1).unwrap(), folder.path().join("copy"));
    let next = AtomicU64::new(1);
    for _ in 0..FLUSHES {
        let (first, has_ended) = (next.load(Ordering::SeqCst), AtomicBool::new(false));
        apply(&rows, next.fetch_add(1, Ordering::SeqCst));
        std::thread::scope(|threads| {
            threads.spawn(|| {
                for _ in (1..Table::ALL.len()).take_while(|_| !has_ended.load(Ordering::SeqCst)) {
                    apply(&rows, next.fetch_add(1, Ordering::SeqCst));
                    // This spreads the writes over the start of the flush.
                    std::thread::sleep(std::time::Duration::from_micros(20));
                }
            });
            rows.checkpoint(&copy).unwrap();
            has_ended.store(true, Ordering::SeqCst);
        });
        check_checkpoint(&copy, first);
        // The next round begins with empty memtables.
        rows.persist().unwrap();
    }
}

#[test]
fn a_newer_table_is_not_on_disk_before_its_first_row() {
    let folder = tempfile::tempdir().unwrap();
    let rows = RocksRows::open_with(folder.path(), 1, &[], super::Compactions::On).unwrap();
    let (row, view) = (row_of(3), rows.view().unwrap());
    assert_eq!(rows.get(row.table, &row.key).unwrap(), None);
    assert_eq!(rows.range(row.table, &[], None, 9).unwrap(), []);
    assert_eq!(view.scan(row.table, None, 99).unwrap(), []);
    assert_eq!(existing(folder.path()).unwrap(), ["default"]);

    apply(&rows, 3);
    rows.persist().unwrap();
    assert_eq!(existing(folder.path()).unwrap(), ["default", "nodes"]);
    assert_eq!(view.scan(row.table, None, 99).unwrap(), [], "the view is older than the row");
    drop((view, rows));
    let again = RocksRows::open_with(folder.path(), 1, &[], super::Compactions::On).unwrap();
    assert_eq!(again.get(row.table, &row.key).unwrap(), row.value);
}

#[test]
fn rows_with_a_table_of_a_newer_program_open() {
    let folder = tempfile::tempdir().unwrap();
    apply(&RocksRows::open_with(folder.path(), 1, &[], super::Compactions::On).unwrap(), 3);
    let db = Database::open_cf(&Options::default(), folder.path(), ["nodes"]).unwrap();
    db.create_cf("of_a_later_level", &Options::default()).unwrap();
    drop(db);
    let rows = RocksRows::open_with(folder.path(), 1, &[], super::Compactions::On).unwrap();
    assert_eq!(rows.applied().unwrap().unwrap().at.index, 3);
}

/// How many deleted rows RocksDB passes over during `read`.
fn deleted_rows_passed(read: impl FnOnce()) -> u64 {
    set_perf_stats(PerfStatsLevel::EnableCount);
    let mut counters = PerfContext::default();
    counters.reset();
    read();
    counters.metric(PerfMetric::InternalDeleteSkippedCount)
}

#[test]
fn a_read_does_not_pass_over_deleted_rows_behind_its_range_or_its_limit() {
    let folder = tempfile::tempdir().unwrap();
    let rows = RocksRows::open(folder.path(), 1).unwrap();
    let row = |key: u8| Row { table: Table::History, key: vec![key], value: (key < 2).then(Vec::new) };
    rows.fill(&Vec::from_iter((0..102).map(row))).unwrap();
    let passed = |to: Option<&[u8]>, limit| {
        deleted_rows_passed(|| assert_eq!(rows.range(Table::History, &[], to, limit).unwrap().len(), 2))
    };
    assert_eq!((passed(Some(&[2]), 9), passed(None, 2), passed(None, 9)), (0, 0, 100));
    assert_eq!(rows.range(Table::History, &[1], Some(&[0]), 9).unwrap(), [], "the range ends before it begins");
}

#[test]
fn many_rows_are_read_as_each_would_be_alone() {
    let folder = tempfile::tempdir().unwrap();
    let rows = RocksRows::open(folder.path(), 1).unwrap();
    let row =
        |key: u8| Row { table: Table::History, key: vec![key], value: (!key.is_multiple_of(7)).then(|| vec![key]) };
    rows.fill(&Vec::from_iter((0..200).map(row))).unwrap();
    for numbers in [&[][..], &[3], &[0, 1, 2, 7, 8, 21, 34, 100, 199], &[5, 196, 220, 221]] {
        let keys: Vec<&[u8]> = numbers.chunks(1).collect();
        let alone: Vec<_> = keys.iter().map(|key| rows.get(Table::History, key).unwrap()).collect();
        assert_eq!(rows.get_many(Table::History, &keys).unwrap(), alone);
    }
}

#[test]
fn groups_are_whole_and_end_at_the_limit_or_at_many_deleted_rows() {
    let folder = tempfile::tempdir().unwrap();
    let rows = RocksRows::open(folder.path(), 1).unwrap();
    let row = |group: u8, number: u16| {
        let key = [&[group][..], &number.to_be_bytes()].concat();
        Row { table: Table::StepHistory, key, value: (group != 7).then(|| vec![group]) }
    };
    let sizes = [(1, 2), (2, 40), (4, 3), (6, 1), (7, 5_000), (8, 2)];
    let all = sizes.into_iter().flat_map(|(group, size)| (0..size).map(move |number| row(group, number)));
    rows.fill(&Vec::from_iter(all)).unwrap();
    let sizes_of = |prefixes: &[u8], limit| {
        let groups = rows.groups(Table::StepHistory, &Vec::from_iter(prefixes.chunks(1)), limit).unwrap();
        assert!(groups.iter().zip(prefixes).all(|(group, prefix)| group.iter().all(|(_, value)| value == &[*prefix])));
        Vec::from_iter(groups.iter().map(Vec::len))
    };
    assert_eq!(sizes_of(&[0, 1, 3, 4, 6], 99), [0, 2, 0, 3, 1]);
    assert_eq!(sizes_of(&[8, 9], 99), [2, 0]);
    assert_eq!(sizes_of(&[1, 2, 4], 42), [2, 40]);
    assert_eq!(sizes_of(&[1, 2, 4], 41), [2]);
    assert!(deleted_rows_passed(|| assert_eq!(sizes_of(&[4, 6, 8], 99), [3])) < 2_000);
}
