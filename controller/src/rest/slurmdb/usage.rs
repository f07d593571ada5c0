//! Adds the usage of a period to a list of associations or workload keys.

use muster_channel::time_zone;
use muster_dialect::date::hour_start;
use muster_fields::records::{AccountingLine, past_ms};
use muster_fields::{Problem, json};
use muster_proto::wire::{ReportUsage, reply, request};

use super::job_filters::time_ms;
use crate::rest::call::{RestCall, unexpected};

const HOUR_S: u64 = 3_600;

/// As in sreport, the period has whole hours, and is yesterday by default.
pub(super) async fn with_usage(
    call: &RestCall,
    mut lines: Vec<AccountingLine>,
) -> Result<Vec<AccountingLine>, Problem> {
    let today_ms = midnight_ms(call.now_ms());
    let yesterday_ms = midnight_ms(today_ms.saturating_sub(1));
    let start_s = hour_s(time_ms(call, "usage_start")?.unwrap_or(yesterday_ms));
    let end_s = hour_s(time_ms(call, "usage_end")?.unwrap_or(today_ms)).max(start_s + HOUR_S);
    let question = ReportUsage { start_s, end_s, by_wckey: true, ..ReportUsage::default() };
    let asked = call.ask(request::Body::ReportUsage(question), "Unable to query usage").await?;
    let reply::Body::UsageReport(report) = asked else { return Err(unexpected()) };
    call.in_background(move || {
        json::add_usage(&mut lines, &report, start_s);
        lines
    })
    .await
}

fn midnight_ms(at_ms: u64) -> u64 {
    past_ms("00:00", at_ms, &time_zone()).unwrap_or(at_ms)
}

fn hour_s(at_ms: u64) -> u64 {
    hour_start((at_ms / 1_000).cast_signed(), &time_zone()).try_into().unwrap_or(0)
}
