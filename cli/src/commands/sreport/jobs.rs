//! Usage from the records of single jobs, for reports of job sizes. The sums lack a job's partition, nodes, group and
//! id, and the hour that is not over.

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use muster_dialect::jobid::JobSpec;
use muster_dialect::tres::TresList;
use muster_fields::records::{Job, JobFilter, RunFilter, RunQuery, RunSink};
use muster_proto::durable::UsageSubject;
use muster_proto::wire::UsageTotal;
use prost::Message;

use super::conditions::Conditions;
use super::sums::Amounts;
use crate::connect::{Reach, Refusal};

/// The sums of the runs that a report takes.
struct JobSums {
    runs: RunQuery,
    /// What each run adds, if the report counts jobs.
    one_job: Option<Amounts>,
    /// By the encoded subject.
    sums: BTreeMap<Vec<u8>, UsageTotal>,
}

/// One total for each subject that has a run in the period. `tracked`: the resources of the site.
pub(super) async fn totals(
    reach: &Reach,
    conditions: &Conditions,
    period_s: Range<u64>,
    tracked: &[String],
) -> Result<Vec<UsageTotal>, Refusal> {
    let one_job = if conditions.counts_jobs { Some(one_of_each(tracked)) } else { None };
    let sums = JobSums { runs: runs(conditions, &period_s), one_job, sums: BTreeMap::new() };
    let pages = reach.client.read_history(sums.runs.question(), &reach.cluster, sums).await?;
    Ok(pages.sink.sums.into_values().collect())
}

impl RunSink for JobSums {
    fn add(&mut self, mut job: Job, _: Bytes) {
        if job.run_start_ms() == 0 || !self.runs.takes(&job) {
            return;
        }
        job.truncate(self.runs.start_ms, self.runs.end_ms);
        // As in Slurm, a job that has not run for a second of the period is not counted either.
        if job.info.run_ms < 1_000 {
            return;
        }
        let subject = subject(&job);
        let total = self.sums.entry(subject.encode_to_vec()).or_default();
        total.subject = Some(subject);
        for (name, amount) in self.one_job.clone().unwrap_or_else(|| tres_seconds(&job)) {
            let sum = total.tres_seconds.entry(name).or_default();
            *sum = sum.saturating_add(amount);
        }
    }
}

fn runs(conditions: &Conditions, period_s: &Range<u64>) -> RunQuery {
    let of_job = JobFilter { nodes: conditions.nodes.iter().cloned().collect(), ..JobFilter::default() };
    RunQuery {
        jobs: conditions.jobs.iter().map(|id| JobSpec { step: None, ..id.clone() }).collect(),
        partitions: conditions.partitions.clone(),
        filter: RunFilter { of_job, groups: conditions.groups.clone(), ..RunFilter::default() },
        start_ms: period_s.start * 1_000,
        end_ms: period_s.end * 1_000,
        duplicates: true,
        allocations: true,
        needs_no_steps: true,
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
