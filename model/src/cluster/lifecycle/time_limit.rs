//! When a job's time limit ends it, with `OverTimeLimit`.
//!
//! The leader ends such a job on all its nodes together. A node does so by itself only a few seconds later, when the leader
//! has failed to. Otherwise `srun` would see the signal on one node, and would kill the tasks on the others at once.

use muster_dialect::timing::heartbeat_ms;
use muster_proto::durable::EndCause;

use super::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::UNLIMITED;

/// After a heartbeat from beyond the limit, the leader needs one round, a commit and an order to end the job.
const LEADER_ENDS_WITHIN_S: u32 = 3;
/// A run that ends so soon after its limit has ended at that limit. This is more than the nodes wait.
const NOTICED_WITHIN_MS: u64 = 15_000;
/// A node counts the limit from the start of the script, which can be so much earlier than the recorded start.
const EARLY_MS_MAX: u64 = 2_000;

impl Cluster {
    /// Grace period after a job's time limit, ms; `None`: unlimited.
    pub fn over_time_limit_ms(&self, job: &Job) -> Option<u64> {
        // A reservation needs the nodes then.
        if job.shortened_until_ms().is_some() {
            return Some(0);
        }
        let of_partition =
            self.partitions.get(&job.row.last_partition).and_then(|partition| partition.over_time_limit_ms);
        of_partition.unwrap_or_else(|| self.settings().map_or(Some(0), |settings| settings.over_time_limit_ms))
    }

    /// For how long after the time limit the nodes leave the end of the job to the leader, seconds; `u32::MAX`: for ever.
    pub fn grace_s(&self, job: &Job) -> u32 {
        let Some(over_ms) = self.over_time_limit_ms(job) else { return UNLIMITED };
        let timeout_s = self.config().map_or(0, |config| config.conf.slurmd_timeout_s);
        let leader_s = heartbeat_ms(timeout_s).div_ceil(1_000) + LEADER_ENDS_WITHIN_S;
        u32::try_from(over_ms / 1_000).unwrap_or(UNLIMITED).saturating_add(leader_s)
    }

    /// When the running attempt ends by its time limit, including grace.
    pub fn ends_by_ms(&self, job: &Job) -> Option<u64> {
        Some(job.limit_ends_ms()?.saturating_add(self.over_time_limit_ms(job)?))
    }

    /// Whether a signal at `at_ms` was that of the job's time limit.
    pub(crate) fn was_at_limit(&self, job: &Job, at_ms: u64) -> bool {
        let has_passed = |limit_ms: u64| at_ms.saturating_add(EARLY_MS_MAX) >= limit_ms;
        !job.is_external() && self.ends_by_ms(job).is_some_and(has_passed)
    }

    /// The seconds in which the leader and the nodes notice a time limit are not charged.
    pub(super) fn date_timeout(&self, job: &Job, ending: Ending) -> Ending {
        if ending.cause != EndCause::Timeout {
            return ending;
        }
        let Some((limit_ms, attempt)) = self.ends_by_ms(job).zip(job.live_attempt()) else { return ending };
        let end_ms = ending.at_ms.unwrap_or(self.now_ms());
        if !(limit_ms..limit_ms.saturating_add(NOTICED_WITHIN_MS)).contains(&end_ms) {
            return ending;
        }
        Ending { at_ms: self.late_end(attempt, limit_ms), ..ending }
    }
}
