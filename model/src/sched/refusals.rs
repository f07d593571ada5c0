//! Remembers placements that apply refused although nothing had changed since they were planned.
//!
//! The planner and apply should agree. If they do not, every cycle would plan the same placement, apply would refuse
//! it, and its nodes would stay blocked for all other jobs. So such jobs are left out of plans until their request or
//! the configuration changes, or until, after a pause, other jobs or nodes have changed.
//!
//! Only the current leader remembers this. A new leader learns it from one refusal for each job class.

use std::collections::BTreeMap;

use crate::sched::standing::Standing;

/// For this time, changes of other jobs and nodes do not count, ms: on a busy cluster there are some in every cycle.
const PAUSE_MS: u64 = 60_000;

/// How often something changed that may cause a refusal, besides the job itself.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct ChangeCounts {
    /// A node became usable or unusable, or an administrator has changed something.
    pub(super) usable: u64,
    /// A job started or ended.
    pub(super) running: u64,
}

/// See the module.
#[derive(Clone, Debug, Default)]
pub(super) struct Refusals {
    pub(super) changes: ChangeCounts,
    /// Placements of the last plan: the class of each job.
    pub(super) planned: BTreeMap<u64, u64>,
    /// The changes before that plan.
    seen: ChangeCounts,
    /// Refused placements of the last plan: sluid, class, reason.
    fresh: Vec<(u64, u64, String)>,
    /// By class.
    aside: BTreeMap<u64, Aside>,
}

#[derive(Clone, Debug)]
struct Aside {
    why: String,
    until_ms: u64,
    seen: ChangeCounts,
}

impl Refusals {
    /// The classes that are left out, and why.
    pub(super) fn reasons(&self) -> impl Iterator<Item = (u64, &str)> {
        self.aside.iter().map(|(class, aside)| (*class, aside.why.as_str()))
    }

    /// Nodes or partitions have changed, so all classes are tried again.
    pub(super) fn forget(&mut self) {
        self.aside.clear();
    }

    /// A plan was made with these placements.
    pub(super) fn expect(&mut self, planned: BTreeMap<u64, u64>) {
        (self.planned, self.seen) = (planned, self.changes);
    }
}

impl Standing {
    /// Records what apply refused of the last plan.
    pub fn note_refused(&mut self, refused: Vec<(u64, String)>) {
        let planned = &self.refusals.planned;
        let known = refused.into_iter().filter_map(|(sluid, why)| Some((sluid, *planned.get(&sluid)?, why)));
        self.refusals.fresh = known.collect();
    }

    /// Leaves out the jobs that would be refused again. Returns those that are new, with the reason. Call this between
    /// [`Standing::follow`] and [`Standing::plan`].
    pub fn leave_out_refused(&mut self) -> Vec<(u64, String)> {
        let (now_ms, changes) = (self.now_ms, self.refusals.changes);
        let mut fresh = std::mem::take(&mut self.refusals.fresh);
        // If a node changed, or the job itself, then that explains the refusal.
        let would_start = |sluid: &u64, class: u64| self.jobs.get(sluid).is_some_and(|job| job.class == class);
        fresh.retain(|(sluid, class, _)| self.refusals.seen.usable == changes.usable && would_start(sluid, *class));
        for (_, class, why) in &fresh {
            let aside = Aside { why: why.clone(), until_ms: now_ms + PAUSE_MS, seen: changes };
            self.refusals.aside.insert(*class, aside);
        }
        let classes = &self.queue.classes;
        self.refusals
            .aside
            .retain(|class, aside| classes.contains_key(class) && (aside.seen == changes || now_ms < aside.until_ms));
        fresh.into_iter().map(|(sluid, _, why)| (sluid, why)).collect()
    }
}
