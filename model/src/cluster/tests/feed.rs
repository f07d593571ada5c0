//! The backlog of the completion feed.

use muster_proto::durable::{AdvanceFeed, command::Body};

use crate::cluster::testing::*;
use crate::cluster::*;

fn end_a_job(scene: &mut Scene) {
    let sluid = scene.run(batch(), &[(0, 1)]);
    scene.exit(sluid, 0, BATCH, 0);
    scene.released(sluid, 0);
}

/// By the count, and on disk.
fn backlog(scene: &Scene) -> (u64, usize) {
    (scene.cluster.feed_backlog(), scene.disk.keys().filter(|(table, _)| *table == Table::Feed).count())
}

/// Two jobs have ended.
fn scene_with(plugin: &str) -> Scene {
    let accounting = "AccountingStorageType=accounting_storage/slurmdbd\nAccountingStorageEnforce=nojobs";
    let mut scene = Scene::up_with(&format!("JobCompType=jobcomp/{plugin}\n{accounting}\n{CONF}"));
    (0..2).for_each(|_| end_a_job(&mut scene));
    scene
}

#[test]
fn a_record_needs_a_receiver_but_no_history() {
    assert_eq!(["none", "kafka", "filetxt"].map(|plugin| backlog(&scene_with(plugin))), [(0, 0), (0, 0), (2, 2)]);
}

#[test]
fn a_delivery_counts_once() {
    let mut scene = scene_with("filetxt");
    let advance = Body::AdvanceFeed(AdvanceFeed { tried: 2, delivered: vec![1], ..AdvanceFeed::default() });
    assert!(matches!(scene.client(0, advance.clone()), Outcome::Rejected(_)));
    assert!(matches!(scene.lead(advance.clone()), Outcome::Done(_)));
    assert!(matches!(scene.lead(advance), Outcome::Rejected(_)));
    assert_eq!((backlog(&scene), scene.reloaded().feed_counts().tried), ((1, 1), 2));
}
