//! `topology.conf`: the switches and blocks between nodes.

use std::collections::{BTreeMap, BTreeSet};

use super::diagnostics::{Findings, Place};
use super::fields::Fields;
use super::hosts;
use super::keys::{Key, Support};
use super::lexer::Pair;
use super::nodes::Nodes;
use super::value::Kind::{self, List, Number, Text};

/// Levels of a tree of switches. Real ones have up to four.
const SWITCH_LEVELS_MAX: u32 = 16;

/// The content of topology.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TopologyConf {
    /// In the order of the file.
    pub switches: Vec<Switch>,
    /// Names and nodes, in the order of the file.
    pub blocks: Vec<(String, Vec<String>)>,
    /// `BlockSizes` in nodes, ascending. By default the size of the smallest block, doubled as often as possible.
    pub block_sizes: Vec<u32>,
}

/// A `SwitchName=` line.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Switch {
    pub name: String,
    /// Switches directly below it.
    pub switches: Vec<String>,
    /// Nodes directly at it.
    pub nodes: Vec<String>,
    pub link_speed: u32,
    /// 0 for a leaf.
    pub level: u32,
    /// Indexes of the switches with nodes at or below it.
    pub leaves: BTreeSet<usize>,
}

const fn key(name: &'static str, kind: Kind, support: Support) -> Key {
    Key { name, kind, default: "", support }
}

pub(super) const TOPOLOGY: &[Key] = &[
    key("SwitchName", Text, Support::Acted),
    key("Switches", Text, Support::Acted),
    key("Nodes", Text, Support::Acted),
    key("LinkSpeed", Number(u32::MAX as u64), Support::Acted),
    key("BlockName", Text, Support::Acted),
    key("BlockSizes", List, Support::Acted),
    key("RingName", Text, Support::Inert),
];

/// Reads all lines of topology.conf. Nodes that slurm.conf does not know give a warning.
pub(super) fn read(lines: &[Vec<Pair>], known: &Nodes, findings: &mut Findings) -> TopologyConf {
    let (mut topology, mut places) = (TopologyConf::default(), Vec::new());
    for pairs in lines {
        let at = pairs.first().map(|pair| pair.key_at).unwrap_or_default();
        read_line(&mut topology, pairs, at, known, findings);
        places.resize(topology.switches.len(), at);
    }
    for index in connect(&mut topology.switches) {
        let name = &topology.switches[index].name;
        findings.error(places[index], format!("switch {name} has an unknown switch or a circle below it"));
    }
    topology.complete_block_sizes();
    topology
}

impl TopologyConf {
    pub(super) fn complete_block_sizes(&mut self) {
        let sizes = self.blocks.iter().map(|(_, nodes)| nodes.len() as u32).filter(|size| *size != 0);
        if let Some(base) = sizes.min().filter(|_| self.block_sizes.is_empty()) {
            self.block_sizes = (0..=self.blocks.len().ilog2()).map(|level| base.saturating_mul(1 << level)).collect();
        }
    }
}

/// Fills in levels and leaves. Returns the switches for which that is not possible.
pub(super) fn connect(switches: &mut [Switch]) -> BTreeSet<usize> {
    let indexes: BTreeMap<String, usize> = switches.iter().map(|switch| switch.name.clone()).zip(0..).collect();
    let mut open: BTreeSet<usize> = (0..switches.len()).collect();
    for level in 0..SWITCH_LEVELS_MAX {
        let is_done = |name: &String| indexes.get(name).is_some_and(|index| !open.contains(index));
        let ready: Vec<usize> = open.iter().copied().filter(|at| switches[*at].switches.iter().all(is_done)).collect();
        for at in ready {
            let below = switches[at].switches.iter().flat_map(|name| &switches[indexes[name]].leaves).copied();
            let leaves = below.chain((!switches[at].nodes.is_empty()).then_some(at)).collect();
            (switches[at].level, switches[at].leaves) = (level, leaves);
            open.remove(&at);
        }
    }
    open
}

fn block_sizes(words: &[String]) -> Option<Vec<u32>> {
    let sizes: Vec<u32> = words.iter().map(|word| word.parse().ok()).collect::<Option<_>>()?;
    are_block_sizes(&sizes).then_some(sizes)
}

/// Each size is the one before it times a power of two.
pub(super) fn are_block_sizes(sizes: &[u32]) -> bool {
    !sizes.contains(&0)
        && sizes.windows(2).all(|two| two[1].is_multiple_of(two[0]) && (two[1] / two[0]).is_power_of_two())
}

fn read_line(topology: &mut TopologyConf, pairs: &[Pair], at: Place, known: &Nodes, findings: &mut Findings) {
    let fields = Fields::read("topology.conf", pairs, TOPOLOGY, findings);
    let mut names = |key: &str| {
        let text = fields.text(key).filter(|text| !text.is_empty());
        text.and_then(|text| hosts::expand(text, fields.place(key), findings)).unwrap_or_default()
    };
    let (switches, nodes) = (names("Switches"), names("Nodes"));
    known.warn_of_unknown(&nodes, fields.place("Nodes"), findings);
    if let Some(name) = fields.text("SwitchName") {
        let link_speed = fields.number_u32("LinkSpeed").unwrap_or(1);
        topology.switches.push(Switch { name: name.to_string(), switches, nodes, link_speed, ..Switch::default() });
    } else if let Some(name) = fields.text("BlockName") {
        topology.blocks.push((name.to_string(), nodes));
    } else if let Some(words) = fields.list("BlockSizes") {
        match block_sizes(&words) {
            Some(sizes) => topology.block_sizes = sizes,
            None => findings.error(at, "each of BlockSizes must be the one before it times a power of two"),
        }
    } else if !fields.has("RingName") {
        findings.error(at, "a line of topology.conf needs a SwitchName or a BlockName");
    }
}
