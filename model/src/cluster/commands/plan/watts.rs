//! Checks placements against the power budgets that hold now. Only the scheduler looks ahead to later ones.

use muster_proto::durable::Placement;

use crate::cluster::tables::cluster::Cluster;
use crate::policy::watts::{Consumer, sum};

impl Cluster {
    /// `together`: the placements of one job. `Err`: the reason, for people.
    pub(super) fn check_watts(&self, together: &[Placement]) -> Result<(), String> {
        let Some(used) = self.watts_in_use() else { return Ok(()) };
        let (inventory, now_s) = (self.borrow_inventory(), self.now_s());
        let draw = |placement: &Placement| {
            let (request, allocation) = (self.jobs.get(placement.sluid)?.request(), placement.allocation.as_ref()?);
            Some(Consumer { inventory, request, partition: &allocation.partition }.draw_of(&allocation.nodes))
        };
        for (at, watts) in sum(together.iter().filter_map(draw).flatten()) {
            let budget = &inventory.power.budgets[at];
            if budget.period.contains(&now_s) && watts > budget.left(used.by_budget[at]) {
                return Err(format!("the power budget {} is used up", budget.name));
            }
        }
        Ok(())
    }
}
