//! Lists of which a job needs one entry: `-q normal,high` and `-L 'matlab|ansys'`.
//!
//! The job has one entry at a time, so the scheduler and all limits see an ordinary job. While it cannot have that
//! entry and could have another one, the leader proposes `ChooseAlternatives`.

use std::cmp::Reverse;
use std::sync::Arc;

use muster_proto::durable::{Alternatives, Answer, JobField, JobSpec};

use super::update_fields::Changes;
use crate::accounting::Accounting;
use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::loads::owner_of;
use crate::config::Partition;
use crate::policy::{Denial, partition};
use crate::resources::JobClass;
use crate::resources::licenses::{self, FreeLicenses};

/// Jobs that are looked at for one command.
const CHOICES_MAX: usize = 200;
/// Entries of one list. Each is checked as a job is.
const ALTERNATIVES_MAX: usize = 16;

impl Cluster {
    /// Keeps the first of several licenses. Each of them must exist.
    pub(super) fn take_license_list(&self, spec: &mut JobSpec) -> Result<(), Refusal> {
        let list = spec.request.licenses.clone();
        if !list.contains('|') {
            return Ok(());
        }
        let (all, entries) = (FreeLicenses(self.inventory().licenses.clone()), Vec::from_iter(list.split('|')));
        let exists = |entry: &&str| licenses::parse(entry).is_some_and(|asked| asked.len() == 1 && all.has(&asked));
        if entries.len() > ALTERNATIVES_MAX || !entries.iter().all(exists) {
            return Err(Denial::License.into());
        }
        entries[0].clone_into(&mut spec.request.licenses);
        spec.alternatives.get_or_insert_default().licenses = list;
        Ok(())
    }

    /// Keeps the QOS of the highest priority that takes the job. The user must have each of them.
    pub(super) fn take_qos_list(&self, spec: &mut JobSpec, partitions: &[Arc<Partition>]) -> Result<(), Refusal> {
        let list = spec.policy.qos.to_lowercase();
        if !self.is_accounting() || !list.contains(',') {
            return Ok(());
        }
        if list.split(',').count() > ALTERNATIVES_MAX || list.split(',').any(str::is_empty) {
            return Err(muster_dialect::errno::ESLURM_INVALID_QOS.into());
        }
        let each = self.by_priority(&list).into_iter().map(|name| self.with_qos(spec, name, partitions));
        let each: Vec<JobSpec> = each.collect::<Result<_, _>>()?;
        let taken = each
            .iter()
            .find(|it| is_admitted(it, partitions, &self.accounting) && self.check_account_limits(it, 1, &[]).is_ok());
        spec.policy.qos.clone_from(&taken.unwrap_or(&each[0]).policy.qos);
        spec.alternatives.get_or_insert_default().qos = list;
        Ok(())
    }

    /// The next waiting jobs with a list, after the sluid `after`, and for each whether it should take another entry.
    pub fn choices_due(&self, after: u64) -> impl Iterator<Item = (u64, bool)> {
        let jobs = self.jobs.undecided_after(after).take(CHOICES_MAX);
        jobs.map(|job| (job.sluid(), self.better_choice(job).is_some()))
    }

    pub(crate) fn choose_alternatives(&mut self, sluids: &[u64]) -> CommandResult {
        let (mut count, mut budget) = (0, Budget::default());
        for sluid in sluids.iter().take(CHOICES_MAX) {
            let Some(job) = self.jobs.get(*sluid).cloned() else { continue };
            let Some(better) = self.better_choice(&job).filter(|_| budget.take(&job)) else { continue };
            self.edit_job_and_spec(*sluid, |_, spec| *spec = better);
            if self.has_new_age_limits(&job) {
                self.restart_age(*sluid);
            }
            count += 1;
        }
        self.events.push(Event::ScheduleAgain);
        Ok(Answer { count, ..done() })
    }

    fn better_choice(&self, job: &Job) -> Option<JobSpec> {
        let is_eligible = job.is_startable() && !job.is_held() && job.row.eligible_ms != 0;
        let lists = job.spec().alternatives.as_ref().filter(|_| is_eligible)?;
        self.with_free_licenses(job, &lists.licenses).or_else(|| self.with_open_qos(job, &lists.qos))
    }

    fn with_free_licenses(&self, job: &Job, list: &str) -> Option<JobSpec> {
        let free = self.licenses_free();
        let is_free = |entry: &&str| free.has(&licenses::held(entry));
        let other = list.split_terminator('|').find(is_free).filter(|_| !is_free(&job.request().licenses.as_str()))?;
        let mut spec = job.spec().clone();
        other.clone_into(&mut spec.request.licenses);
        Some(spec)
    }

    fn with_open_qos(&self, job: &Job, list: &str) -> Option<JobSpec> {
        let is_at_limit = |spec: &JobSpec| self.limit_reason(&JobClass::of(spec)).is_some();
        if list.is_empty() || !is_at_limit(job.spec()) {
            return None;
        }
        let partitions = self.choose_partitions(&mut job.spec().clone()).ok()?;
        let (tasks, counted) = (job.pending_task_count().max(1), owner_of(job).groups(&self.accounting));
        let each = self.by_priority(list).into_iter().flat_map(|name| self.with_qos(job.spec(), name, &partitions));
        each.filter(|spec| is_admitted(spec, &partitions, &self.accounting) && !is_at_limit(spec))
            .find(|spec| self.check_account_limits(spec, tasks, &counted).is_ok())
    }

    /// The highest first.
    fn by_priority<'l>(&self, list: &'l str) -> Vec<&'l str> {
        let mut names: Vec<&str> = list.split(',').collect();
        names.sort_by_key(|name| Reverse(self.accounting.qos.get(*name).map_or(0, |qos| qos.row.priority)));
        names
    }

    fn with_qos(&self, spec: &JobSpec, name: &str, partitions: &[Arc<Partition>]) -> Result<JobSpec, Refusal> {
        let mut spec = spec.clone();
        name.clone_into(&mut spec.policy.qos);
        self.complete_accounting(&mut spec, partitions)?;
        self.take_present_limits(&mut spec);
        Ok(spec)
    }
}

/// Drops the lists that an update replaces.
pub(super) fn forget_lists(spec: &mut JobSpec, changes: &Changes<'_>) {
    if let Some(lists) = &mut spec.alternatives {
        let replaced = [(JobField::Qos, &mut lists.qos), (JobField::Licenses, &mut lists.licenses)];
        replaced.into_iter().filter(|(field, _)| changes.has(*field)).for_each(|(_, list)| list.clear());
    }
    spec.alternatives.take_if(|lists| **lists == Alternatives::default());
    if let Some(options) = &mut spec.request.placement_options
        && (changes.has(JobField::MinNodes) || changes.has(JobField::MaxNodes))
    {
        options.node_counts.clear();
    }
}

fn is_admitted(spec: &JobSpec, partitions: &[Arc<Partition>], accounting: &Accounting) -> bool {
    let class = JobClass::of(spec);
    partitions.iter().any(|rules| partition::admits_account(&class, rules, accounting).is_ok())
}
