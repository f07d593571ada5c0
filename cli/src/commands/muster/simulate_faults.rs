//! `muster simulate --faults`: how much time would a large job lose to the faults of a trace? Contacts no cluster.

use muster_simulate::{FaultTrace, Workload, replay_faults};

use super::command_line::{Arguments, JSON, Subcommand, valued};
use super::simulate::{text_of, warn, with_progress};
use super::{print, told};

/// Nodes of the simulated cluster. Each small job is simulated, so the time grows with their number.
const NODES_MAX: u32 = 20_000;

pub(super) const SUBCOMMAND: Subcommand = Subcommand::new("simulate", run)
    .about("", "estimate the time that a large job loses to faults of nodes, with and without quick restarts")
    .options(&[
        valued("faults", "FILE", "the trace of faults; - is standard input"),
        valued("nodes", "NUMBER", "the nodes of the cluster. By default there are those that the trace names"),
        valued("job-nodes", "NUMBER", "the nodes of the job. By default it has nine tenths of them"),
        JSON,
    ])
    .required(&["faults"])
    .details(
        "\
FILE is a table with a heading, whose columns are separated by tabs, commas or semicolons. It needs the columns start_s
and end_s, in seconds since the beginning of the trace, and node. If a column \"class\" says silent, Power Supply,
Motherboard or CPU, the node stops answering. With any other fault its tasks fail, and a health check takes it out.

    muster simulate --faults faults.tsv --nodes 400 --job-nodes 360",
    );

fn run(arguments: &Arguments<'_>) -> u8 {
    match answer(arguments) {
        Ok(text) => print(&text),
        Err(why) => told(&why),
    }
}

fn answer(arguments: &Arguments<'_>) -> Result<String, String> {
    let path = arguments.value("faults").unwrap_or_default();
    let trace = FaultTrace::read(&text_of(path)?).map_err(|error| format!("{path}: {error}"))?;
    warn(path, &trace.warnings);
    if trace.nodes > NODES_MAX {
        return Err(format!("{path} names {} nodes, and at most {NODES_MAX} can be simulated", trace.nodes));
    }
    let nodes = number(arguments, "nodes", trace.nodes, NODES_MAX)?.unwrap_or(trace.nodes);
    let job_nodes = number(arguments, "job-nodes", 1, nodes)?.unwrap_or((nodes * 9 / 10).max(1));
    let workload = Workload { nodes, job_nodes };
    let report = with_progress(2 * trace.count(), "faults", |progress| replay_faults(&trace, workload, progress))?;
    if arguments.json() {
        return serde_json::to_string_pretty(&report).map(|text| text + "\n").map_err(|error| error.to_string());
    }
    Ok(report.to_string())
}

fn number(arguments: &Arguments<'_>, option: &str, least: u32, most: u32) -> Result<Option<u32>, String> {
    let Some(text) = arguments.value(option) else { return Ok(None) };
    match text.parse() {
        Ok(number) if (least..=most).contains(&number) => Ok(Some(number)),
        _ => Err(format!("--{option} must be a number from {least} to {most}")),
    }
}
