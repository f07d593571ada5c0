//! `scontrol show ENTITY [ID]`.

mod assoc_mgr;
mod buffers;
mod config;
mod job;
mod node;
mod partition;
mod reservation;
mod step;
mod topology;

use super::update::is_reservation;
use super::{Control, hosts, is_this_host};

pub(super) use config::as_data as config_as_data;

/// Runs it with the words after `show`.
pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let Some(word) = words.first() else { return control.fail("too few arguments for keyword:show") };
    // `show node=n1` is `show node n1`.
    let (entity, id) = match word.split_once('=') {
        Some((entity, id)) => (entity.to_ascii_lowercase(), Some(id)),
        None => (word.to_ascii_lowercase(), words.get(1).map(String::as_str)),
    };
    match in_full(&entity) {
        "job" | "jobs" | "jobid" => job::run(control, id.filter(|id| *id != "0")),
        "node" | "nodes" | "nodename" => node::run(control, id),
        "partition" | "partitions" | "part" | "partitionname" => partition::run(control, id),
        "step" | "steps" | "stepid" => step::run(control, id),
        "config" | "configuration" | "conf" => config::run(control),
        "topology" => topology::run(control, id.into_iter().chain(words.iter().skip(2).map(String::as_str))),
        "hostnames" | "hostname" => hosts::names(control, id),
        "hostlist" => hosts::folded(control, id, false),
        "hostlistsorted" => hosts::folded(control, id, true),
        word if is_reservation(word) => reservation::run(control, id),
        "licenses" | "license" => reservation::licenses(control, id),
        "slurmd" => super::local_node::show_daemon(control),
        "daemons" => control.print(&daemons(control)),
        "aliases" => aliases(control, id),
        "burstbuffer" => buffers::run(control, None),
        "bbstat" | "dwstat" => buffers::run(control, Some(&words[1..])),
        // Things that this version does not support, so there are none.
        "frontend" => control.print("No nodes in the system\n"),
        "federation" => 0,
        "assoc_mgr" | "cache" => assoc_mgr::run(control, &words[1..]),
        "topoconf" => topology::show_yaml(control),
        _ => control.fail(&format!("invalid entity:{word} for keyword:show")),
    }
}

/// The entity that an abbreviation stands for.
pub(super) fn in_full(word: &str) -> &str {
    // Each with the letters that it needs.
    let entities = [
        ("aliases", 2),
        ("assoc_mgr", 2),
        ("burstbuffer", 2),
        ("config", 1),
        ("daemons", 1),
        ("federation", 2),
        ("hostnames", 5),
        ("jobs", 1),
        ("licenses", 2),
        ("nodes", 1),
        ("partitions", 2),
        ("slurmd", 2),
        ("steps", 2),
        ("topology", 1),
        ("topoconf", 5),
    ];
    entities
        .into_iter()
        .find(|(name, least)| word.len() >= *least && name.starts_with(word))
        .map_or(word, |(name, _)| name)
}

/// The names of the nodes on a host, by default on this one.
fn aliases(control: &Control, host: Option<&str>) -> u8 {
    let Ok(site) = control.site() else { return 1 };
    let is_there = |name: &str| host.map_or_else(|| is_this_host(name), |host| host == name);
    let names: Vec<&str> =
        site.config.nodes.iter().filter(|it| is_there(&it.hostname)).map(|it| it.name.as_str()).collect();
    if names.is_empty() { 0 } else { control.print(&(names.join(" ") + "\n")) }
}

/// The daemons on this host, according to the configuration.
fn daemons(control: &Control) -> String {
    let Ok(site) = control.site() else { return String::new() };
    let mut daemons = Vec::new();
    if site.config.slurmctld_hosts.iter().any(|it| is_this_host(&it.name) || is_this_host(&it.addr)) {
        daemons.push("slurmctld");
    }
    if site.config.nodes.iter().any(|node| is_this_host(&node.hostname)) {
        daemons.push("slurmd");
    }
    daemons.join(" ") + "\n"
}
