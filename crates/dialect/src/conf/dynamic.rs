//! `NodeName` lines that are in no file: those of `scontrol create` and `slurmd -Z`.

use std::collections::BTreeMap;

use super::config::Config;
use super::diagnostics::{Findings, Severity};
use super::keys::{self, Support};
use super::lexer::{self, Line, Pair};
use super::nodes::{NodeConf, Nodes, Surroundings};
use super::value::Value;
use crate::hostlist;

/// Bytes of the keys and values of a dynamic node. They are written with each change of the node.
const NODE_KEYS_BYTES_MAX: usize = 4_096;
/// Dynamic nodes that one line creates: one entry of the log writes a row for each.
const NODES_OF_LINE_MAX: usize = 4_096;
/// Apply refuses these keys for a dynamic node, so allowing one needs a feature level.
const ONLY_IN_FILES: [&str; 2] = ["CpuBind", "Parameters"];

/// One line, by keys in the spelling of slurm.conf(5).
pub type NodeKeys = BTreeMap<String, String>;

/// Splits `CPUs=2 Features=a,b`. [`Config::dynamic_nodes`] checks keys and values.
pub fn node_keys(text: &str) -> Result<NodeKeys, String> {
    check_size(text.len())?;
    let lines = without_errors(|findings| lexer::lex(text, 0, &keys::is_known, findings))?;
    let spelled = |key: &str| keys::find(keys::NODE, key).map_or(key, |known| known.name).to_owned();
    match &lines[..] {
        [] => Ok(NodeKeys::new()),
        [Line::Pairs(pairs)] => Ok(pairs.iter().map(|pair| (spelled(&pair.key), pair.value.clone())).collect()),
        _ => Err("nodes are described by one line of Key=Value".to_owned()),
    }
}

impl Config {
    /// How many more nodes `MaxNodeCount` allows.
    pub fn room_for_nodes(&self) -> u64 {
        let Some(Value::Number(most)) = self.setting("MaxNodeCount") else { return 0 };
        most.saturating_sub(self.nodes.len() as u64)
    }

    /// The nodes of a line, each with a line for it alone. `NodeName=DEFAULT` does not apply to them.
    pub fn dynamic_nodes(&self, line: &NodeKeys) -> Result<Vec<(NodeConf, NodeKeys)>, String> {
        check_size(line.iter().map(|(key, value)| key.len() + value.len()).sum())?;
        line.iter().try_for_each(|(key, value)| check_pair(key, value))?;
        check_names(line.get("NodeName").ok_or("NodeName is missing")?)?;
        let around = Surroundings { slurmd_port: self.slurmd_port, gres_types: &self.gres_types };
        let mut nodes = Nodes::default();
        without_errors(|findings| {
            nodes.read(&Vec::from_iter(line.iter().map(Pair::outside_files)), &around, findings)
        })?;
        if let Some(node) = nodes.list.first() {
            node.listed_spec_cores().map_err(|why| format!("CpuSpecList: {why}"))?;
        }
        Ok(nodes.list.into_iter().map(|node| with_own_line(node, line)).collect())
    }
}

fn with_own_line(node: NodeConf, line: &NodeKeys) -> (NodeConf, NodeKeys) {
    let (mut own, port) = (line.clone(), node.port.to_string());
    for (key, value) in
        [("NodeName", &node.name), ("NodeHostname", &node.hostname), ("NodeAddr", &node.addr), ("Port", &port)]
    {
        own.entry(key.to_owned()).and_modify(|list| list.clone_from(value));
    }
    (node, own)
}

fn check_size(bytes: usize) -> Result<(), String> {
    if bytes > NODE_KEYS_BYTES_MAX {
        return Err(format!("the line of a dynamic node is longer than {NODE_KEYS_BYTES_MAX} bytes"));
    }
    Ok(())
}

fn check_pair(key: &str, value: &str) -> Result<(), String> {
    match keys::NODE.iter().find(|known| known.name == key) {
        None => Err(format!("{} is not a key of a node", key.escape_debug())),
        Some(_) if value.contains(char::is_control) => Err(format!("{key} has a control character")),
        Some(known)
            if !matches!(known.support, Support::Acted)
                || ONLY_IN_FILES.contains(&key)
                || (key == "State" && value.eq_ignore_ascii_case("EXTERNAL")) =>
        {
            Err(format!("{key}={value} is not supported by this version"))
        }
        Some(_) => Ok(()),
    }
}

/// A name becomes an argument of the site's programs, and a part of paths.
fn check_names(list: &str) -> Result<(), String> {
    let names = hostlist::parse(list).map_err(|why| format!("NodeName: {why}"))?;
    if !(1..=NODES_OF_LINE_MAX).contains(&names.len()) {
        return Err(format!("NodeName takes 1 to {NODES_OF_LINE_MAX} names"));
    }
    let is_valid = |name: &str| {
        name.starts_with(|first: char| first.is_ascii_alphanumeric())
            && name.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
            && !["ALL", "DEFAULT"].iter().any(|word| word.eq_ignore_ascii_case(name))
    };
    names.iter().find(|name| !is_valid(name)).map_or(Ok(()), |name| Err(format!("{name} cannot be the name of a node")))
}

/// `Err`: the first error that `read` finds.
fn without_errors<T>(read: impl FnOnce(&mut Findings) -> T) -> Result<T, String> {
    let mut findings = Findings::default();
    findings.open("");
    let result = read(&mut findings);
    let error = findings.into_list().into_iter().find(|found| found.severity == Severity::Error);
    error.map_or(Ok(result), |error| Err(error.message))
}
