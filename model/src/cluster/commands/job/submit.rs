//! `SubmitJob`: creates a job, or refuses the request.

use std::sync::Arc;

use muster_dialect::errno;
use muster_dialect::extra::ExtraConstraint;
use muster_dialect::state::JobState;
use muster_proto::durable::{
    Answer, Defaults, Filtered, HoldKind, JobKind, JobRow, JobSpec, Origin, SubmitJob, TaskRange,
};

use super::external::check_external;
use super::filtered::{filter_message, is_privileged};
use crate::cluster::bounds;
use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::lifecycle::mail::address_warning;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::specs::InternedSpec;
use crate::config::Partition;
use crate::placement::batch_node;
use crate::placement::feasible::{check_names, feasible};
use crate::policy::topology::check_segments;
use crate::policy::{Denial, Readiness, deadline, site_defaults};
use crate::resources::array;

impl Cluster {
    pub(crate) fn submit_job(&mut self, origin: &Origin, command: &SubmitJob) -> CommandResult {
        let mut spec = command.spec.clone().unwrap_or_default();
        let is_privileged = is_privileged(origin, command.filtered.as_ref());
        let pending_tasks = self.check_job_request(origin, &mut spec, is_privileged)?;
        self.check_blobs(command, &spec)?;
        self.resolve_dependency(&mut spec)?;
        self.check_dependency_room(&spec)?;
        let job = self.first_record(is_privileged, spec, pending_tasks);
        self.keep_blobs(command, job.spec())?;
        let message = filter_message(command.filtered.as_ref()) + &address_warning(&job.spec().notify);
        let answer = Answer { sluid: job.sluid(), job_id: job.row.job_id, message, ..done() };
        self.counters().submitted += 1;
        let startable_now = job.row.eligible_ms != 0 && job.row.eligible_ms <= self.now_ms();
        self.insert_job(job);
        self.restart_age(answer.sluid);
        self.split_corresponding(answer.sluid, None);
        // No other job has to end before a `singleton` without namesakes can start.
        if startable_now || self.jobs.waits_without_events(answer.sluid) {
            self.events.push(Event::ScheduleAgain);
        }
        Ok(answer)
    }

    /// `--test-only`: whether a submit would accept this request of a job. Its script is not looked at.
    ///
    /// # Errors
    /// The answer that the submit would get.
    pub fn check_submit(&self, origin: &Origin, mut spec: JobSpec, filtered: Option<&Filtered>) -> Result<(), Answer> {
        let admitted = self.check_job_request(origin, &mut spec, is_privileged(origin, filtered));
        let checked = admitted.and_then(|_| self.resolve_dependency(&mut spec));
        checked.map_err(Answer::from)
    }

    /// Checks a request, and completes it. Returns the tasks of an array.
    fn check_job_request(
        &self,
        origin: &Origin,
        spec: &mut JobSpec,
        is_privileged: bool,
    ) -> Result<Vec<TaskRange>, Refusal> {
        self.check_submitter(origin, spec, is_privileged)?;
        check_external(origin, spec)?;
        bounds::shorten(spec);
        bounds::check(bounds::JOB, spec)?;
        spec.defaults = Some(defaults(spec));
        self.complete_request(spec)?;
        self.choose_reserved_partition(spec);
        self.follow_alternates(spec);
        let partitions = self.choose_partitions(spec)?;
        spec.alternatives = None;
        spec.policy.granted = None;
        self.check_recovery(spec)?;
        self.take_license_list(spec)?;
        let has_default = partitions.first().is_some_and(|first| first.default_time_s.is_some());
        let follows_limits = spec.timing.time_limit_s.is_none() && !has_default;
        self.replace_foreign_account(spec, &partitions);
        self.take_qos_list(spec, &partitions)?;
        self.complete_accounting(spec, &partitions)?;
        self.check_reservations(spec)?;
        self.complete_placement(spec, partitions.first())?;
        if let Some(defaults) = &mut spec.defaults {
            defaults.time_limit = spec.timing.time_limit_s.is_none() && !has_default;
            defaults.follows_limits = follows_limits;
        }
        if follows_limits && partitions.len() > 1 {
            self.take_present_limits(spec);
        }
        self.check_partitions(spec, &partitions)?;
        self.check_feasible(spec)?;
        let pending_tasks = self.check_array(spec)?;
        self.check_job_room(origin, spec, &pending_tasks)?;
        self.check_account_limits(spec, array::count(&pending_tasks).max(1), &[])?;
        Ok(pending_tasks)
    }

    fn check_submitter(&self, origin: &Origin, spec: &JobSpec, is_privileged: bool) -> Result<(), Refusal> {
        if spec.identity.uid != origin.uid && !is_admin(origin) {
            return Err(errno::ESLURM_USER_ID_MISSING.into());
        }
        if spec.kind() == JobKind::Unspecified {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        // A user could evade `OverSubscribe=FORCE` with a test job.
        if spec.request.is_test && !is_admin(origin) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        if spec.policy.nice < 0 && !is_privileged {
            return Err(errno::ESLURM_INVALID_NICE.into());
        }
        if (spec.policy.site_factor != 0 || spec.reboot != 0) && !is_privileged {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        if spec.reboot != 0 {
            self.require_reboot_program()?;
        }
        if spec.identity.uid == 0 && self.settings().is_some_and(|settings| settings.disable_root_jobs) {
            return Err(errno::ESLURM_USER_ID_MISSING.into());
        }
        Ok(())
    }

    /// Replaces zeros, which mean "not requested", with the defaults that the model uses.
    fn complete_request(&self, spec: &mut JobSpec) -> Result<(), Refusal> {
        let request = &mut spec.request;
        request.min_nodes = request.min_nodes.max(1);
        request.cpus_per_task = request.cpus_per_task.max(1);
        let is_ascending = request.options().node_counts.is_sorted();
        if (request.max_nodes != 0 && request.max_nodes < request.min_nodes) || !is_ascending {
            return Err(errno::ESLURM_INVALID_NODE_COUNT.into());
        }
        if request.ntasks == 0 {
            request.ntasks = request.min_nodes.saturating_mul(request.ntasks_per_node.max(1));
        }
        self.canonicalise(request)?;
        if !batch_node::is_valid(request) {
            return Err(errno::ESLURM_BATCH_CONSTRAINT.into());
        }
        if spec.timing.deadline_ms != 0 && spec.timing.deadline_ms <= self.now_ms() {
            return Err(errno::ESLURM_INVALID_TIME_LIMIT.into());
        }
        spec.timing.limit_is_default = spec.timing.deadline_ms != 0 && spec.timing.time_limit_s.is_none();
        let too_late_ms = deadline::too_late_ms(&spec.timing);
        if (1..=self.now_ms().max(spec.timing.begin_ms)).contains(&too_late_ms) {
            let has_minimum = spec.timing.time_min_s != 0;
            return Err(if has_minimum {
                errno::ESLURM_INVALID_TIME_MIN_LIMIT
            } else {
                errno::ESLURM_INVALID_TIME_LIMIT
            }
            .into());
        }
        if spec.requeue.is_none() {
            let default = self.settings().is_none_or(|settings| settings.job_requeue);
            spec.requeue =
                Some((default || spec.auto_resume) && (spec.kind() == JobKind::Batch || spec.request.external));
        }
        Ok(())
    }

    /// Whether the job could run if all nodes were idle and up. As in Slurm, a held job need not: it can be changed.
    fn check_feasible(&self, spec: &JobSpec) -> Result<(), Refusal> {
        if spec.policy.hold {
            return Ok(check_names(&self.inventory(), &spec.request, &spec.identity)?);
        }
        feasible(&self.inventory(), spec)?;
        Ok(self.check_reserved_nodes(spec)?)
    }

    /// The tasks of an array in canonical form; empty: a single job.
    fn check_array(&self, spec: &mut JobSpec) -> Result<Vec<TaskRange>, Refusal> {
        let max_array_size = self.settings().map_or(1_001, |settings| settings.max_array_size);
        let mut tasks = Vec::new();
        if let Some(array) = &mut spec.array {
            let task_max = max_array_size.checked_sub(1).ok_or(errno::ESLURM_INVALID_ARRAY)?;
            tasks = array::normalise(&array.ranges, task_max).ok_or(errno::ESLURM_INVALID_ARRAY)?;
            if spec.kind != i32::from(JobKind::Batch) {
                return Err(errno::ESLURM_INVALID_ARRAY.into());
            }
            array.ranges.clone_from(&tasks);
        }
        Ok(tasks)
    }

    /// Checks `MaxJobCount`. The last tenth is reserved for users with few jobs, so that
    /// one user cannot block all others.
    fn check_job_room(&self, origin: &Origin, spec: &JobSpec, tasks: &[TaskRange]) -> Result<(), Refusal> {
        let max = self.settings().map_or(10_000, |settings| settings.max_job_count);
        let (max_jobs, more) = (u64::from(max), array::count(tasks).max(1));
        let all = self.jobs.len() as u64 + more;
        if all > max_jobs {
            return Err(errno::ESLURM_MAX_JOB_COUNT.into());
        }
        let own = self.jobs.count_of_user(spec.identity.uid) + more;
        let kept = max_jobs / 10;
        if !is_admin(origin) && all > max_jobs - kept && own > kept {
            let why = format!("the last {kept} of {max} jobs are for other users, and you have {own}");
            return Err(Refusal::new(errno::ESLURM_MAX_JOB_COUNT, why));
        }
        self.check_bytes(origin, spec.identity.uid, prost::Message::encoded_len(spec) as u64)
    }

    /// Whether the jobs of `user` may take `more` bytes.
    pub(super) fn check_bytes(&self, origin: &Origin, user: u32, more: u64) -> Result<(), Refusal> {
        let max = self.settings().map_or(10_000, |settings| settings.max_job_count);
        if is_admin(origin) || more == 0 || self.jobs.bytes_of_user(user) + more <= bounds::user_bytes_max(max) {
            return Ok(());
        }
        let why = "your jobs have too many arguments, comments and other texts: wait until some have ended";
        Err(Refusal::new(errno::ESLURM_MAX_JOB_COUNT, why))
    }

    fn first_record(&mut self, is_privileged: bool, mut spec: JobSpec, pending_tasks: Vec<TaskRange>) -> Job {
        let now = self.now_ms();
        let asked = spec.policy.priority.filter(|_| is_privileged);
        let held = spec.policy.hold || spec.policy.priority == Some(0);
        spec.policy.hold = held;
        let (sluid, job_id) = (self.mint_sluid(), self.mint_job_id());
        let is_array = !pending_tasks.is_empty();
        let priority = match asked {
            _ if held => 0,
            Some(priority) => priority,
            None => self.first_priority(),
        };
        let waits = spec.dependency.as_ref().is_some_and(|dependency| !dependency.terms.is_empty());
        let eligible_ms = if held || waits { 0 } else { now.max(spec.timing.begin_ms) };
        let reason = Readiness::at_first(held, waits, spec.timing.begin_ms).reason(now);
        let row = JobRow {
            sluid,
            job_id,
            submit_ms: now,
            eligible_ms,
            accrue_ms: if spec.timing.begin_ms > now { 0 } else { eligible_ms },
            priority,
            priority_fixed: !held && asked.is_some(),
            hold: if held { HoldKind::User } else { HoldKind::None }.into(),
            reason: u32::from(reason.code()),
            array_job_id: if is_array { job_id } else { 0 },
            array_sluid: if is_array { sluid } else { 0 },
            array_limit: spec.array.as_ref().map_or(0, |array| array.max_running),
            pending_tasks,
            state: JobState::Pending.code(),
            ..JobRow::default()
        };
        Job::new(row, Arc::new(InternedSpec::alone(spec)))
    }

    /// Adds the defaults of the site and of the job's first `partition`, and its segments. `--test-only` needs them too.
    pub fn complete_placement(&self, spec: &mut JobSpec, partition: Option<&Arc<Partition>>) -> Result<(), Denial> {
        if let Some((config, first)) = self.config().zip(partition) {
            site_defaults::apply(&mut spec.request, &config.conf, first, &self.borrow_inventory().layout);
            site_defaults::delay_boot(&mut spec.timing, &config.conf);
            if config.conf.enforces_gres_binding() {
                site_defaults::bind_to_gpus(&mut spec.request);
            }
        }
        self.size_new_request(spec);
        let segment_size = spec.segment_size();
        if segment_size != spec.request.options().segment_size {
            spec.request.options_mut().segment_size = segment_size;
        }
        self.take_extra_constraint(spec)?;
        check_segments(spec, self.borrow_inventory())
    }

    /// The scheduler reads only the request of a job, so a constraint in `--extra` is copied there.
    pub(super) fn take_extra_constraint(&self, spec: &mut JobSpec) -> Result<(), Denial> {
        let text = if self.has_extra_constraints() { spec.extra.as_str() } else { "" };
        if !text.is_empty() && ExtraConstraint::parse(text).is_none() {
            return Err(Denial::Extra);
        }
        if text != spec.request.options().extra_constraint {
            text.clone_into(&mut spec.request.options_mut().extra_constraint);
        }
        Ok(())
    }

    /// The stored part of the priority. Never 0, because that means held.
    pub(crate) fn first_priority(&mut self) -> u32 {
        if self.settings().is_some_and(|settings| settings.multifactor) {
            return 1;
        }
        let priority = self.meta.next_priority;
        self.meta.next_priority = priority.saturating_sub(1).max(1);
        priority
    }
}

/// What the user has left to the site. For the time limit, that is known only with the partition.
fn defaults(spec: &JobSpec) -> Defaults {
    let policy = &spec.policy;
    let [account, partition, qos, wckey] =
        [&policy.account, &policy.partitions, &policy.qos, &policy.wckey].map(String::is_empty);
    Defaults { account, partition, qos, wckey, ..Defaults::default() }
}
