//! What is free on a node over time for certain jobs: those of one reservation, or all others.

use crate::sched::amounts::Amounts;
use crate::sched::timeline::{Time, Timeline};

/// A planned start.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Planned {
    /// From, until.
    pub(super) span: (Time, Time),
    pub(super) amounts: Amounts,
    /// The CPUs that count for `MaxCPUsPerNode`; 0: the partition has no such limit.
    pub(super) capped_cpus: u32,
    pub(super) precedence: Precedence,
}

/// A job that preempts others may delay planned starts with a lower precedence than its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Precedence {
    /// The job preempts no other job.
    Plain,
    /// It may preempt. The number is the priority of its QOS, or the tier of its partition.
    Rank(u32),
    /// Running jobs were preempted for it.
    Claim,
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Availability {
    /// Without planned starts. Empty: nothing is ever free.
    line: Timeline,
    /// Whether less may be free later than now, although nothing is planned: a reservation begins or ends.
    falls: bool,
    plans: Vec<Planned>,
    /// The line with these; empty: there are none.
    planned: Timeline,
}

impl Availability {
    /// See [`Timeline::first_with`]. Without planned starts.
    pub(super) fn first_with(&self, amounts: Amounts) -> Time {
        self.line.first_with(amounts)
    }

    /// See [`Timeline::starts`]. With planned starts.
    pub(super) fn starts(&self, amounts: Amounts, length: u32, each: impl FnMut(Time, Time)) {
        let line = if self.planned.is_empty() { &self.line } else { &self.planned };
        line.starts(amounts, length, each);
    }

    /// What is free now, planned or not.
    pub(super) fn now(&self) -> Amounts {
        self.line.now()
    }

    /// What a job may use that starts now and runs until then.
    pub(super) fn until(&self, until: Time) -> Amounts {
        match () {
            () if !self.planned.is_empty() => self.planned.until(until),
            () if self.falls => self.line.until(until),
            () => self.line.now(),
        }
    }

    pub(super) fn plans(&self) -> impl Iterator<Item = &Planned> {
        self.plans.iter()
    }

    /// Whether a job has a planned start on the node before then.
    pub(super) fn is_planned_before(&self, until: Time) -> bool {
        self.plans.iter().any(|plan| plan.span.0 < until)
    }

    /// Replaces what is free. Planned starts stay.
    pub(super) fn set(&mut self, line: Timeline, falls: bool) {
        (self.line, self.falls, self.planned) = (line, falls, Timeline::default());
        if !self.plans.is_empty() && !self.line.is_empty() {
            self.planned = self.line.clone();
            self.plans.iter().for_each(|plan| self.planned.take(plan.span.0, plan.span.1, plan.amounts));
        }
    }

    /// A job starts now.
    pub(super) fn take(&mut self, until: Time, amounts: Amounts) {
        self.line.take(0, until, amounts);
        if !self.planned.is_empty() {
            self.planned.take(0, until, amounts);
        }
    }

    /// Plans that a job will use part of the node.
    pub(super) fn plan(&mut self, plan: Planned) {
        if self.planned.is_empty() {
            self.planned = self.line.clone();
        }
        self.planned.take(plan.span.0, plan.span.1, plan.amounts);
        self.plans.push(plan);
    }

    /// Takes one planned start back.
    pub(super) fn withdraw(&mut self, plan: Planned) {
        if let Some(at) = self.plans.iter().position(|other| *other == plan) {
            self.plans.remove(at);
            self.set(self.line.clone(), self.falls);
        }
    }

    /// Forgets planned starts. Those with at least the precedence `keep` stay.
    pub(super) fn forget_plans(&mut self, keep: Option<Precedence>) {
        self.plans.retain(|plan| keep.is_some_and(|least| plan.precedence >= least));
        self.planned = Timeline::default();
        if !self.plans.is_empty() {
            self.set(self.line.clone(), self.falls);
        }
    }
}
