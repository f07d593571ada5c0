//! Which running jobs a waiting one may take resources from.

use crate::accounting::Accounting;
use crate::config::{Partition, PreemptMode, PreemptType, PreemptWords, Preemption};

/// A job as the rules see it.
#[derive(Clone, Copy, Debug)]
pub struct Party<'a> {
    /// Its QOS.
    pub qos: &'a str,
    /// The partition in which it runs, or would run.
    pub partition: &'a Partition,
    /// Its priority; for a job that runs, that at its start. `u32::MAX`: not known.
    pub priority: u32,
    /// An external job cannot be suspended, so it is cancelled instead.
    pub is_external: bool,
}

/// The rules of the site.
#[derive(Clone, Copy, Debug)]
pub struct PreemptRules<'a> {
    /// Settings of the cluster.
    pub settings: Preemption,
    /// For the rules of QOS.
    pub accounting: &'a Accounting,
}

impl PreemptRules<'_> {
    /// What happens to the running job if the other one preempts it; `Off`: it may not.
    pub fn mode(&self, waiting: Party<'_>, running: Party<'_>) -> PreemptMode {
        let (site, own) = (self.settings.words, self.words(running));
        let is_higher = waiting.priority > running.priority;
        let may = match self.settings.kind {
            PreemptType::None => false,
            PreemptType::Qos if waiting.qos == running.qos => (site.within || own.within) && is_higher,
            PreemptType::Qos => self.named_by(waiting.qos).iter().any(|name| name == running.qos),
            PreemptType::PartitionPriority => waiting.partition.priority_tier > running.partition.priority_tier,
        };
        let is_exempt = || self.settings.exempt_priority.is_some_and(|least| running.priority >= least);
        let is_too_low = || !is_higher && (site.priority || self.words(waiting).priority);
        match own.mode.or(site.mode).unwrap_or_default() {
            _ if !may || is_exempt() || is_too_low() => PreemptMode::Off,
            PreemptMode::Suspend if Self::is_above(running, waiting) => PreemptMode::Off,
            PreemptMode::Suspend if running.is_external => PreemptMode::Cancel,
            mode => mode,
        }
    }

    /// No QOS lets a job suspend one of a higher `PriorityTier`.
    fn is_above(running: Party<'_>, waiting: Party<'_>) -> bool {
        running.partition.priority_tier > waiting.partition.priority_tier
    }

    /// Whether the priority of the waiting job decides which jobs it may preempt.
    pub fn compares_priorities(&self, waiting: Party<'_>) -> bool {
        [self.settings.words, self.words(waiting)].iter().any(|words| words.priority || words.within)
    }

    /// Whether the job could preempt any job at all. `lowest_tier`: that of all partitions.
    pub fn may_preempt(&self, waiting: Party<'_>, lowest_tier: u32) -> bool {
        match self.settings.kind {
            PreemptType::None => false,
            PreemptType::Qos => self.is_preempting(waiting.qos),
            PreemptType::PartitionPriority => waiting.partition.priority_tier > lowest_tier,
        }
    }

    /// Names of the QOS whose jobs could preempt others.
    pub fn preempting_qos(&self) -> impl Iterator<Item = &String> {
        self.accounting.qos.keys().filter(|qos| self.settings.kind == PreemptType::Qos && self.is_preempting(qos))
    }

    fn is_preempting(&self, qos: &str) -> bool {
        !self.named_by(qos).is_empty() || self.settings.words.within || self.words_of_qos(qos).within
    }

    /// The `Preempt` list of a QOS.
    fn named_by(&self, qos: &str) -> &[String] {
        self.accounting.qos.get(qos).map_or(&[], |qos| &qos.row.preempt)
    }

    /// The `PreemptMode` of the job's QOS or partition.
    fn words(&self, job: Party<'_>) -> PreemptWords {
        if self.settings.kind == PreemptType::Qos { self.words_of_qos(job.qos) } else { job.partition.preempt_mode }
    }

    fn words_of_qos(&self, qos: &str) -> PreemptWords {
        self.accounting.qos.get(qos).and_then(|qos| PreemptWords::parse(&qos.row.preempt_mode)).unwrap_or_default()
    }

    /// From when on a job of this QOS and partition that started at `start_ms` may be preempted, ms.
    pub fn eligible_ms(&self, qos: &str, partition: &str, start_ms: u64) -> u64 {
        let own = self.accounting.qos_in_force(qos, partition).find_map(|qos| qos.row.preempt_exempt_s);
        start_ms + u64::from(own.unwrap_or(self.settings.exempt_s)) * 1_000
    }

    /// Time between the warning and the end, seconds.
    pub fn grace_s(&self, running: Party<'_>) -> u32 {
        match self.settings.kind {
            PreemptType::Qos => self.accounting.qos.get(running.qos).map_or(0, |qos| qos.row.grace_s),
            _ => running.partition.grace_s,
        }
    }

    /// Running jobs with the lowest rank are preempted first.
    pub fn rank(&self, running: Party<'_>) -> u32 {
        match self.settings.kind {
            PreemptType::Qos => self.accounting.qos.get(running.qos).map_or(0, |qos| qos.row.priority),
            _ => running.partition.priority_tier,
        }
    }
}
