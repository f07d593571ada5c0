//! Changes the records of finished jobs, as `sacctmgr modify job` does.

use jiff::Timestamp;
use muster_fields::Problem;
use muster_fields::json::changes::{amended_jobs, amendments};
use muster_fields::records::{ListedRun, RunQuery};
use muster_fields::request::Member;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{JobAmendment, ModifyJobs, PastJob};

use super::commit::{commit, texts};
use super::found_runs::{FoundRuns, Match};
use super::job_filters;
use super::posted_query::check_query;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, invalid_query};
use crate::rest::slurm::IDS_MAX;

pub(super) async fn one(call: &mut RestCall) -> Result<Answer, Problem> {
    let amendments = amendments(&Member::root(&call.body), &mut call.warnings)?;
    amend(call, &call.name, "#/job_id/", amendments).await
}

pub(super) async fn listed(call: &mut RestCall) -> Result<Answer, Problem> {
    let (ids, amendments) = amended_jobs(&Member::root(&call.body), &mut call.warnings)?;
    amend(call, &ids, "#/job_id_list/", amendments).await
}

/// `source`: the place of the ids in the request.
async fn amend(call: &RestCall, ids: &str, source: &str, amendments: Vec<JobAmendment>) -> Result<Answer, Problem> {
    check_query(call, &[])?;
    let ids = job_filters::ids(ids, source)?;
    if ids.is_empty() || ids.iter().any(|id| id.step.is_some()) {
        return Err(invalid_query("Expected ids of jobs, without steps", source));
    }
    let found = FoundRuns::of(call, RunQuery { jobs: ids, ..RunQuery::default() }).await?.runs;
    if found.is_empty() {
        return Ok(Answer::not_modified());
    }
    if found.len() > IDS_MAX {
        return Err(invalid_query(format!("More than {IDS_MAX} jobs match"), source));
    }
    let jobs = found.iter().map(|run| PastJob { sluid: run.id.sluid, uid: run.value.uid }).collect();
    commit(call, vec![Change::ModifyJobs(ModifyJobs { jobs, amendments })]).await?;
    let zone = muster_channel::time_zone();
    let result = |run: &ListedRun<Match>| {
        let submitted = Timestamp::from_second((run.submission.submit_ms / 1_000).cast_signed()).unwrap_or_default();
        format!("{} submitted at {}", run.submission.job_id(), zone.to_datetime(submitted))
    };
    Ok(texts("results", found.iter().map(result).collect()))
}
