//! `muster waste --failures`: what interrupted runs have cost, by cause and by node.

use muster_dialect::errno;
use muster_fields::own::{FailureSums, Failures, InterruptedRuns, ReportScope, StandstillHours};

use super::table::aligned;
use crate::connect::{Reach, Refusal, local};

const UNKNOWN: &str = "-";

pub(super) async fn ask(reach: &Reach, scope: ReportScope) -> Result<Failures, Refusal> {
    let mut sums = FailureSums::new(scope);
    for question in sums.event_questions() {
        match reach.client.records(question).await {
            Ok(events) => sums.add_events(&events),
            Err(refusal) if refusal.error == errno::ESLURM_ACCESS_DENIED => break,
            Err(refusal) => return Err(refusal),
        }
    }
    let pages = reach.client.read_history(sums.question(), &reach.cluster, sums).await?;
    Ok(pages.sink.finish(pages.hides_jobs))
}

pub(super) fn as_text(report: &Failures) -> String {
    let period = format!("from {} until {}", local(report.since_ms), local(report.until_ms));
    let mut parts = Vec::new();
    if report.causes.is_empty() {
        parts.push(format!("No run was interrupted {period}.\n"));
    } else {
        parts.push(format!("Runs that were interrupted {period}, and the hours for which their jobs stood still:\n"));
        parts.push(by_cause(report));
    }
    if !report.nodes.is_empty() {
        parts.push(by_node(report));
    }
    parts.push(remarks(report));
    parts.join("\n")
}

fn by_cause(report: &Failures) -> String {
    let mut lines = vec![heading(report, "CAUSE")];
    for row in &report.causes {
        lines.push(cells(report, row.cause, &row.interrupted));
    }
    aligned(&lines)
}

fn by_node(report: &Failures) -> String {
    let mut head = heading(report, "NODE");
    head.extend(["HOURS OUT", "LAST REASON"].map(String::from));
    let mut lines = vec![head];
    for row in &report.nodes {
        let mut line = cells(report, &row.name, &row.interrupted);
        line.push(row.out_of_service_hours.map_or_else(|| UNKNOWN.to_owned(), hours));
        line.push(row.last_reason.clone().unwrap_or_default());
        lines.push(line);
    }
    aligned(&lines)
}

fn heading(report: &Failures, title: &str) -> Vec<String> {
    let total = if report.has_gpus { "GPU HOURS" } else { "CPU HOURS" };
    [title, "RUNS", "RESTARTED", total, "TO NOTICE", "TO END", "WAITING", "TO START"].map(String::from).into()
}

fn cells(report: &Failures, name: &str, runs: &InterruptedRuns) -> Vec<String> {
    let restarted = runs.restarted_runs.map_or_else(|| UNKNOWN.to_owned(), |count| count.to_string());
    let mut cells = vec![name.to_owned(), runs.runs.to_string(), restarted];
    match if report.has_gpus { runs.gpu_hours } else { runs.cpu_hours } {
        Some(StandstillHours { total, to_notice, to_end, waiting, to_start }) => {
            cells.extend([total, to_notice, to_end, waiting, to_start].map(hours));
        }
        None => cells.extend([UNKNOWN; 5].map(String::from)),
    }
    cells
}

/// A recovery takes seconds, so less than an hour has more digits.
fn hours(hours: f64) -> String {
    if hours >= 1.0 { format!("{hours:.1}") } else { format!("{hours:.3}") }
}

fn remarks(report: &Failures) -> String {
    let mut text =
        "Work since a job's last checkpoint is not included. A wait counts when the next run has begun.\n".to_owned();
    if !report.covers_all_users {
        text += "Because of PrivateData, only the jobs that you may see are counted.\n";
    }
    let without_times: u64 = report.causes.iter().map(|row| row.interrupted.runs_without_times).sum();
    if without_times != 0 {
        text += &format!("Runs without stored times count only under RUNS. There are {without_times}.\n");
    }
    match report.events_since_ms {
        None => {
            text += "The hours out of service are unknown, because the events of nodes are private or not stored.\n"
        }
        Some(since_ms) if since_ms > report.since_ms => {
            text += &format!("The hours out of service are known only since {}.\n", local(since_ms));
        }
        Some(_) => {}
    }
    text
}
