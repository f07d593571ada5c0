//! The text that a filter reads for an option. The option's row has the usual cases.

use muster_dialect::options::Table;
use muster_dialect::time::TimeLimit;
use muster_dialect::{mail, memory};
use muster_fields::request::{Spelling, by_option, directory};
use muster_proto::durable::Sharing;

use crate::connect::{Here, local};
use crate::request::draft::Draft;

/// `None`: nil.
pub(super) fn of(draft: &Draft, table: &Table, name: &str) -> Option<String> {
    let name = table.find(name).map_or(name, |option| option.means);
    let value = draft.values.get(name);
    let spelling = by_option(name)?.spelling;
    if table.find(name).is_none() && !spelling.is_in_any_context {
        return Some("invalid-context".to_owned());
    }
    of_pair(draft, name).map(str::to_owned).or_else(|| match value {
        Some(value) => given(draft, name, spelling, value.as_deref()),
        None => absent(table, name, spelling),
    })
}

/// Whether any of the three commands has it.
pub(super) fn is_option(name: &str) -> bool {
    by_option(name).is_some()
}

/// Two options that set the same thing have the same text.
fn of_pair<'a>(draft: &'a Draft, name: &str) -> Option<&'a str> {
    match name {
        "exclusive" | "oversubscribe" if draft.job.request.sharing() == Sharing::Shared => Some("oversubscribe"),
        "exclusive" | "oversubscribe" => Some(draft.values.get("exclusive")?.as_deref().unwrap_or("exclusive")),
        "requeue" | "no-requeue" => draft.job.requeue.map(|is_on| if is_on { "requeue" } else { "no-requeue" }),
        "bell" | "no-bell" if draft.client.bell => Some("bell-always"),
        "bell" | "no-bell" if draft.values.contains_key("no-bell") => Some("bell-never"),
        _ => None,
    }
}

/// `None`: another option has replaced it.
fn given(draft: &Draft, name: &str, spelling: Spelling, value: Option<&str>) -> Option<String> {
    let (request, timing) = (&draft.job.request, &draft.job.timing);
    Some(match (name, value) {
        (_, Some(text)) if spelling.is_limit => TimeLimit::parse_request(text).ok()?.to_string(),
        ("begin", _) => local(timing.begin_ms),
        ("deadline", _) => local(timing.deadline_ms),
        ("mem", _) => size(request.mem_per_node_mib?),
        ("mem-per-cpu", _) => size(request.mem_per_cpu_mib?),
        ("mem-per-gpu", _) => size(Some(request.mem_per_gres_mib).filter(|mib| *mib != 0)?),
        ("tmp", Some(text)) => size(memory::parse_mib(text).ok()?),
        ("nodes", _) if request.max_nodes > request.min_nodes => format!("{}-{}", request.min_nodes, request.max_nodes),
        ("nodes", _) => request.min_nodes.to_string(),
        ("gres", _) if !draft.client.gres.is_empty() => draft.client.gres.replace("gres:", "gres/"),
        ("chdir", _) => directory(value, &Here::look(&[]).directory),
        ("mail-type", Some(text)) => mail::print(mail::parse(text)?),
        ("open-mode", Some(text)) => text.to_lowercase().chars().take(1).collect(),
        ("verbose", _) => draft.client.verbose.to_string(),
        (_, Some(text)) => text.to_owned(),
        (_, None) => spelling.bare.to_owned(),
    })
}

fn absent(table: &Table, name: &str, spelling: Spelling) -> Option<String> {
    let job_id = std::env::var("SLURM_JOB_ID").ok().filter(|_| table.command == "srun");
    match name {
        "jobid" if job_id.is_some() => job_id,
        "job-name" if job_id.is_some() => std::env::var("SLURM_JOB_NAME").ok(),
        "chdir" if table.command != "salloc" => Some(Here::look(&[]).directory),
        "wait" if table.command == "srun" => Some("invalid-context".to_owned()),
        "jobid" | "kill-command" | "kill-on-bad-exit" if table.find(name).is_none() => None,
        _ => spelling.absent.map(str::to_owned),
    }
}

/// In the largest unit that leaves a whole number. Megabytes have no letter.
fn size(mib: u64) -> String {
    let unit = (mib.trailing_zeros() as usize / 10).min(3);
    if mib == 0 { "0?".to_owned() } else { format!("{}{}", mib >> (10 * unit), ["", "G", "T", "P"][unit]) }
}
