//! Jobs with the default columns of `squeue`. Leaving out what a job requested and what it was given saves most of the work.

use muster_model::cluster::Job;
use muster_proto::durable::{Attempt, Identity, JobRow, JobSpec, Policy};
use muster_proto::wire::JobInfo;

use super::context::DisplayContext;
use super::derived_fields::derived;
use super::run_values;

/// One job. Fields that only non-default columns need are left out. The command knows which those are.
pub(super) fn info(context: &DisplayContext, job: &Job) -> JobInfo {
    let row = JobRow { spec: Some(Box::new(spec(job.spec()))), ..row(context, job) };
    JobInfo {
        row: Some(row),
        ..derived(context, job, &run_values::request(context, job), job.allocated_tres().as_ref())
    }
}

pub(super) fn spec(spec: &JobSpec) -> JobSpec {
    JobSpec {
        kind: spec.kind,
        alternatives: spec.alternatives.clone(),
        name: spec.name.clone(),
        identity: Identity {
            uid: spec.identity.uid,
            user_name: spec.identity.user_name.clone(),
            ..Identity::default()
        },
        policy: Policy {
            account: spec.policy.account.clone(),
            qos: spec.policy.qos.clone(),
            partitions: spec.policy.partitions.clone(),
            ..Policy::default()
        },
        ..JobSpec::default()
    }
}

/// Compares what [`spec`] keeps of two jobs of one class. The class has the user, the account and the QOS.
pub(super) fn differ_only_in_name(one: &JobSpec, other: &JobSpec) -> bool {
    (one.kind, &one.alternatives, &one.policy.partitions) == (other.kind, &other.alternatives, &other.policy.partitions)
}

/// The record without its spec.
pub(super) fn row(context: &DisplayContext, job: &Job) -> JobRow {
    let (row, (reason, reason_detail)) = (&job.row, context.reason(job));
    JobRow {
        sluid: row.sluid,
        job_id: row.job_id,
        submit_ms: row.submit_ms,
        eligible_ms: row.eligible_ms,
        priority: context.priority(job),
        hold: row.hold,
        reason,
        reason_detail,
        array_job_id: row.array_job_id,
        array_task: row.array_task,
        state: row.state,
        restarts: row.restarts,
        attempts: row.attempts.last().map(times).into_iter().collect(),
        estimated_start_ms: row.estimated_start_ms,
        het_job_id: row.het_job_id,
        het_offset: row.het_offset,
        het_size: row.het_size,
        special_exit: row.special_exit,
        requeue_hold: row.requeue_hold,
        buffer: super::withheld::buffer(job),
        end_ms: row.end_ms,
        exit_status: row.exit_status,
        ..JobRow::default()
    }
}

/// The times of an attempt, without its allocation.
fn times(attempt: &Attempt) -> Attempt {
    Attempt {
        number: attempt.number,
        placed_ms: attempt.placed_ms,
        start_ms: attempt.start_ms,
        end_ms: attempt.end_ms,
        ..Attempt::default()
    }
}
