//! `max_powered_nodes`: a job gets sleeping nodes only while the cluster stays within this number.

use muster_dialect::state::Reason;
use muster_proto::durable::Allocation;

use super::Pool;
use crate::policy::Denial;
use crate::sched::demand::Demand;
use crate::sched::prepared::Prepared;
use crate::sched::start_now::Found;

impl Pool {
    /// Returns whether that is a change.
    pub(in crate::sched) fn put_powered(&mut self, position: u32, is_powered: bool) -> bool {
        if is_powered { self.powered.insert(position) } else { self.powered.remove(&position) }
    }

    /// Checks that the sleeping nodes of these allocations may be resumed.
    pub(in crate::sched) fn check_powered<'a>(
        &self,
        allocations: impl IntoIterator<Item = &'a Allocation>,
    ) -> Result<(), Denial> {
        let Some(room) = self.resumable_nodes() else { return Ok(()) };
        let mut sleeping = 0;
        for allocation in allocations {
            sleeping += self.inventory.positions_in(allocation).filter(|at| !self.powered.contains(at)).count();
        }
        if sleeping > room { Err(Denial::Limit(Reason::MaxPoweredUpNodes)) } else { Ok(()) }
    }

    /// Searches with only so many sleeping nodes as may be resumed, although others may have a lower weight.
    pub(in crate::sched) fn find_powered(
        &self,
        prepared: &Prepared,
        demand: &Demand,
        open: &[u32],
    ) -> Option<Allocation> {
        let mut room = self.resumable_nodes()?;
        let mut among = Vec::new();
        for position in prepared.nodes(self, open) {
            if self.powered.contains(&position) {
                among.push(position);
            } else if room > 0 {
                among.push(position);
                room -= 1;
            }
        }
        let Found::Nodes(allocation) = self.find(prepared, demand, &among) else { return None };
        Some(allocation)
    }

    fn resumable_nodes(&self) -> Option<usize> {
        Some(self.inventory.select.powered_nodes_max?.saturating_sub(self.powered.len()))
    }
}
