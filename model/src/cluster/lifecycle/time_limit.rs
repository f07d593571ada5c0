//! When a job's time limit ends it, with `OverTimeLimit`.

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::UNLIMITED;

impl Cluster {
    /// Grace period after a job's time limit, ms; `None`: unlimited.
    pub fn over_time_limit_ms(&self, job: &Job) -> Option<u64> {
        let of_partition =
            self.partitions.get(&job.row.last_partition).and_then(|partition| partition.over_time_limit_ms);
        of_partition.unwrap_or_else(|| self.settings().map_or(Some(0), |settings| settings.over_time_limit_ms))
    }

    /// The same in seconds; `u32::MAX`: unlimited.
    pub fn grace_s(&self, job: &Job) -> u32 {
        self.over_time_limit_ms(job).map_or(UNLIMITED, |ms| u32::try_from(ms / 1_000).unwrap_or(UNLIMITED))
    }

    /// When the running attempt ends by its time limit, including grace.
    pub fn ends_by_ms(&self, job: &Job) -> Option<u64> {
        Some(job.limit_ends_ms()?.saturating_add(self.over_time_limit_ms(job)?))
    }
}
