//! Which part of a processor this node counts as a socket.

use muster_dialect::conf::Config;
use muster_noded::host::SocketUnit;

use super::flags::Flags;

/// From `SlurmdParameters`, and from the words that the node's line and the command line add. `-C` has no configuration.
pub(super) fn unit(config: Option<&Config>, of_node: &[String], flags: &Flags) -> SocketUnit {
    let lists = of_node.iter().chain(&flags.parameters).chain(flags.node_keys.get("Parameters"));
    let mut words: Vec<&str> = lists.flat_map(|list| list.split(',')).collect();
    if let Some(config) = config {
        words.extend(config.slurmd_parameters.keys().map(String::as_str));
    }
    let has = |wanted: &str| words.iter().any(|word| word.eq_ignore_ascii_case(wanted));
    // With both words, slurmd takes the cache too.
    if has("l3cache_as_socket") {
        SocketUnit::L3Cache
    } else if has("numa_node_as_socket") {
        SocketUnit::NumaNode
    } else {
        SocketUnit::Package
    }
}
