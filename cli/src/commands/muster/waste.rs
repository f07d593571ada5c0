//! `muster waste`: what users and accounts were given, against what they used.

use std::ops::Range;

use muster_fields::own::{ReportScope, Waste, WasteRow, WasteSums};
use serde_json::json;

use super::audit::time_ms;
use super::clusters::{self, CLUSTERS};
use super::command_line::{Arguments, JSON, Subcommand, flag, valued};
use super::table::aligned;
use super::{REPORTER, failures, idle_gpus, print, told};
use crate::connect::{Reach, Refusal, local, now_ms};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("waste", run)
    .about("", "compare what users and accounts were given with what they used, idle GPUs first")
    .options(&[
        flag("now", "list the GPUs that are allocated and idle now, in the jobs that you may cancel"),
        flag("failures", "show what interrupted runs have cost, by cause and by node"),
        valued("since", "TIME", "the start of the period, such as 2026-12-01 or now-30days (default: now-7days)"),
        valued("until", "TIME", "the end of the period"),
        valued("account", "NAMES", "count only the jobs of these accounts and their sub-accounts"),
        CLUSTERS,
        JSON,
    ])
    .details(
        "A run counts in the period in which it has ended. An account includes its sub-accounts.\n\
         \"-\" means that nothing was measured, or that a figure is not known.",
    )];

const ABOUT_NOW: &str = "\nRunning jobs are not included. --now lists their idle GPUs.\n";

fn run(arguments: &Arguments<'_>) -> u8 {
    let accounts: Vec<String> =
        arguments.values("account").flat_map(|list| list.split(',')).map(str::to_lowercase).collect();
    if arguments.has("now") && arguments.has("failures") {
        return told("--now and --failures are different reports: give one of them");
    }
    if arguments.has("now") {
        return idle_gpus::run(arguments, accounts);
    }
    let period_ms = match period(arguments) {
        Ok(period) => period,
        Err(why) => return told(&why),
    };
    clusters::for_each(arguments, None, async |reach| match report(arguments, reach, &accounts, &period_ms).await {
        Ok(text) => print(&text),
        Err(refusal) => refusal.report(REPORTER, &refusal.text),
    })
}

async fn report(
    arguments: &Arguments<'_>,
    reach: &Reach,
    accounts: &[String],
    period_ms: &Range<u64>,
) -> Result<String, Refusal> {
    let scope = ReportScope {
        tree: reach.client.account_tree().await?,
        named: accounts.to_vec(),
        period_ms: period_ms.clone(),
    };
    if arguments.has("failures") {
        let report = failures::ask(reach, scope).await?;
        return Ok(if arguments.json() {
            clusters::document(json!(report), reach)
        } else {
            failures::as_text(&report)
        });
    }
    let sums = WasteSums::new(scope);
    let waste = reach.client.read_history(sums.question(), &reach.cluster, sums).await?.sink.finish();
    Ok(if arguments.json() { clusters::document(json!(waste), reach) } else { as_text(&waste) + ABOUT_NOW })
}

fn period(arguments: &Arguments<'_>) -> Result<Range<u64>, String> {
    let now_ms = now_ms();
    let since_ms = time_ms("--since", arguments.value("since").unwrap_or("now-7days"), now_ms)?;
    let until_ms = arguments.value("until").map_or(Ok(now_ms), |text| time_ms("--until", text, now_ms))?;
    if since_ms >= until_ms {
        return Err("--since must be before --until".to_owned());
    }
    Ok(since_ms..until_ms)
}

fn as_text(waste: &Waste) -> String {
    let period = format!("from {} until {}", local(waste.since_ms), local(waste.until_ms));
    if waste.users.is_empty() {
        return format!("No run has ended {period}.\n");
    }
    let tables = format!("{}\n{}", table("USER", &waste.users), table("ACCOUNT", &waste.accounts));
    format!("Runs that ended {period}, in hours:\n\n{tables}")
}

fn table(title: &str, rows: &[WasteRow]) -> String {
    let head = [title, "RUNS", "GPU", "GPU MEASURED", "GPU IDLE", "CPU", "CPU IDLE", "GIB", "GIB UNUSED", "WORST JOB"];
    let hours = |hours: Option<f64>| hours.map_or_else(|| "-".to_owned(), |hours| format!("{hours:.1}"));
    let mut lines = vec![head.map(String::from).to_vec()];
    for row in rows {
        lines.push(vec![
            if row.name.is_empty() { "(none)".to_owned() } else { row.name.clone() },
            row.runs.to_string(),
            hours(Some(row.gpu_hours)),
            hours(Some(row.measured_gpu_hours)),
            hours(row.idle_gpu_hours),
            hours(Some(row.cpu_hours)),
            hours(row.idle_cpu_hours),
            hours(Some(row.mem_gib_hours)),
            hours(row.unused_mem_gib_hours),
            row.worst_job.clone(),
        ]);
    }
    aligned(&lines)
}
