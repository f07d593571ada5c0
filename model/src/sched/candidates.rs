//! The running jobs that a waiting one may preempt, in order.
//!
//! As in Slurm: those with the lowest rank first, then those on fewer nodes, then the oldest. With `youngest_first` only
//! the start counts.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::config::PreemptMode;
use crate::inventory::Inventory;
use crate::policy::preemption::Party;
use crate::sched::contender::Contender;
use crate::sched::pool::{Activity, Fate, Running};

/// A preempted job that has not released its resources so long after its end hangs, ms. Then others are preempted.
const LEAVING_MS_MAX: u64 = 300_000;

/// Whether the job was preempted, and its resources will be free soon.
pub(super) fn is_leaving(job: &Running, now_ms: u64) -> bool {
    job.activity == Activity::Leaving && now_ms < job.end_ms.saturating_add(LEAVING_MS_MAX)
}

/// Whether the job has ended without a preemption, and its resources will be free soon.
pub(super) fn is_completing(job: &Running, now_ms: u64) -> bool {
    job.activity == Activity::Changing && (job.end_ms..job.end_ms.saturating_add(LEAVING_MS_MAX)).contains(&now_ms)
}

/// A running job, and what happens to it if it is preempted.
pub(super) type Candidate<'s> = (&'s Running, Fate);

/// All jobs with resources, arranged so that those are skipped that a job may not preempt.
#[derive(Default)]
pub(super) struct RunningJobs<'s> {
    /// By partition, QOS, and whether they are external.
    settled: BTreeMap<(&'s str, &'s str, bool), Vec<&'s Running>>,
    /// Those that were preempted, also in this cycle, by sluid.
    pub(super) leaving: BTreeMap<u64, &'s Running>,
}

/// See the module.
#[derive(Default)]
pub(super) struct Candidates<'s> {
    /// Also those on other nodes, because they may have licenses.
    pub(super) in_order: Vec<Candidate<'s>>,
    /// Those that would be suspended, and are so already.
    pub(super) suspended: Vec<&'s Running>,
    /// When the `PreemptExemptTime` of the next one is over, ms.
    pub(super) more_at_ms: Option<u64>,
}

impl<'s> RunningJobs<'s> {
    pub(super) fn of(running: &'s BTreeMap<u64, Arc<Running>>, now_ms: u64) -> Self {
        let mut all = Self::default();
        for job in running.values() {
            if job.is_settled() {
                all.settled.entry((&job.partition, &job.qos, job.is_external)).or_default().push(job);
            } else if is_leaving(job, now_ms) {
                all.leaving.insert(job.sluid, job);
            }
        }
        all
    }

    pub(super) fn candidates(&self, waiting: &Contender<'_>, inventory: &Inventory) -> Candidates<'s> {
        let (rules, mut found, mut ranked) = (waiting.rules, Candidates::default(), Vec::new());
        for jobs in self.settled.values() {
            let Some(party) = jobs[0].party(inventory) else { continue };
            let mode = |priority| rules.mode(waiting.party(), Party { priority, ..party });
            let fate = match mode(0) {
                PreemptMode::Off => continue,
                PreemptMode::Suspend => Fate::Waits,
                PreemptMode::Cancel | PreemptMode::Requeue => Fate::Ends,
            };
            let (rank, is_any) = (rules.rank(party), mode(u32::MAX) != PreemptMode::Off);
            for job in jobs.iter().filter(|job| is_any || mode(job.priority) != PreemptMode::Off) {
                let eligible_ms = rules.eligible_ms(&job.qos, &job.partition, job.start_ms);
                match fate {
                    Fate::Waits if job.activity == Activity::Suspended => found.suspended.push(job),
                    _ if eligible_ms > waiting.now_ms => {
                        found.more_at_ms = found.more_at_ms.into_iter().chain([eligible_ms]).min();
                    }
                    _ => ranked.push((rank, *job, fate)),
                }
            }
        }
        match rules.settings.youngest_first {
            true => ranked.sort_by_key(|(_, job, _)| Reverse((job.start_ms, job.sluid))),
            false => ranked.sort_by_key(|(rank, job, _)| (*rank, job.positions.len(), job.start_ms, job.sluid)),
        }
        Candidates { in_order: ranked.into_iter().map(|(_, job, fate)| (job, fate)).collect(), ..found }
    }
}
