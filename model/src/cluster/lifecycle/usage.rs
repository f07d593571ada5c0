//! Charges jobs to their association, the accounts above it, and their QOS.
//!
//! A running job is charged at each `AdvanceUsage` and at its end, each time for the seconds since the last time. So each
//! second is counted once, also after a change of the leader.

use muster_proto::durable::{Allocation, Attempt, UsageSubject, usage_subject::Kind};

use crate::accounting::{Group, Usage, Usages};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::loads::owner_of;
use crate::policy::tres::{self, allocated};
use crate::resources::Tres;

/// Resources from one second to another, which were not charged yet.
struct Uncharged {
    tres: Tres,
    from_s: u64,
    to_s: u64,
}

impl Cluster {
    /// Charges what the job has used since the last time. Call this before its work ends or is suspended.
    pub(crate) fn charge(&mut self, sluid: u64) {
        self.charge_until(sluid, self.now_ms());
    }

    /// The same for a job whose work ended at `end_ms`.
    pub(crate) fn charge_until(&mut self, sluid: u64, end_ms: u64) {
        let Some(job) = self.jobs.get(sluid).cloned() else { return };
        let Some(uncharged) = self.uncharged(&job, end_ms) else { return };
        let usage = self.price_of(&job, &uncharged);
        let Uncharged { tres, from_s, to_s } = uncharged;
        for group in owner_of(&job).groups(&self.accounting) {
            if matches!(group, Group::Association(_) | Group::Qos(_)) {
                self.edit_usage(group, |sum| sum.add(&usage));
            }
        }
        if self.enforced().no_jobs {
            return;
        }
        // Reports count resources as they are, without `UsageFactor`.
        self.count_time(&subject(&job, &tres), &tres, from_s, to_s);
        self.count_reserved_use(job.newest_attempt().map_or(0, |attempt| attempt.reservation), &tres, from_s, to_s);
    }

    /// Usage that was charged is not taken back, so the attempt cannot have ended before this time.
    pub(crate) fn charged_until_ms(&self, attempt: &Attempt) -> u64 {
        let advanced_ms = if attempt.charged_until_ms == 0 { self.meta.usage_ms } else { attempt.charged_until_ms };
        advanced_ms.max(attempt.resized_ms).max(attempt.suspended_since_ms)
    }

    /// What the job's groups will have used if its work ends at `end_ms`. Other groups are left out.
    pub(super) fn usages_after(&self, job: &Job, end_ms: u64) -> Usages {
        let own = self.uncharged(job, end_ms).map(|uncharged| self.price_of(job, &uncharged)).unwrap_or_default();
        let mut usages = Usages::default();
        for group in owner_of(job).groups(&self.accounting) {
            let mut usage = self.usages.get(group).clone();
            usage.add(&own);
            usages.0.insert(group, usage);
        }
        usages
    }

    fn price_of(&self, job: &Job, uncharged: &Uncharged) -> Usage {
        let wall_s = uncharged.to_s - uncharged.from_s;
        let tres = self.accounting.charged(&job.spec().policy.qos, uncharged.tres.clone().times(wall_s));
        Usage { tres, wall_s, ..Usage::default() }
    }

    /// The price that holds for the whole run, even if the weights change.
    pub(crate) fn billing(&self, sluid: u64, allocation: &Allocation) -> u64 {
        let inventory = self.inventory();
        let billing = || {
            let partition = inventory.partitions.get(&allocation.partition)?;
            let tres = allocated(allocation, self.jobs.get(sluid)?.request());
            Some(tres::billing(&tres, &partition.rules, &inventory))
        };
        billing().unwrap_or(0)
    }

    /// `None`: accounting is off, or the job does not run. Whole seconds, so that the parts of a job add up to the whole.
    fn uncharged(&self, job: &Job, end_ms: u64) -> Option<Uncharged> {
        self.settings().filter(|settings| settings.accounting)?;
        let attempt = job.running_attempt()?;
        let tres = Tres { billing: attempt.billing, ..allocated(attempt.allocation.as_ref()?, job.request()) };
        let (from_s, to_s) = (
            attempt.start_ms.max(attempt.resumed_ms).max(attempt.resized_ms).max(self.meta.usage_ms) / 1_000,
            end_ms / 1_000,
        );
        (from_s < to_s).then_some(Uncharged { tres, from_s, to_s })
    }
}

pub(super) fn subject(job: &Job, tres: &Tres) -> UsageSubject {
    let spec = job.spec();
    UsageSubject {
        kind: Kind::Allocated.into(),
        account: spec.policy.account.clone(),
        user: spec.identity.user_name.clone(),
        wckey: spec.policy.wckey.clone(),
        cpus: u32::try_from(tres.cpus).unwrap_or(u32::MAX),
        qos: spec.policy.qos.clone(),
        record: 0,
    }
}
