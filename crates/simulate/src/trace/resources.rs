//! The CPUs, nodes, memory, devices and licenses of a row of `sacct`, from their columns and the lists of TRES.

use std::collections::BTreeMap;

use muster_model::resources::licenses::{self, Licenses};

use super::row::{Cell, Row};
use super::{TraceGres, TraceJob, TraceMemory};

pub(super) const UNREADABLE: &str = "cannot be read, and is ignored";
/// Each is 1024 times the one before it, also in counts.
const SUFFIXES: [char; 5] = ['K', 'M', 'G', 'T', 'P'];
const MIB: f64 = 1_048_576.0;
/// These devices are parts of a GPU. A job that has whole nodes is listed with the GPUs and with their parts.
const GPU_PARTS: [&str; 2] = ["shard", "mps"];

/// One list of TRES. 0 is not known.
#[derive(Default)]
struct TresList {
    cpus: u64,
    nodes: u64,
    mem_mib: u64,
    /// By name.
    gres: BTreeMap<String, TraceGres>,
    licenses: Licenses,
}

/// What the job had outweighs what it asked for, because that is what other jobs have waited for.
pub(super) fn read(row: &mut Row, job: &mut TraceJob) {
    let requested = tres_list(row, "ReqTRES");
    let allocated = tres_list(row, "AllocTRES");
    job.cpus = count(row, &["AllocCPUS", "NCPUS"])
        .or(known(allocated.cpus))
        .or_else(|| count(row, &["ReqCPUS"]))
        .or(known(requested.cpus))
        .unwrap_or(0);
    job.nodes = count(row, &["AllocNodes", "NNodes"]).or(known(allocated.nodes)).unwrap_or(0);
    if job.nodes == 0 {
        // Every job asks for at least one node, so that says nothing.
        let least = known(requested.nodes).or_else(|| count(row, &["ReqNodes"]));
        job.min_nodes = least.filter(|nodes| *nodes > 1).unwrap_or(0);
    }
    job.memory = match requested.mem_mib.max(allocated.mem_mib) {
        0 => requested_memory(row),
        mib => Some(TraceMemory::Total(mib)),
    };
    job.gres = devices(requested.gres, allocated.gres);
    job.licenses = requested.licenses;
    job.licenses.extend(allocated.licenses);
    // The lists have only the licenses that `AccountingStorageTRES` names.
    if let Some(cell) = row.first(&["Licenses"]) {
        match licenses::parse(&cell.text.to_lowercase()) {
            Some(all) => job.licenses.extend(all),
            None => row.warn(cell, UNREADABLE),
        }
    }
}

fn known(count: u64) -> Option<u32> {
    u32::try_from(count).ok().filter(|count| *count > 0)
}

/// The first of these columns that has a count above 0.
fn count(row: &mut Row, columns: &[&'static str]) -> Option<u32> {
    for column in columns {
        let Some(cell) = row.first(&[column]) else { continue };
        if let Some(count) = amount(row, cell, cell.text, 1.0).and_then(known) {
            return Some(count);
        }
    }
    None
}

/// Old versions of Slurm append `n` for each node or `c` for each CPU. New ones print the sum. `0?` is not known.
fn requested_memory(row: &mut Row) -> Option<TraceMemory> {
    let cell = row.first(&["ReqMem"]).filter(|cell| cell.text != "0?")?;
    let size = cell.text.strip_suffix(['n', 'c']).unwrap_or(cell.text);
    if size == "0" {
        row.warn(cell, "does not say how much memory the job had, so it gets the default: add the column AllocTRES");
    }
    let mib = amount(row, cell, size, MIB).filter(|mib| *mib > 0)?;
    match &cell.text[size.len()..] {
        "n" => Some(TraceMemory::PerNode(mib)),
        "c" => Some(TraceMemory::PerCpu(mib)),
        _ => Some(TraceMemory::Total(mib)),
    }
}

/// A job keeps the type that it asked for. If it asked for none, it can use any.
fn devices(mut all: BTreeMap<String, TraceGres>, allocated: BTreeMap<String, TraceGres>) -> Vec<TraceGres> {
    for (name, had) in allocated {
        let count = had.count;
        let gres = all.entry(name).or_insert(had);
        gres.count = gres.count.max(count);
    }
    all.retain(|_, gres| gres.count > 0);
    if all.contains_key("gpu") {
        all.retain(|name, _| !GPU_PARTS.contains(&name.as_str()));
    }
    all.into_values().collect()
}

fn tres_list(row: &mut Row, column: &'static str) -> TresList {
    let mut list = TresList::default();
    let Some(whole) = row.first(&[column]) else { return list };
    let mut counts_by_type: BTreeMap<&str, BTreeMap<&str, u64>> = BTreeMap::new();
    for text in whole.text.split(',').map(str::trim).filter(|text| !text.is_empty()) {
        let cell = Cell { column, text };
        let (name, value) = text.split_once('=').unwrap_or((text, ""));
        let Some(count) = amount(row, cell, value, if name == "mem" { MIB } else { 1.0 }) else { continue };
        match name.split_once('/').unwrap_or((name, "")) {
            ("cpu", "") => list.cpus = count,
            ("node", "") => list.nodes = count,
            ("mem", "") => list.mem_mib = count,
            // These are results of a run. The simulated cluster computes its own.
            ("billing" | "energy", "") => {}
            ("license", license) => _ = list.licenses.insert(license.to_lowercase(), count),
            ("gres", gres) => {
                let (name, kind) = gres.split_once(':').unwrap_or((gres, ""));
                counts_by_type.entry(name).or_default().insert(kind, count);
            }
            _ => row.warn(cell, &format!("is ignored: {} is not simulated", name.escape_debug())),
        }
    }
    for (name, mut counts) in counts_by_type {
        // The entry without a type is the sum of all types.
        let sum = counts.remove("").unwrap_or(0);
        let count = sum.max(counts.values().copied().fold(0, u64::saturating_add));
        let only_type = counts.iter().find(|(_, typed)| **typed == count).map(|(kind, _)| *kind);
        if only_type.is_none() && !counts.is_empty() {
            row.warn(whole, "has several types of one device, so the job takes any type");
        }
        let gres = TraceGres { name: name.to_owned(), kind: only_type.unwrap_or_default().to_owned(), count };
        list.gres.insert(name.to_owned(), gres);
    }
    list
}

/// Reads `text`, a part of `cell`, such as `8` or `1.50G`. The result counts `unit`s, as a plain number does.
fn amount(row: &mut Row, cell: Cell, text: &str, unit: f64) -> Option<u64> {
    let amount = match SUFFIXES.iter().zip(1..).find(|(suffix, _)| text.ends_with(**suffix)) {
        Some((_, power)) => scaled(row, cell, &text[..text.len() - 1], 1024f64.powi(power) / unit),
        None => row.number(Cell { text, ..cell }).filter(|number| number.fract() == 0.0),
    };
    if amount.is_none() {
        row.warn(cell, UNREADABLE);
    }
    amount.map(|amount| amount as u64)
}

/// `sacct` prints two digits behind the point, whatever that loses.
fn scaled(row: &mut Row, cell: Cell, digits: &str, factor: f64) -> Option<f64> {
    let value = digits.parse::<f64>().ok().filter(|value| value.is_finite() && *value >= 0.0)? * factor;
    if !digits.contains('.') {
        return Some(value.ceil());
    }
    if value.fract() != 0.0 || value == 0.0 {
        row.warn(cell, "is rounded: use sacct --noconvert, without --units");
    }
    Some(value.round())
}
