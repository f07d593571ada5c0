//! `topology.yaml`: several topologies, each with a name. Source: topology.yaml(5).

mod leniency;

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;
use serde::de::IgnoredAny;

use super::topologies::{NamedTopology, TopologyKind, check_name};
use super::topology::{Switch, TopologyConf, are_block_sizes, connect};
use crate::hostlist;

/// Topologies of topology.yaml. Each has a table of all nodes.
const TOPOLOGIES_MAX: usize = 64;
/// Names in all host lists of topology.yaml together.
const LISTED_NAMES_MAX: usize = 1 << 20;
/// Ends the fault of a file that Slurm accepts.
pub(super) const NOT_SUPPORTED: &str = "is not supported by this version";
pub(super) const REFUSED_KEYS: [&str; 3] = ["ring", "torus3d", "alpha_step_rank"];

/// The keys that act, each with its path.
pub(super) const KEYS: [&str; 13] = [
    "topology",
    "cluster_default",
    "flat",
    "tree",
    "block",
    "tree.switches",
    "tree.switches[].switch",
    "tree.switches[].children",
    "tree.switches[].nodes",
    "block.block_sizes",
    "block.blocks",
    "block.blocks[].block",
    "block.blocks[].nodes",
];

#[derive(Debug, Default)]
pub(super) struct TopologyFile {
    /// In the order of the file.
    pub(super) list: Vec<NamedTopology>,
    pub(super) unknown_keys: Vec<String>,
}

/// `scontrol show topoconf` writes the kinds that a topology does not have as `{}`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    topology: String,
    #[serde(default)]
    cluster_default: bool,
    flat: Option<Flat>,
    tree: Option<Tree>,
    block: Option<Blocks>,
    ring: Option<BTreeMap<String, IgnoredAny>>,
    torus3d: Option<BTreeMap<String, IgnoredAny>>,
}

#[derive(Deserialize)]
#[serde(untagged, deny_unknown_fields, expecting = "flat takes true, or the option alpha_step_rank")]
enum Flat {
    Plain(bool),
    Options { alpha_step_rank: Option<bool> },
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Tree {
    switches: Option<Vec<SwitchEntry>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SwitchEntry {
    switch: String,
    children: Option<String>,
    nodes: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Blocks {
    block_sizes: Option<Vec<u32>>,
    blocks: Option<Vec<BlockEntry>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct BlockEntry {
    block: String,
    nodes: Option<String>,
}

/// `Err`: the first fault.
pub(super) fn parse(text: &str) -> Result<TopologyFile, String> {
    let entries = serde_saphyr::from_str::<Option<Vec<Entry>>>(text).map_err(|why| why.without_snippet().to_string());
    match entries.and_then(|entries| topologies(&entries.unwrap_or_default())) {
        Ok(list) => Ok(TopologyFile { list, ..TopologyFile::default() }),
        // Only the strict reader names the line of a fault.
        Err(why) => converted(text).unwrap_or(Err(why)),
    }
}

/// The line and the column of the fault that [`parse`] reports. `None`: it has no single place.
pub(super) fn place_of_fault(text: &str) -> Option<(u32, u32)> {
    let why = serde_saphyr::from_str::<Option<Vec<Entry>>>(text).err().filter(|_| converted(text).is_none())?;
    let place = why.location()?;
    Some((place.line().try_into().ok()?, place.column().try_into().ok()?))
}

/// `None`: no conversion gives the text the strict form.
fn converted(text: &str) -> Option<Result<TopologyFile, String>> {
    let mut file = crate::loose::Loose::parse(text)?;
    let unknown_keys = leniency::make_strict(&mut file);
    let entries: Vec<Entry> = serde_saphyr::from_str(&file.to_string()).ok()?;
    let with_hint = |why| match unknown_keys.first() {
        Some(key) => format!("{why}; the key {key} is unknown"),
        None => why,
    };
    let list = topologies(&entries).map_err(with_hint);
    Some(list.map(|list| TopologyFile { list, unknown_keys }))
}

fn topologies(entries: &[Entry]) -> Result<Vec<NamedTopology>, String> {
    if entries.len() > TOPOLOGIES_MAX {
        return Err(format!("there are more than {TOPOLOGIES_MAX} topologies"));
    }
    check_names(entries.iter().map(|it| &it.topology))?;
    let mut reader = Reader { listed_names: 0 };
    entries.iter().map(|it| reader.topology(it).map_err(|why| format!("topology {}: {why}", it.topology))).collect()
}

struct Reader {
    listed_names: usize,
}

impl Reader {
    fn topology(&mut self, entry: &Entry) -> Result<NamedTopology, String> {
        let used = [
            entry.ring.as_ref().is_some_and(|keys| !keys.is_empty()),
            entry.torus3d.as_ref().is_some_and(|keys| !keys.is_empty()),
            matches!(entry.flat, Some(Flat::Options { alpha_step_rank: Some(true) })),
        ];
        if let Some((name, _)) = REFUSED_KEYS.iter().zip(used).find(|(_, is_used)| *is_used) {
            return Err(format!("{name} {NOT_SUPPORTED}"));
        }
        let is_flat = !matches!(entry.flat, None | Some(Flat::Plain(false) | Flat::Options { alpha_step_rank: None }));
        let switches = entry.tree.as_ref().and_then(|it| it.switches.as_ref());
        let blocks = entry.block.as_ref().and_then(|it| Some((it.blocks.as_ref()?, it.block_sizes.clone())));
        let (kind, conf) = match (is_flat, switches, blocks) {
            (true, None, None) => (TopologyKind::Flat, TopologyConf::default()),
            (false, Some(switches), None) => (TopologyKind::Tree, self.tree(switches)?),
            (false, None, Some((blocks, sizes))) => {
                (TopologyKind::Block, self.blocks(blocks, sizes.unwrap_or_default())?)
            }
            _ => return Err("it needs exactly one of tree, block and flat".to_owned()),
        };
        Ok(NamedTopology { name: entry.topology.clone(), is_default: entry.cluster_default, kind, conf })
    }

    fn tree(&mut self, entries: &[SwitchEntry]) -> Result<TopologyConf, String> {
        check_names(entries.iter().map(|it| &it.switch))?;
        let mut conf = TopologyConf::default();
        for SwitchEntry { switch, children, nodes } in entries {
            let (switches, nodes) = (self.names(children.as_deref())?, self.names(nodes.as_deref())?);
            conf.switches.push(Switch { name: switch.clone(), switches, nodes, ..Switch::default() });
        }
        match connect(&mut conf.switches).first() {
            Some(at) => Err(format!("switch {} has an unknown switch or a circle below it", conf.switches[*at].name)),
            None => Ok(conf),
        }
    }

    fn blocks(&mut self, entries: &[BlockEntry], block_sizes: Vec<u32>) -> Result<TopologyConf, String> {
        check_names(entries.iter().map(|it| &it.block))?;
        if !are_block_sizes(&block_sizes) || !block_sizes.is_sorted_by(|a, b| a < b) {
            return Err("each of block_sizes must be the one before it times a power of two".to_owned());
        }
        let mut conf = TopologyConf { block_sizes, ..TopologyConf::default() };
        for BlockEntry { block, nodes } in entries {
            conf.blocks.push((block.clone(), self.names(nodes.as_deref())?));
        }
        conf.complete_block_sizes();
        Ok(conf)
    }

    fn names(&mut self, list: Option<&str>) -> Result<Vec<String>, String> {
        let Some(list) = list.filter(|list| !list.is_empty()) else { return Ok(Vec::new()) };
        let names = hostlist::parse(list).map_err(|why| format!("Invalid hostlist: {list} ({why})"))?;
        self.listed_names += names.len();
        if self.listed_names > LISTED_NAMES_MAX {
            return Err(format!("the file lists more than {LISTED_NAMES_MAX} names"));
        }
        Ok(names)
    }
}

fn check_names<'a>(mut names: impl Iterator<Item = &'a String>) -> Result<(), String> {
    let mut seen = BTreeSet::new();
    names
        .try_for_each(|name| if seen.insert(name) { check_name(name) } else { Err(format!("{name} is defined twice")) })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_may_be_empty_or_saved_on_windows() {
        assert_eq!(["", "# none\n", "---\n"].map(|text| parse(text).unwrap().list.len()), [0; 3]);
        let text = "---\r\n- topology: t\r\n  block:\r\n    blocks:\r\n    - block: 1\r\n      nodes: n[1-2]\r\n";
        assert_eq!(parse(text).unwrap().list[0].conf.block_sizes, [2]);
    }

    #[test]
    fn a_fault_is_named() {
        for (keys, named) in [
            ("ring: {rings: []}", "topology t: ring is not supported"),
            ("flat: {alpha_step_rank: true}", "alpha_step_rank is not supported"),
            ("flat: false", "exactly one"),
            ("flat: true, tree: {switches: []}", "exactly one"),
            ("falt: true", "falt"),
            ("block: {block_sizes: [4, 12], blocks: []}", "power of two"),
            ("block: {block_sizes: [0], blocks: []}", "power of two"),
            ("block: {blocks: [{block: a}, {block: a}]}", "a is defined twice"),
            ("block: {blocks: [{block: 'a:b'}]}", "\"a:b\" is no name"),
            ("block: {blocks: [{block: a, nodes: 'n[2-'}]}", "Invalid hostlist"),
            ("tree: {switches: [{switch: a, children: a}]}", "circle"),
        ] {
            let why = parse(&format!("- {{topology: t, {keys}}}")).unwrap_err();
            assert!(why.contains(named), "{keys}: {why}");
        }
    }
}
