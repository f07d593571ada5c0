//! Rows leave the history and return, and its digest still adds up (P8).

use muster_proto::durable::{EditHistory, PurgeJobs, StoredRow, command::Body};

use crate::cluster::testing::*;
use crate::cluster::*;

fn past_rows(scene: &Scene) -> Vec<Row> {
    let rows = scene.disk.iter().filter(|((table, _), _)| table.is_history());
    rows.map(|((table, key), value)| Row { table: *table, key: key.clone(), value: Some(value.clone()) }).collect()
}

fn stored(rows: &[Row]) -> Vec<StoredRow> {
    let stored = |row: &Row| StoredRow {
        table: row.table as u32,
        key: row.key.clone().into(),
        value: row.value.clone().unwrap().into(),
    };
    rows.iter().map(stored).collect()
}

fn run_to_its_end(scene: &mut Scene) -> u64 {
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
    sluid
}

fn deletion(scene: &Scene, rows: &[Row]) -> Body {
    let sum = rows.iter().fold(0u128, |sum, row| sum.wrapping_add(row.digest()));
    let (version, deleted_sum) = (history_version(scene.cluster.meta()), sum.to_be_bytes().to_vec().into());
    Body::EditHistory(EditHistory { version, deleted: stored(rows), deleted_sum, ..EditHistory::default() })
}

fn loading(scene: &Scene, rows: &[Row]) -> Body {
    let version = history_version(scene.cluster.meta());
    Body::EditHistory(EditHistory { version, loaded: stored(rows), ..EditHistory::default() })
}

#[test]
fn a_purge_and_a_load_count_once() {
    let mut scene = Scene::up();
    let sluid = run_to_its_end(&mut scene);
    scene.later(3_600_000);
    scene.lead(Body::PurgeJobs(PurgeJobs { sluids: vec![sluid] }));
    let rows = past_rows(&scene);
    run_to_its_end(&mut scene);
    let (all, purge) = (past_rows(&scene), deletion(&scene, &rows));
    assert!(matches!(scene.client(0, purge.clone()), Outcome::Rejected(_)), "only the leader has read the rows");

    for (command, rows_left) in [(Some(purge), all.len() - rows.len()), (None, all.len())] {
        let command = command.unwrap_or_else(|| loading(&scene, &rows));
        assert!(matches!(scene.lead(command.clone()), Outcome::Done(_)));
        assert!(matches!(scene.lead(command), Outcome::Rejected(_)));
        let mut from_snapshot = scene.reloaded();
        past_rows(&scene).into_iter().for_each(|row| from_snapshot.load(row).unwrap());
        assert_eq!((past_rows(&scene).len(), from_snapshot.loaded()), (rows_left, Ok(())));
    }
    assert_eq!(past_rows(&scene), all);
}

#[test]
fn rows_that_a_running_job_will_write_are_not_loaded() {
    let mut later = Scene::up();
    run_to_its_end(&mut later);
    let mut restored = Scene::up();
    restored.run(batch(), &[(0, 1)]);
    let archive = past_rows(&later);
    restored.lead(loading(&restored, &archive));
    assert!(!archive.is_empty() && past_rows(&restored).is_empty());
}
