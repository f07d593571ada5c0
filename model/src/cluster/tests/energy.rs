//! Readings of nodes: each joule counts once, and the log gets few commands.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_proto::durable::{
    AttemptEnergy, Energy, EnergyReading, NodeReading, RecordReadings, UsageRow, command::Body, usage_subject::Kind,
};
use prost::Message;

use super::limits::{job, site};
use super::usage::tick;
use crate::accounting::{Period, Span};
use crate::cluster::Table;
use crate::cluster::testing::*;

/// The job has used a quarter.
fn reading(scene: &Scene, node: u32, joules: u64, sluids: &[u64]) -> NodeReading {
    let energy = Some(Energy { joules: joules / 4, is_estimate: false });
    let attempts = sluids.iter().map(|sluid| AttemptEnergy { sluid: *sluid, attempt: 1, energy }).collect();
    let energy = Some(EnergyReading { ledger: 1, joules, watts: 200, attempts, ..EnergyReading::default() });
    NodeReading { node, epoch: scene.cluster.nodes.get(node).unwrap().row.epoch, inlet_celsius: Some(21), energy }
}

fn record(scene: &mut Scene, reading: NodeReading) {
    scene.lead(Body::RecordReadings(RecordReadings { readings: vec![reading] }));
}

fn reported(scene: &Scene, kind: Kind) -> u64 {
    let hours =
        scene.disk.iter().filter(|((table, key), _)| *table == Table::UsageReports && key[0] == Span::Hour as u8);
    let rows = hours.filter(|((_, key), _)| Period::subject(key).unwrap().kind() == kind);
    rows.filter_map(|(_, value)| UsageRow::decode(&value[..]).unwrap().tres_seconds.remove("energy")).sum()
}

#[test]
fn late_and_repeated_readings_count_once_and_a_job_keeps_its_energy_when_its_node_reboots() {
    let mut scene = site();
    let sluid = scene.run(job("alice", 1), &[(0, 1)]);
    for joules in [400, 400, 1_200, 800] {
        let next = reading(&scene, 0, joules, &[sluid]);
        record(&mut scene, next);
    }
    let energy = |scene: &Scene| scene.job(sluid).newest_attempt().unwrap().energy();
    assert_eq!(energy(&scene), Some(Energy { joules: 300, is_estimate: false }));
    scene.register(0, "boot-2", 1);
    let after_boot = reading(&scene, 0, 1_600, &[sluid]);
    record(&mut scene, after_boot);
    assert_eq!(energy(&scene), Some(Energy { joules: 300, is_estimate: true }));

    let energy = Some(EnergyReading { ledger: 2, joules: 950, settled_joules: 900, ..EnergyReading::default() });
    let of_other_ledger = NodeReading { energy, ..reading(&scene, 0, 0, &[]) };
    record(&mut scene, of_other_ledger);
    scene.cluster = scene.reloaded();
    scene.later(3_600_000);
    tick(&mut scene);
    assert_eq!([Kind::Total, Kind::InUse, Kind::Allocated].map(|kind| reported(&scene, kind)), [1_650, 300, 300]);
}

#[test]
fn readings_of_many_nodes_share_commands_and_each_node_gets_its_turn() {
    let mut scene = Scene::up_with(&format!("{CONF}\nNodeName=m[1-9996]\n"));
    scene.checks = false;
    let all = |scene: &Scene, joules| -> BTreeMap<_, _> {
        (0..10_000).map(|node| (node, Arc::new(reading(scene, node, joules, &[])))).collect()
    };
    for round in 1..=10 {
        let due = scene.cluster.readings_due(&all(&scene, round)).unwrap();
        assert_eq!(due.readings.len(), 1_000);
        scene.lead(Body::RecordReadings(due));
        scene.later(5_000);
    }
    assert_eq!(scene.cluster.readings_due(&all(&scene, 1)), None, "nothing is new");

    let mut newest = all(&scene, 99);
    Arc::make_mut(newest.get_mut(&9_999).unwrap()).inlet_celsius = Some(22);
    assert_eq!(scene.cluster.readings_due(&newest).unwrap().readings[0].node, 9_999);
}

#[test]
fn a_lost_node_has_no_power_and_no_temperature() {
    let mut scene = site();
    let last = reading(&scene, 0, 400, &[]);
    record(&mut scene, last);
    scene.lose(0);
    let due = scene.cluster.readings_due(&BTreeMap::new()).unwrap();
    scene.lead(Body::RecordReadings(due));
    let row = &scene.cluster.nodes.get(0).unwrap().row;
    assert_eq!((row.inlet_celsius, row.energy().watts, row.energy().joules), (None, 0, 400));
    assert_eq!(scene.cluster.readings_due(&BTreeMap::new()), None);
}
