//! A heterogeneous job preempts others only if that makes room for all its components.
//!
//! While the victims leave, each cycle serves the job before the queue, finds their nodes again and keeps them.

use muster_proto::durable::Allocation;

use super::{Choice, assign};
use crate::policy::Denial;
use crate::sched::availability::Precedence;
use crate::sched::contender::{Contender, kind, precedence};
use crate::sched::cycle::Cycle;
use crate::sched::pool::Running;
use crate::sched::preempt::Room;
use crate::sched::queue::Turn;
use crate::sched::start_now::Found;

/// Where each component starts.
type Starts<'a> = Vec<(Choice<'a>, Allocation)>;
/// For each component, the jobs that have to be gone before.
type Victims<'s> = Vec<Vec<&'s Running>>;

impl<'s> Cycle<'s> {
    /// `None`: the job may not preempt, or that would not help.
    pub(super) fn find_rooms<'a>(
        &mut self,
        turn: Turn,
        choices: &[Vec<Choice<'a>>],
    ) -> Option<(Starts<'a>, Victims<'s>)> {
        let rules = self.accounts.preempt_rules();
        let preempts = |it: &Choice| precedence(rules, &it.prepared, &self.inventory) != Precedence::Plain;
        if !choices.iter().flatten().any(preempts) {
            return None;
        }
        let key = (turn.class, turn.place.number);
        let user = turn.queue.class.user;
        let contest = &mut self.known.contest;
        contest.is_open = true;
        if contest.claimants.contains(&turn.sluid) || contest.has_failed(key) || contest.is_over_failures(user) {
            return None;
        }
        // Any order of the components that needs no further victim is better than one that does.
        let rooms = self.assign_rooms(turn, choices, false).or_else(|| self.assign_rooms(turn, choices, true));
        if rooms.is_none() {
            self.known.contest.fail(key, user, &turn.place.scope, [Found::None, Found::None]);
        }
        Some(rooms?.into_iter().map(|(choice, room)| ((choice, room.allocation), room.victims)).unzip())
    }

    /// Keeps the resources of all components, and ends the victims that are not leaving yet.
    pub(super) fn preempt_together(
        &mut self,
        turn: Turn,
        starts: Starts<'_>,
        victims: Victims<'s>,
    ) -> Result<(), Denial> {
        for (choice, allocation) in &starts {
            self.keep(turn, &choice.prepared, choice.partition, allocation)?;
        }
        for (sluid, ((_, allocation), victims)) in (turn.sluid..).zip(starts.into_iter().zip(victims)) {
            if !self.are_leaving(&victims) {
                self.end_victims(sluid, Room { allocation, victims });
            }
        }
        Ok(())
    }

    fn assign_rooms<'a>(
        &mut self,
        turn: Turn,
        components: &[Vec<Choice<'a>>],
        may_end_more: bool,
    ) -> Option<Vec<(Choice<'a>, Room<'s>)>> {
        let inventory = self.inventory.clone();
        assign(components, &inventory, |choices, _| {
            for choice in choices {
                let Some(room) = self.room_of(turn, &choice) else { continue };
                if may_end_more || self.are_leaving(&room.victims) {
                    let positions = choice.with_blocked(inventory.positions_in(&room.allocation).collect(), &inventory);
                    return Some(((choice, room), positions));
                }
            }
            None
        })
    }

    fn room_of(&mut self, turn: Turn, choice: &Choice<'_>) -> Option<Room<'s>> {
        if !self.may_search() {
            return None;
        }
        if let Some(((_, allocation), _)) = self.find_now(choice.clone()) {
            return Some(Room { allocation, victims: Vec::new() });
        }
        let Choice { prepared, place, partition } = choice;
        let rules = self.accounts.preempt_rules();
        let demand = &place.demand.of_contender(kind(rules, prepared, partition, self.pool));
        let priority = self.contention.priority(turn);
        let job = Contender { prepared, partition, demand, rules, priority, now_ms: self.now_ms };
        self.contention.room_for_component(self.pool, &job, &mut self.known.contest)
    }

    fn are_leaving(&self, victims: &[&Running]) -> bool {
        victims.iter().all(|victim| self.contention.is_leaving(victim.sluid))
    }
}
