//! An import counts nothing twice, however often it is sent.

use muster_dialect::state::JobState;
use muster_proto::durable::{
    Import, ImportedNodeTime, ImportedResources, ImportedRun, ImportedUsage, NodeSpan, StepRecord, UsageRow,
    command::Body, usage_subject::Kind,
};
use prost::Message;

use super::accounting::{account, change, users};
use super::usage::{tick, used};
use crate::accounting::{Period, Span};
use crate::cluster::testing::*;
use crate::cluster::*;

const DAY_S: u64 = 86_400;

fn site() -> Scene {
    let conf = "AccountingStorageType=accounting_storage/slurmdbd\nPriorityDecayHalfLife=2\n";
    let mut scene = Scene::up_with(&format!("{conf}{CONF}"));
    change(&mut scene, 0, [account("physics", ""), users("alice", "physics")]).unwrap();
    scene
}

fn is_taken(scene: &mut Scene, user: u32, import: Import) -> bool {
    matches!(scene.client(user, Body::Import(import)), Outcome::Done(_))
}

/// From 22:00 to 24:00 of the tenth day of 1970 in UTC.
fn run() -> ImportedRun {
    let allocated = "cpu=2,gres/gpu=3,gres/gpu:a100=3".to_owned();
    ImportedRun {
        job_id: 7,
        spec: Some(batch()),
        state: JobState::Completed.code(),
        start_s: 10 * DAY_S - 7_200,
        end_s: 10 * DAY_S,
        resources: Some(ImportedResources { allocated, ..ImportedResources::default() }),
        ..ImportedRun::default()
    }
}

/// Seconds of a resource by day.
fn reported(scene: &Scene, kind: Kind, tres: &str) -> Vec<(u64, u64)> {
    let rows = scene.disk.iter().filter(|((table, _), _)| *table == Table::ImportedReports);
    let rows = rows.filter(|((_, key), _)| Period::subject(&key[..key.len() - 8]).unwrap().kind() == kind);
    let of_day = |((_, key), value): (&(Table, Vec<u8>), &Vec<u8>)| {
        let day = Period::parse(key).filter(|period| period.span == Span::Day)?.start;
        Some((day, *UsageRow::decode(&value[..]).unwrap().tres_seconds.get(tres)?))
    };
    rows.filter_map(of_day).collect()
}

#[test]
fn runs_that_were_checked_against_an_older_history_are_refused() {
    let (mut scene, import) = (site(), Import { runs: vec![run()], ..Import::default() });
    assert!(!is_taken(&mut scene, ALICE, import.clone()));
    assert!(is_taken(&mut scene, 0, import.clone()));
    assert!(!is_taken(&mut scene, 0, import));
}

#[test]
fn no_row_of_the_history_is_written_twice() {
    let mut scene = site();
    let steps = vec![StepRecord::default(); 2];
    for runs in
        [vec![run(), run()], vec![ImportedRun { steps, ..run() }], vec![ImportedRun { end_s: u64::MAX, ..run() }]]
    {
        assert!(!is_taken(&mut scene, 0, Import { runs, ..Import::default() }));
    }
}

#[test]
fn a_run_counts_for_the_days_of_the_time_zone_and_each_device_once() {
    let mut scene = site();
    assert!(is_taken(
        &mut scene,
        0,
        Import { runs: vec![run()], utc_offsets_s: [(0, 1_800)].into(), ..Import::default() }
    ));
    assert_eq!(reported(&scene, Kind::Allocated, "cpu"), [(9, 2 * 5_400), (10, 2 * 1_800)]);
    assert_eq!(reported(&scene, Kind::InUse, "gres/gpu:a100"), [(9, 3 * 5_400), (10, 3 * 1_800)]);
    assert_eq!(reported(&scene, Kind::InUse, "gres/gpu"), []);
}

#[test]
fn the_time_of_nodes_counts_once() {
    let mut scene = site();
    for until_s in [2 * DAY_S + 10, 2 * DAY_S + 10, 2 * DAY_S + 30] {
        let spans = vec![NodeSpan { down: false, tres: "cpu=1".to_owned(), start_s: 2 * DAY_S, end_s: until_s }];
        let node_time = Some(ImportedNodeTime { spans, until_s });
        assert!(is_taken(&mut scene, 0, Import { node_time, ..Import::default() }));
    }
    assert_eq!(reported(&scene, Kind::Total, "cpu"), [(2, 10), (2, 20)]);
}

#[test]
fn imported_usage_replaces_what_is_left_of_the_last_import() {
    let mut scene = site();
    let import = |scene: &mut Scene, billing| {
        let usage = Some(UsageRow { tres_seconds: [("billing".to_owned(), billing)].into(), ..UsageRow::default() });
        let own = ImportedUsage { account: "physics".into(), user: "alice".into(), usage, ..ImportedUsage::default() };
        assert!(is_taken(scene, 0, Import { usages: vec![own], ..Import::default() }));
    };
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.later(40_000);
    scene.exit(sluid, 0, BATCH, 0);
    tick(&mut scene);
    import(&mut scene, 1_000);
    scene.later(120_000);
    tick(&mut scene);
    assert_eq!(used(&scene, "physics", "alice"), 520);
    import(&mut scene, 600);
    assert_eq!(used(&scene, "physics", "alice"), 620);
    assert_eq!(scene.reloaded().usages, scene.cluster.usages);
}
