//! `FollowLimits`: after a change of the accounts or partitions, waiting jobs take their values anew. The leader looks for those
//! whose values are outdated.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_proto::durable::Answer;

use crate::cluster::budget::{Budget, RECORDS_AT_ONCE_MAX};
use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::lifecycle::job_limits::{follows_limits, waits};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::config::Partition;

/// The leader looks at so many jobs at once, because no command is applied meanwhile.
const LOOKS_MAX: usize = 2_000;

/// All that such values come from. Two of these are equal only if nothing of it was replaced in between.
pub struct LimitSources {
    time_limits: Arc<()>,
    config_version: Option<u64>,
    partitions: Vec<Arc<Partition>>,
}

impl PartialEq for LimitSources {
    fn eq(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.time_limits, &other.time_limits)
            && self.config_version == other.config_version
            && self.partitions.iter().map(Arc::as_ptr).eq(other.partitions.iter().map(Arc::as_ptr))
    }
}

/// A part of the search for outdated jobs.
pub struct OutdatedJobs {
    /// As many as one command can change.
    pub sluids: Vec<u64>,
    /// The sluid after which the search goes on. `None`: it is complete.
    pub rest: Option<u64>,
}

impl Cluster {
    /// What the limits of waiting jobs come from now.
    pub fn limit_sources(&self) -> LimitSources {
        LimitSources {
            time_limits: self.time_limits.clone(),
            config_version: self.config().map(|config| config.version),
            partitions: self.partitions.iter().cloned().collect(),
        }
    }

    /// The next waiting jobs after the sluid `after` that `FollowLimits` would change.
    pub fn outdated_jobs(&self, after: u64) -> OutdatedJobs {
        let mut found = OutdatedJobs { sluids: Vec::new(), rest: None };
        let mut budget = Budget::default();
        let mut of_class = BTreeMap::new();
        for job in self.jobs.after(after).take(LOOKS_MAX) {
            let timing = &job.spec().timing;
            let class =
                (job.interned().class_number, follows_limits(job.spec()), timing.time_min_s, timing.time_limit_s);
            if waits(job) && *of_class.entry(class).or_insert_with(|| self.is_outdated(job)) {
                if !budget.take(job) {
                    break;
                }
                found.sluids.push(job.sluid());
            }
            found.rest = Some(job.sluid());
        }
        found
    }

    pub(crate) fn follow_limits(&mut self, sluids: &[u64]) -> CommandResult {
        self.follow_limits_of_some(sluids.iter().copied());
        self.events.push(Event::ScheduleAgain);
        Ok(Answer { count: sluids.len() as u32, ..done() })
    }

    /// Changes as many of the jobs as the budget of one command allows. The leader finds the others again.
    pub(crate) fn follow_limits_of_some(&mut self, sluids: impl Iterator<Item = u64>) {
        let mut budget = Budget::default();
        for sluid in sluids.take(RECORDS_AT_ONCE_MAX) {
            if self.jobs.get(sluid).is_some_and(|job| budget.take(job)) {
                self.follow_limits_of(sluid);
            }
        }
    }
}
