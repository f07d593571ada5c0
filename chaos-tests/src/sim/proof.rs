//! If the state says that an attempt is over on a node, no process of it may be running there.
//!
//! False proof can lead to two attempts at the same time, but only if the later one starts soon enough.
//! So this checks the proof itself.

use std::collections::BTreeSet;

use muster_model::agent::AttemptKey;
use muster_model::cluster::{Job, node_is_over};
use muster_raft_store::Replica;

use super::seats::look;
use super::world::World;

/// Attempts on nodes that are over and were checked.
pub(crate) struct Proofs {
    world: World,
    judged: BTreeSet<(u64, u32, u32)>,
}

impl Proofs {
    /// Nothing is checked yet.
    pub(crate) fn new(world: &World) -> Self {
        Self { world: world.clone(), judged: BTreeSet::new() }
    }

    /// Attempts that `replica` considers over at `now_ms` although they are running. `all`: includes
    /// finished jobs, which takes longer.
    pub(crate) fn look(&mut self, now_ms: u64, replica: &Replica, all: bool) -> Vec<String> {
        let mut fresh = Vec::new();
        look(replica, |cluster| {
            let mut note = |job: &Job| {
                let Some(attempt) = job.newest_attempt() else { return };
                for part in attempt.nodes.iter().filter(|part| node_is_over(part)) {
                    if self.judged.insert((job.sluid(), attempt.number, part.node)) {
                        let key = AttemptKey { sluid: job.sluid(), attempt: attempt.number };
                        fresh.extend(
                            cluster.nodes.name_in(attempt, part.node).map(|name| (key, name.to_owned(), part.phase())),
                        );
                    }
                }
            };
            if all {
                cluster.jobs.iter().for_each(|job| note(job));
            } else {
                cluster.jobs.active().for_each(|job| note(job));
            }
        });
        let lives = |(key, node, _): &(AttemptKey, String, _)| {
            self.world.machines.get(node).is_some_and(|machine| machine.executes(*key, now_ms))
        };
        let untrue = fresh.iter().filter(|found| lives(found));
        untrue
            .map(|(key, node, phase)| format!("P3 one-run-at-a-time: {key} is {phase:?} on {node} and lives there"))
            .collect()
    }
}
