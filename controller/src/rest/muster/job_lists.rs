//! The lists of the web page: the queue, its counts, and the history. They select jobs with the filters of the commands.

use std::borrow::Cow;

use muster_dialect::jobid::JobSpec;
use muster_dialect::state::StateFilter;
use muster_dialect::{errno, hostlist};
use muster_fields::Problem;
use muster_fields::json::{self, Selection};
use muster_fields::own::{Maintenances, QueueCounts, RowContext};
use muster_fields::records::{Job, JobFilter, PackedJobs, RunFilter, RunQuery};
use muster_fields::request::target;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListJobs, ListReservations};
use schemars::{JsonSchema, Schema, SchemaGenerator};

use super::accounts::account_tree;
use crate::request::normalize_targets;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, problem_of, unexpected};
use crate::rest::identities::queried_uids;
use crate::rest::query::{account_names, names, wrong};
use crate::rest::slurm::queried_targets;
use crate::rest::slurmdb::{FoundRuns, answer_with_runs, time_ms};
use crate::views::means;

/// The period of the history without `since`.
const PERIOD_MS: u64 = 86_400_000;

/// Stands for the schema of both lists.
pub(super) struct JobRows;

impl JsonSchema for JobRows {
    fn schema_name() -> Cow<'static, str> {
        "JobRows".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json::job_rows_schema().try_into().expect("it is an object")
    }
}

pub(super) async fn queue(call: &mut RestCall) -> Result<Answer, Problem> {
    let state = |word: &String| StateFilter::parse(word).ok_or_else(|| wrong("states", "Expected job states"));
    let states = names(call, "states").iter().map(state).collect::<Result<_, _>>()?;
    let filter = JobFilter { states, ..filter(call).await? };
    let search = Search::of(call);
    let context = RowContext { is_history: false, maintenances: maintenances(call).await? };
    let question =
        ListJobs { targets: queried_targets(call)?, users: queried_uids(call).await?, ..ListJobs::default() };
    let jobs = packed(call, question).await?;
    // Only a selection applies the filter.
    call.selection.get_or_insert_with(|| Selection::all("jobs"));
    let mut named = Vec::from_iter(search.id.as_ref().map(target));
    normalize_targets(&mut named).map_err(|refusal| problem_of(refusal, "Unable to query jobs"))?;
    let by_name = JobFilter { name_part: search.name_part, ..JobFilter::default() };
    let takes =
        move |job: &Job| filter.takes(job) && (by_name.takes(job) || named.iter().any(|id| means(id, &job.row)));
    Ok(Answer::list(jobs.len(), move |out| json::queued_rows(out, &jobs, takes, &context)))
}

pub(super) async fn counts(call: &mut RestCall) -> Result<Answer, Problem> {
    let jobs = packed(call, ListJobs { only_unfinished: true, ..ListJobs::default() }).await?;
    let count = move || {
        let (mut counts, mut reader) = (QueueCounts::default(), jobs.reader(false));
        for at in 0..jobs.len() {
            counts.add(reader.get(at).map_err(|_| unexpected())?);
        }
        Ok(Answer::own(&counts))
    };
    call.in_background(count).await?
}

pub(super) async fn history(call: &mut RestCall) -> Result<Answer, Problem> {
    let start_ms = time_ms(call, "since")?.unwrap_or(call.now_ms().saturating_sub(PERIOD_MS));
    let end_ms = time_ms(call, "until")?.unwrap_or(0);
    let search = Search::of(call);
    let mut by_name = RunQuery { start_ms, end_ms, ..runs(call).await? };
    by_name.filter.of_job.name_part = search.name_part;
    let mut found = FoundRuns::of(call, by_name).await?;
    // As in sacct, an id finds its job at any time.
    if let Some(id) = search.id {
        let by_id = RunQuery { jobs: vec![id], ..runs(call).await? };
        found = FoundRuns::of(call, by_id).await?.with(found);
    }
    answer_with_runs(call, found, Default::default(), json::past_rows).await
}

/// A text that is a part of a job's name, or its id.
struct Search {
    name_part: String,
    id: Option<JobSpec>,
}

impl Search {
    fn of(call: &RestCall) -> Self {
        let text = call.whole_parameters("search").last().unwrap_or_default().trim();
        Self { name_part: text.to_lowercase(), id: JobSpec::parse(text).ok().filter(|id| id.step.is_none()) }
    }
}

async fn runs(call: &RestCall) -> Result<RunQuery, Problem> {
    let of_job = filter(call).await?;
    Ok(RunQuery {
        users: queried_uids(call).await?,
        filter: RunFilter { of_job, ..RunFilter::default() },
        allocations: true,
        duplicates: true,
        with_ineligible: true,
        ..RunQuery::default()
    })
}

async fn filter(call: &RestCall) -> Result<JobFilter, Problem> {
    let nodes = match call.whole_parameters("nodes").last().unwrap_or_default().trim() {
        "" => Vec::new(),
        list => hostlist::parse(list).map_err(|why| wrong("nodes", why.to_string()))?,
    };
    let mut accounts = account_names(call);
    let has_accounting = call.controller.member().and_then(|it| it.config()).is_some_and(|it| it.settings.accounting);
    if !accounts.is_empty() && has_accounting {
        accounts = account_tree(call).await?.with_sub_accounts(&accounts);
    }
    Ok(JobFilter {
        accounts,
        partitions: names(call, "partitions"),
        qos: names(call, "qos"),
        nodes: nodes.into_iter().collect(),
        ..JobFilter::default()
    })
}

/// Those that the caller may see. They are not asked for if the answer has no use for them.
async fn maintenances(call: &RestCall) -> Result<Maintenances, Problem> {
    if call.selection.as_ref().is_some_and(|it| !it.needs("maintenances")) {
        return Ok(Maintenances::default());
    }
    match call.ask(Body::ListReservations(ListReservations {}), "Unable to query reservations").await? {
        Reply::Reservations(list) => Ok(Maintenances::of(list)),
        _ => Err(unexpected()),
    }
}

async fn packed(call: &RestCall, question: ListJobs) -> Result<PackedJobs, Problem> {
    let question = ListJobs { packed: true, shares_parts: true, shares_records: true, ..question };
    match call.ask_for_jobs(Body::ListJobs(question), "Unable to query jobs").await {
        Err(gone) if gone.error == errno::ESLURM_INVALID_JOB_ID => {
            PackedJobs::read(Default::default(), "").map_err(|_| unexpected())
        }
        answer => answer,
    }
}
