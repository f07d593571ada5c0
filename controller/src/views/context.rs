//! Data for the display of jobs: nodes, partitions and the time.

use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_model::accounting::Accounting;
use muster_model::cluster::{AccountState, Job};
use muster_model::config::{Partition, PreemptWords};
use muster_model::inventory::Inventory;
use muster_model::policy::priority::ClassPriority;

use super::allocation::Nodes;
use super::by_class::ByClass;
use crate::context::ReplicaContext;
use crate::state::{LocalReplica, PART_RECORDS};

/// Taken out of the state once for all rows of an answer.
pub(super) struct DisplayContext {
    pub(super) nodes: Nodes,
    pub(super) inventory: Arc<Inventory>,
    pub(super) now_ms: u64,
    pub(super) accounting: Arc<Accounting>,
    /// `MailDomain`.
    pub(super) mail_domain: String,
    accounts: AccountState,
    local: Arc<LocalReplica>,
    factors: ByClass<Option<ClassPriority>>,
    limits: ByClass<Option<Reason>>,
}

impl DisplayContext {
    pub(super) fn of(member: &ReplicaContext) -> Self {
        let now_ms = member.now_ms();
        let (inventory, accounting, accounts) =
            member.local.read(|cluster| (cluster.inventory(), cluster.accounting.clone(), cluster.account_state()));
        let mail_domain = member
            .local
            .read(|cluster| cluster.config().and_then(|it| it.conf.mail_domain.clone()))
            .unwrap_or_default();
        let (local, factors, limits) = (member.local.clone(), ByClass::default(), ByClass::default());
        Self { nodes: nodes(member), inventory, now_ms, accounting, mail_domain, accounts, local, factors, limits }
    }

    /// That of the job's entry in a crontab. This reads the state, so the caller must not hold it.
    pub(super) fn cron_schedule(&self, job: &Job) -> String {
        let read = || self.local.read(|cluster| cluster.crontabs.schedule_of(job).map(str::to_owned));
        job.spec().cron.then(read).flatten().unwrap_or_default()
    }

    /// As users see it.
    pub(super) fn priority(&self, job: &Job) -> u32 {
        let priorities = self.accounts.priorities();
        if job.run_end().is_some() {
            return job.priority_with(None, priorities, self.now_ms);
        }
        let factors = self.factors.get(job, |class| priorities.of_class(class));
        job.priority_with(factors.as_ref(), priorities, self.now_ms)
    }

    /// Since when the job gains age; 0: it does not yet.
    pub(super) fn accrue_ms(&self, job: &Job) -> u64 {
        job.accrue_ms(self.accounts.priorities(), self.now_ms)
    }

    /// Why the job waits. A limit of its association or QOS is not stored with the job, but found here. This
    /// reads the state, so the caller must not hold it.
    pub(super) fn reason(&self, job: &Job) -> (u32, String) {
        if let Some(text) = job.buffer_reason() {
            return (Reason::BurstBufferOperation.code().into(), text.to_owned());
        }
        let limit = || self.limits.get(job, |class| self.local.read(|cluster| cluster.limit_reason(class)));
        match self.accounts.may_wait_for_limit(job).then(limit).flatten() {
            Some(reason) => (u32::from(reason.code()), String::new()),
            None => (job.row.reason, job.row.reason_detail.clone()),
        }
    }

    /// What happens to preempted jobs of the partition.
    pub(super) fn preempt_mode(&self, partition: &Partition) -> PreemptWords {
        self.accounts.preempt_mode(partition)
    }

    /// The time from which other jobs may preempt the job, ms. 0: they may not.
    pub(super) fn preempt_eligible_ms(&self, job: &Job) -> u64 {
        self.accounts.preempt_eligible_ms(job).unwrap_or(0)
    }
}

/// All nodes, some under each lock.
pub(super) fn nodes(member: &ReplicaContext) -> Nodes {
    let mut nodes = Nodes::new();
    loop {
        let from = nodes.last_key_value().map_or(0, |(index, _)| index + 1);
        let part = member.local.take(|cluster| cluster.nodes.from(from).take(PART_RECORDS).cloned().collect());
        let is_last = part.len() < PART_RECORDS;
        nodes.extend(part.into_iter().map(|node| (node.index(), node)));
        if is_last {
            return nodes;
        }
    }
}
