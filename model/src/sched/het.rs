//! A heterogeneous job stands in the queue once, under its first component, with one tier and priority for all.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use crate::cluster::Job as Record;
use crate::inventory::HetPriority;
use crate::resources::JobClass;
use crate::sched::pending_reason::PendingReason;
use crate::sched::queue::{Place, Tier};
use crate::sched::standing::{Standing, Waiting};

/// Class numbers of heterogeneous jobs have this bit, and none above it.
const HET_CLASS: u64 = 1 << 61;

/// One part of a waiting job.
#[derive(Clone, Debug)]
pub(super) struct Component {
    pub(super) class: Arc<JobClass>,
    /// Not empty.
    pub(super) places: Vec<Place>,
}

impl Standing {
    /// Makes the first component stand for all. Jobs are in one class if each of their components is.
    ///
    /// Their priorities are joined, so its rank includes the factors of the classes.
    pub(super) fn with_components(&self, mut first: Waiting, record: &Record, further: &[Arc<Record>]) -> Waiting {
        let priorities = &self.priorities;
        let priority_of = |job: &Record| {
            priorities.queued(priorities.base(&job.interned().class), job.own_priority(priorities), self.now_ms)
        };
        first.priority = priority_of(record);
        let mut values = Vec::new();
        for job in further {
            let mut number = DefaultHasher::new();
            (first.class_number, job.interned().class_number).hash(&mut number);
            first.class_number = HET_CLASS | (number.finish() % HET_CLASS);
            first.immediate |= job.spec().timing.immediate;
            first.further.push(job.interned().class.clone());
            let own = priority_of(job);
            if own.course == first.priority.course {
                values.push(own.value);
            }
        }
        first.priority.value = self.pool.inventory.select.het_priority.join(first.priority.value, &values);
        first
    }

    /// Makes a place in the queue for the job, or returns why a component cannot start.
    pub(super) fn admit_het_job(&mut self, sluid: u64, number: u64, job: &Waiting) -> Result<(), PendingReason> {
        let mut further = Vec::new();
        for class in &job.further {
            further.push(Component { places: self.places_of(class)?, class: class.clone() });
        }
        if !self.queue.classes.contains_key(&number) {
            let tiers: Vec<Tier> = further.iter().flat_map(|it| &it.places).map(|place| place.tier).collect();
            let mut places = self.places_of(&job.class)?;
            for place in &mut places {
                place.tier = self.joint_tier(place.tier, &tiers);
                // It shares no cores, and preempts only when it is among the first jobs.
                place.demand = place.demand.of_contender(0);
            }
            self.queue.add_class(number, job.class.clone(), Ok(places), self.priorities.bonus(&job.class));
        }
        self.components.insert(sluid, further);
        Ok(())
    }

    fn joint_tier(&self, first: Tier, further: &[Tier]) -> Tier {
        let rule = self.pool.inventory.select.het_priority;
        if rule == HetPriority::Lowest {
            return further.iter().copied().fold(first, Tier::min);
        }
        let of_partitions: Vec<i64> = further.iter().map(|tier| tier.partition.into()).collect();
        Tier {
            has_reservation: first.has_reservation || further.iter().any(|tier| tier.has_reservation),
            partition: u32::try_from(rule.join(first.partition.into(), &of_partitions)).unwrap_or(u32::MAX),
        }
    }
}
