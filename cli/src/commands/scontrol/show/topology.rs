//! `scontrol show topology [NAME] [unit=NAME] [node=LIST]` and `show topoconf`, of the configuration in force.

use std::collections::BTreeSet;

use muster_dialect::conf::{self, NamedTopology, Switch, Topologies, TopologyConf, TopologyKind};
use muster_dialect::errno::ESLURM_REQUESTED_TOPO_CONFIG_UNAVAILABLE;
use muster_dialect::hostlist;
use muster_fields::own::{nodes_below, topologies_in_force};
use muster_proto::wire::{ShowConfig, reply, request};

use super::super::{Control, ask};
use crate::connect::block_on;

/// A switch or block.
struct Line<'a> {
    name: String,
    nodes: BTreeSet<&'a str>,
    text: String,
}

pub(super) fn run<'a>(control: &Control, words: impl Iterator<Item = &'a str>) -> u8 {
    let (mut name, mut unit, mut nodes) = (None, None, Vec::new());
    for word in words {
        let (key, value) = word.split_once('=').unwrap_or(("", word));
        match (key.to_ascii_lowercase().as_str(), hostlist::parse(value)) {
            ("", _) if name.is_none() => name = Some(value),
            ("unit" | "switch" | "block", _) => unit = Some(value),
            ("node" | "nodes", Ok(names)) => nodes = names,
            _ => return control.fail(&format!("Invalid input: {word}")),
        }
    }
    let all = match in_force(control) {
        Ok(all) => all,
        Err(code) => return code,
    };
    let Some(topology) = all.named_or_default(name.unwrap_or_default()) else { return 0 };
    let mut lines = lines(&topology.conf);
    // In older versions of Slurm, the operand is a switch or a node.
    if let Some(name) = name.filter(|name| all.named(name).is_err()) {
        lines.retain(|line| line.name == name || line.nodes.contains(name));
        if lines.is_empty() {
            control.fail(&format!("slurm_load_topo error: {ESLURM_REQUESTED_TOPO_CONFIG_UNAVAILABLE}"));
            // As in Slurm.
            return 0;
        }
    }
    lines.retain(|line| unit.is_none_or(|it| line.name == it) && nodes.iter().all(|it| line.nodes.contains(&it[..])));
    if lines.is_empty() && (unit.is_some() || !nodes.is_empty()) {
        let kind = if topology.kind == TopologyKind::Block { "block" } else { "switch" };
        let which = unit.map_or_else(|| format!("with nodes {}", hostlist::fold(&nodes)), |it| format!("named {it}"));
        control.reporter.error(&format!("Topology information contains no {kind} {which}"));
    }
    let width = std::env::var("SLURM_TOPO_LEN").ok().and_then(|it| it.parse().ok()).filter(|it| *it != 0);
    let page = lines.iter().flat_map(|line| line.text.chars().take(width.unwrap_or(usize::MAX)).chain(['\n']));
    control.print(&page.collect::<String>())
}

pub(super) fn show_yaml(control: &Control) -> u8 {
    let page = |all: Topologies| format!("%YAML 1.1\n---\n{}...\n", all.list.iter().map(yaml).collect::<String>());
    in_force(control).map_or_else(|code| code, |all| control.print(&page(all)))
}

fn in_force(control: &Control) -> Result<Topologies, u8> {
    let reach = control.site()?.reach(control.reporter).map_err(|error| error.report(control.reporter))?;
    let fail = |why: &str| control.fail(&format!("slurm_load_topo error: {why}"));
    let mut answer = match block_on(ask(&reach, request::Body::ShowConfig(ShowConfig {}))) {
        Ok(reply::Body::Config(answer)) => answer,
        Ok(_) => Default::default(),
        Err(refusal) => return Err(fail(&refusal.text)),
    };
    let files = answer.files.take().unwrap_or_default().texts();
    let config = files.first().and_then(|(root, _)| conf::parse(&conf::Stored(&files), root).config);
    config.map(|config| topologies_in_force(&config, &answer)).ok_or_else(|| fail("Unexpected message received"))
}

fn lines(topology: &TopologyConf) -> Vec<Line<'_>> {
    let mut lines: Vec<Line> = topology.switches.iter().map(|it| switch(topology, it)).collect();
    let base = topology.block_sizes.first().copied().unwrap_or(0);
    // The first size that has all blocks is the last.
    let sizes = topology.block_sizes.windows(2).filter(|pair| ((pair[0] / base) as usize) < topology.blocks.len());
    let larger = sizes.map(|pair| ("AggregatedBlock", pair[1], (pair[1] / base) as usize));
    for (key, size, width) in [("BlockName", base, 1)].into_iter().chain(larger) {
        for blocks in topology.blocks.chunks(width).filter(|blocks| width == 1 || blocks.len() > 1) {
            let name = hostlist::fold(&Vec::from_iter(blocks.iter().map(|(name, _)| name)));
            let nodes: Vec<&str> = blocks.iter().flat_map(|(_, nodes)| nodes).map(String::as_str).collect();
            let list =
                if nodes.is_empty() { String::new() } else { format!(" Nodes={}", hostlist::fold_sorted(&nodes)) };
            let text = format!("{key}={name} BlockIndex={}{list} BlockSize={size}", lines.len());
            lines.push(Line { name, nodes: nodes.into_iter().collect(), text });
        }
    }
    lines
}

fn switch<'a>(topology: &'a TopologyConf, switch: &Switch) -> Line<'a> {
    let Switch { name, level, link_speed, switches, .. } = switch;
    let nodes = nodes_below(topology, switch);
    let below = if switches.is_empty() { String::new() } else { format!(" Switches={}", hostlist::fold(switches)) };
    let text = format!(
        "SwitchName={name} Level={level} LinkSpeed={link_speed} Nodes={}{below}",
        hostlist::fold_sorted(&nodes)
    );
    Line { name: name.clone(), nodes: nodes.into_iter().collect(), text }
}

fn yaml(NamedTopology { name, is_default, kind, conf }: &NamedTopology) -> String {
    let list = |names: &[String]| {
        if names.is_empty() { String::new() } else { format!(" {}", scalar(&hostlist::fold_sorted(names))) }
    };
    let switch = |it: &Switch| {
        format!(
            "    - switch: {}\n      children:{}\n      nodes:{}\n",
            scalar(&it.name),
            list(&it.switches),
            list(&it.nodes)
        )
    };
    let block =
        |(name, nodes): &(String, Vec<String>)| format!("    - block: {}\n      nodes:{}\n", scalar(name), list(nodes));
    let units: String = conf.switches.iter().map(switch).chain(conf.blocks.iter().map(block)).collect();
    let sizes = conf.block_sizes.iter().map(|size| format!("    - {size}\n")).collect::<Vec<_>>().concat();
    let entry =
        |key: &str, of: TopologyKind, body: &str| format!("  {key}:{}", if of == *kind { body } else { " {}\n" });
    [
        format!("- topology: {}\n  cluster_default: {is_default}\n", scalar(name)),
        entry("block", TopologyKind::Block, &format!("\n    block_sizes:\n{sizes}    blocks:\n{units}")),
        entry("flat", TopologyKind::Flat, " true\n"),
        "  ring: {}\n  torus3d: {}\n".to_owned(),
        entry("tree", TopologyKind::Tree, &format!("\n    switches:\n{units}")),
    ]
    .concat()
}

/// Quotes a text that YAML would read as something else.
fn scalar(text: &str) -> String {
    let is_plain = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && !text.contains([':', ' '])
        && !["null", "true", "false", "yes", "no", "on", "off"].contains(&text.to_ascii_lowercase().as_str());
    if is_plain { text.to_owned() } else { format!("'{}'", text.replace('\'', "''")) }
}
