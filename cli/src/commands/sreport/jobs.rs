//! Usage from the records of single jobs, for reports of job sizes. The sums lack a job's partition, nodes, group and
//! id, and the hour that is not over.

use std::ops::Range;

use muster_dialect::jobid::JobSpec;
use muster_dialect::tres::TresList;
use muster_fields::records::{Job, JobFilter, RunFilter, RunQuery};
use muster_proto::durable::UsageSubject;
use muster_proto::wire::UsageTotal;

use super::conditions::Conditions;
use super::sums::Amounts;
use crate::connect::{Reach, Refusal};

/// One total for each run of a job in the period. `tracked`: the resources of the site.
pub(super) async fn totals(
    reach: &Reach,
    conditions: &Conditions,
    period_s: Range<u64>,
    tracked: &[String],
) -> Result<Vec<UsageTotal>, Refusal> {
    let runs = runs(conditions, &period_s);
    let list = reach.client.history(runs.question()).await?;
    let mut totals = Vec::new();
    for mut job in Job::all(list.jobs, list.now_ms, &reach.cluster) {
        if job.run_start_ms() == 0 || !runs.takes(&job) {
            continue;
        }
        job.truncate(runs.start_ms, runs.end_ms);
        // As in Slurm, a job that has not run for a second of the period is not counted either.
        if job.info.run_ms < 1_000 {
            continue;
        }
        let amounts = if conditions.counts_jobs { one_of_each(tracked) } else { tres_seconds(&job) };
        totals.push(UsageTotal { subject: Some(subject(&job)), tres_seconds: amounts.into_iter().collect() });
    }
    Ok(totals)
}

fn runs(conditions: &Conditions, period_s: &Range<u64>) -> RunQuery {
    let of_job = JobFilter { nodes: conditions.nodes.clone(), ..JobFilter::default() };
    RunQuery {
        jobs: conditions.jobs.iter().map(|id| JobSpec { step: None, ..id.clone() }).collect(),
        partitions: conditions.partitions.clone(),
        filter: RunFilter { of_job, groups: conditions.groups.clone(), ..RunFilter::default() },
        start_ms: period_s.start * 1_000,
        end_ms: period_s.end * 1_000,
        duplicates: true,
        ..RunQuery::default()
    }
}

fn subject(job: &Job) -> UsageSubject {
    let policy = &job.spec.policy;
    UsageSubject {
        account: policy.account.clone(),
        user: job.spec.identity.user_name.clone(),
        wckey: policy.wckey.clone(),
        qos: policy.qos.clone(),
        cpus: job.info.num_cpus,
        ..UsageSubject::default()
    }
}

/// A job counts once, whichever resource the report shows.
fn one_of_each(tracked: &[String]) -> Amounts {
    tracked.iter().map(|name| (name.clone(), 1)).collect()
}

fn tres_seconds(job: &Job) -> Amounts {
    let seconds = job.info.run_ms / 1_000;
    let TresList(counts) = TresList::parse(&job.info.tres).unwrap_or_default();
    counts.into_iter().map(|(name, count)| (name.to_string(), count.saturating_mul(seconds))).collect()
}
