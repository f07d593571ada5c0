//! When jobs begin to gain age: `MaxJobsAccrue`, `GrpJobsAccrue` and the like
//! (docs/internals/policy.md#limits-and-priorities).
//!
//! A job that becomes eligible gains age at once if its limits leave room beside all jobs that wait for the same. Else
//! `AdvanceUsage` gives it a place that has become free, in order. Each task of an array takes a place.

use crate::accounting::{Load, Owner};
use crate::cluster::budget::Budget;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::loads::owner_of;

impl Cluster {
    /// The job loses its age. Call this when its eligible time or its owner has changed.
    pub(crate) fn restart_age(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.is_startable()) else { return };
        let own = self.counted(job).map(|(owner, load)| (owner, load.accruing + u64::from(load.awaits_age.is_some())));
        let room = own.and_then(|(owner, own)| self.age_room(&owner, |load| load.accruing + load.awaiting_age - own));
        self.give_age(sluid, room);
    }

    /// Whether an update has brought a job under a limit that did not count it. It may not bring its age along.
    pub(crate) fn has_new_age_limits(&self, before: &Job) -> bool {
        let limits = |job: &Job| self.limit_check().age_limits(&owner_of(job));
        let known = limits(before);
        self.jobs.get(before.sluid()).is_some_and(|after| limits(after).iter().any(|limit| !known.contains(limit)))
    }

    /// Gives free places to the jobs that have waited for longest. Returns `false` if the budget ended that.
    pub(crate) fn admit_to_age(&mut self, budget: &mut Budget) -> bool {
        let mut heads = self.age_queue.heads();
        while let Some((_, sluid)) = heads.pop_first().filter(|(eligible_ms, _)| *eligible_ms <= self.now_ms()) {
            let Some(job) = self.jobs.get(sluid) else { continue };
            let owner = owner_of(job);
            let room = self.age_room(&owner, |load| load.accruing);
            if room == Some(0) {
                continue;
            }
            if !budget.take(job) {
                return false;
            }
            self.give_age(sluid, room);
            heads.extend(self.age_queue.first_of(&owner));
        }
        true
    }

    /// How many more jobs of the owner may gain age; `None`: there is no limit. `taken`: the places of a group.
    fn age_room(&self, owner: &Owner, taken: impl Fn(&Load) -> u64) -> Option<u64> {
        let limits = self.limit_check().age_limits(owner);
        limits.iter().map(|it| it.limit.saturating_sub(taken(self.loads.get(it.group)))).min()
    }

    fn give_age(&mut self, sluid: u64, room: Option<u64>) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let is_eligible = (1..=self.now_ms()).contains(&job.row.eligible_ms);
        let room = room.map(|room| if is_eligible { room } else { 0 });
        let without = room.map_or(0, |room| job.pending_task_count().max(1).saturating_sub(room));
        let accrue_ms = if is_eligible && room != Some(0) { self.now_ms() } else { 0 };
        let age = (accrue_ms, u32::try_from(without).unwrap_or(u32::MAX));
        if (job.row.accrue_ms, job.row.without_age) != age {
            self.edit_job(sluid, |row| (row.accrue_ms, row.without_age) = age);
        }
    }
}
