//! Damages and reverts stores, and acts as the administrator when the bounds leave a repair to a person.

use muster_model::cluster::Table;
use muster_raft_store::{MemoryDisk, Replica};
use turmoil::Sim;

use crate::sim::seats::look_for_leader;
use crate::sim::storm::{Storm, Undo};

/// What happens to a store. Damage ends with its fault, as if a cable was the cause, unless the store is replaced before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Harm {
    /// The controller restarts with a wrong checksum in rows that it loads.
    State,
    /// The same, on a disk without room for a second store.
    StateOnFullDisk,
    /// The running controller reads a wrong checksum in the audit, which only its disk has.
    History,
    /// The audit of the running controller gets a wrong checksum, which nothing reads yet.
    ColdHistory,
    /// The scripts of the running controller get a wrong checksum.
    Scripts,
    /// The controller restarts, and its reads fail with an I/O error.
    Unreadable,
    /// At the end of the fault, the controller restarts with the disk that it had at the beginning.
    Revert,
}

impl Storm {
    pub(in crate::sim) fn harm_store(&mut self, sim: &mut Sim<'_>, now_ms: u64, name: String, harm: Harm) -> Vec<Undo> {
        let Some(replica) = self.replica_of(&name) else { return Vec::new() };
        let disk = self.world.disks[&name].clone();
        if harm == Harm::Revert {
            return vec![Undo::Revert(name, disk.image(), replica.identity().replica, replica.metrics().term)];
        }
        if harm != Harm::Unreadable {
            self.world.oracle.seen().repairs.damaged.insert(replica.identity().replica);
        }
        match harm {
            Harm::History | Harm::ColdHistory => disk.damage(Table::Audit),
            Harm::Scripts => disk.damage(Table::BlobBytes),
            Harm::Unreadable => disk.fail_reads(Some(Table::Nodes)),
            Harm::State | Harm::StateOnFullDisk | Harm::Revert => disk.damage(Table::Nodes),
        }
        match harm {
            Harm::History => drop(replica.rows(Table::Audit, &[], None, 1)),
            Harm::ColdHistory | Harm::Scripts | Harm::Revert => {}
            Harm::State | Harm::StateOnFullDisk | Harm::Unreadable => {
                drop(replica);
                if harm == Harm::StateOnFullDisk {
                    disk.set_free_bytes(0);
                }
                self.crash_controller(sim, now_ms, name.clone());
                self.start(sim, &name);
            }
        }
        vec![Undo::MendStore(name)]
    }

    pub(in crate::sim) fn mend_store(&self, name: &str) {
        self.world.disks[name].fail_reads(None);
        self.world.disks[name].set_free_bytes(u64::MAX / 2);
    }

    /// Muster cannot detect every revert. So this one is skipped if the controller has voted or replaced its store since
    /// the image, and postponed until the other controllers have all its entries.
    pub(in crate::sim) fn revert(
        &mut self,
        sim: &mut Sim<'_>,
        now_ms: u64,
        name: &str,
        image: &MemoryDisk,
        of: (u64, u64),
    ) {
        let Some(own) = self.replica_of(name) else { return };
        let (id, metrics) = (own.identity().replica, own.metrics());
        let has_all = |other: &Replica| {
            let theirs = other.metrics();
            theirs.term == metrics.term
                && (other.identity().replica == id || theirs.applied_index >= metrics.last_index)
        };
        let replicas = self.world.seats.replicas();
        let are_all_there =
            replicas.len() == self.world.changes.members().len() && own.members().iter().all(|it| it.voter);
        let is_harmless = are_all_there && replicas.iter().all(|(_, other)| has_all(other));
        drop((own, replicas));
        if (id, metrics.term) != of || image.predecessor().is_some() {
            return;
        }
        if !is_harmless {
            return self.postpone(now_ms, Undo::Revert(name.to_owned(), image.clone(), of.0, of.1));
        }
        self.world.oracle.seen().repairs.damaged.insert(id);
        self.crash_controller(sim, now_ms, name.to_owned());
        self.world.disks[name].revert(image);
        self.world.disks[name].fail_reads(None);
        self.start(sim, name);
        self.count("disks reverted");
    }

    /// After the faults, an administrator empties each store whose repair a working leader has refused.
    pub(in crate::sim) fn replace_refused_stores(&mut self, sim: &mut Sim<'_>, now_ms: u64) {
        let is_refused = |why: &str| {
            why.contains("lacks entries") && (why.contains("at most a minority") || why.contains("upgrade"))
        };
        for (name, why) in self.world.seats.store_problems() {
            if self.is_healed && is_refused(&why) && look_for_leader(&self.world.seats).is_some() {
                self.crash_controller(sim, now_ms, name.clone());
                self.put_new_disk(&name);
                self.start(sim, &name);
                self.count("stores left to an administrator");
            }
        }
    }

    pub(in crate::sim) fn replica_of(&self, name: &str) -> Option<Replica> {
        self.world.seats.replicas().into_iter().find(|(of, _)| of == name).map(|(_, replica)| replica)
    }
}
