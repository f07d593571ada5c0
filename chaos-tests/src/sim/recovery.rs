//! A majority is permanently lost, and after a forced recovery the remaining controller
//! continues alone, in a new generation. Or all are lost, and a snapshot is restored.
//!
//! Neither holds the older jobs, so that only the reports of the nodes keep a job from running twice.

use muster_model::cluster::{Cluster, Job};
use muster_proto::durable::EndCause;
use muster_raft_store::{OlderJobs, SoleVoter, StoreKind, recover, restore};
use turmoil::Sim;

use super::faults::What;
use super::seats::look;
use super::site::{CLIENT_PORT, REPLICA_PORT};
use super::storm::{Storm, Undo};

impl Storm {
    /// The others ask for admission. They must not found a cluster.
    pub(super) fn reinstall_others(&mut self, sim: &mut Sim<'_>, now_ms: u64, leader: Option<String>) -> Vec<Undo> {
        let others = self.all_but(leader);
        for name in &others {
            let _ = self.crash_controller(sim, now_ms, name.clone());
            self.put_new_disk(name);
            self.start(sim, name);
        }
        others.iter().map(|_| Undo::Nothing).collect()
    }

    /// The first one returns with its data. It does not belong to the new generation, and ends by itself.
    pub(super) fn lose_others(&mut self, sim: &mut Sim<'_>, now_ms: u64, leader: Option<String>) -> Vec<Undo> {
        let others = self.all_but(leader);
        let mut undo = Vec::new();
        for (at, name) in others.iter().enumerate() {
            let _ = self.crash_controller(sim, now_ms, name.clone());
            if at == 0 {
                self.world.changes.set_ill(name, true);
                undo.push(Undo::Start(name.clone()));
            } else {
                undo.push(Undo::ReplaceDisk(name.clone()));
            }
        }
        undo
    }

    /// Forced recovery from the store of the controller that still runs.
    pub(super) fn recover(&mut self, sim: &mut Sim<'_>, now_ms: u64) -> Vec<Undo> {
        // The loss is left out if it finds no leader, and nobody may force a recovery beside a working majority.
        let losses = [What::LoseOthers, What::ReinstallOthers];
        if !losses.iter().any(|loss| self.happened.contains_key(loss.name())) {
            return Vec::new();
        }
        let Some((name, _)) = self.world.seats.replicas().into_iter().next() else { return Vec::new() };
        let _ = self.crash_controller(sim, now_ms, name.clone());
        let voter = sole_voter(&name, now_ms);
        match recover(&StoreKind::Memory(self.world.disks[&name].clone()), &voter, OlderJobs::Start) {
            Ok(recovered) => self.world.trace.event_at(now_ms, &format!("{name} goes on alone: {recovered:?}")),
            Err(why) => self.world.seats.failed(&name, &format!("forced recovery: {why}")),
        }
        self.start(sim, &name);
        vec![Undo::Nothing]
    }

    pub(super) fn restore(&mut self, sim: &mut Sim<'_>, now_ms: u64) -> Vec<Undo> {
        let (world, all) = (self.world.clone(), self.world.changes.members());
        let Some(snapshot) = world.snapshot.get() else { return Vec::new() };
        for (_, replica) in world.seats.replicas() {
            world.oracle.seen().results.exited_before_restore.extend(look(&replica, exited_jobs));
        }
        for name in &all {
            let _ = self.crash_controller(sim, now_ms, name.clone());
            self.put_new_disk(name);
        }
        let store = StoreKind::Memory(world.disks[&all[0]].clone());
        if let Err(why) = restore(&store, &snapshot[..], &sole_voter(&all[0], now_ms), OlderJobs::Start, |_| Ok(None)) {
            world.seats.failed(&all[0], &format!("restore: {why}"));
        }
        world.oracle.seen().restored_ms = Some(now_ms);
        all.into_iter().map(Undo::Start).collect()
    }

    fn all_but(&self, leader: Option<String>) -> Vec<String> {
        let Some(leader) = leader else { return Vec::new() };
        self.world.changes.members().into_iter().filter(|name| *name != leader).collect()
    }
}

fn exited_jobs(cluster: &Cluster) -> Vec<u64> {
    let has_exited = |job: &Job| job.is_over() && job.newest_attempt().is_some_and(|it| it.cause() == EndCause::Exited);
    cluster.jobs.iter().filter(|job| has_exited(job)).map(|job| job.sluid()).collect()
}

fn sole_voter(name: &str, now_ms: u64) -> SoleVoter {
    SoleVoter {
        name: name.to_owned(),
        address: format!("{name}:{REPLICA_PORT}"),
        client_address: format!("{name}:{CLIENT_PORT}"),
        now_s: 1_800_000_000 + now_ms / 1000,
    }
}
