//! Finds nodes on which a job can start now within the budgets.

use muster_proto::durable::Allocation;

use super::narrow::{Choice, Headroom};
use super::watt_pool::Shortfall;
use crate::policy::watts::{Consumer, Draw, Share};
use crate::sched::amounts::Amounts;
use crate::sched::demand::Demand;
use crate::sched::pending_reason::PendingReason;
use crate::sched::pool::Pool;
use crate::sched::prepared::Prepared;
use crate::sched::start_now::Found;

impl Pool {
    /// [`Pool::find_nodes`] with heat and budgets.
    pub(in crate::sched) fn find(&self, prepared: &Prepared, demand: &Demand, open: &[u32]) -> Found {
        let first = match self.find_by_heat(prepared, demand, open) {
            Found::Nodes(first) if !self.has_watts(prepared, &first) => first,
            found => return found,
        };
        let mut headroom = Headroom::new(self, self.consumer(prepared), prepared.span_from(self.now));
        let powered = prepared.nodes(self, open).filter(|at| headroom.has(self.share(*at, demand.each)));
        let powered: Vec<u32> = powered.collect();
        if powered.len() < demand.nodes as usize {
            return Found::TooFew(*demand);
        }
        let found = headroom.narrow(&powered, self.with_shares(first), |without| {
            let rest: Vec<u32> = powered.iter().copied().filter(|at| !without.contains(*at)).collect();
            let Found::Nodes(allocation) = self.find_by_heat(prepared, demand, &rest) else { return None };
            Some(self.with_shares(allocation))
        });
        // If any nodes would serve, the watts are also too few for the same tasks with more resources or time.
        let is_plain = prepared.goal_nodes().is_some() && !prepared.request.user_exclusive;
        found.map_or(if is_plain { Found::TooFew(*demand) } else { Found::None }, Found::Nodes)
    }

    /// Whether the watts are free now, and not planned for others while the job runs.
    pub(in crate::sched) fn has_watts(&self, prepared: &Prepared, allocation: &Allocation) -> bool {
        self.short_budget(&self.draw(prepared, allocation), &prepared.span_from(self.now)).is_none()
    }

    /// The reason of a job that cannot start, if it could without budgets.
    pub(in crate::sched) fn power_reason(
        &mut self,
        sluid: u64,
        prepared: &Prepared,
        demand: &Demand,
        open: &[u32],
    ) -> Option<PendingReason> {
        // At a second look, later jobs may have the nodes that it could not use.
        if let Some(known) = self.watts.known_reason(sluid) {
            return Some(known);
        }
        let found = self.has_budgets().then(|| self.find_by_heat(prepared, demand, open))?;
        let Found::Nodes(allocation) = found else { return None };
        let draw = self.draw(prepared, &allocation);
        self.check_watts(sluid, prepared, &draw).err()
    }

    /// Whether `draw` is free for the time limit of `prepared`. Keeps the shortfall for `muster why`.
    pub(in crate::sched) fn check_watts(
        &mut self,
        sluid: u64,
        prepared: &Prepared,
        draw: &Draw,
    ) -> Result<(), PendingReason> {
        let span = prepared.span_from(self.now);
        let Some(at) = self.short_budget(draw, &span) else { return Ok(()) };
        let (budget, left) = (self.inventory.power.budgets[at].clone(), self.watts_left(at, &span));
        self.watts.shortfalls.entry(sluid).or_insert(Shortfall { budget, needed: draw[&at], left });
        self.watts.known_reason(sluid).map_or(Ok(()), Err)
    }

    pub(in crate::sched) fn draw(&self, prepared: &Prepared, allocation: &Allocation) -> Draw {
        self.consumer(prepared).draw_of(&allocation.nodes)
    }

    pub(super) fn consumer<'a>(&'a self, prepared: &'a Prepared) -> Consumer<'a> {
        Consumer { inventory: &self.inventory, request: &prepared.class.request, partition: &prepared.scope.partition }
    }

    pub(super) fn share(&self, position: u32, amounts: Amounts) -> Share {
        Share::new(&self.inventory, position, amounts.cores(), |kind| self.counted.devices_of(amounts, kind))
    }

    fn with_shares(&self, allocation: Allocation) -> Choice<Allocation> {
        let shares = allocation.nodes.iter().filter_map(|part| Share::of(&self.inventory, part)).collect();
        (allocation, shares)
    }
}
