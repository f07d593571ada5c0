//! All topologies of a cluster, and the places that nodes take in them with `Topology=`.

use std::collections::{BTreeMap, BTreeSet};

use super::config::Config;
use super::diagnostics::{Findings, Place};
use super::extensions::TOPOLOGY_YAML;
use super::topology::{Switch, TopologyConf, connect};
use super::topology_yaml;

/// The name of the topology of topology.conf.
pub(super) const DEFAULT_NAME: &str = "default";
/// Bytes of the name of a topology, switch or block in topology.yaml and in `Topology=`.
const UNIT_NAME_BYTES_MAX: usize = 255;
/// Switches in one place of a node's `Topology=`.
const PATH_SWITCHES_MAX: usize = 8;
/// Bytes of a node's `Topology=`. It is written with each change of the node.
const PLACES_BYTES_MAX: usize = 1_024;

/// `Topology=` by the name of the node: `racks:r1,fabric:top:s2`.
pub type NodePlaces = BTreeMap<String, String>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TopologyKind {
    Flat,
    Tree,
    Block,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NamedTopology {
    pub name: String,
    /// `cluster_default`
    pub is_default: bool,
    pub kind: TopologyKind,
    /// Only a tree has switches, and only a block topology has blocks.
    pub conf: TopologyConf,
}

/// The topologies of topology.yaml, or the one of topology.conf.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Topologies {
    pub list: Vec<NamedTopology>,
}

impl Config {
    /// A topology.yaml that is empty or has a fault counts as absent.
    pub fn topologies(&self) -> Topologies {
        self.yaml_topologies().ok().flatten().unwrap_or_else(|| self.conf_topologies())
    }

    /// The topology of `TopologyPlugin` and topology.conf alone.
    fn conf_topologies(&self) -> Topologies {
        let (all, none) = (self.topology.clone(), TopologyConf::default());
        let (kind, conf) = match self.topology_plugin.as_str() {
            "topology/tree" => (TopologyKind::Tree, TopologyConf { switches: all.switches, ..none }),
            "topology/block" => (TopologyKind::Block, TopologyConf { switches: Vec::new(), ..all }),
            _ => (TopologyKind::Flat, none),
        };
        Topologies { list: vec![NamedTopology { name: DEFAULT_NAME.to_owned(), is_default: true, kind, conf }] }
    }

    /// Checks topology.yaml, and that it has what partitions and nodes name. Returns a warning if the file needs
    /// what this version lacks, and topology.conf serves in its place.
    pub fn check_topologies(&self) -> Result<Option<String>, String> {
        let all = match self.yaml_topologies() {
            Ok(Some(all)) => all,
            Err(why) if why.ends_with(topology_yaml::NOT_SUPPORTED) && self.topology != TopologyConf::default() => {
                return Ok(Some(format!("{why}, so topology.conf is used")));
            }
            other => return other.map(|_| None),
        };
        self.partitions.iter().filter_map(|it| it.topology.as_ref()).try_for_each(|name| all.named(name).map(drop))?;
        let places: BTreeSet<&String> = self.nodes.iter().filter_map(|node| node.topology.as_ref()).collect();
        places.into_iter().try_for_each(|places| all.check_places(places)).map(|()| None)
    }

    pub(super) fn report_unknown_topology_keys(&self, findings: &mut Findings) {
        let Some(file) = self.extension(&TOPOLOGY_YAML) else { return };
        let at = Place { file: findings.open(&file.path), line: 0, column: 0 };
        for key in BTreeSet::from_iter(topology_yaml::parse(&file.text).unwrap_or_default().unknown_keys) {
            findings.ignored(at, format!("the unknown key {key} is ignored"));
        }
    }

    fn yaml_topologies(&self) -> Result<Option<Topologies>, String> {
        let Some(file) = self.extension(&TOPOLOGY_YAML) else { return Ok(None) };
        let list = topology_yaml::parse(&file.text).map_err(|why| format!("{}: {why}", file.path))?.list;
        Ok((!list.is_empty()).then_some(Topologies { list }))
    }
}

impl Topologies {
    pub fn named(&self, name: &str) -> Result<&NamedTopology, String> {
        self.list.iter().find(|it| it.name == name).ok_or_else(|| format!("there is no topology {name:?}"))
    }

    /// The first one with `cluster_default`, else the first of all.
    pub fn cluster_default(&self) -> Option<&NamedTopology> {
        self.list.iter().find(|it| it.is_default).or(self.list.first())
    }

    /// The topology of a partition whose `Topology` is `name`.
    pub fn named_or_default(&self, name: &str) -> Option<&NamedTopology> {
        self.list.iter().find(|it| it.name == name).or_else(|| self.cluster_default())
    }

    /// Checks a node's `Topology=` against the topologies of the files.
    pub fn check_places(&self, places: &str) -> Result<(), String> {
        if places.len() > PLACES_BYTES_MAX {
            return Err(format!("Topology is longer than {PLACES_BYTES_MAX} bytes"));
        }
        let mut seen = BTreeSet::new();
        split_places(places).try_for_each(|(name, path)| match self.named(name)? {
            _ if !seen.insert(name) => Err(format!("a node has only one place in topology {name}")),
            topology => {
                Units::of(&topology.conf).leaf_at(path).map(drop).map_err(|why| format!("topology {name}: {why}"))
            }
        })
    }

    /// Moves these nodes out of the places that the files give them, and into those of their own that exist.
    #[must_use]
    pub fn with_places(mut self, places: &NodePlaces) -> Self {
        if !places.is_empty() {
            self.list.iter_mut().for_each(|topology| topology.move_nodes(places));
        }
        self
    }
}

impl NamedTopology {
    fn move_nodes(&mut self, places: &NodePlaces) {
        let mut units = Units::of(&self.conf);
        let mut leaf_of = |own| units.leaf_at(split_places(own).find(|(name, _)| *name == self.name)?.1).ok();
        let moved: Vec<_> = places.iter().filter_map(|(node, own)| Some((node, leaf_of(own)?))).collect();
        let (created, conf) = (units.created, &mut self.conf);
        for (name, parent) in created {
            conf.switches[parent].switches.push(name.clone());
            conf.switches.push(Switch { name, ..Switch::default() });
        }
        let of_blocks = conf.blocks.iter_mut().map(|(_, nodes)| nodes);
        let mut lists: Vec<_> = conf.switches.iter_mut().map(|it| &mut it.nodes).chain(of_blocks).collect();
        lists.iter_mut().for_each(|nodes| nodes.retain(|node| !places.contains_key(node)));
        moved.into_iter().for_each(|(node, leaf)| lists[leaf].push(node.clone()));
        connect(&mut conf.switches);
        conf.complete_block_sizes();
    }
}

/// The switches or blocks of a topology, and the switches that the places of nodes add.
struct Units<'a> {
    conf: &'a TopologyConf,
    indexes: BTreeMap<&'a str, usize>,
    /// Each with the index of its parent. Their own indexes follow those of `conf`.
    created: Vec<(String, usize)>,
}

impl<'a> Units<'a> {
    fn of(conf: &'a TopologyConf) -> Self {
        let names = conf.switches.iter().map(|it| &it.name).chain(conf.blocks.iter().map(|(name, _)| name));
        Self { conf, indexes: names.map(String::as_str).zip(0..).collect(), created: Vec::new() }
    }

    /// The index of the last unit of `top:s1:s2`. The first one is in the files, so that no place depends on another node.
    fn leaf_at(&mut self, path: &'a str) -> Result<usize, String> {
        let (names, in_files): (Vec<&str>, _) =
            (path.split(':').collect(), self.conf.switches.len() + self.conf.blocks.len());
        names.iter().copied().try_for_each(check_name)?;
        if names.len() > if self.conf.blocks.is_empty() { PATH_SWITCHES_MAX } else { 1 } {
            return Err(format!("a place is one block, or up to {PATH_SWITCHES_MAX} switches"));
        }
        let first = self.indexes.get(names[0]).copied().filter(|at| *at < in_files);
        let mut at = first.ok_or_else(|| format!("the files have no switch or block {}", names[0]))?;
        for name in &names[1..] {
            at = *self.indexes.entry(name).or_insert_with(|| {
                self.created.push(((*name).to_owned(), at));
                in_files + self.created.len() - 1
            });
        }
        match self.conf.switches.get(at) {
            Some(switch) if !switch.switches.is_empty() => Err(format!("{} is not a leaf switch", switch.name)),
            _ => Ok(at),
        }
    }
}

/// The names of topologies, each with the path in it.
fn split_places(places: &str) -> impl Iterator<Item = (&str, &str)> {
    places.split_terminator(',').map(|place| place.split_once(':').unwrap_or((place, "")))
}

/// Names stand in host lists, and in `Topology=`.
pub(super) fn check_name(name: &str) -> Result<(), String> {
    let is_separator = |letter: char| ":,[]".contains(letter) || letter.is_whitespace() || letter.is_control();
    if name.contains(is_separator) || !(1..=UNIT_NAME_BYTES_MAX).contains(&name.len()) {
        return Err(format!("{name:?} is no name of 1 to {UNIT_NAME_BYTES_MAX} bytes without spaces and :,[]"));
    }
    Ok(())
}
