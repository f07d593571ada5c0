//! When a run stores what its listings take from the configuration.

use muster_proto::durable::{
    ApplyConfig, JobField, JobRow, JobTarget, RequeueJob, RunValues, UpdateJob, command::Body,
};
use prost::Message;

use crate::cluster::testing::*;
use crate::cluster::*;

fn site(default_mib: u64) -> String {
    format!("{CONF}DefMemPerCPU={default_mib}\nAccountingStorageTRES=gres/gpu,license/matlab\n")
}

fn reconfigure(scene: &mut Scene, conf: &str) {
    let outcome = scene.client(0, Body::ApplyConfig(ApplyConfig { files: Some(files(conf)), ..Default::default() }));
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
}

fn target(sluid: u64) -> JobTarget {
    JobTarget { sluid, ..JobTarget::default() }
}

fn values(scene: &Scene, sluid: u64) -> &RunValues {
    scene.job(sluid).row.run_values.as_ref().unwrap()
}

/// The requested memory that each row of the history has stored, by job and run.
fn stored_mib(scene: &Scene) -> Vec<Option<u64>> {
    let rows = scene.disk.iter().filter(|((table, _), _)| *table == Table::History);
    let mut rows: Vec<JobRow> = rows.map(|(_, value)| JobRow::decode(&value[..]).unwrap()).collect();
    rows.sort_by_key(|row| (row.sluid, row.restarts));
    rows.into_iter().map(|row| Some(row.run_values?.request.mem_mib)).collect()
}

#[test]
fn a_run_keeps_the_values_of_its_start_and_the_next_run_has_its_own() {
    let mut scene = Scene::up_with(&site(100));
    let sluid = scene.run(batch(), &[(0, 1)]);
    reconfigure(&mut scene, &site(200));
    scene.exit(sluid, 0, BATCH, 0);
    assert_eq!((scene.long_state(sluid), values(&scene, sluid).end.is_some()), ("COMPLETING", true));
    scene.released(sluid, 0);
    scene.client(ALICE, Body::RequeueJob(RequeueJob { target: Some(target(sluid)), ..RequeueJob::default() }));
    assert_eq!(scene.job(sluid).row.run_values, None);
    reconfigure(&mut scene, &site(300));
    scene.cancel(ALICE, 1);
    assert_eq!(stored_mib(&scene), [Some(100), Some(300)]);
}

#[test]
fn equal_nodes_share_a_shape_and_a_returned_node_keeps_it() {
    let other_sockets = "n[3-4] CPUs=4 Sockets=2 CoresPerSocket=2";
    let conf = site(100).replace("n[3-4] CPUs=4 Sockets=1 CoresPerSocket=4", other_sockets);
    let mut scene = Scene::up_with(&(conf + "SlurmdParameters=config_overrides\n"));
    let sluid = scene.run(on_nodes(4), &[(0, 1), (2, 1), (1, 1), (3, 1)]);
    let stored = |scene: &Scene| {
        let values = values(scene, sluid);
        (values.request.nodes, Vec::from_iter(values.nodes.iter().map(|shape| (shape.first_node, shape.sockets))))
    };
    assert_eq!(stored(&scene), (4, vec![(0, 1), (2, 2)]));
    let shrink =
        UpdateJob::of(target(sluid)).with(JobField::RequiredNodes, |it| it.request.required_nodes = "n1".into());
    scene.client(ALICE, Body::UpdateJob(shrink));
    assert_eq!(stored(&scene), (1, vec![(0, 1), (2, 2)]));
}

#[test]
fn a_run_stores_only_the_tracked_resources_that_it_has() {
    let mut scene = Scene::up_with(&site(100));
    let sluid = scene.run(batch(), &[(0, 1)]);
    assert_eq!(values(&scene, sluid).tracked, [].into());
    let update = UpdateJob::of(target(sluid)).with(JobField::Licenses, |it| it.request.licenses = "matlab:2".into());
    scene.client(0, Body::UpdateJob(update));
    let values = values(&scene, sluid);
    assert_eq!(values.tracked, [("license/matlab".to_owned(), 2)].into());
    assert_eq!(values.request.gres_and_licenses, [("license/matlab".to_owned(), 2)].into());
}

#[test]
fn a_changed_run_keeps_its_default_memory_and_what_was_tracked() {
    let mut scene = Scene::up_with(&site(100));
    let sluid = scene.run(on_nodes(2), &[(0, 1), (1, 1)]);
    let update = UpdateJob::of(target(sluid)).with(JobField::Licenses, |it| it.request.licenses = "matlab:2".into());
    scene.client(0, Body::UpdateJob(update));
    reconfigure(&mut scene, &format!("{CONF}DefMemPerCPU=700\n"));
    let shrink =
        UpdateJob::of(target(sluid)).with(JobField::RequiredNodes, |it| it.request.required_nodes = "n1".into());
    scene.client(ALICE, Body::UpdateJob(shrink));
    let request = &values(&scene, sluid).request;
    assert_eq!((request.nodes, request.mem_mib, request.default_mem_per_cpu_mib), (1, 100, 100));
    assert_eq!(request.gres_and_licenses, [("license/matlab".to_owned(), 2)].into());
}

#[test]
fn a_run_that_is_requeued_and_held_keeps_its_eligible_time() {
    let mut scene = Scene::up();
    let sluid = scene.run(batch(), &[(0, 1)]);
    let eligible_ms = scene.job(sluid).row.eligible_ms;
    let target = Some(muster_proto::durable::JobTarget { sluid, ..Default::default() });
    scene.client(0, Body::RequeueJob(muster_proto::durable::RequeueJob { target, hold: true, ..Default::default() }));
    assert_eq!(scene.job(sluid).row.eligible_ms, eligible_ms);
    scene.released(sluid, 0);
    assert_eq!(scene.job(sluid).row.eligible_ms, 0);
}
