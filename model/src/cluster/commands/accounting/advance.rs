//! `AdvanceUsage`: charges running jobs, lets past usage decay, and computes fair share again.
//!
//! The leader proposes it every `PriorityCalcPeriod`. Then jobs end whose group has used up its minutes, and jobs
//! begin to gain age. Both have a budget, and `ContinueWork` does the rest.

use muster_dialect::qos::QosFlag;
use muster_proto::durable::{AdvanceUsage, Origin, command::Body, early_end::Cause};

use crate::accounting::{Group, ONE, Peaks, halved, hour_start};
use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::is_ending;
use crate::cluster::tables::loads::owner_of;

impl Cluster {
    /// Whether `AdvanceUsage` is due at `now_ms`.
    pub fn is_usage_due(&self, now_ms: u64) -> bool {
        let Some(config) = self.config().filter(|config| config.settings.accounting) else { return false };
        let period_ms = config.conf.priority.calc_period.seconds().unwrap_or(300) * 1_000;
        // An hour is reported as soon as it is over.
        let is_hour_over = hour_start(now_ms / 1_000, self.meta.utc_offset_s) > self.meta.usage_ms / 1_000;
        is_hour_over || now_ms >= self.meta.usage_ms.saturating_add(period_ms)
    }

    pub(crate) fn advance_usage(&mut self, command: &AdvanceUsage) -> CommandResult {
        let day_before = self.meta.report_day;
        self.decay_usage(self.part_left());
        self.count_site();
        let running: Vec<u64> = self.jobs.active().map(|job| job.sluid()).collect();
        running.into_iter().for_each(|sluid| self.charge_running(sluid));
        self.close_periods(command.utc_offset_s);
        let reset = self.priority_rules().map(|rules| rules.usage_reset).unwrap_or_default();
        if reset.period_of(day_before) != reset.period_of(self.meta.report_day) {
            self.decay_usage(0);
        }
        self.compute_fair_share();
        self.events.push(Event::ScheduleAgain);
        self.enforce_usage()
    }

    /// Leaves `left` / 2³² of all past usage.
    pub(crate) fn decay_usage(&mut self, left: u64) {
        let used: Vec<Group> = self.usages.groups().filter(|group| !self.keeps_usage(*group)).collect();
        used.into_iter().for_each(|group| self.edit_usage(group, |usage| usage.decay(left)));
    }

    fn compute_fair_share(&mut self) {
        let only_rises = self.priority_rules().is_some_and(|rules| rules.only_rises);
        for association in self.accounting.clone().associations.keys() {
            self.edit_usage(Group::Association(*association), |usage| {
                usage.counted = Some(usage.tres.billing);
                if !only_rises {
                    usage.peaks = Peaks::default();
                }
            });
        }
        self.forget_priorities();
        if only_rises {
            let now_ms = self.now_ms();
            for (association, share) in self.priorities().accounts.fair_shares.iter() {
                self.edit_usage(Group::Association(*association), |usage| usage.peaks.note(now_ms, share.factor));
            }
            self.forget_priorities();
        }
    }

    /// What the new usage means for jobs.
    pub(crate) fn enforce_usage(&mut self) -> CommandResult {
        let mut budget = Budget::default();
        if !(self.end_jobs_without_minutes(&mut budget) && self.admit_to_age(&mut budget)) {
            // If too much work is stored, the next `AdvanceUsage` goes on.
            let _ = self.store_work(&Origin::default(), Body::AdvanceUsage(AdvanceUsage::default()), 0);
        }
        Ok(done())
    }

    /// Returns `false` if the budget was too small for all.
    fn end_jobs_without_minutes(&mut self, budget: &mut Budget) -> bool {
        let check = self.limit_check();
        if !check.may_end_jobs() {
            return true;
        }
        let mut is_complete = true;
        let mut spent = Vec::new();
        for job in self.jobs.active() {
            // A job on a silent node may have ended already.
            if job.live_attempt().is_some_and(is_ending) || self.awaits_silent_node(job) {
                continue;
            }
            let Some(minutes) = check.spent_budget(&owner_of(job), &job.tres(check.inventory)) else { continue };
            is_complete = budget.take(job);
            if !is_complete {
                break;
            }
            spent.push((job.sluid(), minutes));
        }
        for (sluid, minutes) in spent {
            self.end_early(sluid, Cause::Budget(minutes));
        }
        is_complete
    }

    /// What is left of past usage since the last time, in units of 2⁻³².
    fn part_left(&self) -> u64 {
        let half_life = self.config().and_then(|config| config.conf.priority.decay_half_life.seconds());
        let Some(half_life_s) = half_life.filter(|seconds| *seconds != 0) else { return ONE };
        match self.meta.usage_ms {
            0 => ONE,
            last_ms => halved(self.now_ms().saturating_sub(last_ms), half_life_s * 1_000),
        }
    }

    /// `NoDecay`
    fn keeps_usage(&self, group: Group) -> bool {
        let Group::Qos(id) = group else { return false };
        self.accounting.qos.values().any(|qos| qos.row.qos == id && qos.has(QosFlag::NoDecay))
    }

    /// `RawUsage=0`: forgets what an association has used, also in the accounts above it.
    pub(super) fn reset_usage(&mut self, group: Group) {
        let used = self.usages.get(group).clone();
        let above: Vec<Group> = match group {
            Group::Association(id) => {
                let own = self.accounting.associations.get(&id);
                let lineage = own.into_iter().flat_map(|own| self.accounting.lineage(own).skip(1));
                lineage.map(|it| Group::Association(it.row.association)).collect()
            }
            _ => Vec::new(),
        };
        for group in above {
            self.edit_usage(group, |usage| usage.subtract(&used));
        }
        self.edit_usage(group, |usage| usage.decay(0));
    }
}
