//! The question, and its listing: a line a job, and a line a step.

use std::sync::Arc;

use muster_fields::json;
use muster_fields::text::Durations;
use muster_proto::wire::read_script::Stored;
use muster_proto::wire::{AccountingPart, ListAccounting, reply, request};

use super::kept::{KeptRun, KeptRuns};
use super::query::HistoryQuery;
use super::stored;
use crate::connect::{Reach, Reporter, listing_to_stdout, now_ms};
use crate::listing::Options;

pub(super) async fn run(reach: &Reach, query: &Arc<HistoryQuery>, options: Options<'_>, reporter: Reporter) -> u8 {
    let kept = match KeptRuns::read(reach, query, options).await {
        Ok(kept) => kept,
        Err(refusal) => return refusal.report(reporter, &refusal.text),
    };
    if kept.runs.is_empty()
        && let Some(complaint) = unknown_qos(reach, &query.runs.filter.of_job.qos).await
    {
        reporter.error(&complaint);
        reporter.fatal("problem processing qos list");
        return 1;
    }
    if query.stored == Stored::None {
        return print(reach, query, options, kept.runs.iter().map(|run| (&kept, run)));
    }
    let jobs: Vec<_> = kept.runs.iter().map(|run| kept.job(run)).collect();
    let Some(notation) = query.notation else {
        return stored::print(reach, &jobs, query.stored, options, reporter).await;
    };
    match stored::readable(reach, jobs, query.stored).await {
        Ok(jobs) => {
            notation.print(reach, |out| json::streamed_runs(out, jobs.into_iter().map(|it| query.runs.lines(it))))
        }
        Err(refusal) => refusal.report(reporter, &refusal.text),
    }
}

/// `own` is the cluster that a document in JSON names. Returns the exit code.
pub(super) fn print<'a>(
    own: &Reach,
    query: &HistoryQuery,
    options: Options<'_>,
    runs: impl Iterator<Item = (&'a KeptRuns, &'a KeptRun)>,
) -> u8 {
    if let Some(notation) = query.notation {
        let lines = runs.map(|(kept, run)| query.runs.lines(kept.job(run)));
        return notation.print(own, |out| json::streamed_runs(out, lines));
    }
    let top = query.listing.top(&options.printer(now_ms(), Durations::Long));
    let texts = runs.map(|(kept, run)| kept.text(run));
    u8::from(!(listing_to_stdout([top]) && listing_to_stdout(texts)))
}

/// What Slurm says if one of the names is no QOS.
async fn unknown_qos(reach: &Reach, names: &[String]) -> Option<String> {
    names.first()?;
    let only_qos = ListAccounting { part: Some(AccountingPart::default()), ..ListAccounting::default() };
    let answer = reach.client.call(request::Body::ListAccounting(only_qos)).await;
    let Ok(reply::Body::Accounting(list)) = answer else { return None };
    let known: Vec<String> = list.qos.into_iter().map(|qos| qos.name).collect();
    let name = names.iter().find(|name| !known.contains(name))?;
    Some(format!("You gave a bad qos '{name}'. Valid QOS's are {}", known.join(",")))
}
