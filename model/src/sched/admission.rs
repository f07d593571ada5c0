//! Where the jobs of a class may start, and what their class adds to their priority there.
//!
//! A class that no partition admits stays in the queue without a place. So a change of the site costs a look at each class that
//! it concerns, and none at their jobs unless these get another reason.

use std::sync::Arc;

use crate::policy::priority::Course;
use crate::policy::{Denial, partition};
use crate::resources::JobClass;
use crate::sched::contender;
use crate::sched::difference::Difference;
use crate::sched::pending_reason::PendingReason;
use crate::sched::queue::{Admission, Place, Scope, Tier, course_of};
use crate::sched::standing::Standing;

impl Standing {
    /// Adds the class to the queue, unless it is there. It gets the priority of `ranked_as` in its first partition.
    pub(super) fn admit_class(&mut self, number: u64, class: &Arc<JobClass>, ranked_as: &JobClass) {
        if !self.queue.classes.contains_key(&number) {
            let admission = self.admission(number, class, ranked_as);
            self.queue.add_class(number, class.clone(), admission, self.priorities.bonus(class));
        }
    }

    /// Follows a change of the site. Heterogeneous jobs leave the queue, and the same update brings them back.
    pub(super) fn admit_again(&mut self, difference: &Difference) {
        if difference.is_empty() {
            return;
        }
        for sluid in Vec::from_iter(self.components.keys().copied()) {
            self.put_waiting(sluid, None);
        }
        let classes =
            self.queue.classes.iter().filter(|(_, it)| difference.concerns(&it.class, self.accounts.accounting()));
        for (number, class) in Vec::from_iter(classes.map(|(number, it)| (*number, it.class.clone()))) {
            let admission = self.admission(number, &class, &class);
            if self.queue.readmit(number, admission) {
                Vec::from_iter(self.queue.classes[&number].sluids())
                    .into_iter()
                    .for_each(|sluid| self.note_denial(sluid));
            }
        }
        self.forget_conclusions();
    }

    fn admission(&mut self, number: u64, class: &Arc<JobClass>, ranked_as: &JobClass) -> Admission {
        let mut places = self.places_of(class)?;
        if course_of(number) != Course::Fixed {
            let base = self.priorities.base(ranked_as);
            for place in &mut places {
                let is_first = class.partitions.first() == Some(&place.scope.partition);
                let more = if is_first { 0 } else { self.priorities.offset_in(class, &place.scope.partition) };
                place.offset = base.saturating_add(more);
            }
        }
        Ok(places)
    }

    /// Where jobs of this class may start.
    pub(super) fn places_of(&mut self, class: &Arc<JobClass>) -> Admission {
        let mut places: Vec<Place> = Vec::new();
        let mut reasons = Vec::new();
        let choices = self.pool.reservations.choices(class, self.accounts.accounting(), &self.pool.inventory);
        let reservations: Vec<u32> = choices.into_iter().map(|choice| choice.map_or(0, |it| it.row.id)).collect();
        if reservations.is_empty() {
            return Err(Denial::Reservation.into());
        }
        let scopes = reservations.iter().flat_map(|reservation| {
            class.partitions.iter().map(|name| Scope { partition: name.clone(), reservation: *reservation })
        });
        for (number, scope) in scopes.enumerate() {
            match self.place(class, number, scope.clone()) {
                Ok(place) if places.iter().all(|known| known.scope != place.scope) => places.push(place),
                Ok(_) => {}
                Err(denial) => {
                    let partition = self.pool.inventory.partitions.get(&scope.partition);
                    let text = partition
                        .map(|it| partition::account_text(denial, class, &it.rules, self.accounts.accounting()));
                    reasons.push(PendingReason { detail: text.unwrap_or_default(), ..denial.into() });
                }
            }
        }
        if places.is_empty() {
            return Err(reasons.into_iter().min_by_key(PendingReason::severity).unwrap_or_default());
        }
        Ok(places)
    }

    fn place(&mut self, class: &Arc<JobClass>, number: usize, scope: Scope) -> Result<Place, Denial> {
        let inventory = &self.pool.inventory;
        let partition = inventory.partitions.get(&scope.partition).ok_or(Denial::Partition)?;
        partition::admits(class, partition, inventory, self.accounts.accounting(), scope.reservation != 0)?;
        if scope.reservation != 0 {
            Arc::make_mut(&mut self.scopes).add(&scope, &self.pool.reservations);
        }
        let partition = self.scopes.get(&scope).ok_or(Denial::Partition)?;
        let (prepared, demand) = self.requests.prepare(&self.pool, class, &scope, partition)?;
        let contender = contender::kind(self.accounts.preempt_rules(), &prepared, partition, &self.pool);
        let demand = demand.of_contender(contender);
        let tier = Tier { has_reservation: !class.reservation.is_empty(), partition: partition.rules.priority_tier };
        Ok(Place { scope, tier, offset: 0, number, demand })
    }
}
