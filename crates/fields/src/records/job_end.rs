//! A new end time of a job, which the cluster knows only as a time limit.

use muster_dialect::errno::{self, SlurmError};
use muster_dialect::state::JobState;

use super::job::Job;

impl Job {
    /// The time limit with which a running job ends at `end_ms`, seconds.
    pub fn limit_until(&self, end_ms: u64) -> Result<u32, SlurmError> {
        if !matches!(self.status().base, JobState::Running | JobState::Suspended) {
            return Err(errno::ESLURM_JOB_NOT_RUNNING);
        }
        let left_ms = end_ms.checked_sub(self.now_ms).ok_or(errno::ESLURM_INVALID_TIME_VALUE)?;
        let limit_s = (self.info.run_ms + left_ms).div_ceil(1_000).max(1);
        u32::try_from(limit_s).map_err(|_| errno::ESLURM_INVALID_TIME_VALUE)
    }
}
