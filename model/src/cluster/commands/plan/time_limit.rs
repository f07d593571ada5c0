//! The time limit with which a job starts: `--time-min` and `--deadline` may shorten it.

use std::borrow::Cow;

use muster_proto::durable::Placement;

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::policy::deadline::time_left_s;
use crate::policy::partition::default_time_limit_s;
use crate::resources::{JobClass, UNLIMITED};

/// The class of the job, with the time limit that the scheduler chose, as far as the job allows it.
pub(super) fn placed_class<'a>(job: &'a Job, placement: &Placement) -> Cow<'a, JobClass> {
    let class = &*job.interned().class;
    match (class.time_max_s, placement.time_limit_s) {
        (0, _) => Cow::Borrowed(class),
        (most_s, 0) => Cow::Owned(class.limited_to(most_s)),
        (most_s, chosen_s) => Cow::Owned(class.limited_to(chosen_s.max(class.time_limit_s.unwrap_or(0)).min(most_s))),
    }
}

impl Cluster {
    /// Returns the limit that the job had before, seconds; 0: it stays.
    pub(super) fn set_time_limit(&mut self, sluid: u64, placement: &Placement) -> u32 {
        self.take_limit_of_partition(sluid, placement);
        let Some(job) = self.jobs.get(sluid) else { return 0 };
        let timing = &job.spec().timing;
        let limit_s = placed_class(job, placement).time_limit_s.map(|it| it.min(time_left_s(timing, self.now_ms())));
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
