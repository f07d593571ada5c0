//! What listings need to explain why jobs wait: a copy, so that the state is not locked meanwhile.

use muster_dialect::conf::AccountingEnforce;
use muster_dialect::state::Reason;

use crate::accounting::{Loads, Owner, Usages};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::config::{Partition, PreemptWords, Preemption};
use crate::policy::Denial;
use crate::policy::limit::{Demand, LimitCheck};
use crate::policy::preemption::PreemptRules;
use crate::policy::priority::Priorities;

/// See the module.
#[derive(Clone, Debug, Default)]
pub struct AccountState {
    priorities: Priorities,
    /// Empty if limits are not enforced.
    loads: Loads,
    usages: Usages,
    enforce: AccountingEnforce,
    preemption: Preemption,
    charged_s: u64,
    now_s: u64,
}

impl Cluster {
    /// As it is now.
    pub fn account_state(&self) -> AccountState {
        let LimitCheck { enforce, charged_s, now_s, .. } = self.limit_check();
        let (priorities, preemption) = (self.priorities(), self.preempt_rules().settings);
        let state = AccountState { priorities, preemption, enforce, charged_s, now_s, ..AccountState::default() };
        if !enforce.limits {
            return state;
        }
        AccountState { loads: self.loads.clone(), usages: self.metered_usages(), ..state }
    }
}

impl AccountState {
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
        self.preemption.is_on().then(|| rules.eligible_ms(&job.spec().policy.qos, attempt.start_ms))
    }

    /// The limit of its association or QOS because of which a job waits. `None`: no limit keeps it.
    pub fn reason(&self, job: &Job) -> Option<Reason> {
        if !self.enforce.limits || !job.is_startable() || job.is_held() || job.row.eligible_ms == 0 {
            return None;
        }
        let (class, inventory) = (&job.interned().class, &self.priorities.inventory);
        let accounting = &self.priorities.accounts.accounting;
        let check = LimitCheck {
            accounting,
            inventory,
            shares: &self.priorities.accounts.fair_shares,
            loads: &self.loads,
            usages: &self.usages,
            enforce: self.enforce,
            now_s: self.now_s,
            charged_s: self.charged_s,
        };
        let denial = |name: &String| {
            let partition = inventory.partitions.get(name)?;
            check.may_start(&Owner::of(class, name), &Demand::least_granted(class, partition, inventory)).err()
        };
        // One partition without a denial is enough.
        let denials: Option<Vec<Denial>> = class.partitions.iter().map(denial).collect();
        denials.and_then(|denials| denials.first().copied()).map(Denial::reason)
    }
}
