//! Cancels one job at a time: lists it, asks for confirmation (`-i`) or prints it (`-v`), then cancels it.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_dialect::jobid::{ArraySel, JobSpec};
use muster_dialect::printable::printable;
use muster_dialect::state::JobState;
use muster_fields::records::Job;
use muster_fields::request::target;
use muster_proto::wire::ListJobs;

use super::kill;
use super::query::CancelQuery;
use crate::connect::{Client, Refusal, Reporter, to_stdout, typed_line};

/// Goes through the ids, or else through the jobs that match. The exit code.
pub(crate) async fn each(client: &Client, query: &CancelQuery, spares_cron_jobs: bool, reporter: Reporter) -> u8 {
    let jobs = match list(client, query).await {
        Ok(jobs) => jobs,
        Err(refusal) => {
            reporter.error(&format!("slurm_load_jobs error: {}", refusal.text));
            return refusal.exit_code();
        }
    };
    let active: Vec<&Job> =
        jobs.iter().filter(|job| is_active(job) || (query.cancel.hurry && job.row.has_buffer())).collect();
    let mut code = 0;
    let mut chosen = Vec::new();
    for id in &query.ids {
        let meant: Vec<&Job> = active.iter().copied().filter(|job| is_meant(job, id)).collect();
        if meant.is_empty() && query.needs_active_ids() {
            code = code.max(unknown(id, query, reporter));
        }
        chosen.extend(meant.into_iter().find(|job| job.meets(&query.conditions)).map(|job| (id.clone(), job)));
    }
    if query.ids.is_empty() {
        chosen
            .extend(active.into_iter().filter(|job| job.meets(&query.conditions)).map(|job| (own_id(job, query), job)));
        // The first component of a heterogeneous job stands for all.
        let ids: BTreeSet<u32> = chosen.iter().map(|(_, job)| job.row.job_id).collect();
        chosen.retain(|(_, job)| job.row.het_offset == 0 || !ids.contains(&job.row.het_job_id));
    }
    if chosen.is_empty() && !query.filters.is_empty() {
        nothing_matches(query, reporter);
    }
    for (id, job) in chosen {
        // A job that waits has no steps, and Slurm says nothing about it.
        if id.step.is_some() && job.status().base == JobState::Pending {
            continue;
        }
        if query.interactive && !confirmed(&id, job) {
            continue;
        }
        kill::announce(&id, query, reporter);
        if spares_cron_jobs && job.spec.cron && id.step.is_none() {
            let refusal = Refusal::of_failure(errno::ESLURM_CANNOT_CANCEL_CRON_JOB.code, "");
            code = code.max(kill::tell(&id.to_string(), false, &refusal, query, reporter));
            continue;
        }
        code = code.max(kill::one(client, query, &id, reporter).await);
    }
    code
}

/// Whether one request for all jobs could end the job of a crontab. Without a listing, that is not known.
pub(crate) async fn may_select_cron_job(client: &Client, query: &CancelQuery) -> bool {
    let Ok(jobs) = list(client, query).await else { return true };
    jobs.iter().any(|job| job.spec.cron && is_active(job) && job.meets(&query.conditions))
}

/// No active job has this id.
fn unknown(id: &JobSpec, query: &CancelQuery, reporter: Reporter) -> u8 {
    if !query.quiet {
        let what = if id.step.is_some() { "job step id" } else { "job id" };
        reporter.error(&format!("Kill job error on {what} {id}: {}", errno::ESLURM_INVALID_JOB_ID));
    }
    1
}

/// Printed only with `-v`; not an error.
fn nothing_matches(query: &CancelQuery, reporter: Reporter) {
    if reporter.verbosity > 0 {
        // As Slurm has them, whatever their order was.
        let mut filters = query.filters.clone();
        filters.sort_unstable();
        reporter.error(&format!("No active jobs match ALL job filters, including: {} ", filters.join(" ")));
    }
}

async fn list(client: &Client, query: &CancelQuery) -> Result<Vec<Job>, Refusal> {
    let targets: Vec<_> = query.ids.iter().map(target).collect();
    // An id of another user's job is known, and matches nothing.
    let users = query.conditions.user.filter(|_| targets.is_empty()).into_iter().collect();
    let list = client.jobs(ListJobs { targets, users, ..ListJobs::default() }).await?;
    Ok(Job::all(list.jobs, list.now_ms, ""))
}

fn is_active(job: &Job) -> bool {
    matches!(job.status().base, JobState::Pending | JobState::Running | JobState::Suspended)
}

/// Whether the id means this record, or some of its tasks.
fn is_meant(job: &Job, id: &JobSpec) -> bool {
    let row = &job.row;
    if id.sluid != 0 {
        return row.sluid == id.sluid;
    }
    let is_array = row.array_job_id != 0 && row.array_job_id == id.job;
    let task_is_meant = match (&id.array, row.array_task) {
        (None | Some(ArraySel::All), _) => true,
        (Some(ArraySel::Task(task)), Some(own)) => *task == own,
        (Some(ArraySel::Tasks(tasks)), Some(own)) => tasks.ids.contains(&own),
        // The cluster listed it for the tasks that wait in it.
        (Some(_), None) => is_array,
    };
    if row.het_job_id == id.job {
        return id.array.is_none() && id.het.is_none_or(|offset| offset == row.het_offset);
    }
    id.het.is_none() && (is_array || (row.job_id == id.job && id.array.is_none())) && task_is_meant
}

fn own_id(job: &Job, query: &CancelQuery) -> JobSpec {
    match (job.row.array_job_id, job.row.array_task) {
        (array, Some(task)) if array > 0 => JobSpec { array: Some(ArraySel::Task(task)), ..JobSpec::job(array) },
        // The id of the array would also mean its running tasks, for which the user is asked separately.
        (array, None) if array > 0 && query.interactive => {
            let waiting = JobSpec::parse(&job.id());
            waiting.unwrap_or(JobSpec { sluid: job.row.sluid, ..JobSpec::job(array) })
        }
        _ => JobSpec::job(job.row.job_id),
    }
}

fn confirmed(id: &JobSpec, job: &Job) -> bool {
    let (name, partition) = (&job.spec.name, &job.info.effective_partition);
    let what = if id.step.is_some() { "step_id" } else { "job_id" };
    let question = format!("Cancel {what}={id} name={name} partition={partition} [y/n]? ");
    let _closed = to_stdout(&printable(&question));
    typed_line().ok().flatten().is_some_and(|answer| answer.trim_start().starts_with(['y', 'Y']))
}

#[cfg(test)]
mod tests {
    use muster_dialect::job_conditions::{ConditionKey, JobConditions};
    use muster_proto::durable::{Identity, JobRow, JobSpec as Spec, Policy};
    use muster_proto::wire::JobInfo;

    use super::*;

    fn job(state: JobState, partition: &str) -> Job {
        let spec = Spec {
            identity: Identity { uid: 7, ..Identity::default() },
            policy: Policy { partitions: partition.to_owned(), ..Policy::default() },
            name: "sleep".into(),
            ..Spec::default()
        };
        let row = JobRow { job_id: 5, state: state.code(), spec: Some(Box::new(spec)), ..JobRow::default() };
        Job::new(
            JobInfo {
                row: Some(row),
                nodes: "n[1-2]".into(),
                effective_partition: partition.into(),
                ..JobInfo::default()
            },
            0,
            &"".into(),
        )
    }

    #[test]
    fn an_id_means_its_job_or_the_tasks_of_its_array() {
        let id = |text: &str| JobSpec::parse(text).expect("an id");
        let mut job = job(JobState::Running, "debug");
        assert!(is_meant(&job, &id("5")) && is_meant(&job, &id("5.0")));
        assert!(!is_meant(&job, &id("6")) && !is_meant(&job, &id("5_1")) && !is_meant(&job, &id("5+1")));
        (job.row.array_job_id, job.row.array_task) = (4, Some(2));
        assert_eq!(own_id(&job, &CancelQuery::default()), id("4_2"));
        assert!(is_meant(&job, &id("4")) && is_meant(&job, &id("4_2")) && is_meant(&job, &id("4_[1-3]")));
        assert!(is_meant(&job, &id("5")) && !is_meant(&job, &id("4_1")) && !is_meant(&job, &id("4_[3-4]")));
    }

    #[test]
    fn every_filter_must_hold() {
        let mut conditions = JobConditions::default();
        assert!(job(JobState::Running, "debug").meets(&conditions));
        assert!(is_active(&job(JobState::Suspended, "debug")) && !is_active(&job(JobState::Completed, "debug")));
        conditions.set(ConditionKey::Partition, "debug").unwrap();
        conditions.set(ConditionKey::Nodes, "n2").unwrap();
        conditions.add_state("R").unwrap();
        assert!(job(JobState::Running, "debug").meets(&conditions));
        assert!(!job(JobState::Pending, "debug").meets(&conditions));
        conditions.user = Some(8);
        assert!(!job(JobState::Running, "debug").meets(&conditions));
    }
}
