//! `scontrol show topology [SWITCH|BLOCK|NODE]`, of the configuration in force.

use muster_dialect::conf::{self, Config, Switch, TopologyConf};
use muster_dialect::hostlist;
use muster_fields::own::nodes_below;
use muster_proto::wire::{ShowConfig, reply, request};

use super::super::{Control, ask};
use crate::connect::block_on;

/// A switch or block.
struct Line<'a> {
    name: &'a str,
    nodes: Vec<&'a str>,
    text: String,
}

pub(super) fn run(control: &Control, name: Option<&str>) -> u8 {
    let config = match in_force(control) {
        Ok(config) => config,
        Err(code) => return code,
    };
    let topology = &config.topology;
    let lines: Vec<Line> = match config.topology_plugin.as_str() {
        "topology/tree" => topology.switches.iter().map(|it| switch(topology, it)).collect(),
        "topology/block" => (0..topology.blocks.len()).map(|index| block(topology, index)).collect(),
        _ => Vec::new(),
    };
    let shown = lines.iter().filter(|line| name.is_none_or(|name| line.name == name || line.nodes.contains(&name)));
    let page: String = shown.map(|line| line.text.as_str()).collect();
    match name {
        _ if lines.is_empty() => control.reporter.error("No topology information available"),
        Some(name) if page.is_empty() => {
            control.reporter.error(&format!("Topology information contains no switch or node named {name}"));
        }
        _ => {}
    }
    control.print(&page)
}

fn in_force(control: &Control) -> Result<Config, u8> {
    let reach = control.site()?.reach(control.reporter).map_err(|error| error.report(control.reporter))?;
    let fail = |why: &str| control.fail(&format!("slurm_load_topo error: {why}"));
    let files = match block_on(ask(&reach, request::Body::ShowConfig(ShowConfig {}))) {
        Ok(reply::Body::Config(text)) => text.files.unwrap_or_default().files,
        Ok(_) => Vec::new(),
        Err(refusal) => return Err(fail(&refusal.text)),
    };
    let files: Vec<_> = files.into_iter().map(|file| (file.path, file.text)).collect();
    let config = files.first().and_then(|(root, _)| conf::parse(&conf::Stored(&files), root).config);
    config.ok_or_else(|| fail("Unexpected message received"))
}

fn switch<'a>(topology: &'a TopologyConf, switch: &'a Switch) -> Line<'a> {
    let Switch { name, level, link_speed, switches, .. } = switch;
    let nodes = nodes_below(topology, switch);
    let below = if switches.is_empty() { String::new() } else { format!(" Switches={}", hostlist::fold(switches)) };
    let list = hostlist::fold_sorted(&nodes);
    Line { name, nodes, text: format!("SwitchName={name} Level={level} LinkSpeed={link_speed} Nodes={list}{below}\n") }
}

fn block(topology: &TopologyConf, index: usize) -> Line<'_> {
    let ((name, nodes), size) = (&topology.blocks[index], topology.block_sizes.first().unwrap_or(&0));
    let text = format!("BlockName={name} BlockIndex={index} Nodes={} BlockSize={size}\n", hostlist::fold_sorted(nodes));
    Line { name, nodes: nodes.iter().map(String::as_str).collect(), text }
}
