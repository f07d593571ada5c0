//! Drains and comments of nodes. A node gets Slurm's until it joins, and is never changed afterwards.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::hostlist;
use muster_proto::durable::NodeRow;
use muster_proto::import::LEFT_TO_SLURM;

use super::shown::{Listings, Shown};
use super::source::Source;
use super::summary::Summary;
use super::target::Target;

/// The reason in Slurm of a node that moves to Muster.
pub(in super::super) const LEFT_TO_MUSTER: &str = "muster";
/// Slurm says this of each node whose slurmd was stopped, so it does not mean that the node is broken.
pub(in super::super) const SILENT: &str = "Not responding";
const POWERED_BY_BOTH: &str = "nodes that both systems may switch on and off; drain Slurm's with the reason slurm";
const LABELS: [&str; 4] = ["Comment", "Extra", "InstanceId", "InstanceType"];

pub(super) fn import(
    nodes: &Listings,
    source: &Source,
    target: &Target,
    is_last: bool,
    summary: &mut Summary,
) -> Result<(), String> {
    let mut updates: BTreeMap<Vec<String>, Vec<String>> = BTreeMap::new();
    let mut moved = Vec::new();
    let own_nodes = target.nodes()?;
    // Such a cluster may rely on cloud nodes that it has not started yet.
    let is_in_service = own_nodes.iter().filter_map(|info| info.row.as_ref()).any(|row| row.registered_ms != 0);
    for info in own_nodes {
        let row = info.row.unwrap_or_default();
        let Some((old, own)) = nodes.slurm.get(&row.name).zip(nodes.muster.get(&row.name)) else { continue };
        let has_joined = row.registered_ms != 0;
        if reason(old) == LEFT_TO_MUSTER || (has_joined && !info.is_in_slurm) {
            moved.push(row.name.clone());
        }
        if ![old.get("AvailableFeatures"), own.get("ActiveFeatures")].contains(&old.get("ActiveFeatures")) {
            summary.leave_out(format!("ActiveFeatures={}", old.get("ActiveFeatures")), &row.name);
        }
        let labels = LABELS.iter().filter(|key| !old.get(key).is_empty() && old.get(key) != own.get(key));
        let mut settings: Vec<String> = labels.map(|key| format!("{key}={}", old.get(key))).collect();
        if has_joined {
            name_differences(old, &row, &settings, summary);
            continue;
        }
        if reason(old) == SILENT {
            summary.leave_out("the state of nodes that do not answer Slurm", &row.name);
        }
        let may_be_woken = (info.cloud || row.epoch != 0) && !row.drain;
        if let Some(reason) = fault(old) {
            settings.extend(drain(&row, reason));
        } else if may_be_woken && reason(old) != LEFT_TO_MUSTER && !is_last {
            if is_in_service {
                summary.leave_out(POWERED_BY_BOTH, &row.name);
            } else {
                settings.extend(drain(&row, LEFT_TO_SLURM));
            }
        } else if row.drain && !is_out_of_service(old) {
            // An operator may have set it.
            summary.leave_out("drains that only Muster has, kept", &row.name);
        }
        if !settings.is_empty() {
            updates.entry(settings).or_default().push(row.name);
        }
    }
    for (settings, names) in updates {
        let names = hostlist::fold_sorted(&names);
        let command = ["scontrol".to_owned(), "update".to_owned(), format!("NodeName={names}")];
        target.change(&[&command[..], &settings[..]].concat()).map_err(|why| format!("node {names}: {why}"))?;
        summary.add("node", format!("{names} {}", settings.join(" ")));
    }
    for (name, old) in nodes.slurm.iter().filter(|(name, _)| !nodes.muster.contains_key(*name)) {
        if let Some(reason) = fault(old) {
            summary.leave_out("drains of nodes that Muster lacks", format!("{name} Reason={reason}"));
        }
    }
    ask_for_exclusion(source, moved, summary);
    Ok(())
}

/// After the last import, nothing else reminds the operator of these drains.
pub(super) fn name_left_to_slurm(target: &Target, summary: &mut Summary) -> Result<(), String> {
    let rows = target.nodes()?.into_iter().filter_map(|info| info.row);
    let names: Vec<String> = rows.filter(|row| row.drain && row.reason == LEFT_TO_SLURM).map(|row| row.name).collect();
    if !names.is_empty() {
        let heading = "These nodes are still drained with the reason slurm. When Slurm has left them, run in Muster";
        summary.add_line(heading, format!("scontrol update NodeName={} State=RESUME", hostlist::fold_sorted(&names)));
    }
    Ok(())
}

/// The words for `scontrol update` of a node that has not joined.
fn drain(row: &NodeRow, wanted: &str) -> Vec<String> {
    if row.drain && row.reason == wanted {
        return Vec::new();
    }
    // DOWN would end with the first registration, under ReturnToService=2.
    vec!["State=DRAIN".to_owned(), format!("Reason={wanted}")]
}

fn name_differences(old: &Shown, row: &NodeRow, labels: &[String], summary: &mut Summary) {
    const HEADING: &str = "Slurm's state of nodes that have joined";
    for label in labels {
        summary.leave_out(HEADING, format!("{} {label}", row.name));
    }
    if let Some(reason) = fault(old).filter(|reason| *reason != row.reason) {
        summary.leave_out(HEADING, format!("{} Reason={reason}", row.name));
    }
    if !is_out_of_service(old) && !row.drain {
        summary.add_line("These nodes are in service in both systems. Drain each in one of them", &row.name);
    }
}

/// Slurm calls its `SuspendProgram` for drained and DOWN nodes too.
fn ask_for_exclusion(source: &Source, mut moved: Vec<String>, summary: &mut Summary) {
    if source.setting("SuspendProgram").is_none() {
        return;
    }
    // The names before a count, as in `n[1-4]:2`, are not all excluded.
    let certain = source.setting("SuspendExcNodes").and_then(|list| list.rsplit(':').next()).unwrap_or_default();
    let excluded = BTreeSet::from_iter(hostlist::parse(certain).unwrap_or_default());
    moved.retain(|name| !excluded.contains(name));
    let names = if moved.is_empty() { "NODES".to_owned() } else { hostlist::fold_sorted(&moved) };
    let heading =
        "Slurm's SuspendProgram would switch off nodes that move. Add them to this line of Slurm's slurm.conf";
    summary.add_line(heading, format!("SuspendExcNodes={names}"));
}

/// Why Slurm gives the node no jobs, unless the move is the cause.
fn fault(old: &Shown) -> Option<&str> {
    match reason(old) {
        _ if !is_out_of_service(old) => None,
        LEFT_TO_MUSTER | SILENT => None,
        "" => Some("out of service in Slurm"),
        reason => Some(reason),
    }
}

fn is_out_of_service(old: &Shown) -> bool {
    ["DRAIN", "DOWN", "FAIL"].iter().any(|state| old.has("State", state))
}

/// Without `[root@TIME]`.
fn reason(old: &Shown) -> &str {
    let text = old.get("Reason");
    first_reason(text.rsplit_once(" [").map_or(text, |(reason, _)| reason))
}

/// After `SlurmdTimeout`, Slurm adds to the reason that the node is silent.
pub(in super::super) fn first_reason(reason: &str) -> &str {
    reason.strip_suffix(SILENT).and_then(|rest| rest.strip_suffix(" : ")).unwrap_or(reason)
}
