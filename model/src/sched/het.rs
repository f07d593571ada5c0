//! A heterogeneous job stands in the queue once, under its first component, with the lowest tier and priority of all.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

use crate::cluster::Job as Record;
use crate::resources::JobClass;
use crate::sched::pending_reason::PendingReason;
use crate::sched::queue::Place;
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
    pub(super) fn with_components(&mut self, mut first: Waiting, further: &[Arc<Record>]) -> Waiting {
        for job in further {
            let mut number = DefaultHasher::new();
            (first.class_number, job.interned().class_number).hash(&mut number);
            first.class_number = HET_CLASS | (number.finish() % HET_CLASS);
            first.immediate |= job.spec().timing.immediate;
            first.further.push(job.interned().class.clone());
            let class = self.class_priority(job.interned());
            let own = self.priorities.queued(class, job.own_priority(&self.priorities), self.now_ms);
            if own.course == first.priority.course && own.value < first.priority.value {
                first.priority = own;
            }
        }
        first
    }

    /// Makes a place in the queue for the job, or returns why a component cannot start.
    pub(super) fn admit_het_job(&mut self, sluid: u64, number: u64, job: &Waiting) -> Result<(), PendingReason> {
        let mut further = Vec::new();
        for class in &job.further {
            further.push(Component { places: self.places_of(class)?, class: class.clone() });
        }
        if !self.queue.classes.contains_key(&number) {
            let tier = further.iter().flat_map(|it| &it.places).map(|place| place.tier).min();
            let mut places = self.places_of(&job.class)?;
            for place in &mut places {
                // It takes only what is free.
                (place.tier, place.demand) = (place.tier.min(tier.unwrap_or(place.tier)), place.demand.of_contender(0));
            }
            self.queue.add_class(number, job.class.clone(), places, self.priorities.bonus(&job.class));
        }
        self.components.insert(sluid, further);
        Ok(())
    }
}
