//! The least that a job requests. If not even that is free, nothing else has to be checked.

use std::hash::{DefaultHasher, Hash, Hasher};

use crate::sched::amounts::Amounts;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;

/// Any node, or any pattern.
const ANY: u64 = 0;

/// See the module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Demand {
    /// Number of nodes, at least.
    pub(super) nodes: u32,
    /// On each of them, at least: one task, where it takes least.
    pub(super) each: Amounts,
    /// Seconds.
    pub(super) length: u32,
    /// The number of bits of its cores × seconds.
    pub(super) size: u8,
    /// The same for jobs that the same nodes could serve, with the same licenses and rules of the topology.
    /// With power budgets, they also have the same tasks and stated watts.
    serves: u64,
    /// The same for jobs that lie in the blocks by one pattern.
    pattern: u64,
    /// See [`kind`](crate::sched::contender::kind).
    pub(super) contender: u64,
}

impl Demand {
    /// `None`: no node could run the job.
    pub(super) fn of(prepared: &Prepared, pool: &Pool) -> Option<Self> {
        let each = prepared.capacities.of_smallest(|node_type| prepared.least_amounts(pool, node_type));
        Self::taking(each.reduce(Amounts::min)?, prepared, pool)
    }

    /// The same if the least that it takes of a node is known.
    pub(super) fn taking(each: Amounts, prepared: &Prepared, pool: &Pool) -> Option<Self> {
        let request = &prepared.request;
        let mut serves = DefaultHasher::new();
        prepared.capacities.fingerprint(&pool.inventory).hash(&mut serves);
        (&request.required, prepared.names_its_nodes(), &request.excluded, &request.licenses).hash(&mut serves);
        request.only_block_rule().iter().for_each(|rule| rule.family().hash(&mut serves));
        let mut pattern = DefaultHasher::new();
        request.only_block_rule().map(|rule| rule.pattern).hash(&mut pattern);
        request.exclusive_topology.iter().for_each(|name| name.hash(&mut serves));
        if prepared.has_budgets {
            let asked = &prepared.class.request;
            (asked.options().watts, request.tasks, request.max_nodes, asked.ntasks_per_node).hash(&mut serves);
        }
        let nodes = prepared.nodes_min()?;
        let parts = if request.whole { nodes } else { nodes.max(request.tasks) };
        let size = u64::from(each.cores().max(1)) * u64::from(parts) * u64::from(prepared.time_limit_s.max(1));
        Some(Self {
            nodes,
            each,
            length: prepared.time_limit_s,
            size: (u64::BITS - size.leading_zeros()) as u8,
            serves: serves.finish().max(1),
            pattern: pattern.finish().max(1),
            contender: 0,
        })
    }

    pub(super) fn of_contender(self, contender: u64) -> Self {
        Self { contender, ..self }
    }

    /// The same on any node of the partition.
    pub(super) fn anywhere(self) -> Self {
        Self { serves: ANY, pattern: ANY, ..self }
    }

    /// The same on more than so many nodes, for any time and with any pattern of its family.
    pub(super) fn above(self, nodes: u32) -> Self {
        Self { nodes: nodes + 1, length: 0, pattern: ANY, ..self }
    }

    /// The least that jobs with the same licenses request.
    pub(super) fn licenses(self) -> Self {
        Self { nodes: 0, each: Amounts::default(), ..self }
    }

    /// Less than any job requests.
    pub(super) fn nothing(self) -> Self {
        Self { length: 0, ..self.anywhere().licenses() }
    }

    /// Whether too few nodes serve this job because too few serve the other one.
    pub(super) fn is_beyond(&self, other: &Self) -> bool {
        self.nodes >= other.nodes
            && self.length >= other.length
            && (other.serves == ANY || other.serves == self.serves)
            && (other.pattern == ANY || other.pattern == self.pattern)
            && other.each.fit(self.each)
    }

    /// The least of both. Both are [`Demand::alike`].
    pub(super) fn or(self, other: Self) -> Self {
        let (nodes, length) = (self.nodes.min(other.nodes), self.length.min(other.length));
        Self { nodes, length, each: self.each.min(other.each), ..self }
    }

    /// Equal for jobs that request about the same.
    pub(super) fn alike(&self) -> Alike {
        let magnitude = |count: u32| (u32::BITS - count.leading_zeros()) as u8;
        let kind = self.serves ^ self.pattern ^ self.contender;
        (magnitude(self.length), self.size, magnitude(self.nodes), self.each.magnitudes(), kind)
    }
}

/// See [`Demand::alike`]. Begins with the magnitude of the time limit.
pub(super) type Alike = (u8, u8, u8, [u8; 8], u64);
