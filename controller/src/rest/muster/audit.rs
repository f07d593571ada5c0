//! The audit, in pages.

use muster_fields::Problem;
use muster_fields::own::AuditEntry;
use muster_proto::wire::ListAudit;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use schemars::JsonSchema;
use serde::Serialize;

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::identities::queried_uids;
use crate::rest::query::{number, parse};

/// Entries of a page without `max_entries`.
const ENTRIES: u32 = 100;
/// Job ids in one page of the audit. The page ends with the entry that exceeds this.
const JOB_IDS_MAX: u64 = 100_000;

/// A page of the audit.
#[derive(Serialize, JsonSchema)]
pub(super) struct AuditPage {
    /// The newest first.
    entries: Vec<AuditEntry>,
    /// The parameter `before` for the next page; null: there is none.
    continue_before: Option<u64>,
}

pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    let asked = call.ask(Body::ListAudit(question(call).await?), "Unable to query the audit").await?;
    let Reply::Audit(list) = asked else { return Err(unexpected()) };
    let (mut entries, mut before, mut ids) = (Vec::new(), list.continue_before, 0);
    for row in &list.entries {
        if ids > JOB_IDS_MAX {
            before = row.number + 1;
            break;
        }
        ids += row.jobs.iter().map(|range| u64::from(range.last.abs_diff(range.first)) + 1).sum::<u64>();
        entries.push(AuditEntry::from(row));
    }
    Ok(Answer::own(&AuditPage { entries, continue_before: (before != 0).then_some(before) }))
}

async fn question(call: &RestCall) -> Result<ListAudit, Problem> {
    let time_ms = |key| number::<u32>(call, key).map(|seconds| seconds.map(|seconds| u64::from(seconds) * 1_000));
    Ok(ListAudit {
        users: queried_uids(call).await?,
        jobs: call.parameters("job_id").map(|id| parse(id, "job_id")).collect::<Result<_, _>>()?,
        start_ms: time_ms("since")?.unwrap_or(0),
        end_ms: time_ms("until")?.map_or(0, |ms| ms + 999),
        before: number(call, "before")?.unwrap_or(0),
        max_rows: number(call, "max_entries")?.map_or(ENTRIES, std::num::NonZeroU32::get),
        kinds: Vec::new(),
    })
}
