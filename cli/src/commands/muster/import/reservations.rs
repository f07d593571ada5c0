//! Creates Slurm's reservations, on the nodes that they have there. One that exists is only compared.

use muster_dialect::hostlist;

use super::differences;
use super::losses::{Losses, is_accepted};
use super::nodes::LEFT_TO_MUSTER;
use super::query::Query;
use super::shown::{self, Listings, Shown};
use super::summary::Summary;
use super::target::Target;
use crate::connect::{local, now_ms, user_id};

/// Keys that `scontrol create` takes as `scontrol show` prints them.
const COPIED: &str =
    "Users Groups Accounts QOS AllowedPartitions Licenses BurstBuffer Features PartitionName MaxStartDelay Comment";
/// Flags that follow from the way in which the nodes were named.
const DERIVED_FLAGS: [&str; 3] = ["", "SPEC_NODES", "ALL_NODES"];

/// Adds the reservations that are known not to arrive.
pub(super) fn name_losses(reservations: &Listings, nodes: &Listings, losses: &mut Losses) {
    for (name, old) in missing(reservations).filter(|(name, _)| *name != LEFT_TO_MUSTER) {
        if let Some(why) = obstacle(name, old, nodes) {
            losses.add(&loss_name(name), why);
        }
    }
}

/// Returns the number of reservations that the cluster has refused, and that `accepted` does not name.
pub(super) fn import(
    reservations: &Listings,
    read_s: u64,
    accepted: &[String],
    target: &Target,
    summary: &mut Summary,
) -> Result<usize, String> {
    let mut refused = 0;
    // One that may overlap others can be created after them, and not always before them.
    let mut new: Vec<_> = missing(reservations).collect();
    new.sort_by_key(|(_, old)| old.has("Flags", "MAINT") || old.has("Flags", "OVERLAP"));
    for (name, old) in new {
        if name == LEFT_TO_MUSTER || stops_all_nodes(old) {
            summary.leave_out("reservations that count as part of the move", name);
            continue;
        }
        match target.change(&command(name, old, read_s)) {
            Ok(()) => summary.add("reservation", name.clone()),
            Err(_) if is_accepted(&loss_name(name), accepted) => summary.leave_out("reservations, as accepted", name),
            Err(why) => {
                refused += 1;
                summary.refuse(&loss_name(name), &why);
            }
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
    Ok(refused)
}

/// Slurm's reservations that this cluster lacks. An export may have some that have ended since.
fn missing(reservations: &Listings) -> impl Iterator<Item = (&String, &Shown)> {
    let has_ended = |old: &Shown| {
        let is_past = old.get("EndTime").parse::<u64>().is_ok_and(|end_s| end_s <= now_ms() / 1_000);
        is_past && !repeats(old) && !old.has("Flags", "TIME_FLOAT")
    };
    reservations.slurm.iter().filter(move |(name, old)| !reservations.muster.contains_key(*name) && !has_ended(old))
}

fn obstacle(name: &str, old: &Shown, nodes: &Listings) -> Option<String> {
    if stops_all_nodes(old) {
        return Some("it stops all nodes, and may serve the move. If it does not, create it in Muster".to_owned());
    }
    if name.contains(char::is_whitespace) {
        return Some("Muster takes no blank in a name".to_owned());
    }
    let mut users = old.get("Users").split_terminator(',').map(|user| user.trim_start_matches('-'));
    if let Some(user) = users.find(|user| user_id(user).is_err()) {
        return Some(format!("this host has no user {user}"));
    }
    if ["ALL_NODES", "PART_NODES", "REPLACE", "REPLACE_DOWN"].iter().any(|flag| old.has("Flags", flag)) {
        return None;
    }
    let names = hostlist::parse(old.get("Nodes")).unwrap_or_default();
    names.iter().find(|node| !nodes.muster.contains_key(*node)).map(|node| format!("Muster has no node {node}"))
}

fn stops_all_nodes(old: &Shown) -> bool {
    old.has("Flags", "MAINT") && old.has("Flags", "ALL_NODES")
}

fn loss_name(name: &str) -> String {
    format!("reservation/{name}")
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
