//! `AdvanceUsage`: charges running jobs, lets past usage decay, and computes fair share again.
//!
//! The leader proposes it every `PriorityCalcPeriod`.

use muster_dialect::qos::QosFlag;
use muster_proto::durable::AdvanceUsage;

use crate::accounting::{Group, ONE, Usage, halved, hour_start};
use crate::cluster::command_result::{CommandResult, done};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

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
        let left = if command.reset { 0 } else { self.part_left() };
        let decays = |group: &Group| command.reset || !self.keeps_usage(*group);
        let used: Vec<Group> = self.usages.groups().filter(decays).collect();
        for group in used {
            self.edit_usage(group, |usage| usage.decay(left));
        }
        self.count_site();
        let running: Vec<u64> = self.jobs.active().map(|job| job.sluid()).collect();
        running.into_iter().for_each(|sluid| self.charge(sluid));
        self.close_periods(command.utc_offset_s);
        let associations: Vec<u32> = self.accounting.associations.keys().copied().collect();
        for association in associations {
            self.edit_usage(Group::Association(association), |usage| usage.counted = Some(usage.tres.billing));
        }
        self.forget_priorities();
        self.events.push(Event::ScheduleAgain);
        Ok(done())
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
        self.edit_usage(group, |usage| *usage = Usage { counted: usage.counted, ..Usage::default() });
    }
}
