//! `muster node faults`: the last faults of nodes, so that an administrator sees which ones keep failing.

use muster_channel::time_zone;
use muster_fields::interruption::fault_of_node;
use muster_fields::own::NodeFaults;
use muster_proto::wire::{ListNodes, NodeList, reply, request};

use super::command_line::{Arguments, JSON, Subcommand};
use super::table::aligned;
use super::{print, report_refusal, told, with_site};
use crate::connect::{Refusal, block_on, unexpected};

pub(super) const SUBCOMMAND: Subcommand =
    Subcommand::new("node faults", run).about("[NODES]", "show the last eight faults of each node").options(&[JSON]);

fn run(arguments: &Arguments<'_>) -> u8 {
    let names = arguments.operand().to_owned();
    with_site(|_, reach| {
        let list =
            match block_on(reach.client.call(request::Body::ListNodes(ListNodes { names, ..ListNodes::default() }))) {
                Ok(reply::Body::Nodes(list)) => list,
                other => {
                    let refusal = Refusal::of(&other.err().unwrap_or_else(unexpected), "");
                    return report_refusal(&refusal, &refusal.text);
                }
            };
        if list.nodes.is_empty() && !arguments.operand().is_empty() {
            return told(&format!("{} is not a node of this cluster", arguments.operand()));
        }
        if !arguments.json() {
            return print(&table(&list));
        }
        match serde_json::to_string_pretty(&NodeFaults::of(&list)) {
            Ok(text) => print(&(text + "\n")),
            Err(why) => told(&why.to_string()),
        }
    })
}

pub(super) fn local_time(at_ms: u64) -> String {
    let at = jiff::Timestamp::from_millisecond(at_ms.cast_signed()).unwrap_or_default();
    at.to_zoned_datetime(time_zone()).strftime("%Y-%m-%dT%H:%M:%S").to_string()
}

fn table(list: &NodeList) -> String {
    let mut rows = vec![["NODE", "TIME", "FAULT"].map(str::to_owned).to_vec()];
    for row in list.nodes.iter().filter_map(|node| node.row.as_ref()) {
        for fault in row.fault_record.iter().flat_map(|record| &record.faults) {
            rows.push(vec![row.name.clone(), local_time(fault.at_ms), fault_of_node(fault.kind(), &fault.detail)]);
        }
    }
    if rows.len() == 1 { "No fault is on record.\n".to_owned() } else { aligned(&rows) }
}
