//! `ProveNodeDead`: proves a lost node dead because time has passed, if `ProofOfDeath` allows it.
//!
//! | `ProofOfDeath` | time since the node's last answer, and since the leader took over | why this is proof |
//! |---|---|---|
//! | `certain` | (time is no proof) | |
//! | `lease` | the longest lease that the node may keep, and a margin | the node has ended its work by then |
//! | `witness` | the same, during which most of its witnesses have vouched for no node | the same |
//! | `timeout` | `SlurmdTimeout` | it is not: this is Slurm's way, and unsafe |
//!
//! Unlike after a fence, the node may return with the same boot. It gets a new epoch, so that older orders have no
//! effect. Attempts from an older epoch are not proven dead, because they may have no lease.

use std::collections::BTreeSet;

use muster_dialect::conf::Proof;
use muster_dialect::timing::proof_wait_ms;
use muster_proto::durable::{KnownAttempt, NodeBase, NodePhase, ProveNodeDead};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::commands::node::witnesses::witnesses_of;
use crate::cluster::lifecycle::reboot::is_rebooting;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, node_is_over};
use crate::cluster::tables::node::Node;
use crate::resources::licenses;

/// Beginning of the drain reason of a node on which work has outlived its lease. A boot lifts the drain.
pub(crate) const OUTLIVED: &str = "Outlived its lease";

/// A lost node whose resources wait for proof, and how long the leader must wait.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Provable {
    /// Index of the node.
    pub node: u32,
    /// Epoch of the node.
    pub epoch: u64,
    /// Time since the node's last answer, and since the leader took over, ms.
    pub wait_ms: u64,
    /// The sets of nodes that may have extended its lease, by index.
    pub witnesses: Vec<Vec<u32>>,
}

/// A time during which a witness has vouched for no node, by the leader's clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unvouched {
    /// It began this long ago, or earlier, ms.
    pub from_ago_ms: u64,
    /// It lasted until this long ago, or later, ms.
    pub until_ago_ms: u64,
}

impl Provable {
    /// Whether the node's work has ended: there was a time of `wait_ms` during which the node was silent, and a
    /// majority of each set vouched for no node. Later answers of witnesses do not matter, because they cannot revive a
    /// lease.
    pub fn is_over(&self, silent_ms: u64, unvouched: impl Fn(u32) -> Option<Unvouched>) -> bool {
        let known = |set: &Vec<u32>| (set.len(), set.iter().copied().filter_map(&unvouched).collect());
        let sets: Vec<(usize, Vec<Unvouched>)> = self.witnesses.iter().map(known).collect();
        let starts = sets.iter().flat_map(|(_, times)| times).map(|time| time.from_ago_ms.min(silent_ms));
        starts.chain([silent_ms]).any(|from_ago_ms| {
            let Some(until_ago_ms) = from_ago_ms.checked_sub(self.wait_ms) else { return false };
            let covers = |time: &&Unvouched| time.from_ago_ms >= from_ago_ms && time.until_ago_ms <= until_ago_ms;
            sets.iter().all(|(size, times)| times.iter().filter(covers).count() > size / 2)
        })
    }
}

/// How many registered nodes keep a lease. Lost nodes are not counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Leases {
    /// Nodes that keep a lease.
    pub kept: usize,
    /// Nodes that should keep a lease and do not. Time proves nothing about them.
    pub missing: usize,
}

impl Cluster {
    /// The lease that the configuration asks for, ms; 0: none.
    pub fn lease_wanted_ms(&self) -> u64 {
        match self.proof_of_death() {
            Proof::Lease | Proof::Witness => self.fence_conf().map_or(0, |conf| u64::from(conf.lease_s) * 1_000),
            Proof::Certain | Proof::Timeout => 0,
        }
    }

    /// The lease that `node` has to keep, ms. Without witnesses it keeps none, or an outage of the controllers would
    /// end its jobs.
    pub fn lease_wanted_of_ms(&self, node: &Node) -> u64 {
        let is_alone = self.proof_of_death() == Proof::Witness && witnesses_of(node).is_empty();
        if is_alone { 0 } else { self.lease_wanted_ms() }
    }

    /// After a recovery the rows may be older than the leases and witnesses of the nodes. Time proves nothing about a
    /// node until it has registered again.
    pub(crate) fn forget_leases(&mut self) {
        let leased: Vec<u32> =
            self.nodes.iter().filter(|node| node.row.lease_ms != 0).map(|node| node.index()).collect();
        leased.into_iter().for_each(|index| self.edit_node(index, |row| row.lease_ms = 0));
    }

    /// The nodes that keep a lease, and those that should and do not. Lost nodes are left out.
    pub fn lease_keepers(&self) -> (Vec<&Node>, Vec<&Node>) {
        let nodes = self.nodes.iter().map(AsRef::as_ref);
        let present = nodes.filter(|node: &&Node| node.row.epoch != 0 && !node.row.removed && !is_lost(node));
        let present = present.filter(|node| node.is_awake() && !node.row.external);
        let (keep, do_not) = present.partition(|node| node.row.lease_ms != 0);
        let wanted = self.lease_wanted_ms() != 0;
        (keep, if wanted { do_not } else { Vec::new() })
    }

    /// The numbers of these nodes.
    pub fn leases(&self) -> Leases {
        let (keep, do_not) = self.lease_keepers();
        // By default only a node with a freezer keeps one.
        let is_expected = self.has_freezers() || self.config().is_some_and(|it| it.conf.fence.names_proof);
        Leases { kept: keep.len(), missing: if is_expected { do_not.len() } else { 0 } }
    }

    /// Lost nodes whose jobs wait for a proof of death.
    pub fn unproven(&self) -> impl Iterator<Item = &Node> {
        self.nodes.iter().filter(|node| is_lost(node) && self.holds_of_this_epoch(node)).map(AsRef::as_ref)
    }

    /// Whether a job that may still run on a lost node holds a license that `job` requests.
    pub fn awaits_proof_for_licenses(&self, job: &Job) -> bool {
        let (wanted, lost) =
            (licenses::held(&job.request().licenses), BTreeSet::from_iter(self.unproven().map(Node::index)));
        let is_on_lost_node = |other: &Job| {
            let mut parts = other.live_attempt().into_iter().flat_map(|attempt| &attempt.nodes);
            parts.any(|part| lost.contains(&part.node) && !node_is_over(part))
        };
        let holds = |other: &Job| other.held_licenses().keys().any(|name| wanted.contains_key(name));
        !lost.is_empty() && self.jobs.iter().any(|other| is_on_lost_node(other) && holds(other))
    }

    /// Lost nodes that can be proven dead by time.
    pub fn provable(&self) -> Vec<Provable> {
        let proof = self.proof_of_death();
        if proof == Proof::Certain {
            return Vec::new();
        }
        let lost = self.unproven();
        lost.filter_map(|node| {
            let sets = node.row.witness_sets.iter().filter(|set| proof.has_leases() && !set.witnesses.is_empty());
            let witnesses = sets.map(|set| set.witnesses.iter().map(|witness| witness.node).collect()).collect();
            Some(Provable { node: node.index(), epoch: node.row.epoch, wait_ms: self.wait_ms(proof, node)?, witnesses })
        })
        .collect()
    }

    /// `None`: time proves nothing about this node.
    fn wait_ms(&self, proof: Proof, node: &Node) -> Option<u64> {
        match proof {
            Proof::Certain => None,
            Proof::Timeout => Some(0),
            // The node never reported a lease: its program is too old, or it was lost before it learnt of the lease.
            Proof::Lease | Proof::Witness if node.row.lease_ms == 0 => None,
            Proof::Lease | Proof::Witness => {
                let lease_ms = node.row.lease_ms.max(self.lease_wanted_ms());
                Some(proof_wait_ms(lease_ms))
            }
        }
    }

    fn holds_of_this_epoch(&self, node: &Node) -> bool {
        node.allocations.keys().any(|sluid| self.is_held_in(*sluid, node.index(), node.row.epoch))
    }

    fn is_held_in(&self, sluid: u64, index: u32, epoch: u64) -> bool {
        let attempt = self.jobs.get(sluid).filter(|job| !job.is_external()).and_then(|job| job.live_attempt());
        let mut parts = attempt.into_iter().flat_map(|attempt| &attempt.nodes);
        parts.any(|part| part.node == index && part.epoch == epoch && !node_is_over(part))
    }

    /// Refused unless the node is lost in this epoch. Only the leader knows how long the node has been silent.
    pub(crate) fn prove_node_dead(&mut self, command: &ProveNodeDead) -> ReportResult {
        let (index, epoch) = (command.node, command.epoch);
        let Some(node) = self.nodes.get(index).filter(|node| node.row.epoch == epoch && is_lost(node)).cloned() else {
            return Err(stale("the node is not lost in this epoch"));
        };
        let proof = self.proof_of_death();
        let why = match self.wait_ms(proof, &node) {
            None => return Err(stale("time proves nothing of this node")),
            Some(_) if proof.has_leases() => format!("the node's lease of {} ms is over", node.row.lease_ms),
            Some(_) => "silent for SlurmdTimeout (ProofOfDeath=timeout: unsafe)".to_owned(),
        };
        self.supersede_fence(index, &why);
        let newer = self.meta.next_epoch;
        self.meta.next_epoch += 1;
        self.edit_node(index, |row| row.epoch = newer);
        for sluid in self.nodes.jobs_on(index) {
            if self.is_held_in(sluid, index, epoch) {
                self.end_for_node_failure(sluid, index);
                self.set_phase(sluid, index, NodePhase::ProvenDead, &why);
            }
        }
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    /// Drains a node that returns with work that should have ended with its lease.
    pub(crate) fn check_outlived(&mut self, index: u32, holds: &[KnownAttempt]) {
        if let Some(job_id) = self.outlived(index, holds) {
            self.drain_by_itself(index, &format!("{OUTLIVED}: job {job_id}; reboot the node"));
        }
    }

    /// The id of such a job.
    pub(super) fn outlived(&self, index: u32, holds: &[KnownAttempt]) -> Option<u32> {
        if !self.proof_of_death().has_leases() {
            return None;
        }
        let outlived = holds.iter().find(|held| held.lives && self.is_proven_dead(held, index))?;
        Some(self.jobs.get(outlived.sluid)?.row.job_id)
    }

    fn is_proven_dead(&self, held: &KnownAttempt, index: u32) -> bool {
        let attempts = self.jobs.get(held.sluid).map_or(&[][..], |job| &job.row.attempts);
        // A new attempt starts only after the previous one is over on all nodes.
        attempts.last().is_some_and(|newest| newest.number > held.attempt)
            || attempts.iter().filter(|attempt| attempt.number == held.attempt).any(|attempt| {
                attempt.nodes.iter().any(|part| part.node == index && part.phase() == NodePhase::ProvenDead)
            })
    }
}

fn is_lost(node: &Node) -> bool {
    node.row.epoch != 0 && node.row.base() == NodeBase::Down && node.row.not_responding && !is_rebooting(&node.row)
}
