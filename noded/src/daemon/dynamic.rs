//! `-Z`: the line of a node that is in no file.

use std::collections::BTreeMap;

use anyhow::{Result, anyhow};
use muster_dialect::conf::{Config, NodeConf, NodeKeys};
use muster_dialect::tres::GPU;
use muster_noded::{devices, host};

use super::configuration::{Configuration, short_host_name};
use super::flags::Flags;
use super::sockets;

/// If `--conf` has one of these, the others follow from it as in slurm.conf.
const PROCESSOR_KEYS: [&str; 7] =
    ["CPUs", "Procs", "Boards", "Sockets", "SocketsPerBoard", "CoresPerSocket", "ThreadsPerCore"];

/// The line with which the node registers. Its `Gres` gains the detected GPUs, if nothing else names any.
pub(super) fn line_with_gpus(configuration: &Configuration, flags: &Flags) -> NodeKeys {
    let mut line = line(flags);
    if !devices::takes_detected_gpus(&configuration.config, &configuration.node) {
        return line;
    }
    let hardware = configuration.hardware.borrow();
    let mut counts: BTreeMap<&str, u32> = BTreeMap::new();
    for gpu in hardware.gres.iter().filter(|found| found.name == GPU).flat_map(|found| &found.devices) {
        *counts.entry(gpu.r#type.as_str()).or_default() += 1;
    }
    let mut gres = Vec::from_iter(line.remove("Gres"));
    // The cluster would refuse the whole node for a type that a line cannot hold.
    if counts.keys().any(|kind| kind.is_empty() || kind.contains([',', ':', '('])) {
        gres.push(format!("{GPU}:{}", counts.values().sum::<u32>()));
    } else {
        gres.extend(counts.iter().map(|(kind, count)| format!("{GPU}:{kind}:{count}")));
    }
    if !gres.is_empty() {
        line.insert("Gres".to_owned(), gres.join(","));
    }
    line
}

/// `--conf`, with `-Z` completed by what this host has.
fn line(flags: &Flags) -> NodeKeys {
    if !flags.dynamic {
        return flags.node_keys.clone();
    }
    let found = host::discover("/tmp");
    let mut line = vec![
        ("NodeName", flags.node_name.clone().unwrap_or_else(short_host_name)),
        ("NodeHostname", short_host_name()),
        ("RealMemory", found.real_memory_mib.to_string()),
    ];
    if !PROCESSOR_KEYS.iter().any(|key| flags.node_keys.contains_key(*key)) {
        let counts = [
            ("Sockets", found.sockets),
            ("CoresPerSocket", found.cores_per_socket),
            ("ThreadsPerCore", found.threads_per_core),
        ];
        line.extend(counts.map(|(key, count)| (key, count.to_string())));
    }
    line.into_iter().map(|(key, value)| (key.to_owned(), value)).chain(flags.node_keys.clone()).collect()
}

/// This node. A line of the files with its name counts instead of `--conf`.
pub(super) fn node(config: &Config, flags: &Flags) -> Result<NodeConf> {
    host::count_as_sockets(sockets::unit(Some(config), &[], flags));
    let nodes = config.dynamic_nodes(&line(flags)).map_err(|why| anyhow!("-Z: {why}"))?;
    let [(node, _)] = &nodes[..] else { return Err(anyhow!("-N takes one name")) };
    Ok(config.node(&node.name).unwrap_or(node).clone())
}
