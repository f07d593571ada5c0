//! The time limit with which a job starts: `--time-min` and `--deadline` may shorten it, and a reservation that of a restart.

use std::borrow::Cow;

use muster_proto::durable::Placement;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::policy::deadline::time_left_s;
use crate::policy::partition::{default_time_limit_s, time_limit_s};
use crate::policy::shortening::FullRun;
use crate::resources::{JobClass, UNLIMITED};

impl Cluster {
    /// The class of the job, with the time limit that the scheduler chose, as far as the job allows it.
    pub(super) fn placed_class<'a>(&self, job: &'a Job, placement: &Placement) -> Cow<'a, JobClass> {
        let class = &*job.interned().class;
        if self.shortened_until_ms(job, placement).is_some() {
            return Cow::Owned(class.limited_to(placement.time_limit_s));
        }
        match (class.time_max_s, placement.time_limit_s) {
            (0, _) => Cow::Borrowed(class),
            (most_s, 0) => Cow::Owned(class.limited_to(most_s)),
            (most_s, chosen_s) => {
                Cow::Owned(class.limited_to(chosen_s.max(class.time_limit_s.unwrap_or(0)).min(most_s)))
            }
        }
    }

    /// The start of the reservation for which the scheduler has shortened a restart. `None`: it has not, or may not.
    pub(super) fn shortened_until_ms(&self, job: &Job, placement: &Placement) -> Option<u64> {
        if placement.time_limit_s < self.least_shortened_s(job)? {
            return None;
        }
        let (class, allocation) = (&job.interned().class, placement.allocation.as_ref()?);
        let full_s = time_limit_s(class, self.partitions.get(&allocation.partition)?);
        if placement.time_limit_s >= full_s {
            return None;
        }
        let all = self.reservations.in_force();
        let own = all.get(&allocation.reservation).map(|it| &**it);
        let licenses = self.borrow_inventory().needed_licenses(&class.request.licenses)?;
        FullRun::new(all, own, &licenses, self.now_ms(), full_s)
            .reservation_after_ms(allocation, placement.time_limit_s)
    }

    /// Returns the limit that the job had before, seconds; 0: it stays.
    pub(super) fn set_time_limit(&mut self, sluid: u64, placement: &Placement) -> u32 {
        self.take_limit_of_partition(sluid, placement);
        let Some(job) = self.jobs.get(sluid) else { return 0 };
        let timing = &job.spec().timing;
        let limit_s =
            self.placed_class(job, placement).time_limit_s.map(|it| it.min(time_left_s(timing, self.now_ms())));
        if limit_s == timing.time_limit_s {
            return 0;
        }
        let asked_s = timing.time_limit_s.unwrap_or(UNLIMITED);
        self.edit_job_and_spec(sluid, |_, spec| spec.timing.time_limit_s = limit_s);
        asked_s
    }

    /// A job for several partitions that names no time limit was planned with that of the partition in which it starts.
    fn take_limit_of_partition(&mut self, sluid: u64, placement: &Placement) {
        let is_open = |job: &Job| {
            job.spec().defaults.is_some_and(|it| it.limit_by_partition) && job.interned().class.time_limit_s.is_none()
        };
        let rules = placement.allocation.as_ref().and_then(|it| self.partitions.get(&it.partition));
        let Some(rules) = rules.filter(|_| self.jobs.get(sluid).is_some_and(|job| is_open(job))) else { return };
        let limit_s = default_time_limit_s(rules);
        self.edit_job_and_spec(sluid, |_, spec| {
            spec.timing.time_limit_s = Some(limit_s);
            spec.defaults.get_or_insert_default().limit_by_partition = false;
        });
    }
}
