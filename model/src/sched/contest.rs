//! What cycles have found out about jobs that may preempt others or share their cores. It holds until a running job
//! changes.

use std::collections::{BTreeMap, BTreeSet};

use crate::sched::demand::Demand;
use crate::sched::known::DEMANDS_MAX;
use crate::sched::queue::Scope;
use crate::sched::start_now::Found;

/// If more searches for a user's jobs have found nothing, the user's further ones neither preempt nor share until a
/// running job changes.
const FAILURES_MAX: u32 = 50;

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct Contest {
    /// Whether such a job has found nothing free.
    pub(super) is_open: bool,
    /// The work of the last cycle was used up before all of them were considered.
    pub(super) is_unfinished: bool,
    /// When another running job may be preempted, ms.
    again_ms: Option<u64>,
    /// Jobs for which resources are kept while others leave them.
    pub(super) claimants: BTreeSet<u64>,
    /// Classes that have found no room in their partition of this number.
    failed: BTreeSet<(u64, usize)>,
    /// By user.
    failures: BTreeMap<u32, u32>,
    /// By scope and kind of contender: too few nodes would have so much.
    too_high: BTreeMap<Scope, BTreeMap<u64, Vec<Demand>>>,
}

impl Contest {
    /// Whether the `PreemptExemptTime` of a job is over that could make room.
    pub(super) fn is_outdated(&self, now_ms: u64) -> bool {
        self.again_ms.is_some_and(|at| at <= now_ms)
    }

    pub(super) fn look_again_at(&mut self, at_ms: Option<u64>) {
        self.again_ms = self.again_ms.into_iter().chain(at_ms).min();
    }

    pub(super) fn is_too_high(&self, scope: &Scope, demand: &Demand) -> bool {
        let known = self.too_high.get(scope).and_then(|kinds| kinds.get(&demand.contender));
        known.is_some_and(|known| known.iter().any(|other| demand.is_beyond(other)))
    }

    pub(super) fn has_failed(&self, class: (u64, usize)) -> bool {
        self.failed.contains(&class)
    }

    pub(super) fn is_over_failures(&self, user: u32) -> bool {
        self.failures.get(&user).is_some_and(|failures| *failures >= FAILURES_MAX)
    }

    /// A job has found no room. `found`: the results of preemption and of sharing.
    pub(super) fn fail(&mut self, class: (u64, usize), user: u32, scope: &Scope, found: [Found; 2]) {
        self.failed.insert(class);
        *self.failures.entry(user).or_default() += 1;
        let demand = match found {
            [Found::TooFew(one), Found::TooFew(other)] if one.is_beyond(&other) => one,
            [Found::TooFew(one), Found::TooFew(other)] if other.is_beyond(&one) => other,
            _ => return,
        };
        let known = self.too_high.entry(scope.clone()).or_default().entry(demand.contender).or_default();
        known.retain(|other| !other.is_beyond(&demand));
        if known.len() < DEMANDS_MAX {
            known.push(demand);
        }
    }
}
