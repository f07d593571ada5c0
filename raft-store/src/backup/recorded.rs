//! Replays the log that the programs of a released format have written. `scenarios/formats/` has the recordings.

use std::collections::BTreeMap;
use std::process::Command;

use muster_model::cluster::{Changes, Cluster, Table};
use muster_proto::durable::Batch;
use prost::Message;

use crate::encoding::{LogRecord, Payload};
use crate::store::{self, StoreKind};

const RECORDINGS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scenarios/formats");

#[test]
fn the_log_of_format_2_gives_the_recorded_digests_and_rows() {
    replay("2");
}

#[test]
fn the_log_of_feature_level_10_gives_the_recorded_digests_and_rows() {
    replay("2-level-10");
}

#[test]
fn the_log_of_feature_level_11_gives_the_recorded_digests_and_rows() {
    replay("2-level-11");
}

#[test]
fn the_log_of_feature_level_12_gives_the_recorded_digests_and_rows() {
    replay("2-level-12");
}

#[test]
fn the_log_of_feature_level_13_gives_the_recorded_digests_and_rows() {
    replay("2-level-13");
}

#[test]
fn the_log_of_feature_level_14_gives_the_recorded_digests_and_rows() {
    replay("2-level-14");
}

fn recorded_digests(recording: &str) -> BTreeMap<u64, String> {
    let lines = std::fs::read_to_string(format!("{RECORDINGS}/{recording}/digests")).unwrap();
    let pairs = lines.lines().map(|line| line.split_once(' ').unwrap());
    pairs.map(|(index, digest)| (index.parse().unwrap(), digest.to_owned())).collect()
}

/// If this fails, apply writes other rows than the released program at the same feature level. In a cluster with both
/// programs, one of them would stop. The change needs a new feature level.
fn replay(recording: &str) {
    let folder = tempfile::tempdir().unwrap();
    let mut tar = Command::new("tar");
    tar.args(["-xzf", &format!("{RECORDINGS}/{recording}/stored.tar.gz"), "-C"]).arg(folder.path()).arg("state/pol/c1");
    assert!(tar.status().unwrap().success());
    let store = store::open(&StoreKind::Disk(folder.path().join("state/pol/c1"))).unwrap();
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
