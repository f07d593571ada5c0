//! Index of dependencies between jobs. It is updated with the records, so that no command scans terms or arrays.
//!
//! ```text
//! a record changes ─► tally of its array ─► terms with this target ─► counts of each dependent job ─► settled
//! ```
//!
//! Derived, never stored. The cost of a change depends on the number of terms that refer to the record. The state of
//! some terms depends on time, on names or on the waiting job itself. There are few of them ([`CHANGING_TERMS_MAX`]),
//! and they are evaluated on each query.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use muster_dialect::state::JobState;
use muster_proto::durable::{DependencyTerm, dependency_term::Kind};

use crate::cluster::meter;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::specs::InternedSpec;
use crate::policy::DependencyState;

/// Terms of one job with a delay, `singleton`, or `aftercorr` between arrays.
pub(crate) const CHANGING_TERMS_MAX: usize = 16;

/// (sluid of a job or array, one task of it); `None`: the whole job or array.
pub(crate) type Target = (u64, Option<u32>);

/// Progress of a record, as its dependent jobs see it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Progress {
    /// Not started, or an array with tasks that have not started.
    Waits,
    /// Started at this time, ms; 0: it was cancelled before its start, and is not over yet.
    Begun(u64),
    Over {
        ok: bool,
        stages_out: bool,
    },
}

impl Progress {
    pub(crate) fn of(job: &Job) -> Self {
        let started_ms = job.newest_attempt().map_or(0, |attempt| attempt.start_ms);
        match () {
            () if job.frees_dependents() => {
                Self::Over { ok: job.state() == JobState::Completed, stages_out: job.row.buffer_phase().is_stage_out() }
            }
            () if job.state().is_finished() => Self::Begun(0),
            () if !job.is_array() && started_ms != 0 => Self::Begun(started_ms),
            () => Self::Waits,
        }
    }
}

/// The parts of a record that matter to its dependencies.
#[derive(Clone, Debug)]
pub(crate) struct Standing {
    pub(crate) progress: Progress,
    startable: bool,
    /// An array with tasks that have no record yet.
    pub(crate) is_array: bool,
    pub(crate) task: Option<u32>,
    interned: Arc<InternedSpec>,
}

impl Standing {
    pub(crate) fn of(job: &Job) -> Self {
        Self {
            progress: Progress::of(job),
            startable: job.is_startable(),
            is_array: job.is_array(),
            task: job.row.array_task,
            interned: job.interned.clone(),
        }
    }

    fn depends(&self) -> bool {
        self.startable && self.interned.spec.dependency.is_some()
    }

    /// Whether both have the same dependencies in the same state.
    pub(crate) fn waits_like(&self, other: &Self) -> bool {
        let how = |it: &Self| (it.startable, it.is_array, it.task);
        (!self.depends() && !other.depends())
            || (Arc::ptr_eq(&self.interned, &other.interned) && how(self) == how(other))
    }
}

/// The number of records of a job or array, by progress.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Tally {
    waiting: u32,
    begun: BTreeMap<u64, u32>,
    ok: u32,
    not_ok: u32,
    /// Those of `ok` and `not_ok` whose burst buffer is not staged out yet.
    staging_out: u32,
}

impl Tally {
    pub(crate) fn one(progress: Progress) -> Self {
        let mut tally = Self::default();
        tally.add(progress);
        tally
    }

    pub(crate) fn add(&mut self, progress: Progress) {
        match progress {
            Progress::Waits => self.waiting += 1,
            Progress::Begun(since_ms) => *self.begun.entry(since_ms).or_default() += 1,
            Progress::Over { ok, stages_out } => {
                self.ok += u32::from(ok);
                self.not_ok += u32::from(!ok);
                self.staging_out += u32::from(stages_out);
            }
        }
    }

    fn remove(&mut self, progress: Progress) {
        match progress {
            Progress::Waits => self.waiting -= 1,
            Progress::Begun(since_ms) => {
                let Some(records) = self.begun.get_mut(&since_ms) else { return };
                *records -= 1;
                if *records == 0 {
                    self.begun.remove(&since_ms);
                }
            }
            Progress::Over { ok, stages_out } => {
                self.ok -= u32::from(ok);
                self.not_ok -= u32::from(!ok);
                self.staging_out -= u32::from(stages_out);
            }
        }
    }

    /// Whether all of them are over.
    pub(crate) fn is_over(&self) -> bool {
        self.waiting == 0 && self.begun.is_empty()
    }

    /// Everything that the state of a term depends on, except delays.
    fn outline(&self) -> [bool; 5] {
        [self.waiting == 0, self.begun.is_empty(), self.ok > 0, self.not_ok > 0, self.staging_out > 0]
    }

    /// The state of a dependency of `job` at `now_ms`. A target without records was over long ago.
    pub(crate) fn state(&self, job: &Job, kind: Kind, delay_ms: u64, now_ms: u64) -> DependencyState {
        let barred = match kind {
            Kind::AfterOk | Kind::AfterCorr => self.not_ok > 0,
            // One failed task of an array is enough.
            Kind::AfterNotOk => self.is_over() && self.ok > 0 && self.not_ok == 0,
            Kind::After | Kind::AfterAny | Kind::AfterBurstBuffer | Kind::Singleton => false,
        };
        let last_begun_ms = self.begun.keys().next_back().copied().filter(|since_ms| *since_ms != 0);
        let met = match kind {
            Kind::After => {
                self.waiting == 0 && last_begun_ms.is_none_or(|since_ms| since_ms.saturating_add(delay_ms) <= now_ms)
            }
            _ if self.staging_out > 0 && (kind == Kind::AfterBurstBuffer || job.spec().burst_buffer.is_some()) => false,
            _ => self.is_over(),
        };
        match (barred, met) {
            (true, _) => DependencyState::Never,
            (false, true) => DependencyState::Met,
            (false, false) => DependencyState::Waits,
        }
    }
}

/// The dependencies of one job.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Waiting {
    /// The target of each term, and its state; `None`: evaluated on each query.
    terms: Vec<(Target, Option<DependencyState>)>,
    /// Positions of the terms that are evaluated on each query.
    pub(crate) changing: Vec<u32>,
    /// The states of all other terms.
    pub(crate) count: Count,
    any: bool,
    /// Its record already says that some of them can never be satisfied.
    told: bool,
}

impl Waiting {
    pub(crate) fn new(any: bool, told: bool, terms: Vec<(Target, Option<DependencyState>)>) -> Self {
        let mut count = Count::default();
        terms.iter().filter_map(|(_, state)| *state).for_each(|state| count.add(state));
        let changing = (0..).zip(&terms).filter(|(_, (_, state))| state.is_none()).map(|(at, _)| at).collect();
        Self { terms, changing, count, any, told }
    }

    /// Whether its record has to be updated, regardless of the terms that are evaluated on each query.
    fn is_settled(&self) -> bool {
        let decided = if self.any { self.count.met > 0 } else { self.count.never > 0 };
        match self.count.together(self.any) {
            DependencyState::Met => decided || self.changing.is_empty(),
            DependencyState::Never => (decided || self.changing.is_empty()) && !self.told,
            DependencyState::Waits => false,
        }
    }
}

/// The number of terms in each state.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Count {
    met: u32,
    waits: u32,
    never: u32,
}

impl Count {
    pub(crate) fn add(&mut self, state: DependencyState) {
        *self.of(state) += 1;
    }

    fn of(&mut self, state: DependencyState) -> &mut u32 {
        match state {
            DependencyState::Met => &mut self.met,
            DependencyState::Waits => &mut self.waits,
            DependencyState::Never => &mut self.never,
        }
    }

    /// The state of all terms together. With `any`, one satisfied term is enough.
    pub(crate) fn together(self, any: bool) -> DependencyState {
        match () {
            () if any && self.met > 0 => DependencyState::Met,
            () if any && self.waits > 0 => DependencyState::Waits,
            () if self.never > 0 => DependencyState::Never,
            () if self.waits > 0 => DependencyState::Waits,
            () => DependencyState::Met,
        }
    }
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Dependents {
    /// Terms by target: the waiting job, and the position of the term.
    named: BTreeMap<Target, BTreeSet<(u64, u32)>>,
    waiting: BTreeMap<u64, Waiting>,
    /// The progress of arrays, by sluid of the array's own record.
    arrays: BTreeMap<u64, Tally>,
    /// Jobs whose dependencies are decided, but whose records do not show it yet.
    settled: BTreeSet<u64>,
}

impl Dependents {
    /// Whether a job depends on `sluid`, or on a task of it.
    pub(crate) fn awaits(&self, sluid: u64) -> bool {
        self.named.range((sluid, None)..=(sluid, Some(u32::MAX))).next().is_some()
    }

    /// Jobs that depend on the whole of `sluid` by a term that is evaluated on each query, and whose record does not say
    /// that it can never be satisfied.
    pub(crate) fn changing_of(&self, sluid: u64) -> impl Iterator<Item = u64> {
        let open = |dependent: &u64| self.waiting(*dependent).is_some_and(|it| !it.changing.is_empty() && !it.told);
        self.named.get(&(sluid, None)).into_iter().flatten().map(|(dependent, _)| *dependent).filter(open)
    }

    pub(crate) fn settled(&self) -> impl Iterator<Item = u64> {
        self.settled.iter().copied()
    }

    /// The progress of a whole array.
    pub(crate) fn array(&self, sluid: u64) -> Option<&Tally> {
        self.arrays.get(&sluid)
    }

    /// The dependencies of `sluid`.
    pub(crate) fn waiting(&self, sluid: u64) -> Option<&Waiting> {
        self.waiting.get(&sluid)
    }

    /// A record of an array was added, removed or changed. Returns whether this can matter to jobs
    /// that depend on the whole array.
    pub(crate) fn count_record(&mut self, array: u64, before: Option<Progress>, after: Option<Progress>) -> bool {
        let tally = self.arrays.entry(array).or_default();
        let was = tally.outline();
        after.into_iter().for_each(|progress| tally.add(progress));
        before.into_iter().for_each(|progress| tally.remove(progress));
        let changed = was != tally.outline();
        if *tally == Tally::default() {
            self.arrays.remove(&array);
        }
        changed
    }

    /// Adds a waiting job.
    pub(crate) fn add(&mut self, sluid: u64, waiting: Waiting) {
        for (position, (target, _)) in (0..).zip(&waiting.terms).filter(|(_, (target, _))| target.0 != 0) {
            self.named.entry(*target).or_default().insert((sluid, position));
        }
        self.waiting.insert(sluid, waiting);
        self.settle(sluid);
    }

    /// Removes a job that waits no longer.
    pub(crate) fn remove(&mut self, sluid: u64) {
        let Some(waiting) = self.waiting.remove(&sluid) else { return };
        self.settled.remove(&sluid);
        for (position, (target, _)) in (0..).zip(waiting.terms) {
            let Some(terms) = self.named.get_mut(&target) else { continue };
            terms.remove(&(sluid, position));
            if terms.is_empty() {
                self.named.remove(&target);
            }
        }
    }

    /// Terms with this target, grouped by target. With `tasks`, also terms for any task of it.
    pub(crate) fn naming(&self, target: Target, tasks: bool) -> Vec<(Target, Vec<(u64, u32)>)> {
        let last = if tasks { (target.0, Some(u32::MAX)) } else { target };
        let terms = |terms: &BTreeSet<_>| terms.iter().copied().inspect(|_| meter::look()).collect();
        self.named.range(target..=last).map(|(named, set)| (*named, terms(set))).collect()
    }

    /// Sets the state of a term, and returns the previous one.
    pub(crate) fn set(&mut self, sluid: u64, position: u32, state: DependencyState) -> Option<DependencyState> {
        let waiting = self.waiting.get_mut(&sluid)?;
        let known = waiting.terms.get_mut(position as usize)?.1.as_mut()?;
        *waiting.count.of(*known) -= 1;
        *waiting.count.of(state) += 1;
        let before = std::mem::replace(known, state);
        self.settle(sluid);
        Some(before)
    }

    fn settle(&mut self, sluid: u64) {
        let settled = self.waiting.get(&sluid).is_some_and(Waiting::is_settled);
        if settled {
            self.settled.insert(sluid)
        } else {
            self.settled.remove(&sluid)
        };
    }
}

/// Whether the state of a term can change without a change of its target. `of_array`: the waiting job is an array with
/// tasks that have no record yet, so each of them may wait for another task.
pub(crate) fn changes_by_itself(term: &DependencyTerm, of_array: bool) -> bool {
    term.kind() == Kind::Singleton || term.delay_minutes != 0 || (of_array && corresponds(term))
}

/// Each task waits for the task with the same number, if both are arrays.
pub(crate) fn corresponds(term: &DependencyTerm) -> bool {
    term.kind() == Kind::AfterCorr && term.array && term.array_task.is_none()
}
