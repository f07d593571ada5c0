//! The witnesses of each node (`ProofOfDeath=witness`, docs/internals/failures.md#witnesses): other nodes that extend
//! its lease while no leader can.
//!
//! The row of a node has every set that the node may be asking, because the leader needs a majority of each for proof.
//! A registration adds a set before the node learns of it. A set leaves the row when the node reports a newer one.

use muster_dialect::conf::Proof;
use muster_proto::durable::{Witness, WitnessSet};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

/// Witnesses of one node. Two of them may fail.
const WITNESSES_MAX: usize = 5;
/// Witnesses of a node in a small cluster. One of them may fail.
const WITNESSES_MIN: usize = 3;
/// Sets of witnesses in the row of a node: the one that it has reported, and the next one.
const WITNESS_SETS_MAX: usize = 2;
/// Places in the list of nodes that are tried before the list is searched from its start.
const SPREAD_TRIES: u32 = 64;
/// 2^32 divided by the golden ratio. Its multiples are spread evenly, however many are taken.
const GOLDEN_STEP: u32 = 0x9e37_79b9;

impl Cluster {
    /// Whether the node has to register again: to get other witnesses, or to report that it asks the new ones.
    pub fn are_witnesses_outdated(&self, node: &Node) -> bool {
        node.row.witness_sets.len() > 1 || self.choose_witnesses(node) != witnesses_of(node)
    }

    /// Records the set that a registering node asks, and gives it a better one if there is any.
    pub(super) fn note_witnesses(&mut self, index: u32, asked: Option<&WitnessSet>) {
        let Some(node) = self.nodes.get(index) else { return };
        let mut sets = node.row.witness_sets.clone();
        // An older version comes from a delayed registration. An unknown one comes from before a recovery.
        if let Some(asked) = asked.filter(|asked| sets.first().is_none_or(|oldest| asked.version >= oldest.version)) {
            sets.retain(|set| set.version > asked.version);
            sets.insert(0, asked.clone());
        }
        let (version, present) = sets.last().map_or((0, &[][..]), |set| (set.version, &set.witnesses));
        let witnesses = self.improve_witnesses(index, present);
        if witnesses != present && sets.len() < WITNESS_SETS_MAX {
            sets.push(WitnessSet { version: version.saturating_add(1), witnesses });
        }
        if sets != node.row.witness_sets {
            self.edit_node(index, |row| row.witness_sets = sets);
        }
    }

    fn choose_witnesses(&self, node: &Node) -> Vec<Witness> {
        self.improve_witnesses(node.index(), witnesses_of(node))
    }

    /// Keeps the witnesses that answer, and replaces the others.
    fn improve_witnesses(&self, index: u32, present: &[Witness]) -> Vec<Witness> {
        if self.proof_of_death() != Proof::Witness {
            return Vec::new();
        }
        let answers = |witness: &&Witness| self.as_witness(witness.node).as_ref() == Some(*witness);
        let mut chosen: Vec<Witness> = present.iter().filter(answers).cloned().collect();
        let is_present_enough = chosen.len() > present.len() / 2;
        let mut others = self.spread_from(index).filter(|other| *other != index).filter_map(|it| self.as_witness(it));
        while chosen.len() < WITNESSES_MAX
            && let Some(other) = others.next()
        {
            if !chosen.contains(&other) {
                chosen.push(other);
            }
        }
        match chosen.len() {
            WITNESSES_MAX.. => chosen.truncate(WITNESSES_MAX),
            WITNESSES_MIN.. => chosen.truncate(WITNESSES_MIN),
            _ if is_present_enough => return present.to_vec(),
            _ => chosen.clear(),
        }
        chosen
    }

    /// Indexes of all nodes, with repeats. The first ones are far apart, because neighbours share racks and switches.
    fn spread_from(&self, index: u32) -> impl Iterator<Item = u32> {
        let count = self.nodes.indexes().len().max(1) as u64;
        let offsets = (1..=SPREAD_TRIES).map(move |n| (u64::from(n.wrapping_mul(GOLDEN_STEP)) * count) >> 32);
        let spread = offsets.map(move |offset| ((u64::from(index) + offset) % count) as u32);
        // Where nodes come and go, most indexes are those of deleted ones.
        let listed = self.config().map_or(&[][..], |config| &config.conf.nodes);
        let spread = spread.filter_map(move |at| self.nodes.indexes().get(&listed.get(at as usize)?.name).copied());
        spread.chain(self.nodes.iter().map(|node| node.index()))
    }

    /// `None`: this node cannot be a witness now.
    fn as_witness(&self, index: u32) -> Option<Witness> {
        let node = self.nodes.get(index).filter(|node| node.is_reachable() && !node.row.removed)?;
        Some(Witness { node: index, name: node.row.name.clone(), address: node.address() })
    }
}

/// The newest witnesses of a node.
pub(super) fn witnesses_of(node: &Node) -> &[Witness] {
    node.row.witness_sets.last().map_or(&[], |set| &set.witnesses)
}
