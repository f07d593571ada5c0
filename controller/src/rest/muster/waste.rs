//! The reports of `muster waste`.

use muster_dialect::errno;
use muster_fields::Problem;
use muster_fields::own::{FailureSums, ReportScope, WasteSums};
use muster_fields::records::first_page;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;

use super::accounts::account_tree;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::query::{account_names, number, wrong};

/// The period without `since`.
const PERIOD_S: u64 = 7 * 86_400;

pub(super) async fn unused(call: &mut RestCall) -> Result<Answer, Problem> {
    let sums = WasteSums::new(scope(call).await?);
    let pages = call.read_history(first_page(sums.question()), sums, |_| Ok(())).await?;
    Ok(Answer::own(&pages.sink.finish()))
}

pub(super) async fn failures(call: &mut RestCall) -> Result<Answer, Problem> {
    let mut sums = FailureSums::new(scope(call).await?);
    for question in sums.event_questions() {
        match call.ask(Body::ListRecords(question), "Unable to query events").await {
            Ok(Reply::Records(events)) => sums.add_events(&events),
            Ok(_) => return Err(unexpected()),
            Err(problem) if problem.error == errno::ESLURM_ACCESS_DENIED => break,
            Err(problem) => return Err(problem),
        }
    }
    let pages = call.read_history(first_page(sums.question()), sums, |_| Ok(())).await?;
    Ok(Answer::own(&pages.sink.finish(pages.hides_jobs)))
}

async fn scope(call: &mut RestCall) -> Result<ReportScope, Problem> {
    let until_ms = number::<u32>(call, "until")?.map_or(call.now_ms(), |seconds| u64::from(seconds) * 1_000);
    let since_ms = number::<u32>(call, "since")?.map(|seconds| u64::from(seconds) * 1_000);
    let since_ms = since_ms.unwrap_or(until_ms.saturating_sub(PERIOD_S * 1_000));
    if since_ms >= until_ms {
        return Err(wrong("since", "Expected a time before \"until\""));
    }
    let named = account_names(call);
    Ok(ReportScope { tree: account_tree(call).await?, named, period_ms: since_ms..until_ms })
}
