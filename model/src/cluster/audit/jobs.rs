//! Descriptions of commands about jobs.

use muster_dialect::step::StepId;
use muster_dialect::time::TimeLimit;
use muster_proto::durable::{CancelJobs, Filtered, JobField, JobSpec, JobTarget, TaskRange, UpdateJob};

use crate::cluster::description::Description;
use crate::cluster::tables::cluster::Cluster;

/// Jobs, fields or ranges of tasks that the audit reads of one command.
const NAMED_MAX: usize = 1_000;

impl Description {
    /// Names jobs. A target that is only a part of a job is also written out: `12_3`.
    pub(super) fn targets<'a>(mut self, cluster: &Cluster, targets: impl IntoIterator<Item = &'a JobTarget>) -> Self {
        let targets: Vec<&JobTarget> = targets.into_iter().take(NAMED_MAX).collect();
        self.jobs.extend(targets.iter().map(|target| cluster.job_id_of(target.sluid).unwrap_or(target.job_id)));
        self.list("only", targets.into_iter().filter_map(part))
    }

    pub(super) fn job(mut self, cluster: &Cluster, sluid: u64) -> Self {
        self.jobs.extend(cluster.job_id_of(sluid));
        self
    }

    pub(super) fn filtered(self, filtered: Option<&Filtered>) -> Self {
        self.field("filter", filtered.map_or("", |it| &it.changes))
    }

    pub(super) fn step(self, step_id: u32) -> Self {
        self.field("step", StepId(step_id))
    }
}

fn part(target: &JobTarget) -> Option<String> {
    match (target.array_task, target.het_offset) {
        (Some(task), _) => Some(format!("{}_{task}", target.job_id)),
        (_, Some(offset)) => Some(format!("{}+{offset}", target.job_id)),
        _ => (!target.tasks.is_empty()).then(|| format!("{}_[{}]", target.job_id, tasks(&target.tasks))),
    }
}

fn tasks(ranges: &[TaskRange]) -> String {
    ranges.iter().take(NAMED_MAX).map(TaskRange::to_string).collect::<Vec<_>>().join(",")
}

pub(super) fn submit(spec: &JobSpec) -> Description {
    Description::of("submit")
        .field("owner", &spec.identity.user_name)
        .field("name", &spec.name)
        .field("partition", &spec.policy.partitions)
        .field("account", &spec.policy.account)
        .field("qos", &spec.policy.qos)
        .field("reservation", &spec.policy.reservation)
        .optional("array", spec.array.as_ref().map(|array| tasks(&array.ranges)))
}

pub(super) fn cancel(command: &CancelJobs) -> Description {
    Description::of(if command.signal == 0 { "cancel" } else { "signal" })
        .optional("signal", Some(command.signal).filter(|signal| *signal != 0))
        .optional("step", command.step_id.map(StepId))
        .optional("uid", command.user)
        .field("account", &command.account)
        .field("name", &command.name)
        .field("partition", &command.partition)
        .field("qos", &command.qos)
        .field("reservation", &command.reservation)
        .field("wckey", &command.wckey)
        .field("nodes", &command.nodes)
        .list("states", &command.states)
        .flag("admin_comment", command.admin_comment.is_some())
}

pub(super) fn update(command: &UpdateJob) -> Description {
    let empty = JobSpec::default();
    let spec = command.spec.as_ref().unwrap_or(&empty);
    command.fields().take(NAMED_MAX).fold(Description::of("update-job"), |said, field| {
        let key = field.as_str_name().trim_start_matches("JOB_FIELD_").to_lowercase();
        match (!said.is_full()).then(|| value(field, spec, command.cpus)).flatten() {
            Some(value) => said.optional(&key, Some(value)),
            None => said.flag(&key, true),
        }
    })
}

/// Only of the fields that decide when and where a job runs. Comments, paths and the rest are only named.
fn value(field: JobField, spec: &JobSpec, cpus: u32) -> Option<String> {
    let (policy, request) = (&spec.policy, &spec.request);
    Some(match field {
        JobField::Name => spec.name.clone(),
        JobField::Account => policy.account.clone(),
        JobField::Qos => policy.qos.clone(),
        JobField::Partitions => policy.partitions.clone(),
        JobField::Reservation => policy.reservation.clone(),
        JobField::Nice => policy.nice.to_string(),
        JobField::Priority => policy.priority?.to_string(),
        JobField::SiteFactor => policy.site_factor.to_string(),
        JobField::Hold | JobField::UserHold => policy.hold.to_string(),
        JobField::TimeLimit | JobField::TimeLimitMore | JobField::TimeLimitLess => {
            TimeLimit::from_field(spec.timing.time_limit_s?).short()
        }
        JobField::Dependency => spec.dependency_text.clone(),
        JobField::MinNodes => request.min_nodes.to_string(),
        JobField::MaxNodes => request.max_nodes.to_string(),
        JobField::RequiredNodes => request.required_nodes.clone(),
        JobField::ExcludedNodes => request.excluded_nodes.clone(),
        JobField::Cpus => cpus.to_string(),
        _ => return None,
    })
}
