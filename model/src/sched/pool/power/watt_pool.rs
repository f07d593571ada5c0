//! The watts of each budget that are in use, now and later.

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use muster_dialect::state::Reason;

use crate::inventory::Budget;
use crate::policy::watts::Draw;
use crate::sched::availability::Precedence;
use crate::sched::pending_reason::PendingReason;
use crate::sched::pool::{Pool, Running, expected};
use crate::sched::timeline::Time;

/// A budget that keeps a job from nodes that are free.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shortfall {
    /// The budget.
    pub budget: Budget,
    /// The watts that the job needs of it.
    pub needed: u64,
    /// What running jobs and planned starts leave during its time limit.
    pub left: u64,
}

#[derive(Clone, Debug, Default)]
pub(in crate::sched) struct WattPool {
    /// By the index of the budget.
    lines: BTreeMap<usize, Line>,
    /// Jobs of the last plan. They count until the state is read again.
    started: Vec<Arc<Running>>,
    /// While a job looks for victims: planned starts with a lower precedence do not count.
    pub(super) least_precedence: Option<Precedence>,
    /// Starts that were searched since the plans were forgotten.
    pub(in crate::sched) searches: usize,
    /// Why jobs had to wait since then, by sluid.
    pub(in crate::sched) shortfalls: BTreeMap<u64, Shortfall>,
}

#[derive(Clone, Debug, Default)]
struct Line {
    used: u64,
    /// When these watts should come back.
    ends: BTreeMap<Time, u64>,
    planned: Vec<(Range<Time>, u64, Precedence)>,
}

impl WattPool {
    pub(in crate::sched) fn add(&mut self, job: &Running) {
        for (budget, watts) in &job.watts {
            let line = self.lines.entry(*budget).or_default();
            line.used += watts;
            *line.ends.entry(job.end()).or_default() += watts;
        }
    }

    pub(in crate::sched) fn remove(&mut self, job: &Running) {
        for (budget, watts) in &job.watts {
            let line = self.lines.entry(*budget).or_default();
            line.used -= watts;
            let rest = line.ends.remove(&job.end()).map(|all| all - watts).filter(|rest| *rest != 0);
            line.ends.extend(rest.map(|rest| (job.end(), rest)));
        }
    }

    pub(in crate::sched) fn start(&mut self, job: &Arc<Running>) {
        self.add(job);
        self.started.extend((!job.watts.is_empty()).then(|| job.clone()));
    }

    /// Takes back the jobs of the last plan. Returns what was in use with them.
    pub(in crate::sched) fn forget_starts(&mut self) -> Draw {
        let used = self.lines.iter().map(|(budget, line)| (*budget, line.used)).collect();
        std::mem::take(&mut self.started).iter().for_each(|job| self.remove(job));
        used
    }

    pub(in crate::sched) fn uses_less_than(&self, before: &Draw) -> bool {
        before.iter().any(|(budget, used)| self.lines[budget].used < *used)
    }

    pub(in crate::sched) fn plan(&mut self, span: Range<Time>, draw: &Draw, precedence: Precedence) {
        for (budget, watts) in draw {
            self.lines.entry(*budget).or_default().planned.push((span.clone(), *watts, precedence));
        }
    }

    pub(in crate::sched) fn forget_plans(&mut self) {
        self.lines.values_mut().for_each(|line| line.planned.clear());
        (self.searches, self.shortfalls) = (0, BTreeMap::new());
    }

    /// The reason of a job with a shortfall. Its text is stored with the code.
    pub(in crate::sched) fn known_reason(&self, sluid: u64) -> Option<PendingReason> {
        let reason = self.shortfalls.get(&sluid).map(|_| Reason::PowerNotAvail)?;
        Some(PendingReason { detail: reason.to_string(), ..PendingReason::of(reason) })
    }

    /// The times at which watts come back, in any order.
    pub(super) fn returns(&self, now: Time) -> impl Iterator<Item = Time> {
        let ends = self.lines.values().flat_map(|line| line.ends.keys()).map(move |end| expected(*end, now));
        ends.chain(self.lines.values().flat_map(|line| &line.planned).map(|(span, ..)| span.end))
    }

    /// The most that is in use during `span`. That is at its beginning, or when a planned job starts.
    fn peak(&self, budget: usize, span: &Range<Time>, now: Time) -> u64 {
        let Some(line) = self.lines.get(&budget) else { return 0 };
        let planned = line.planned.iter().filter(|(other, _, precedence)| {
            other.start < span.end && span.start < other.end && Some(*precedence) >= self.least_precedence
        });
        let last = planned.clone().map(|(other, ..)| other.start).fold(span.start, Time::max);
        let ends = line.ends.range(..=last).map(|(end, watts)| (expected(*end, now), -watts.cast_signed()));
        let plans =
            planned.flat_map(|(it, watts, _)| [(it.start, watts.cast_signed()), (it.end, -watts.cast_signed())]);
        let mut changes: Vec<(Time, i64)> = ends.chain(plans).chain([(span.start, 0)]).collect();
        changes.sort();
        let (mut used, mut peak) = (line.used, 0);
        for (at, change) in changes {
            used = used.saturating_add_signed(change);
            if at >= span.start && change >= 0 {
                peak = peak.max(used);
            }
        }
        peak
    }
}

impl Pool {
    pub(in crate::sched) fn has_budgets(&self) -> bool {
        !self.inventory.power.budgets.is_empty()
    }

    /// What a job may take of a budget during `span`.
    pub(super) fn watts_left(&self, at: usize, span: &Range<Time>) -> u64 {
        let budget = &self.inventory.power.budgets[at];
        let common = span.start.max(budget.period.start)..span.end.min(budget.period.end);
        if common.is_empty() { u64::MAX } else { budget.left(self.watts.peak(at, &common, self.now)) }
    }

    /// The index of the first budget that has too little left during `span`.
    pub(in crate::sched) fn short_budget(&self, draw: &Draw, span: &Range<Time>) -> Option<usize> {
        draw.iter().find(|(budget, watts)| **watts > self.watts_left(**budget, span)).map(|(budget, _)| *budget)
    }
}
