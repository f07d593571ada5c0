//! `UpdateJob`: `scontrol update`, `hold`, `uhold` and `release`.

use std::sync::Arc;

use muster_dialect::errno;
use muster_dialect::state::JobState;
use muster_dialect::tres::GresRequest;
use muster_proto::durable::{
    Answer, Defaults, HoldKind, JobField, JobKind, JobRow, JobSpec, JobTarget, Origin, Request, Timing, UpdateJob,
    command::Body, dependency_term,
};

use super::alternatives::forget_lists;
use super::filtered::{filter_message, is_privileged};
use super::update_fields::{Changes, Until};
use crate::cluster::bounds;
use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::feature::Feature;
use crate::cluster::lifecycle::target::SomeOf;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::loads::owner_of;
use crate::inventory::InventoryPartition;
use crate::policy::{Denial, site_defaults};
use crate::resources::{JobClass, UNLIMITED};

/// With these fields a coordinator could read and write files as the job's user. The name may be part of a path (`%x`).
const PERSONAL: [JobField; 5] =
    [JobField::Name, JobField::WorkDir, JobField::StdIn, JobField::StdOut, JobField::StdErr];
/// `AllowSpecResourcesUsage` and `max_switch_wait` hold for these fields as at a submit.
const BOUNDED_BY_SITE: [JobField; 3] = [JobField::CoreSpec, JobField::Switches, JobField::SwitchWait];

impl Cluster {
    pub(crate) fn update_job(&mut self, origin: &Origin, command: &UpdateJob) -> CommandResult {
        let answer = self.update_some(origin, command, 0)?;
        Ok(Answer { message: filter_message(command.filtered.as_ref()) + &answer.message, ..answer })
    }

    /// Changes as many records as the budget allows, after the record `after`.
    pub(crate) fn update_some(&mut self, origin: &Origin, command: &UpdateJob, after: u64) -> CommandResult {
        let first = command.target.as_ref().and_then(|target| self.first_of_target(target));
        if first.is_some_and(|job| !self.may_control(origin, job)) {
            return Err(errno::ESLURM_USER_ID_MISSING.into());
        }
        let command = &self.prepared(command)?;
        let changes = &Changes::of(command)?;
        let written = Budget::writing(prost::Message::encoded_len(command));
        let (targets, rest) = self.update_targets(command.target.as_ref(), after, written)?;
        let (mut checked, mut growth) = (None, 0);
        for sluid in &targets {
            let job = self.jobs.get(*sluid).cloned().ok_or(errno::ESLURM_INVALID_JOB_ID)?;
            if !self.may_control(origin, &job) {
                return Err(errno::ESLURM_USER_ID_MISSING.into());
            }
            if targets.len() == 1 && rest.is_none() && job.state() == JobState::Running && changes.are_a_resize() {
                return self.shrink(&job, changes);
            }
            if self.changes_running_resources(&job, changes) {
                self.check_running_resources(origin, &job, changes)?;
            } else {
                check_state(changes, self.state_for_commands(&job))?;
            }
            let names_nodes = changes.has(JobField::RequiredNodes) && !changes.spec.request.required_nodes.is_empty();
            if names_nodes && job.is_het() && (targets.len() > 1 || rest.is_some()) {
                let why = "components cannot share nodes: set ReqNodeList for one component";
                return Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, why));
            }
            let adds_too_much = changes.has(JobField::TimeLimitMore) && !self.owner_may_extend(&job, changes);
            if (changes.are_for_admins() || adds_too_much) && !is_privileged(origin, command.filtered.as_ref()) {
                return Err(errno::ESLURM_ACCESS_DENIED.into());
            }
            if !is_admin(origin) {
                self.check_rights(origin, changes, &job)?;
            }
            // Records of one array usually share their spec: it is checked once.
            if !checked.as_ref().is_some_and(|(checked, _)| Arc::ptr_eq(checked, &job.interned)) {
                let spec = self.changed_spec(origin, &job, changes)?;
                // The other system would still use what it has asked for.
                if spec.awaits_release && spec.request != *job.request() && !is_admin(origin) {
                    return Err(errno::ESLURM_ACCESS_DENIED.into());
                }
                check_timing(changes, &spec.timing, self.now_ms())?;
                self.check_changed_request(job.request(), &spec)?;
                let more = prost::Message::encoded_len(&spec).saturating_sub(prost::Message::encoded_len(job.spec()));
                checked = Some((job.interned.clone(), more as u64));
            }
            growth += checked.as_ref().map_or(0, |(_, more)| *more);
        }
        self.check_bytes(origin, origin.uid, growth)?;
        for sluid in &targets {
            self.carry_out_update(origin, changes, *sluid)?;
        }
        if let Some(from) = rest {
            self.store_work(origin, Body::UpdateJob(command.clone()), from)?;
        }
        Ok(Answer { count: targets.len() as u32, ..done() })
    }

    /// The class that a waiting job would have after its owner has sent this update. `None`: the update would be refused.
    pub fn class_after_update(&self, job: &Job, update: &UpdateJob) -> Option<JobClass> {
        let owner = &job.spec().identity;
        let origin = Origin { uid: owner.uid, user_name: owner.user_name.clone(), ..Origin::default() };
        let changes = &self.changes_of(update).ok()?;
        self.check_rights(&origin, changes, job).ok()?;
        let mut spec = self.changed_spec(&origin, job, changes).ok()?;
        check_timing(changes, &spec.timing, self.now_ms()).ok()?;
        self.check_changed_request(job.request(), &spec).ok()?;
        self.check_changed_policy(changes, job, &mut spec).ok()?;
        self.size_changed_request(job, &mut spec);
        Some(JobClass::of(&spec))
    }

    fn changes_of<'a>(&self, command: &'a UpdateJob) -> Result<Changes<'a>, Refusal> {
        let changes = Changes::of(command)?;
        let has_gpus = changes.has(JobField::TresPerJob) || changes.has(JobField::TresPerTask);
        if has_gpus && !self.has(Feature::UpdatesOfGpus) {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        Ok(changes)
    }

    fn changed_spec(&self, origin: &Origin, job: &Job, changes: &Changes<'_>) -> Result<JobSpec, Refusal> {
        let mut spec = job.spec().clone();
        changes.apply(&mut spec);
        if changes.has(JobField::TresPerJob) && has_nodes_without_gpus(&spec.request) {
            return Err(Denial::Gres.into());
        }
        self.change_cpus(&mut spec, changes);
        if let Some(defaults) = &mut spec.defaults {
            defaults.follows_limits &= !changes.has_time_limit();
        }
        if changes.has(JobField::Partitions) && !changes.has(JobField::TimeLimit) {
            self.follow_max_time(job.spec(), &mut spec);
        }
        forget_lists(&mut spec, changes);
        self.note_grants(origin, changes, &mut spec);
        if BOUNDED_BY_SITE.into_iter().any(|field| changes.has(field))
            && let Some((config, first)) = self.config().zip(self.first_partition_of(&spec))
        {
            site_defaults::apply(&mut spec.request, &config.conf, &first.rules, &self.borrow_inventory().layout);
        }
        self.take_license_list(&mut spec).map(|()| spec)
    }

    /// A job whose time limit is only the `MaxTime` of its partition gets that of its new one.
    fn follow_max_time(&self, old: &JobSpec, new: &mut JobSpec) {
        if !old.defaults.is_some_and(|it| it.time_limit) {
            return;
        }
        let max_time_s =
            |spec: &JobSpec| self.first_partition_of(spec).map(|it| it.rules.max_time_s.unwrap_or(UNLIMITED));
        if new.timing.time_limit_s == max_time_s(old) {
            new.timing.time_limit_s = max_time_s(new);
        }
    }

    pub(super) fn first_partition_of(&self, spec: &JobSpec) -> Option<&InventoryPartition> {
        self.borrow_inventory().partitions.get(spec.policy.partitions.split(',').next()?)
    }

    /// Checks the new values as far as they do not depend on a record, and resolves their names: once for all records.
    fn prepared(&self, command: &UpdateJob) -> Result<UpdateJob, Refusal> {
        let changes = self.changes_of(command)?;
        if changes.has(JobField::Reboot) && changes.spec.reboot != 0 {
            self.require_reboot_program()?;
        }
        // All of it may be stored, to change further records later.
        bounds::check(bounds::JOB, changes.spec)?;
        let mut new = changes.spec.clone();
        for list in [&mut new.request.required_nodes, &mut new.request.excluded_nodes] {
            let canonical = self.inventory().canonical_hosts(list).ok_or(Denial::NodeName)?;
            // As in Slurm, a plain list of different names is shown as it was given.
            if list.contains(['[', ' '])
                || list.split(',').count() != self.inventory().known_positions_of(&canonical).len()
            {
                *list = canonical;
            }
        }
        if changes.has(JobField::MinNodes) && new.request.min_nodes == 0 {
            return Err(Denial::NodeCount.into());
        }
        let job = command.target.as_ref().and_then(|target| self.jobs.find(target.sluid, target.job_id, None));
        let mut spec = job.map(|job| job.spec().clone()).unwrap_or_default();
        changes.apply(&mut spec);
        self.change_cpus(&mut spec, &changes);
        spec.dependency = new.dependency.take().filter(|_| changes.has(JobField::Dependency));
        self.resolve_dependency(&mut spec)?;
        bounds::check(bounds::JOB, &spec)?;
        self.check_dependency_room(&spec)?;
        if let Some(job) = job {
            self.check_circle(job, command.target.as_ref().and_then(|target| target.array_task), &spec)?;
        }
        new.dependency = spec.dependency;
        Ok(UpdateJob { spec: Some(new), ..command.clone() })
    }

    /// The records to update, and where to continue. Named tasks of an array first get records of their own.
    fn update_targets(
        &mut self,
        target: Option<&JobTarget>,
        after: u64,
        mut budget: Budget,
    ) -> Result<(Vec<u64>, Option<u64>), Refusal> {
        let target = target.ok_or(errno::ESLURM_INVALID_JOB_ID)?;
        let SomeOf { records, rest } = self.some_of_target(target, after, &mut budget)?;
        let mut sluids = Vec::new();
        for (sluid, tasks) in records {
            if tasks.is_empty() {
                sluids.push(sluid);
            } else {
                sluids.extend(self.split_tasks(sluid, &tasks));
            }
        }
        // Finished tasks of an array are not updated.
        if sluids.len() > 1 {
            sluids.retain(|sluid| self.jobs.get(*sluid).is_some_and(|job| !self.state_for_commands(job).is_finished()));
        }
        if sluids.is_empty() && rest.is_none() { Err(errno::ESLURM_ALREADY_DONE.into()) } else { Ok((sluids, rest)) }
    }

    /// What the user of a job may change, or a coordinator.
    fn check_rights(&self, origin: &Origin, changes: &Changes<'_>, job: &Job) -> Result<(), Refusal> {
        let (old, new) = (job.spec(), changes.spec);
        let limit = |spec: &JobSpec| spec.timing.time_limit_s.unwrap_or(UNLIMITED);
        let least_nice = old.policy.nice.min(0);
        let hold = job.row.hold();
        let raises = changes.priority().filter(|priority| *priority != 0);
        let releases = changes.hold() == Some(false) || raises.is_some();
        let coordinates_new = || self.accounting.is_coordinator(&origin.user_name, &new.policy.account.to_lowercase());
        if old.identity.uid != origin.uid && changes.has(JobField::Account) && !coordinates_new()
            || old.identity.uid != origin.uid && PERSONAL.into_iter().any(|field| changes.has(field))
            || changes.has(JobField::TimeLimit) && limit(new) > limit(old) && !self.owner_may_extend(job, changes)
            || changes.has(JobField::Nice) && new.policy.nice < least_nice
            || changes.has(JobField::TresPerJob) && !is_within(&new.request.tres_per_job, &old.request.tres_per_job)
            || changes.has(JobField::TresPerTask) && !is_within(&new.request.tres_per_task, &old.request.tres_per_task)
            || releases && hold == HoldKind::Admin
        {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        match raises {
            Some(_) if hold != HoldKind::None => Err(errno::ESLURM_JOB_HELD.into()),
            Some(priority) if priority > self.compared_priority(job) => Err(errno::ESLURM_ACCESS_DENIED.into()),
            _ => Ok(()),
        }
    }

    /// Whether the job waits, and one of its partitions allows the new time limit.
    fn owner_may_extend(&self, job: &Job, changes: &Changes<'_>) -> bool {
        if self.state_for_commands(job) != JobState::Pending {
            return false;
        }
        let mut spec = job.spec().clone();
        changes.apply(&mut spec);
        let limit_s = spec.timing.time_limit_s.unwrap_or(UNLIMITED);
        let mut partitions = spec.policy.partitions.split(',').filter_map(|name| self.partitions.get(name));
        spec.request.any_time_limit || partitions.any(|it| limit_s <= it.max_time_s.unwrap_or(UNLIMITED))
    }

    /// Account, QOS, partitions and reservations must fit together, whichever of them changes.
    fn check_changed_policy(&self, changes: &Changes<'_>, job: &Job, spec: &mut JobSpec) -> Result<(), Refusal> {
        if changes.has(JobField::Wckey) && self.limit_check().enforce.wckeys {
            self.complete_wckey(spec, true)?;
        }
        let fields = [JobField::Account, JobField::Qos, JobField::Partitions, JobField::Reservation];
        if !fields.into_iter().any(|field| changes.has(field)) {
            return Ok(());
        }
        let partitions = self.choose_partitions(spec)?;
        if changes.has(JobField::Account) || changes.has(JobField::Partitions) {
            self.replace_foreign_account(spec, &partitions);
        }
        self.take_qos_list(spec, &partitions)?;
        self.complete_accounting(spec, &partitions)?;
        if job.state() == JobState::Pending {
            self.take_present_limits(spec);
        }
        self.check_reservations(spec)?;
        self.check_account_limits(spec, job.pending_task_count().max(1), &owner_of(job).groups(&self.accounting))?;
        if changes.has(JobField::Partitions) { self.check_partitions(spec, &partitions) } else { Ok(()) }
    }

    fn carry_out_update(&mut self, origin: &Origin, changes: &Changes<'_>, sluid: u64) -> Result<(), Refusal> {
        let Some(job) = self.jobs.get(sluid).cloned() else { return Ok(()) };
        let mut spec = self.changed_spec(origin, &job, changes)?;
        bounds::check(bounds::JOB, &spec)?;
        self.check_changed_policy(changes, &job, &mut spec)?;
        let may_move = changes.has(JobField::Extra) && job.state() == JobState::Pending;
        if may_move {
            self.take_extra_constraint(&mut spec)?;
        }
        if self.changes_running_resources(&job, changes) {
            self.change_running_resources(&job, changes, &spec.request.licenses)?;
        }
        if job.row.requeue_pending {
            self.keep_billing_of_ended_run(&job);
        }
        let has_new_constraint = may_move && self.has_extra_constraints();
        spec.defaults.iter_mut().for_each(|defaults| forget_defaults(defaults, changes));
        self.size_changed_request(&job, &mut spec);
        spec.dependency = spec.dependency.filter(|dependency| !dependency.terms.is_empty());
        let (waits, now) = (spec.dependency.is_some(), self.now_ms());
        let is_timed_anew = changes.has(JobField::Begin) || changes.has(JobField::Dependency);
        let is_renamed = job.kind() == JobKind::Batch && spec.name != job.spec().name;
        self.edit_job_and_spec(sluid, |row, interned| {
            if is_renamed
                && let Some(attempt) = row.attempts.last_mut()
                && attempt.start_ms != 0
            {
                attempt.name_at_start.get_or_insert_with(|| interned.name.clone());
            }
            row.array_limit = changes.array_throttle().unwrap_or(row.array_limit);
            if is_timed_anew && row.state == JobState::Pending.code() && row.hold() == HoldKind::None {
                row.eligible_ms = if waits { 0 } else { now.max(spec.timing.begin_ms) };
            }
            forget_asked(row, changes, interned, &spec);
            *interned = spec;
        });
        if self.changes_running_resources(&job, changes) {
            self.store_changed_request(sluid);
        }
        if is_timed_anew || changes.has(JobField::ResetAccrueTime) || self.has_new_age_limits(&job) {
            self.restart_age(sluid);
        }
        self.change_hold(origin, changes, sluid);
        self.split_corresponding(sluid, None);
        if (waits || is_timed_anew) && !self.is_held_singleton(sluid) {
            self.refresh_dependency(sluid);
        }
        if has_new_constraint || (changes.until() != Until::Purged && !job.state().is_finished()) {
            self.events.push(Event::ScheduleAgain);
        }
        Ok(())
    }

    /// Another job of the same name may start during the hold, so this dependency is not decided yet.
    fn is_held_singleton(&self, sluid: u64) -> bool {
        let Some(job) = self.jobs.get(sluid) else { return false };
        let Some(dependency) = &job.spec().dependency else { return false };
        job.is_held() && dependency.terms.iter().all(|term| term.kind() == dependency_term::Kind::Singleton)
    }
}

fn forget_defaults(defaults: &mut Defaults, changes: &Changes<'_>) {
    defaults.account &= !changes.has(JobField::Account);
    defaults.partition &= !changes.has(JobField::Partitions);
    defaults.qos &= !changes.has(JobField::Qos);
    defaults.wckey &= !changes.has(JobField::Wckey);
    defaults.time_limit &= !changes.has(JobField::TimeLimit);
}

/// What an update sets also holds after a requeue.
fn forget_asked(row: &mut JobRow, changes: &Changes<'_>, old: &JobSpec, new: &JobSpec) {
    let Some(attempt) = row.attempts.last_mut() else { return };
    attempt.begin_is_updated |= row.requeue_pending && changes.has(JobField::Begin);
    // `TimeLimit=+5` moves the end of a shortened run, and does not say how long the job needs.
    let moves_shortened_end =
        attempt.shortened_until_ms != 0 && attempt.end_ms == 0 && !changes.has(JobField::TimeLimit);
    if old.timing.time_limit_s != new.timing.time_limit_s && !moves_shortened_end {
        attempt.asked_limit_s = 0;
        attempt.shortened_until_ms = 0;
    }
    let (old, new) = (&old.request, &new.request);
    if (old.min_nodes, old.max_nodes, old.ntasks) != (new.min_nodes, new.max_nodes, new.ntasks)
        || old.required_nodes != new.required_nodes
    {
        attempt.asked_size = None;
    }
}

fn check_state(changes: &Changes<'_>, state: JobState) -> Result<(), Refusal> {
    match changes.until() {
        Until::Finished | Until::Started if state.is_finished() => Err(errno::ESLURM_JOB_FINISHED.into()),
        Until::Started if state != JobState::Pending => Err(errno::ESLURM_JOB_NOT_PENDING.into()),
        _ => Ok(()),
    }
}

fn check_timing(changes: &Changes<'_>, timing: &Timing, now_ms: u64) -> Result<(), Refusal> {
    let limit_s = timing.time_limit_s.unwrap_or(UNLIMITED);
    let error = match () {
        () if changes.has(JobField::TimeLimitLess) && limit_s == 0 => errno::ESLURM_INVALID_TIME_LIMIT,
        () if changes.has(JobField::TimeMin) && timing.time_min_s > limit_s => errno::ESLURM_INVALID_TIME_MIN_LIMIT,
        () if changes.has(JobField::Deadline) && (1..=now_ms).contains(&timing.deadline_ms) => {
            errno::ESLURM_INVALID_TIME_VALUE
        }
        () => return Ok(()),
    };
    Err(error.into())
}

/// An owner may only lower these counts, so that a submit filter need not check them at an update.
fn is_within(new: &str, old: &str) -> bool {
    let [new, old] = [new, old].map(|list| GresRequest::parse_list(list).unwrap_or_default());
    let is_lower = |(new, old): (&GresRequest, &GresRequest)| {
        (&new.name, &new.kind) == (&old.name, &old.kind) && new.count <= old.count
    };
    new.len() <= old.len() && new.iter().zip(&old).all(is_lower)
}

/// sbatch refuses such a request.
fn has_nodes_without_gpus(request: &Request) -> bool {
    let gpus = GresRequest::gpus(&GresRequest::parse_list(&request.tres_per_job).unwrap_or_default());
    (1..request.min_nodes.into()).contains(&gpus)
}
