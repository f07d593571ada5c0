//! Keys of `scontrol update` whose values differ from those of their options, and that the REST API does not change.

use muster_dialect::time::parse_seconds;
use muster_proto::durable::{JobField, UpdateJob};

use super::field::{Input, RequestField, put};

pub(super) const FIELDS: &[RequestField] = &[
    RequestField::without_option().update_with(&["Core[Spec]"], |update, input| {
        put(update, JobField::CoreSpec, spec_count(input), |job, cores| job.request.set_spec_cores(cores))
    }),
    RequestField::without_option().update_with(&["Thre[adSpec]"], |update, input| {
        put(update, JobField::CoreSpec, spec_count(input), |job, threads| {
            job.request.options_mut().thread_spec = threads.unwrap_or(0);
        })
    }),
    RequestField::without_option().update_with(&["Switc[hes]"], update_switches),
    RequestField::without_option()
        .update_with(&["wait-[for-switch]"], |update, input| update_switch_wait(update, input.text().parse().ok())),
    RequestField::without_option().text(|job| &mut job.mcs_label).update(&["MCS[Label]"], JobField::McsLabel),
];

/// The inner `None` takes the request back.
fn spec_count(input: &Input<'_>) -> Option<Option<u32>> {
    match input.text() {
        "-1" | "*" => Some(None),
        count => count.parse().ok().map(Some),
    }
}

/// `count[@max-time]`. Without a time, the job keeps its own.
fn update_switches(update: &mut UpdateJob, input: &Input<'_>) -> Option<()> {
    let (count, time) = input.text().split_once('@').unwrap_or((input.text(), ""));
    if !time.is_empty() {
        update_switch_wait(update, seconds(time))?;
    }
    put(update, JobField::Switches, count.parse().ok(), |job, count| job.request.options_mut().switches = count)
}

fn update_switch_wait(update: &mut UpdateJob, wait_s: Option<u32>) -> Option<()> {
    put(update, JobField::SwitchWait, wait_s, |job, wait_s| job.request.options_mut().switch_wait_s = wait_s)
}

/// Reads a finite time, without rounding it to minutes.
pub(super) fn seconds(text: &str) -> Option<u32> {
    parse_seconds(text).ok()??.try_into().ok()
}
