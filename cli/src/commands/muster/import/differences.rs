//! Settings of the running Slurm that this cluster lacks, as lines for slurm.conf. The import changes no configuration.

use std::collections::BTreeMap;

use muster_dialect::hostlist;

use super::shown::{Listings, Shown};
use super::summary::Summary;

const HEADING: &str = "The running Slurm differs. To get its settings, merge these into the lines of slurm.conf";
/// The settings among the keys of `scontrol show node`.
const OF_NODES: &str = "AvailableFeatures Boards CPUTot CoresPerSocket CpuBind Gres NodeAddr NodeHostName Port RealMemory \
    Sockets ThreadsPerCore TmpDisk Topology Weight";
/// Keys of `scontrol show partition` that follow from others, or that only the files can set and Muster does not show.
const NOT_OF_PARTITIONS: [&str; 7] =
    ["TotalCPUs", "TotalNodes", "TRES", "NodeSets", "ResumeTimeout", "SuspendTimeout", "SuspendTime"];
/// Values that a new line need not state.
const DEFAULTS: [&str; 6] = ["ALL", "NO", "NONE", "OFF", "UNLIMITED", "0"];

pub(super) fn of_nodes(nodes: &Listings, summary: &mut Summary) {
    let mut alike: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for (name, old) in &nodes.slurm {
        if let Some(settings) = settings(old, nodes.muster.get(name), |key| OF_NODES.split(' ').any(|it| it == key)) {
            alike.entry(settings).or_default().push(name);
        }
    }
    for (settings, names) in alike {
        summary.add_line(HEADING, format!("NodeName={} {settings}", hostlist::fold_sorted(&names)));
    }
    name_surplus("nodes", nodes, summary);
}

pub(super) fn of_partitions(partitions: &Listings, summary: &mut Summary) {
    for (name, old) in &partitions.slurm {
        if let Some(settings) = settings(old, partitions.muster.get(name), |key| !NOT_OF_PARTITIONS.contains(&key)) {
            summary.add_line(HEADING, format!("PartitionName={name} {settings}"));
        }
    }
    name_surplus("partitions", partitions, summary);
}

pub(super) fn of_licenses(licenses: &Listings, summary: &mut Summary) {
    for (name, old) in &licenses.slurm {
        let own_total = licenses.muster.get(name).map(|own| own.get("Total"));
        if own_total == Some(old.get("Total")) {
            continue;
        }
        if old.get("Remote") != "yes" {
            summary.add_line(HEADING, format!("Licenses={name}:{}", old.get("Total")));
        } else if own_total.is_some() {
            summary.leave_out("Slurm's counts of remote licenses", format!("{name}:{}", old.get("Total")));
        }
    }
}

/// `KEY=VALUE …` with Slurm's values, for the compared keys that differ. `None`: there is none.
pub(super) fn settings(old: &Shown, own: Option<&Shown>, is_compared: impl Fn(&str) -> bool) -> Option<String> {
    let mut words = Vec::new();
    let mut unset = Vec::new();
    for (key, value) in old.values.iter().filter(|(key, _)| is_compared(key)) {
        let is_same = match own {
            None => value.is_empty() || DEFAULTS.contains(&value.as_str()),
            // Each version of Slurm shows other switches.
            Some(own) if value == "NO" && own.get(key).is_empty() => true,
            Some(own) => items(value) == items(own.get(key)),
        };
        let key = match key.as_str() {
            "AvailableFeatures" => "Features",
            "CPUTot" => "CPUs",
            key => key,
        };
        match key {
            _ if is_same => {}
            // slurm.conf takes no empty value.
            _ if value.is_empty() => unset.push(key),
            "Gres" => words.push(format!("Gres={}", items(value).join(","))),
            "JobDefaults" => words.push(value.replace(',', " ")),
            _ => words.push(format!("{key}={value}")),
        }
    }
    if !unset.is_empty() {
        words.push(format!("# without {}", unset.join(", ")));
    }
    if words.is_empty() { None } else { Some(words.join(" ")) }
}

/// Sorted, and without the sockets of `gpu:2(S:0,2)`, which only a registered node has.
fn items(list: &str) -> Vec<&str> {
    let parts = list.split("(S:").enumerate();
    let outside = parts.map(|(at, part)| if at == 0 { part } else { part.split_once(')').map_or("", |it| it.1) });
    let mut items: Vec<&str> = outside.flat_map(|part| part.split(',')).filter(|item| !item.is_empty()).collect();
    items.sort_unstable();
    items
}

fn name_surplus(kind: &str, listings: &Listings, summary: &mut Summary) {
    // Each site has nodes and partitions, so this list could not be read.
    if listings.slurm.is_empty() {
        return;
    }
    for name in listings.muster.keys().filter(|name| !listings.slurm.contains_key(*name)) {
        summary.leave_out(format!("{kind} that only Muster has, kept"), name);
    }
}
