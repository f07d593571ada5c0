//! What listings need to show priorities and preemption, and to explain why jobs wait.

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::config::{Partition, PreemptWords, Preemption};
use crate::policy::preemption::PreemptRules;
use crate::policy::priority::Priorities;

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct AccountState {
    priorities: Priorities,
    preemption: Preemption,
    enforces_limits: bool,
}

impl Cluster {
    /// As it is now. Nothing is copied.
    pub fn account_state(&self) -> AccountState {
        let (priorities, preemption) = (self.priorities(), self.preempt_rules().settings);
        let enforce = self.limit_check().enforce;
        AccountState { priorities, preemption, enforces_limits: enforce.limits || enforce.associations || enforce.qos }
    }
}

impl AccountState {
    /// Whether [`Cluster::limit_reason`] applies to the job.
    pub fn may_wait_for_limit(&self, job: &Job) -> bool {
        self.enforces_limits && job.is_startable() && !job.is_held() && job.row.eligible_ms != 0
    }

    /// What the priorities of jobs depend on.
    pub fn priorities(&self) -> &Priorities {
        &self.priorities
    }

    /// What happens to jobs of the partition when others preempt them.
    pub fn preempt_mode(&self, partition: &Partition) -> PreemptWords {
        if partition.preempt_mode.mode.is_some() { partition.preempt_mode } else { self.preemption.words }
    }

    /// The time from which other jobs may preempt the job, ms. `None`: preemption is off, or the job does not run.
    pub fn preempt_eligible_ms(&self, job: &Job) -> Option<u64> {
        let attempt = job.live_attempt().filter(|attempt| attempt.start_ms != 0 && attempt.end_ms == 0)?;
        let rules = PreemptRules { settings: self.preemption, accounting: &self.priorities.accounts.accounting };
        self.preemption
            .is_on()
            .then(|| rules.eligible_ms(&job.spec().policy.qos, &job.row.last_partition, attempt.start_ms))
    }
}
