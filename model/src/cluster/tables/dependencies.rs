//! Keeps the index of dependencies up to date with the records, and answers queries.

use muster_proto::durable::{DependencyTerm, dependency_term::Kind};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::dependents::{
    Count, Progress, Standing, Tally, Target, Waiting, changes_by_itself, corresponds,
};
use crate::cluster::tables::job::Job;
use crate::cluster::tables::recent::Changed;
use crate::policy::{DependencyState, Readiness, deadline};
use crate::resources::array;

impl Cluster {
    /// Whether a pending record has to wait for reasons of its own.
    pub fn readiness(&self, job: &Job) -> Readiness {
        Readiness {
            held: job.is_held(),
            in_doubt: self.is_in_doubt(job),
            dependency: self.dependency_state(job),
            buffer: job.buffer_wait(),
            begin_ms: job.begin_ms(),
            deadline_ms: deadline::too_late_ms(&job.spec().timing),
            array_room: match job.row.array_limit {
                0 => u32::MAX,
                limit => limit.saturating_sub(self.jobs.running_of_array(job.row.array_job_id)),
            },
        }
    }

    /// For a pending record.
    pub fn dependency_state(&self, job: &Job) -> DependencyState {
        let Some(dependency) = &job.spec().dependency else { return DependencyState::Met };
        let mut count = Count::default();
        match self.jobs.index.dependents.waiting(job.sluid()) {
            Some(waiting) => {
                count = waiting.count;
                let changing = waiting.changing.iter().filter_map(|at| dependency.terms.get(*at as usize));
                changing.for_each(|term| count.add(self.term_state(job, term)));
            }
            None => dependency.terms.iter().for_each(|term| count.add(self.term_state(job, term))),
        }
        count.together(dependency.any)
    }

    /// The dependencies of a pending record that are not met, each with its present state.
    pub fn open_terms(&self, job: &Job) -> Vec<DependencyTerm> {
        let open = |term: &DependencyTerm| match self.term_state(job, term) {
            DependencyState::Met => None,
            state => Some(DependencyTerm { failed: state == DependencyState::Never, ..*term }),
        };
        job.spec().dependency.iter().flat_map(|dependency| &dependency.terms).filter_map(open).collect()
    }

    pub(crate) fn term_state(&self, job: &Job, term: &DependencyTerm) -> DependencyState {
        if term.kind() == Kind::Singleton {
            return if self.jobs.has_earlier_namesake(job) { DependencyState::Waits } else { DependencyState::Met };
        }
        if corresponds(term) && job.is_array() {
            return self.corresponding_state(job, term);
        }
        let delay_ms = u64::from(term.delay_minutes) * 60_000;
        self.tally(self.target_of(job, term)).state(job, term.kind(), delay_ms, self.now_ms())
    }

    /// `aftercorr` between two arrays, for the tasks that have no record yet: each waits for the task with the same
    /// number in the other array. Tasks whose counterpart is over have records of their own, so the rest can wait
    /// together. Tasks without a counterpart wait for the whole array.
    fn corresponding_state(&self, job: &Job, term: &DependencyTerm) -> DependencyState {
        let tally = self.tally((term.sluid, None));
        let state = tally.state(job, term.kind(), 0, self.now_ms());
        if state != DependencyState::Never || !tally.is_over() {
            return if state == DependencyState::Met { state } else { DependencyState::Waits };
        }
        let Some(own) = self.jobs.get(term.sluid) else { return state };
        let tasks = own.spec().array.as_ref().map(|array| array.ranges.as_slice()).unwrap_or_default();
        let common = |ranges: &[_]| array::count(&array::intersect(&job.row.pending_tasks, ranges));
        if common(tasks) > common(&own.row.pending_tasks) { DependencyState::Waits } else { state }
    }

    /// The job that a term refers to. For an array task with `aftercorr` that is the task with
    /// the same number, if it exists.
    fn target_of(&self, job: &Job, term: &DependencyTerm) -> Target {
        let corresponding = job.row.array_task.filter(|_| corresponds(term));
        let own = self.jobs.get(term.sluid);
        let task = corresponding.filter(|task| own.is_some_and(|own| self.task_progress(own, *task).is_some()));
        (term.sluid, task.or(term.array_task))
    }

    fn tally(&self, (sluid, task): Target) -> Tally {
        let Some(job) = self.jobs.get(sluid) else { return Tally::default() };
        match task {
            Some(task) => self.task_progress(job, task).map(Tally::one).unwrap_or_default(),
            None if job.row.array_sluid == 0 => Tally::one(Progress::of(job)),
            None => {
                let mut tally = self.jobs.index.dependents.array(sluid).cloned().unwrap_or_default();
                // Only whether there is such a result matters, not how often.
                for (_, progress) in job.purged_tasks() {
                    tally.add(progress);
                }
                tally
            }
        }
    }

    /// Of a task of the array whose own record is `own`, with or without a record.
    fn task_progress(&self, own: &Job, task: u32) -> Option<Progress> {
        let record = self.jobs.by_job_id(own.row.array_job_id, Some(task));
        record.map(|job| Progress::of(job)).or_else(|| own.purged_task(task))
    }

    /// A record was added, removed or changed: updates the jobs that depend on it, and its own dependencies.
    pub(crate) fn follow_dependencies(&mut self, sluid: u64, array: u64, was: Option<Standing>, is: Option<Standing>) {
        let progress = |standing: &Option<Standing>| standing.as_ref().map(|standing| standing.progress);
        if progress(&was) != progress(&is) {
            let matters = array == 0 || self.jobs.index.dependents.count_record(array, progress(&was), progress(&is));
            let (whole, record) = (if array == 0 { sluid } else { array }, is.as_ref().or(was.as_ref()));
            // The record of an array stands for all tasks without a record of their own.
            let tasks = record.is_some_and(|record| record.is_array) || (was.is_none() && sluid == array);
            if matters || tasks {
                self.count_terms((whole, None), tasks);
            }
            if let Some(task) = record.and_then(|record| record.task) {
                self.count_terms((whole, Some(task)), false);
            }
        }
        if !was.zip(is).is_some_and(|(was, is)| was.waits_like(&is)) {
            self.jobs.index.dependents.remove(sluid);
            if let Some(waiting) = self.jobs.get(sluid).and_then(|job| self.waiting_of(job)) {
                self.jobs.index.dependents.add(sluid, waiting);
            }
        }
    }

    fn waiting_of(&self, job: &Job) -> Option<Waiting> {
        let dependency = job.spec().dependency.as_ref().filter(|_| job.is_startable())?;
        let state = |term| (!changes_by_itself(term, job.is_array())).then(|| self.term_state(job, term));
        let terms = dependency.terms.iter().map(|term| (self.target_of(job, term), state(term))).collect();
        let told = dependency.terms.iter().any(|term| term.failed);
        Some(Waiting::new(dependency.any, told, terms))
    }

    fn count_terms(&mut self, target: Target, tasks: bool) {
        for (named, terms) in self.jobs.index.dependents.naming(target, tasks) {
            let (tally, now_ms) = (self.tally(named), self.now_ms());
            for (sluid, position) in terms {
                let Some(job) = self.jobs.get(sluid) else { continue };
                let dependency = job.spec().dependency.as_ref();
                let term = dependency.and_then(|dependency| dependency.terms.get(position as usize));
                let state = term.map(|term| tally.state(job, term.kind(), 0, now_ms));
                let Some(state) = state else { continue };
                let before = self.jobs.index.dependents.set(sluid, position, state);
                // A requeue of the target changes the job's reason, though not its record.
                if before.is_some_and(|before| (before == DependencyState::Never) != (state == DependencyState::Never))
                {
                    self.recent.push(Changed::Job(sluid));
                }
            }
        }
    }
}
