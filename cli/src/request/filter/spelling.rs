//! The text that a filter reads for an option. Scripts compare with the texts of Slurm 26.05, however odd.

use muster_dialect::options::Table;
use muster_dialect::time::TimeLimit;
use muster_dialect::{mail, memory};
use muster_fields::request::{SALLOC, SBATCH, SRUN, directory};
use muster_proto::durable::Sharing;

use crate::connect::{Here, local};
use crate::request::draft::Draft;

/// A text, and the options that have it if they were not given. All others are nil.
const ABSENT: &[(&str, &str)] = &[
    (
        "unset",
        "async consolidate-segments contiguous core-spec disable-status exact exclusive external-launcher \
         extra-node-info get-user-env gres-flags hold ignore-pbs ignore-signals jobid kill-on-invalid-dep label \
         mem-bind mem-update multi-prog no-allocate no-kill no-requeue oom-kill-step overcommit overlap \
         oversubscribe parsable preserve-env quit-on-interrupt reboot requeue resv-ports segment spread-job \
         spread-segments stepmgr switches test-only thread-spec unbuffered use-min-nodes wait wait-for-children \
         x11",
    ),
    ("/lib,/usr/lib,/lib64,/usr/lib64", "bcast-exclude"),
    ("Unknown", "begin deadline"),
    ("bell-after-delay", "bell no-bell"),
    ("none", "compress"),
    (
        "-2",
        "cores-per-socket kill-on-bad-exit nice ntasks-per-core ntasks-per-gpu ntasks-per-node ntasks-per-socket \
         relative sockets-per-node threads-per-core",
    ),
    ("0", "cpus-per-gpu cpus-per-task immediate kill-command priority quiet treewidth verbose"),
    ("99", "gid uid"),
    ("NONE", "mail-type"),
    ("-1", "mincpus"),
    ("10", "msg-timeout"),
    ("1-0", "nodes"),
    ("1", "ntasks"),
    ("NotSet", "profile"),
    ("0@0", "signal"),
    ("error", "slurmd-debug"),
    ("60", "threads"),
    ("65534", "wait-all-nodes"),
];

/// These are never `invalid-context`, although some commands lack them.
const IN_ANY_CONTEXT: &str = "error get-user-env gid uid ignore-signals immediate input jobid kill-command kill-on-bad-exit \
    kill-on-invalid-dep open-mode output parsable x11";

/// `None`: nil.
pub(super) fn of(draft: &Draft, table: &Table, name: &str) -> Option<String> {
    let name = table.find(name).map_or(name, |option| option.means);
    let value = draft.values.get(name);
    if table.find(name).is_none() && is_option(name) && !has(IN_ANY_CONTEXT, name) {
        return Some("invalid-context".to_owned());
    }
    of_pair(draft, name).map(str::to_owned).or_else(|| match value {
        Some(value) => given(draft, name, value.as_deref()),
        None => absent(table, name),
    })
}

/// Whether any of the three commands has it.
pub(super) fn is_option(name: &str) -> bool {
    [&SBATCH, &SALLOC, &SRUN].iter().any(|table| table.find(name).is_some())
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
fn given(draft: &Draft, name: &str, value: Option<&str>) -> Option<String> {
    let (request, timing) = (&draft.job.request, &draft.job.timing);
    Some(match (name, value) {
        ("time" | "time-min" | "delay-boot", Some(text)) => TimeLimit::parse_request(text).ok()?.to_string(),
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
        ("immediate" | "kill-on-bad-exit" | "quiet", None) => "1".to_owned(),
        ("nice", None) => "100".to_owned(),
        ("propagate", None) => "ALL".to_owned(),
        ("x11", None) => "all".to_owned(),
        ("pty", None) => String::new(),
        (_, None) => "set".to_owned(),
    })
}

fn absent(table: &Table, name: &str) -> Option<String> {
    let job_id = std::env::var("SLURM_JOB_ID").ok().filter(|_| table.command == "srun");
    match name {
        "jobid" if job_id.is_some() => job_id,
        "job-name" if job_id.is_some() => std::env::var("SLURM_JOB_NAME").ok(),
        "chdir" if table.command != "salloc" => Some(Here::look(&[]).directory),
        "wait" if table.command == "srun" => Some("invalid-context".to_owned()),
        "jobid" | "kill-command" | "kill-on-bad-exit" if table.find(name).is_none() => None,
        _ => ABSENT.iter().find(|(_, names)| has(names, name)).map(|(text, _)| text.to_string()),
    }
}

/// In the largest unit that leaves a whole number. Megabytes have no letter.
fn size(mib: u64) -> String {
    let unit = (mib.trailing_zeros() as usize / 10).min(3);
    if mib == 0 { "0?".to_owned() } else { format!("{}{}", mib >> (10 * unit), ["", "G", "T", "P"][unit]) }
}

fn has(names: &str, name: &str) -> bool {
    names.split(' ').any(|it| it == name)
}
