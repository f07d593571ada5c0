//! `scontrol getaddrs NODES`: where the daemons of nodes listen, as the cluster knows it.

use std::collections::BTreeMap;
use std::net::ToSocketAddrs;

use muster_dialect::hostlist;

use super::Control;
use crate::connect::block_on;

pub(super) fn run(control: &Control, words: &[String]) -> u8 {
    let [list] = words else { return control.fail("one argument required for keyword:getaddrs") };
    let Ok(names) = hostlist::parse(list) else { return control.fail(&format!("Invalid hostlist: {list}")) };
    let nodes = match control.reach().map(|reach| block_on(reach.client.named_nodes(&names))) {
        Ok(Ok(list)) => list.nodes,
        Ok(Err(refusal)) => return control.fail(&format!("slurm_get_node_alias_addrs error: {}", refusal.text)),
        Err(code) => return code,
    };
    let known: BTreeMap<&str, _> =
        nodes.iter().filter_map(|node| Some((node.row.as_ref()?.name.as_str(), node))).collect();
    // As in Slurm, a node without an address has no line.
    let line = |name: &String| {
        let node = known.get(name.as_str())?;
        let address = (node.address.as_str(), u16::try_from(node.port).ok()?).to_socket_addrs().ok()?.next()?;
        Some(format!("{name}: {address}\n"))
    };
    control.print(&names.iter().filter_map(line).collect::<String>())
}
