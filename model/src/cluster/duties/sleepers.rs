//! Whether the jobs of silent nodes could run elsewhere: on nodes that power saving has switched off, or on new cloud nodes.

use std::collections::{BTreeMap, BTreeSet};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::node::Node;
use crate::inventory::Inventory;
use crate::placement::request::ResourceRequest;
use crate::placement::{choice, idle};
use crate::resources::BitSet;

impl Cluster {
    /// Whether it is a cloud node with jobs that may all be requeued. A provider takes such nodes back together, and has others.
    pub fn is_replaceable_in_cloud(&self, node: &Node) -> bool {
        let may_requeue = |sluid: &u64| self.jobs.get(*sluid).is_some_and(|job| job.may_requeue());
        node.is_cloud() && !node.allocations.is_empty() && node.allocations.keys().all(may_requeue)
    }

    /// The indexes of those `nodes` that have jobs, each of which may be requeued and fits on the sleeping nodes of its partition.
    /// That partition must have a sleeping node for each of its busy ones among `nodes`.
    pub fn replaceable_by_sleepers(&self, nodes: &[&Node]) -> BTreeSet<u32> {
        let inventory = self.inventory();
        let asleep = self.nodes.iter().filter(|node| !node.is_awake() && node.is_usable());
        let sleepers: BitSet = asleep.filter_map(|node| inventory.position_of(node.index())).collect();
        if sleepers.is_empty() {
            return BTreeSet::new();
        }
        let busy: Vec<_> = nodes.iter().filter(|node| !node.allocations.is_empty()).collect();
        let to_replace: BitSet = busy.iter().filter_map(|node| inventory.position_of(node.index())).collect();
        let has_enough = |name: &str| {
            let Some(partition) = inventory.partitions.get(name) else { return false };
            let count = |among: &BitSet| partition.positions.iter().filter(|it| among.contains(**it)).count();
            count(&to_replace) <= count(&sleepers)
        };
        let mut known = BTreeMap::new();
        let mut can_move = |sluid: &u64| {
            let Some(job) = self.jobs.get(*sluid).filter(|job| job.may_requeue()) else { return false };
            let Some(allocation) = job.live_attempt().and_then(|it| it.allocation.as_ref()) else { return false };
            let partition = allocation.partition.as_str();
            let class = known.entry((job.interned().class_number, partition));
            *class.or_insert_with(|| has_enough(partition) && fits_on(job, partition, &sleepers, &inventory))
        };
        busy.into_iter().filter(|node| node.allocations.keys().all(&mut can_move)).map(|node| node.index()).collect()
    }
}

fn fits_on(job: &Job, partition: &str, positions: &BitSet, inventory: &Inventory) -> bool {
    let Some(partition) = inventory.partitions.get(partition) else { return false };
    let Ok(request) = ResourceRequest::of_class(&job.interned().class, partition, inventory) else { return false };
    let capacities = idle::type_capacities(&request, inventory);
    let mut candidates = idle::idle_candidates(&request, inventory, partition, &capacities);
    candidates.retain(|(position, _)| positions.contains(*position));
    choice::choose(&request, inventory, &candidates).is_some()
}
