//! Descriptions of what has happened to a controller.

use muster_proto::durable::{RecordReplicaHealth, ReplicaHealth, RetireForRepair, StoreDamage};

use crate::cluster::description::Description;
use crate::cluster::tables::cluster::Cluster;

pub(super) fn repair(cluster: &Cluster, command: &RetireForRepair) -> Option<Description> {
    let damage = match command.damage() {
        StoreDamage::None | StoreDamage::Checksum => "checksum",
        StoreDamage::History => "history",
        StoreDamage::LostEntries => "lost-entries",
    };
    let name = &cluster.replicas.get(&command.replica)?.name;
    Some(Description::of("repair-replica").field("name", name).field("damage", damage))
}

pub(super) fn health(cluster: &Cluster, command: &RecordReplicaHealth) -> Option<Description> {
    let row = cluster.replicas.get(&command.replica)?;
    let was_in_repair = row.condition.as_ref().is_some_and(|condition| condition.health() == ReplicaHealth::InRepair);
    let action = match command.health() {
        ReplicaHealth::Well if was_in_repair => "repaired-replica",
        ReplicaHealth::Well | ReplicaHealth::InRepair => "return-replica",
        ReplicaHealth::Lost => "lose-replica",
        ReplicaHealth::Sick => "sick-replica",
    };
    let (_, flaps) = cluster.with_health_change(row);
    Some(Description::of(action).field("name", &row.name).field("lacks", &command.lacks).flag("flapping", flaps))
}
