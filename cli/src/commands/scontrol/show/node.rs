//! `scontrol show node [LIST]`.

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_fields::records::Node;
use muster_fields::text::show_node;

use super::super::{Control, hosts};
use crate::connect::block_on;

pub(super) fn run(control: &Control, id: Option<&str>) -> u8 {
    let names = match id.map(|list| hosts::parse(control, list)) {
        None => Vec::new(),
        Some(Ok(names)) => names,
        Some(Err(_)) => return control.fail(&format!("Invalid node name {}", id.unwrap_or_default())),
    };
    let reach = match control.reach() {
        Ok(reach) => reach,
        Err(code) => return code,
    };
    let nodes = match block_on(reach.client.named_nodes(&names)) {
        Ok(list) => list.nodes,
        Err(refusal) => return control.fail(&format!("slurm_load_node error: {}", refusal.text)),
    };
    let cluster = Arc::from(reach.cluster.as_str());
    let nodes = nodes.into_iter().map(|info| Node::new(info, &cluster)).filter(|node| control.shows_node(node));
    if names.is_empty() {
        return control.print(&nodes.map(|node| show_node(node, &control.form)).collect::<String>());
    }
    let nodes: BTreeMap<String, Node> = nodes.map(|node| (node.row.name.clone(), node)).collect();
    let mut code = 0;
    for name in &names {
        code |= match nodes.get(name) {
            Some(node) => control.print(&show_node(node.clone(), &control.form)),
            // On standard output, as Slurm has it.
            None => control.print(&format!("Node {name} not found\n")) | 1,
        };
    }
    code
}
