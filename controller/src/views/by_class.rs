//! What is the same for all jobs of a class is computed once for a listing.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use muster_model::cluster::Job;
use muster_model::resources::JobClass;

/// Classes that one listing remembers. Then it begins again.
pub(super) const CLASSES_MAX: usize = 16_384;

/// By the number of the class. Jobs of the history have no number of their own, so the class is compared too.
#[derive(Default)]
pub(super) struct ByClass<T>(Mutex<BTreeMap<u64, (Arc<JobClass>, T)>>);

impl<T: Clone> ByClass<T> {
    pub(super) fn get(&self, job: &Job, compute: impl FnOnce(&JobClass) -> T) -> T {
        let (number, class) = (job.interned().class_number, &job.interned().class);
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((_, value)) = known.get(&number).filter(|(other, _)| Arc::ptr_eq(other, class)) {
            return value.clone();
        }
        if known.len() == CLASSES_MAX {
            known.clear();
        }
        let value = compute(class);
        known.insert(number, (class.clone(), value.clone()));
        value
    }
}
