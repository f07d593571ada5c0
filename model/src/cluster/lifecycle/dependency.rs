//! Dependencies between jobs, and whether they are satisfied.
//!
//! [`Dependents`](crate::cluster::tables::dependents::Dependents) counts open dependencies, so that no command has to
//! scan arrays or long lists. When all dependencies of a job are decided, its record is updated at the end of the
//! command, or by a later one if there are many. A finished job stays in memory while a pending job depends on it.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::state::Reason;
use muster_proto::durable::{DependencyTerm, HoldKind, JobSpec, dependency_term::Kind};

use crate::cluster::bounds::{DEPENDENCY_TERMS_MAX, USER_TERMS_MAX};
use crate::cluster::budget::Budget;
use crate::cluster::command_result::Refusal;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::dependents::{CHANGING_TERMS_MAX, changes_by_itself, corresponds};
use crate::cluster::tables::job::Job;
use crate::policy::DependencyState;
use crate::resources::array;

/// Array tasks that get records of their own in one command, because the task that they wait for is over.
const CORRESPONDING_SPLIT_MAX: usize = 1_000;
/// Records that one command examines to find them.
const CORRESPONDING_LOOKS_MAX: usize = 10_000;
/// Jobs that are examined to find a circle. Slurm stops after 10 (`max_depend_depth`).
const CIRCLE_JOBS_MAX: usize = 100;
/// Dependent jobs whose records one command updates.
const DEPENDENTS_REFRESHED_MAX: usize = 1_000;

impl Cluster {
    /// Replaces job ids by SLUIDs. A job id that no record has belongs to an old job. Its result is not known, and
    /// any other dependency on it is satisfied.
    pub(crate) fn resolve_dependency(&self, spec: &mut JobSpec) -> Result<(), Refusal> {
        let Some(dependency) = &mut spec.dependency else { return Ok(()) };
        if dependency.terms.len() > DEPENDENCY_TERMS_MAX {
            return Err(errno::ESLURM_DEPENDENCY.into());
        }
        for term in &mut dependency.terms {
            let of_purged = |task| self.jobs.by_job_id(term.job_id, None).filter(|own| own.purged_task(task).is_some());
            let target =
                self.jobs.by_job_id(term.job_id, term.array_task).or_else(|| term.array_task.and_then(of_purged));
            term.sluid =
                target.map_or(0, |job| if job.row.array_sluid == 0 { job.sluid() } else { job.row.array_sluid });
            term.array = target.is_some_and(|job| job.row.array_sluid != 0);
            term.failed = false;
            if target.is_none() && term.kind() != Kind::Singleton {
                self.require_own_job_id(term.job_id)?;
            }
            let needs_result = matches!(term.kind(), Kind::AfterOk | Kind::AfterNotOk);
            if target.is_none() && needs_result {
                return Err(errno::ESLURM_DEPENDENCY.into());
            }
        }
        if dependency.any && dependency.terms.iter().any(|term| term.sluid == 0 && term.kind() != Kind::Singleton) {
            dependency.terms.clear();
        }
        let mut seen = BTreeSet::new();
        dependency.terms.retain(|term| {
            let counts = term.sluid != 0 || term.kind() == Kind::Singleton;
            counts && seen.insert((term.kind, term.sluid, term.array_task, term.delay_minutes))
        });
        let of_array = spec.array.is_some();
        if dependency.terms.iter().filter(|term| changes_by_itself(term, of_array)).count() > CHANGING_TERMS_MAX {
            let why = "too many delays, \"singleton\" or \"aftercorr\" in one dependency";
            return Err(Refusal::new(errno::ESLURM_DEPENDENCY, why));
        }
        if dependency.terms.is_empty() {
            spec.dependency = None;
        }
        Ok(())
    }

    /// Refuses dependencies with which `job` would wait for itself, also by way of other jobs.
    /// `task`: only this task of the array gets them.
    pub(crate) fn check_circle(&self, job: &Job, task: Option<u32>, spec: &JobSpec) -> Result<(), Refusal> {
        let whole = if job.row.array_sluid == 0 { job.sluid() } else { job.row.array_sluid };
        let is_job = |term: &&DependencyTerm| {
            let same_task =
                term.array_task.is_none() || task.or(job.row.array_task).is_none_or(|own| term.array_task == Some(own));
            (term.sluid == whole || job.components().contains(&term.sluid)) && same_task
        };
        let mut next: Vec<&DependencyTerm> = terms_of(spec).collect();
        if next.iter().any(is_job) {
            return Err(errno::ESLURM_DEPENDENCY.into());
        }
        let mut seen = BTreeSet::new();
        while let Some(term) = next.pop().filter(|_| seen.len() < CIRCLE_JOBS_MAX) {
            if is_job(&term) {
                return Err(errno::ESLURM_CIRCULAR_DEPENDENCY.into());
            }
            let of_task = term.array_task.and_then(|task| self.jobs.by_job_id(term.job_id, Some(task)));
            if let Some(other) =
                of_task.or_else(|| self.jobs.get(term.sluid)).filter(|it| it.is_startable() && seen.insert(it.sluid()))
            {
                next.extend(terms_of(other.spec()));
            }
        }
        Ok(())
    }

    /// Limits the dependencies of each user, because every job that ends has to check those that name it.
    pub(crate) fn check_dependency_room(&self, spec: &JobSpec) -> Result<(), Refusal> {
        let more = spec.dependency.as_ref().map_or(0, |dependency| dependency.terms.len() as u64);
        if more == 0 || self.jobs.terms_of_user(spec.identity.uid) + more <= USER_TERMS_MAX {
            return Ok(());
        }
        let why = format!("your jobs may wait for {USER_TERMS_MAX} jobs in all: wait until some have started");
        Err(Refusal::new(errno::ESLURM_DEPENDENCY, why))
    }

    /// Creates records for tasks whose counterpart is over: for all of them, or for `only` one.
    pub(crate) fn split_corresponding(&mut self, sluid: u64, only: Option<u32>) {
        let Some(job) = self.jobs.get(sluid).cloned().filter(|job| job.is_startable() && job.is_array()) else {
            return;
        };
        let mut terms = terms_of(job.spec());
        if !terms.any(corresponds) || self.dependency_state(&job) == DependencyState::Met {
            return;
        }
        let tasks = match only {
            Some(task) if array::contains(&job.row.pending_tasks, task) => vec![task],
            Some(_) => return,
            None => self.counterparts_over(&job),
        };
        for task in tasks {
            let own = self.split_task(sluid, task);
            self.refresh_dependency(own);
        }
    }

    fn counterparts_over(&self, job: &Job) -> Vec<u32> {
        let terms = terms_of(job.spec());
        let arrays = terms.filter(|term| corresponds(term)).filter_map(|term| self.jobs.get(term.sluid));
        let arrays: Vec<_> = arrays.collect();
        let records =
            arrays.iter().flat_map(|own| self.jobs.tasks_within(own.row.array_job_id, &job.row.pending_tasks));
        let is_over = |sluid: &u64| self.jobs.get(*sluid).is_some_and(|job| job.is_over());
        let over = records.take(CORRESPONDING_LOOKS_MAX).filter(|(_, sluid)| is_over(sluid)).map(|(task, _)| task);
        let mut tasks: Vec<u32> = over.take(CORRESPONDING_SPLIT_MAX).collect();
        for (purged, _) in arrays.iter().flat_map(|own| own.purged_tasks()) {
            let common = array::intersect(&job.row.pending_tasks, purged);
            tasks.extend(array::tasks(&common).take(CORRESPONDING_SPLIT_MAX - tasks.len()));
        }
        tasks.sort_unstable();
        tasks.dedup();
        tasks
    }

    /// `sluid` is over. Tasks of other arrays that wait for exactly this task get records of their own.
    pub(crate) fn free_corresponding(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let (array, Some(task)) = (job.row.array_sluid, job.row.array_task) else { return };
        let waiting: Vec<u64> = self.jobs.dependents().changing_of(array).take(DEPENDENTS_REFRESHED_MAX).collect();
        for dependent in waiting {
            self.split_corresponding(dependent, Some(task));
            // A job that waits for the whole array may now wait in vain.
            self.refresh_dependency(dependent);
        }
        // If there were too many tasks, the others follow when one of the first is over.
        self.split_corresponding(array, None);
    }

    /// Called at the end of each command. Updates a limited number of records.
    pub(crate) fn refresh_settled(&mut self) {
        let mut budget = Budget::default();
        loop {
            let next = self.jobs.dependents().settled().next();
            let Some(job) = next.and_then(|sluid| self.jobs.get(sluid)).filter(|job| budget.take(job)) else { return };
            self.refresh_dependency(job.sluid());
        }
    }

    pub(crate) fn refresh_dependency(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).cloned().filter(|job| job.is_startable()) else { return };
        let state = self.dependency_state(&job);
        let now = self.now_ms();
        let site_kills = self.settings().is_some_and(|settings| settings.kill_invalid_depend);
        let kill = site_kills && !job.spec().outlasts_invalid_dependency;
        // After `requeuehold` its user can mend the dependency.
        let is_spared = job.row.restarts != 0 && job.row.hold() != HoldKind::None;
        if state == DependencyState::Never && !terms_of(job.spec()).any(|term| term.failed) {
            self.send_mail(sluid, muster_dialect::mail::INVALID_DEPEND);
        }
        match state {
            DependencyState::Waits => {}
            DependencyState::Met => {
                self.edit_job_and_spec(sluid, |row, spec| {
                    spec.dependency = None;
                    let held = row.hold != i32::from(HoldKind::None);
                    if !held {
                        row.eligible_ms = now.max(spec.timing.begin_ms);
                        row.reason = u32::from(Reason::Priority.code());
                    }
                });
                self.restart_age(sluid);
                self.events.push(Event::ScheduleAgain);
            }
            DependencyState::Never if !is_spared && (kill || job.spec().kill_on_invalid_dependency) => {
                self.cancel_pending(sluid, None, Reason::DependencyNeverSatisfied);
            }
            DependencyState::Never => {
                let failed = terms_of(job.spec()).map(|term| self.term_state(&job, term) == DependencyState::Never);
                let failed: Vec<bool> = failed.collect();
                self.edit_job_and_spec(sluid, |row, spec| {
                    let held = row.hold != i32::from(HoldKind::None);
                    let terms = spec.dependency.iter_mut().flat_map(|dependency| &mut dependency.terms);
                    for (term, failed) in terms.zip(failed) {
                        term.failed = failed;
                    }
                    if !held {
                        row.reason = u32::from(Reason::DependencyNeverSatisfied.code());
                    }
                });
            }
        }
    }
}

fn terms_of(spec: &JobSpec) -> impl Iterator<Item = &DependencyTerm> {
    spec.dependency.iter().flat_map(|dependency| &dependency.terms)
}
