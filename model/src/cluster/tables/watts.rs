//! The watts that jobs have now. Derived for one inventory, so a changed rule also counts for jobs that run already.
//!
//! A job has its watts on a node as long as it has resources there, also while it is suspended or completing.

use std::collections::BTreeMap;

use muster_proto::durable::NodeAllocation;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations, node_is_over};
use crate::inventory::Inventory;
use crate::policy::watts::{Consumer, Draw, Share};

/// The sums, and what they consist of.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WattsInUse {
    /// The watts of all jobs.
    pub total: u64,
    /// By the index of the budget.
    pub by_budget: Vec<u64>,
    /// Watts and budgets, by sluid and node index.
    parts: BTreeMap<(u64, u32), (u64, Vec<usize>)>,
}

impl WattsInUse {
    fn add(&mut self, inventory: &Inventory, job: &Job, part: &NodeAllocation) {
        let Some((consumer, share)) = job.consumer(inventory).zip(Share::of(inventory, part)) else { return };
        let (watts, budgets) = (consumer.watts(share), Vec::from_iter(consumer.budgets(share.position)));
        self.total += watts;
        budgets.iter().for_each(|budget| self.by_budget[*budget] += watts);
        self.parts.insert((job.sluid(), part.node), (watts, budgets));
    }

    fn remove(&mut self, sluid: u64, node: u32) {
        let Some((watts, budgets)) = self.parts.remove(&(sluid, node)) else { return };
        self.total -= watts;
        budgets.into_iter().for_each(|budget| self.by_budget[budget] -= watts);
    }
}

impl Cluster {
    /// `None`: the cluster has no rule of `muster power`.
    pub fn watts_in_use(&self) -> Option<&WattsInUse> {
        (self.power_rules.len() != 0).then(|| self.watts.get_or_init(|| self.watts_anew()))
    }

    pub(super) fn watts_anew(&self) -> WattsInUse {
        let inventory = self.borrow_inventory();
        let mut watts = WattsInUse { by_budget: vec![0; inventory.power.budgets.len()], ..WattsInUse::default() };
        for job in self.jobs.active() {
            job.held_parts().for_each(|part| watts.add(inventory, job, part));
        }
        watts
    }

    /// The job has taken or released its resources on a node.
    pub(super) fn recount_watts(&mut self, sluid: u64, node: u32) {
        let Some((watts, inventory)) = self.watts.get_mut().zip(self.inventory.get()) else { return };
        watts.remove(sluid, node);
        if let Some(job) = self.jobs.get(sluid)
            && let Some(part) = job.held_parts().find(|part| part.node == node)
        {
            watts.add(inventory, job, part);
        }
    }
}

impl Job {
    /// What it has of each budget.
    pub(crate) fn draw(&self, inventory: &Inventory) -> Draw {
        self.consumer(inventory).map(|it| it.draw_of(self.held_parts())).unwrap_or_default()
    }

    fn consumer<'a>(&'a self, inventory: &'a Inventory) -> Option<Consumer<'a>> {
        let partition = &self.newest_attempt()?.allocation.as_ref()?.partition;
        Some(Consumer { inventory, request: self.request(), partition })
    }

    fn held_parts(&self) -> impl Iterator<Item = &NodeAllocation> {
        let all = self.live_attempt().into_iter().flat_map(allocations);
        all.filter(|(node, _)| !node_is_over(node)).map(|(_, part)| part)
    }
}
