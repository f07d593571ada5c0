//! Records the steps of repairs, from the disks and from the applied states.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::ReplicaRow;
use muster_raft_store::{Replica, StoreKind, peek};

use crate::oracle::repairs::{Removal, SetAside};
use crate::sim::seats::look;
use crate::sim::world::World;

/// See the module.
#[derive(Default)]
pub(in crate::sim) struct RepairWatch {
    removed: BTreeSet<u64>,
    /// The replicas that have had a vote, by the id of their store.
    voted: BTreeMap<Vec<u8>, (String, u64)>,
    /// The id of the new store of each controller that keeps an old one.
    successors: BTreeMap<String, [u8; 16]>,
}

impl RepairWatch {
    /// Returns the states that the run has reached since the last call.
    pub(in crate::sim) fn look(&mut self, world: &World, replicas: &[(String, Replica)]) -> Vec<&'static str> {
        if world.oracle.seen().repairs.damaged.is_empty() && !world.shape.harms_stores() {
            return Vec::new();
        }
        for (_, replica) in replicas {
            let rows: Vec<ReplicaRow> = look(replica, |cluster| cluster.replicas.iter().cloned().collect());
            let votes =
                |row: &&ReplicaRow| replica.members().iter().any(|it| it.voter && it.peer.replica == row.replica);
            self.voted
                .extend(rows.iter().filter(votes).map(|row| (row.store_id.to_vec(), (row.name.clone(), row.replica))));
            for row in rows.iter().filter(|row| row.repair.is_some()) {
                if self.removed.insert(row.replica) {
                    let removal = self.removal(world, row, &rows);
                    world.oracle.seen().repairs.removals.push(removal);
                }
            }
        }
        world.disks.keys().filter_map(|name| self.look_at_disk(world, name)).collect()
    }

    fn removal(&self, world: &World, row: &ReplicaRow, rows: &[ReplicaRow]) -> Removal {
        let has_voting_successor =
            |old: &ReplicaRow| self.voted.values().any(|(name, id)| *name == old.name && *id > old.replica);
        let mut earlier = rows.iter().filter(|other| other.repair.is_some() && other.replica != row.replica);
        let mut others = world.changes.members().into_iter().filter(|name| *name != row.name);
        let disk = &world.disks[&row.name];
        Removal {
            replica: row.replica,
            controllers: world.changes.members().len().max(rows.iter().filter(|it| !it.retired).count() + 1),
            were_earlier_complete: earlier.all(has_voting_successor),
            // A controller that cannot vote loses nothing by its removal.
            had_intact_copy: world.seats.replicas().iter().all(|(name, _)| *name != row.name)
                || others.any(|name| !world.disks[&name].is_spoiled()),
            had_room: StoreKind::Memory(disk.clone()).missing_room().is_ok_and(|bytes| bytes == 0),
        }
    }

    fn look_at_disk(&mut self, world: &World, name: &String) -> Option<&'static str> {
        let disk = &world.disks[name];
        let store_id = peek(&StoreKind::Memory(disk.clone())).ok()?.store_id;
        match (disk.predecessor(), self.successors.get(name).copied()) {
            (Some(old), known) if known != Some(store_id) => {
                self.successors.insert(name.clone(), store_id);
                let was_removed = self.removed.contains(&old.replica);
                world.oracle.seen().repairs.set_aside.push(SetAside { replica: old.replica, was_removed });
                Some("stores set aside")
            }
            (None, Some(successor)) => {
                self.successors.remove(name);
                // An administrator may have replaced the whole disk.
                if successor != store_id {
                    return None;
                }
                if !self.voted.contains_key(&store_id[..]) {
                    world.oracle.seen().repairs.deleted_early.push(name.clone());
                }
                Some("repairs completed")
            }
            _ => None,
        }
    }
}
