//! Heterogeneous jobs in a cycle: all components start now, or nodes are kept free for a common start later.
//!
//! Components choose their nodes one after the other, each without the nodes of those before it. If one finds none, it
//! chooses first in the next try.

mod preempt;

use std::collections::BTreeSet;
use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_proto::durable::Allocation;

use super::Cycle;
use crate::inventory::{Inventory, InventoryPartition};
use crate::policy::{Denial, watts};
use crate::resources::licenses::Licenses;
use crate::sched::class_plan::{ClassPlan, Opening};
use crate::sched::het::Component;
use crate::sched::pending_reason::PendingReason;
use crate::sched::pool::Running;
use crate::sched::prepared::Prepared;
use crate::sched::queue::{Place, Turn};
use crate::sched::scopes::Scopes;
use crate::sched::standing::Job;
use crate::sched::start_now::Found;
use crate::sched::timeline::Time;

/// Orders in which the components of a heterogeneous job choose their nodes.
const ORDERS_MAX: usize = 8;
/// Times that are tried for their common start. After that, each keeps the nodes of its own start.
const COMMON_STARTS_MAX: usize = 8;
/// Nodes that are looked at to plan such jobs. After that, further ones get no planned start in this cycle.
const PLANNING_WORK_MAX: usize = 2_000_000;
/// The same, up to which a job goes on whose planning has begun.
const BEGUN_WORK_MAX: usize = 2 * PLANNING_WORK_MAX;

/// A component in one of its partitions.
#[derive(Clone)]
struct Choice<'a> {
    prepared: Prepared,
    place: &'a Place,
    partition: &'a InventoryPartition,
}

impl Choice<'_> {
    /// The same without these nodes. `least`: of a range of nodes it takes no more than it needs.
    fn beside(&self, taken: &[u32], least: bool, inventory: &Inventory) -> Self {
        let mut choice = self.clone();
        let request = &mut choice.prepared.request;
        let excluded: BTreeSet<u32> =
            request.excluded.iter().copied().chain(self.with_blocked(taken.to_vec(), inventory)).collect();
        request.excluded = excluded.into_iter().collect();
        request.want_nodes = if least { request.min_nodes } else { request.want_nodes };
        choice
    }

    /// Adds the other nodes of their leaves if the component has `--exclusive=topo`. It shares those with no other one.
    fn with_blocked(&self, mut positions: Vec<u32>, inventory: &Inventory) -> Vec<u32> {
        let blocked = self.prepared.request.blocked_around(positions.iter().copied(), inventory);
        positions.extend(blocked);
        positions
    }
}

impl Cycle<'_> {
    /// All components, the first one in the partition of its turn. `None`: the job is not heterogeneous.
    pub(super) fn components_of(&self, turn: Turn) -> Option<Vec<Component>> {
        let further = self.components.get(&turn.sluid)?.iter().cloned();
        let first = Component { class: turn.queue.class.clone(), places: vec![turn.place.clone()] };
        Some([first].into_iter().chain(further).collect())
    }

    /// Starts all components, or returns why none can start.
    pub(super) fn start_together(
        &mut self,
        turn: Turn,
        job: &Job,
        components: &[Component],
    ) -> Result<(), PendingReason> {
        let (scopes, key) = (self.scopes.clone(), (turn.class, turn.place.number));
        let choices = self.choices(&scopes, components).inspect_err(|_| _ = self.known.at_limit.insert(key))?;
        let is_new = !self.known.full.contains(&key) && !self.known.contest.claimants.contains(&turn.sluid);
        let inventory = self.pool.inventory.clone();
        let found = is_new.then(|| assign(&choices, &inventory, |choices, before| self.find_beside(choices, before)));
        let free = found.flatten().map(|found| (found, Vec::new()));
        let Some((mut found, victims)) = free.or_else(|| self.find_rooms(turn, &choices)) else {
            self.known.full.insert(key);
            *self.known.misfits.entry(turn.queue.class.user).or_default() +=
                u32::from(is_new) * (choices.len() as u32 - 1);
            return Err(self
                .pool
                .watts
                .known_reason(turn.sluid)
                .unwrap_or_else(|| PendingReason::of(Reason::Resources)));
        };
        if !self.have_licenses(&found) {
            self.known.full.insert(key);
            return Err(Denial::LicensesTaken.into());
        }
        self.check_limits(&mut found).inspect_err(|_| _ = self.known.at_limit.insert(key))?;
        let draw = watts::sum(found.iter().flat_map(|(it, allocation)| self.pool.draw(&it.prepared, allocation)));
        self.pool.check_watts(turn.sluid, longest(&found), &draw).inspect_err(|_| _ = self.known.full.insert(key))?;
        if victims.iter().any(|of_component| !of_component.is_empty()) {
            self.preempt_together(turn, found, victims)?;
            return Err(PendingReason::of(Reason::Resources));
        }
        (turn.sluid..).zip(found).try_for_each(|(sluid, (choice, allocation))| {
            self.add_placement(Turn { sluid, ..turn }, job, &choice.prepared, choice.partition, allocation)
        })
    }

    /// For each component, where it may start now. `Err`: one of them may start nowhere, whatever is free.
    fn choices<'a>(&self, scopes: &'a Scopes, components: &'a [Component]) -> Result<Vec<Vec<Choice<'a>>>, Denial> {
        let of_component = |Component { class, places }: &'a Component| {
            let choice = |place: &'a Place| -> Result<Choice<'a>, Denial> {
                let is_open = self.is_open(&place.scope, class);
                let partition = scopes.get(&place.scope).filter(|_| is_open).ok_or(Denial::Reservation)?;
                self.accounts.admit_class(class, partition, &self.inventory, self.now_ms)?;
                Ok(Choice { prepared: Prepared::new(self.pool, class, &place.scope, partition)?, place, partition })
            };
            let mut denial = Denial::Partition;
            let open: Vec<_> =
                places.iter().filter_map(|place| choice(place).map_err(|why| denial = why).ok()).collect();
            if open.is_empty() { Err(denial) } else { Ok(open) }
        };
        components.iter().map(of_component).collect()
    }

    /// Prefers nodes that have watts beside the components `before`. Otherwise the check of their sum names the budget.
    fn find_beside<'a>(
        &mut self,
        choices: Vec<Choice<'a>>,
        before: &[(usize, (Choice<'a>, Allocation))],
    ) -> Option<((Choice<'a>, Allocation), Vec<u32>)> {
        let watts =
            watts::sum(before.iter().flat_map(|(_, (it, allocation))| self.pool.draw(&it.prepared, allocation)));
        let others = Running { watts, end_ms: u64::MAX, ..Running::default() };
        self.pool.watts.add(&others);
        let beside = choices.iter().filter(|_| !others.watts.is_empty()).find_map(|it| self.find_now(it.clone()));
        self.pool.watts.remove(&others);
        beside.or_else(|| choices.into_iter().find_map(|it| self.find_now(it)))
    }

    fn find_now<'a>(&mut self, choice: Choice<'a>) -> Option<((Choice<'a>, Allocation), Vec<u32>)> {
        let Choice { prepared, place, partition } = &choice;
        let narrowed = self.accounts.narrowed(prepared, partition, self.now_ms);
        let open = self.known.open_nodes(self.pool, &place.scope, partition);
        let job = (narrowed.as_ref().unwrap_or(prepared), *partition);
        let Found::Nodes(allocation) = self.pool.find_accepted(job, &place.demand, open, self.now_ms) else {
            return None;
        };
        let positions = choice.with_blocked(self.inventory.positions_in(&allocation).collect(), &self.inventory);
        Some(((choice, allocation), positions))
    }

    /// Whether each component finds its licenses beside those of the components before it.
    fn have_licenses(&self, found: &[(Choice, Allocation)]) -> bool {
        let (mut sum, now) = (Licenses::new(), self.pool.now);
        found.iter().all(|(Choice { prepared, .. }, _)| {
            let mut asked = prepared.request.licenses.clone();
            asked
                .iter_mut()
                .for_each(|(name, count)| *count = count.saturating_add(sum.get(name).copied().unwrap_or(0)));
            sum.extend(asked.clone());
            self.pool.licenses.earliest(&asked, prepared.scope.reservation, now, prepared.time_limit_s) == Some(now)
        })
    }

    /// Whether the limits of accounts allow all components. Chooses the time limits of those with `--time-min`.
    fn check_limits(&mut self, found: &mut [(Choice, Allocation)]) -> Result<(), Denial> {
        self.pool.check_powered(found.iter().map(|(_, allocation)| allocation))?;
        let mut counted = 0;
        let checked = found.iter_mut().try_for_each(|(Choice { prepared, partition, .. }, allocation)| {
            if let Some(longer) = self.lengthened(prepared, partition, allocation) {
                *prepared = longer;
            }
            self.accounts
                .start(&prepared.class, allocation, partition, &self.inventory, self.now_ms)
                .map(|()| counted += 1)
        });
        self.accounts.take_back(counted);
        checked
    }

    /// The job has to wait. Plans a common start, so that later jobs delay no component.
    pub(super) fn wait_together(&mut self, turn: Turn, components: &[Component], mut reason: PendingReason) {
        let scopes = self.scopes.clone();
        let Ok(mut choices) = self.choices(&scopes, components) else { return };
        let may_plan = self.known.het_work < PLANNING_WORK_MAX;
        if let Some(never) = choices.iter().find_map(|choices| self.why_never(turn, choices)) {
            return self.reasons.note(turn.sluid, never);
        }
        for it in choices.iter().flatten() {
            if reason.reason == Reason::Resources && may_plan {
                let open = self.known.open_nodes(self.pool, &it.place.scope, it.partition);
                reason = self.pool.power_reason(turn.sluid, &it.prepared, &it.place.demand, open).unwrap_or(reason);
            }
        }
        let is_behind = |it: &Choice| self.known.is_behind(self.pool, &it.prepared, it.partition);
        let lacks_nodes = reason.reason == Reason::Resources;
        if lacks_nodes && choices.iter().flatten().any(is_behind) {
            reason.reason = Reason::Priority;
        }
        let is_new = self.known.planned.insert(turn.sluid);
        let mut planned = (is_new && may_plan).then(|| self.common_start(&choices)).flatten();
        if lacks_nodes && planned.as_ref().is_some_and(|(start, _)| *start <= self.pool.now + 1) {
            // Enough is free, but not in a way that serves the job. It waits for idle nodes.
            choices.iter_mut().flatten().for_each(|it| it.prepared.request.user_exclusive = true);
            planned = self.common_start(&choices);
        }
        if let Some((start, parts)) = planned {
            self.keep_together(turn, start, &parts);
            let nodes = parts.into_iter().flat_map(|(_, opening)| opening.nodes).collect();
            self.estimate(&mut reason, Some(Opening { start, nodes }));
        }
        self.reasons.note(turn.sluid, reason);
    }

    fn keep_together(&mut self, turn: Turn, start: Time, parts: &[(Choice, Opening)]) {
        parts.iter().for_each(|(it, _)| self.known.await_nodes(self.pool, &it.prepared, it.partition));
        if self.limits.max_jobs_backfill == 0 {
            self.known.withhold_awaited();
        } else if self.take_planned_start(&turn.place.scope, start) {
            parts.iter().for_each(|(it, opening)| self.keep_free(&it.prepared, opening));
        }
    }

    /// `None`: the usable nodes could run this component if they were idle, or no work is left to find out.
    fn why_never(&mut self, turn: Turn, choices: &[Choice]) -> Option<PendingReason> {
        let is_never = choices.iter().all(|it| self.known.het_work < PLANNING_WORK_MAX && self.plan_of(it).is_none());
        let choice = choices.first().filter(|_| is_never)?;
        let place = Place { number: turn.place.number, ..choice.place.clone() };
        Some(self.never.add(self.pool, Turn { place: &place, ..turn }, &choice.prepared, choice.partition))
    }

    fn plan_of(&mut self, choice: &Choice) -> Option<ClassPlan> {
        self.known.het_work += self.pool.nodes.len();
        let mut plan = ClassPlan::new(Arc::new(choice.prepared.clone()));
        plan.update(self.pool, choice.partition).then_some(plan)
    }

    /// Plans each component from the latest start of all on, until they agree or no work is left.
    fn common_start<'a>(&mut self, choices: &[Vec<Choice<'a>>]) -> Option<(Time, Vec<(Choice<'a>, Opening)>)> {
        let (mut start, mut parts) = (self.pool.now + 1, Vec::new());
        let inventory = self.pool.inventory.clone();
        for _ in 0..COMMON_STARTS_MAX {
            let assigned = assign(choices, &inventory, |choices, _| {
                let later = choices.into_iter().filter_map(|it| {
                    if self.known.het_work >= BEGUN_WORK_MAX {
                        return None;
                    }
                    Some((self.plan_of(&it)?.earliest(self.pool, start)?, it))
                });
                let (opening, choice) = later.min_by_key(|(opening, _)| opening.start)?;
                let positions = opening.nodes.iter().map(|(position, _)| *position).collect();
                let positions = choice.with_blocked(positions, &inventory);
                Some(((choice, opening), positions))
            });
            if assigned.is_none() && self.known.het_work >= BEGUN_WORK_MAX && !parts.is_empty() {
                break;
            }
            parts = assigned?;
            start = parts.iter().map(|(_, opening)| opening.start).max()?;
            let draw = watts::sum(parts.iter().flat_map(|(it, opening)| self.pool.planned_draw(&it.prepared, opening)));
            start = self.pool.earliest_for_draw(longest(&parts), &draw, start)?;
            if parts.iter().all(|(_, opening)| opening.start == start) {
                break;
            }
        }
        Some((start, parts))
    }
}

/// The watts of all components must be free for the time limit of this one.
fn longest<'p, T>(parts: &'p [(Choice<'_>, T)]) -> &'p Prepared {
    parts.iter().map(|(it, _)| &it.prepared).max_by_key(|it| it.time_limit_s).expect("a job has components")
}

/// Gives the components separate nodes. `find` returns its result for one of them, and the positions that this takes.
/// It also gets the results so far.
fn assign<'a, T>(
    components: &[Vec<Choice<'a>>],
    inventory: &Inventory,
    mut find: impl FnMut(Vec<Choice<'a>>, &[(usize, T)]) -> Option<(T, Vec<u32>)>,
) -> Option<Vec<T>> {
    let mut order: Vec<usize> = (0..components.len()).collect();
    order.sort_by_key(|at| components[*at].iter().all(|it| it.prepared.request.required.is_empty()));
    for tried in 0..ORDERS_MAX.min(components.len() + 1) {
        let (mut taken, mut found) = (Vec::new(), Vec::new());
        for at in &order {
            let choices = components[*at].iter().map(|it| it.beside(&taken, tried >= 2, inventory)).collect();
            let Some((result, positions)) = find(choices, &found) else { break };
            taken.extend(positions);
            found.push((*at, result));
        }
        match found.len() {
            0 => return None,
            failed if failed < order.len() => order[..=failed].rotate_right(1),
            _ => {
                found.sort_by_key(|(at, _)| *at);
                return Some(found.into_iter().map(|(_, result)| result).collect());
            }
        }
    }
    None
}
