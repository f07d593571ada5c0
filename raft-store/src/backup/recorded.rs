//! Opens what the programs of each release have stored. `scenarios/formats/` has the recordings.

use std::assert_matches;
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use muster_model::cluster::{Changes, Cluster, FEATURE_LEVEL_MIN, Table};
use muster_proto::durable::Batch;
use prost::Message;
use tempfile::TempDir;

use super::lift::close_old_log;
use super::*;
use crate::errors::OldLevel;
use crate::replica::load_cluster;
use crate::skips;
use crate::store::{self, KeyAndValue, RowFiles, StoreKind};

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/formats");
/// The recordings of format 2 that need the lift, each with its feature level.
const OLD_RECORDINGS: [(&str, u32); 6] = [
    ("2", 3),
    ("2-level-10", 10),
    ("2-level-10-unfinished", 10),
    ("2-level-11", 11),
    ("2-level-12", 12),
    ("2-level-13", 13),
];

#[test]
fn the_log_of_feature_level_14_gives_the_recorded_digests_and_rows() {
    replay("2-level-14");
}

#[test]
fn an_old_store_is_refused_unchanged_and_its_lift_changes_only_the_level() {
    for (recording, level) in OLD_RECORDINGS {
        let folder = unpack(recording);
        let path = store_of(&folder, "c1");
        assert_refused_unchanged(&path, level, false);
        let before = rows_without_meta(&*store::open_to_lift(&path).unwrap().unwrap().rows());

        let Conversion::Done { index, cluster, copy: None, old_level } = convert(&path).unwrap() else { panic!() };
        assert_eq!((old_level, cluster.meta().feature_level), (Some(level), FEATURE_LEVEL_MIN));
        assert_matches!(convert(&path), Ok(Conversion::NotNeeded));

        let store = store::open(&StoreKind::Disk(path)).unwrap();
        let loaded = load_cluster(&*store.rows()).unwrap();
        assert_eq!((loaded.digest(), loaded.check()), (cluster.digest(), vec![]), "{recording}");
        assert!(before == rows_without_meta(&*store.rows()), "the rows of {recording} differ");
        assert!(store.log().read(0, index + 1, usize::MAX).unwrap().is_empty(), "{recording} has old entries");
    }
}

#[test]
fn an_old_snapshot_is_lifted_to_the_state_of_its_lifted_store() {
    for (recording, _) in OLD_RECORDINGS {
        let folder = unpack(recording);
        let open = || File::open(folder.path().join("last.snapshot")).unwrap();
        let Conversion::Done { index, cluster, .. } = convert(&store_of(&folder, "c1")).unwrap() else { panic!() };
        let (_, copy) = restore_copy(&folder.path().join("copy"), open()).unwrap();
        assert_eq!((copy.meta().feature_level, copy.check()), (FEATURE_LEVEL_MIN, vec![]), "{recording}");
        if inspect(open()).unwrap().index == index {
            assert_eq!(copy.digest(), cluster.digest(), "{recording}");
        }
    }
}

#[test]
fn a_lift_that_ends_between_its_two_writes_can_be_repeated() {
    let (whole, interrupted) = (unpack("2"), unpack("2"));
    let store = store::open_to_lift(&store_of(&interrupted, "c1")).unwrap().unwrap();
    close_old_log(&*store, store.rows().applied().unwrap().unwrap().at).unwrap();
    drop(store);
    assert_refused_unchanged(&store_of(&interrupted, "c1"), 3, false);

    let [whole, repeated] = [whole, interrupted].map(|folder| {
        let path = store_of(&folder, "c1");
        assert_matches!(convert(&path), Ok(Conversion::Done { old_level: Some(3), .. }));
        let store = store::open(&StoreKind::Disk(path)).unwrap();
        (load_cluster(&*store.rows()).unwrap().digest(), skips::read_record(&*store).unwrap().mark)
    });
    assert_eq!(whole, repeated);
    assert_eq!(repeated.1, skips::add(0, skips::LIFT));
}

#[test]
fn an_old_store_with_unapplied_entries_is_not_even_lifted() {
    let folder = unpack("2-level-13-killed");
    assert_refused_unchanged(&store_of(&folder, "c1"), 13, true);
}

#[test]
fn an_old_store_without_rows_has_the_level_of_its_founding() {
    let folder = unpack("2");
    let path = store_of(&folder, "c1");
    // A leader may propose a batch before the founding.
    let early = LogRecord { at: Position { term: 1, index: 1 }, payload: Some(Payload::Batch(Default::default())) };
    let put = store::LogOp::Put { index: 1, record: early.encode_to_vec().into() };
    store::open_to_lift(&path).unwrap().unwrap().log().write(&[put]).unwrap();
    fs::remove_dir_all(path.join("rows-1")).unwrap();
    assert_refused_unchanged(&path, 3, true);
}

#[test]
fn a_store_of_the_oldest_level_needs_no_lift_even_without_rows() {
    for recording in ["2-level-14", "2-level-14-killed"] {
        let folder = unpack(recording);
        let path = store_of(&folder, "c1");
        let before = files(&path);
        assert_matches!(convert(&path), Ok(Conversion::NotNeeded));
        assert!(before == files(&path), "the files of {recording} have changed");
        survivor(&StoreKind::Disk(path)).unwrap();
    }
}

fn unpack(recording: &str) -> TempDir {
    let folder = tempfile::tempdir().unwrap();
    let mut tar = Command::new("tar");
    tar.args(["-xzf", &format!("{RECORDINGS}/{recording}/stored.tar.gz"), "-C"]).arg(folder.path());
    assert!(tar.status().unwrap().success());
    folder
}

fn store_of(folder: &TempDir, controller: &str) -> PathBuf {
    folder.path().join("state/pol").join(controller)
}

fn convert(path: &Path) -> Result<Conversion, BackupError> {
    convert_store(path, &mut |_| Err("it has format 2".to_owned()))
}

fn voter() -> SoleVoter {
    SoleVoter { name: "new".into(), address: "new:6820".into(), client_address: "new:6817".into(), now_s: 0 }
}

fn files(path: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    if path.is_file() {
        return BTreeMap::from([(path.to_owned(), fs::read(path).unwrap())]);
    }
    fs::read_dir(path).unwrap().flat_map(|entry| files(&entry.unwrap().path())).collect()
}

fn rows_without_meta(rows: &dyn RowFiles) -> Vec<Vec<KeyAndValue>> {
    let tables = Table::ALL.into_iter().filter(|table| *table != Table::Meta);
    tables.map(|table| rows.range(table, &[], None, usize::MAX).unwrap()).collect()
}

/// Tries each way to write into a store.
fn assert_refused_unchanged(path: &Path, level: u32, has_unapplied: bool) {
    let (before, kind) = (files(path), StoreKind::Disk(path.into()));
    let mut errors = vec![
        store::open(&kind).err().map(BackupError::from),
        skip_entry(&kind, u64::from(u32::MAX)).err(),
        recover(&kind, &voter(), OlderJobs::Hold).err(),
    ];
    if has_unapplied {
        errors.push(convert(path).err());
    }
    for error in errors {
        let Some(BackupError::Store(error @ OpenError::TooOld { found, .. })) = &error else { panic!("{error:?}") };
        let OldLevel { level: found_level, unapplied } = *found;
        assert_eq!((found_level, unapplied.is_some()), (level, has_unapplied));
        let text = error.to_string();
        assert!(text.contains(&format!("it has feature level {level},")), "{text}");
        assert!(text.contains(&format!("muster-migrate {}", path.display())), "{text}");
        assert_eq!(text.contains("only an older program"), has_unapplied, "{text}");
    }
    assert!(before == files(path), "the files of {} have changed", path.display());
}

fn recorded_digests(recording: &str) -> BTreeMap<u64, String> {
    let lines = fs::read_to_string(format!("{RECORDINGS}/{recording}/digests")).unwrap();
    let pairs = lines.lines().map(|line| line.split_once(' ').unwrap());
    pairs.map(|(index, digest)| (index.parse().unwrap(), digest.to_owned())).collect()
}

/// If this fails, apply writes other rows than the released program at the same feature level. In a cluster with both
/// programs, one of them would stop. The change needs a new feature level.
fn replay(recording: &str) {
    let folder = unpack(recording);
    let store = store::open(&StoreKind::Disk(store_of(&folder, "c1"))).unwrap();
    let last = store.rows().applied().unwrap().unwrap().at.index;

    let (mut cluster, mut rows, mut digests) = (Cluster::new(), BTreeMap::new(), recorded_digests(recording));
    assert!(digests.len() > 30);
    for bytes in store.log().read(0, last + 1, usize::MAX).unwrap() {
        let (record, mut changes) = (LogRecord::decode(bytes).unwrap(), Changes::default());
        if let Some(Payload::Batch(batch)) = record.payload {
            cluster.apply(record.at.index, &Batch::decode(batch).unwrap(), &mut changes);
        }
        rows.extend(changes.rows.into_iter().map(|row| ((row.table, row.key), row.value)));
        if let Some(recorded) = digests.remove(&record.at.index) {
            assert_eq!(format!("{:032x}", cluster.digest()), recorded, "at entry {}", record.at.index);
        }
    }
    assert_eq!(digests, BTreeMap::new(), "the log has ended before these");

    // The digest does not cover the texts of the audit.
    for table in Table::ALL {
        let of_table = rows.iter().filter(|((of, _), _)| *of == table);
        let replayed: Vec<_> = of_table.filter_map(|((_, key), value)| Some((key.clone(), value.clone()?))).collect();
        assert!(replayed == store.rows().range(table, &[], None, usize::MAX).unwrap(), "the rows of {table:?} differ");
    }
}
