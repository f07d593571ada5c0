//! With a block distribution, the tasks of one leaf switch or block have neighbouring ranks. The order of the nodes stays.

use muster_dialect::distribution::{Distribution, NodeOrder};
use muster_proto::durable::{JobKind, StepNode, StepSpec};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    /// Sets `first_task` of all nodes, unless their own order gives the same ranks.
    pub(super) fn rank_by_topology(&self, job: &Job, spec: &StepSpec, nodes: &mut [StepNode]) {
        let is_on = self.config().is_some_and(|config| !config.conf.select_parameters.ranks_ignore_topology);
        let inventory = self.borrow_inventory();
        let allocation = job.live_attempt().and_then(|attempt| attempt.allocation.as_ref());
        let topology = allocation.and_then(|it| inventory.partitions.get(&it.partition)?.topology.as_ref());
        let Some(topology) = topology.filter(|_| is_on) else { return };
        let leaf_of = |place: &StepNode| inventory.position_of(place.node).map(|at| topology.leaf_of[at as usize]);
        if !is_block(job, spec, nodes.len()) || nodes.is_sorted_by_key(leaf_of) {
            return;
        }
        let mut in_order: Vec<&mut StepNode> = nodes.iter_mut().collect();
        in_order.sort_by_key(|place| leaf_of(place));
        let mut next = 0;
        for place in in_order {
            place.first_task = Some(next);
            next += place.tasks;
        }
    }
}

/// As in Slurm, the default is block for an srun that has made its own job, and otherwise only for several tasks on a node.
fn is_block(job: &Job, spec: &StepSpec, nodes: usize) -> bool {
    let default = match job.kind() {
        JobKind::Run => NodeOrder::Block,
        _ => Distribution::default_order(spec.ntasks, nodes as u32),
    };
    let asked = Distribution::parse(&spec.distribution).ok().and_then(|it| it.nodes);
    asked.unwrap_or(default) == NodeOrder::Block
}
