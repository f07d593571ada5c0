//! `scontrol show ENTITY [ID]`.

mod config;
mod job;
mod node;
mod partition;
mod reservation;
mod step;

use super::update::is_reservation;
use super::{Control, hosts, is_this_host};

/// Runs it with the words after `show`.
pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let Some(word) = words.first() else { return control.fail("too few arguments for keyword:show") };
    // `show node=n1` is `show node n1`.
    let (entity, id) = match word.split_once('=') {
        Some((entity, id)) => (entity.to_ascii_lowercase(), Some(id)),
        None => (word.to_ascii_lowercase(), words.get(1).map(String::as_str)),
    };
    match entity.as_str() {
        "job" | "jobs" | "jobid" => job::run(control, id),
        "node" | "nodes" | "nodename" => node::run(control, id),
        "partition" | "partitions" | "part" | "partitionname" => partition::run(control, id),
        "step" | "steps" | "stepid" => step::run(control, id),
        "config" | "configuration" | "conf" => config::run(control),
        "hostnames" | "hostname" => hosts::names(control, id),
        "hostlist" => hosts::folded(control, id, false),
        "hostlistsorted" => hosts::folded(control, id, true),
        word if is_reservation(word) => reservation::run(control, id),
        "licenses" | "license" => reservation::licenses(control, id),
        "slurmd" => super::local_node::show_daemon(control),
        "daemons" => control.print(&daemons(control)),
        // Things that this version does not support, so there are none.
        "frontend" => control.print("No nodes in the system\n"),
        "burstbuffer" | "bbstat" | "dwstat" => 0,
        "federation" => control.print("There are no federations.\n"),
        "topology" | "assoc_mgr" | "aliases" | "topoconf" => {
            control.fail(&format!("show {entity}: not supported by this version"))
        }
        _ => control.fail(&format!("invalid entity:{word} for keyword:show ")),
    }
}

/// The daemons on this host, according to the configuration.
fn daemons(control: &Control) -> String {
    let Ok(site) = control.site() else { return String::new() };
    let mut daemons = Vec::new();
    if site.config.slurmctld_hosts.iter().any(|controller| is_this_host(&controller.name)) {
        daemons.push("slurmctld");
    }
    if site.config.nodes.iter().any(|node| is_this_host(&node.hostname)) {
        daemons.push("slurmd");
    }
    daemons.join(" ") + "\n"
}
