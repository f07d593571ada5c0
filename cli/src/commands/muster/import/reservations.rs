//! Creates Slurm's reservations, on the nodes that they have there. One that exists is only compared.

use muster_dialect::hostlist;

use super::differences;
use super::nodes::LEFT_TO_MUSTER;
use super::query::Query;
use super::shown::{self, Listings, Shown};
use super::summary::Summary;
use super::target::Target;
use crate::connect::{local, now_ms};

/// Keys that `scontrol create` takes as `scontrol show` prints them.
const COPIED: &str =
    "Users Groups Accounts QOS AllowedPartitions Licenses BurstBuffer Features PartitionName MaxStartDelay Comment";
/// Flags that follow from the way in which the nodes were named.
const DERIVED_FLAGS: [&str; 3] = ["", "SPEC_NODES", "ALL_NODES"];

pub(super) fn import(
    reservations: &Listings,
    read_s: u64,
    target: &Target,
    summary: &mut Summary,
) -> Result<(), String> {
    // One that may overlap others can be created after them, and not always before them.
    let mut new: Vec<_> =
        reservations.slurm.iter().filter(|(name, _)| !reservations.muster.contains_key(*name)).collect();
    new.sort_by_key(|(_, old)| old.has("Flags", "MAINT") || old.has("Flags", "OVERLAP"));
    for (name, old) in new {
        if name == LEFT_TO_MUSTER || (old.has("Flags", "MAINT") && old.has("Flags", "ALL_NODES")) {
            summary.leave_out("reservations that count as part of the move", name);
            continue;
        }
        match target.change(&command(name, old, read_s)) {
            Ok(()) => summary.add("reservation", name.clone()),
            Err(why) => summary.refuse(&format!("reservation {name}"), &why),
        }
    }
    for (name, own) in shown::parse(&target.ask(&Query::Reservations.words(""))?) {
        let Some(old) = reservations.slurm.get(&name) else {
            summary.leave_out("reservations that only Muster has, kept", name);
            continue;
        };
        if let Some(settings) = differences::settings(old, Some(&own), |key| is_compared(old, key)) {
            summary.add_line("Reservations have other values in Slurm", format!("ReservationName={name} {settings}"));
        }
    }
    Ok(())
}

fn is_compared(old: &Shown, key: &str) -> bool {
    match key {
        "StartTime" | "EndTime" if old.has("Flags", "TIME_FLOAT") => false,
        // No reservation can begin in the past.
        "StartTime" => old.get("State") != "ACTIVE",
        "EndTime" | "Nodes" | "CoreCnt" | "TRES" | "Flags" => true,
        key => COPIED.split(' ').any(|it| it == key),
    }
}

fn command(name: &str, old: &Shown, read_s: u64) -> Vec<String> {
    let mut words = vec!["scontrol".to_owned(), "create".to_owned(), format!("ReservationName={name}")];
    let copied = COPIED.split(' ').filter(|key| !old.get(key).is_empty());
    words.extend(copied.map(|key| format!("{key}={}", old.get(key))));
    words.extend(times(old, read_s));
    if old.has("Flags", "ALL_NODES") || old.has("Flags", "PART_NODES") {
        words.push("Nodes=ALL".to_owned());
    } else if old.has("Flags", "REPLACE") || old.has("Flags", "REPLACE_DOWN") {
        words.push(format!("NodeCnt={}", old.get("NodeCnt")));
    } else if !old.get("Nodes").is_empty() {
        words.push(format!("Nodes={}", old.get("Nodes")));
    }
    if !old.cores.is_empty() {
        let counts: Vec<String> = old.cores.iter().map(|ids| count(ids).to_string()).collect();
        words.push(format!("CoreCnt={}", counts.join(",")));
    }
    let mut flags: Vec<&str> = old.get("Flags").split(',').filter(|flag| !DERIVED_FLAGS.contains(flag)).collect();
    if repeats(old) && old.get("State") == "ACTIVE" {
        flags.push("FORCE_START");
    }
    if !flags.is_empty() {
        words.push(format!("Flags={}", flags.join(",")));
    }
    words
}

/// `read_s`: when Slurm printed the reservation.
fn times(old: &Shown, read_s: u64) -> [String; 2] {
    let [start_s, end_s] = ["StartTime", "EndTime"].map(|key| u64::from(old.get(key).parse::<u32>().unwrap_or(0)));
    if old.has("Flags", "TIME_FLOAT") {
        let minutes = start_s.saturating_sub(read_s) / 60;
        return [format!("StartTime=now+{minutes}minutes"), format!("Duration={}", old.get("Duration"))];
    }
    let start = if start_s * 1_000 < now_ms() && !repeats(old) { "now".to_owned() } else { local(start_s * 1_000) };
    [format!("StartTime={start}"), format!("EndTime={}", local(end_s * 1_000))]
}

/// Such a reservation has to keep its time of day and its length, also if it has begun.
fn repeats(old: &Shown) -> bool {
    ["HOURLY", "DAILY", "WEEKDAY", "WEEKEND", "WEEKLY"].iter().any(|flag| old.has("Flags", flag))
}

/// The number of ids in `0-3,8`.
fn count(ids: &str) -> usize {
    hostlist::parse(&format!("core[{ids}]")).map_or(0, |cores| cores.len())
}
