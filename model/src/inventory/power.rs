//! The rules of `muster power`, resolved for each node.

use std::cmp::Reverse;
use std::ops::Range;

use muster_dialect::conf::TopologyConf;
use muster_proto::durable::PowerRule;
use muster_proto::durable::power_rule::Selector;

use crate::inventory::Inventory;
use crate::resources::BitSet;

/// Budgets and the values of nodes. Empty if the cluster has no rule.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PowerRules {
    /// Other types name a budget by its index here.
    pub budgets: Vec<Budget>,
    /// By position.
    pub nodes: Vec<NodePower>,
}

/// A limit for the watts of some nodes, or of the jobs of a partition.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Budget {
    /// The name of its rule.
    pub name: String,
    /// The limit, which includes `idle_watts`.
    pub watts: u64,
    /// What its nodes draw without jobs. 0 for a partition.
    pub idle_watts: u64,
    /// When it holds, seconds since the epoch.
    pub period: Range<u32>,
    /// Only the jobs of this partition count.
    pub partition: Option<String>,
}

/// The values of one node. `PowerRule` explains them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodePower {
    pub(crate) idle_watts: u32,
    pub(crate) cpu_watts: u32,
    pub(crate) gpu_watts: u32,
    pub(crate) max_inlet_celsius: Option<u32>,
    pub(crate) cooling: u32,
    budgets: Vec<usize>,
}

impl PowerRules {
    /// If several rules give a node the same kind of value, the rule with the fewest nodes counts.
    pub(crate) fn of<'a>(rules: impl Iterator<Item = &'a PowerRule>, inventory: &Inventory) -> Self {
        let mut rules: Vec<_> = rules.map(|rule| (rule, selected_nodes(rule, inventory))).collect();
        if rules.is_empty() {
            return Self::default();
        }
        rules.sort_by_key(|(_, positions)| Reverse(positions.len()));
        let mut all = Self { budgets: Vec::new(), nodes: vec![NodePower::default(); inventory.nodes.len()] };
        for (rule, positions) in &rules {
            positions.iter().for_each(|at| all.nodes[*at as usize].take_values(rule));
        }
        rules.iter().for_each(|(rule, positions)| all.add_budget(rule, positions));
        all
    }

    /// What all nodes draw without jobs.
    pub fn idle_watts(&self) -> u64 {
        self.nodes.iter().map(|node| u64::from(node.idle_watts)).sum()
    }

    /// When the next budget ends, seconds since the epoch.
    pub fn next_end_s(&self, now_s: u32) -> Option<u32> {
        self.budgets.iter().map(|it| it.period.end).filter(|end_s| now_s < *end_s && *end_s != u32::MAX).min()
    }

    /// The budgets for which a job of this partition counts on this node.
    pub(crate) fn budgets_of(&self, position: u32, partition: &str) -> impl Iterator<Item = usize> {
        let all = self.nodes.get(position as usize).into_iter().flat_map(|node| node.budgets.iter().copied());
        all.filter(move |at| self.budgets[*at].partition.as_ref().is_none_or(|own| own == partition))
    }

    fn add_budget(&mut self, rule: &PowerRule, positions: &[u32]) {
        let Some(watts) = rule.budget_watts else { return };
        positions.iter().for_each(|at| self.nodes[*at as usize].budgets.push(self.budgets.len()));
        let partition = (rule.selector() == Selector::Partition).then(|| rule.selection.clone());
        let idle = positions.iter().map(|at| u64::from(self.nodes[*at as usize].idle_watts));
        let idle_watts = if partition.is_some() { 0 } else { idle.sum() };
        let period = rule.start_s()..rule.end_s.unwrap_or(u32::MAX);
        self.budgets.push(Budget { name: rule.name.clone(), watts: watts.into(), idle_watts, period, partition });
    }
}

impl Budget {
    /// What is left while jobs have `used` watts.
    pub fn left(&self, used: u64) -> u64 {
        self.watts.saturating_sub(self.idle_watts).saturating_sub(used)
    }
}

impl NodePower {
    fn take_values(&mut self, rule: &PowerRule) {
        self.idle_watts = rule.idle_watts.unwrap_or(self.idle_watts);
        self.cpu_watts = rule.cpu_watts.unwrap_or(self.cpu_watts);
        self.gpu_watts = rule.gpu_watts.unwrap_or(self.gpu_watts);
        self.max_inlet_celsius = rule.max_inlet_celsius.or(self.max_inlet_celsius);
        self.cooling = rule.cooling.unwrap_or(self.cooling);
    }
}

/// The positions of the nodes that a rule has now, each once.
pub(crate) fn selected_nodes(rule: &PowerRule, inventory: &Inventory) -> Vec<u32> {
    let (all, name) = (0..inventory.nodes.len() as u32, &rule.selection);
    match rule.selector() {
        Selector::Cluster => all.collect(),
        Selector::Nodes => inventory.known_positions_of(name).to_vec(),
        Selector::Partition => inventory.partitions.get(name).map(|it| it.positions.clone()).unwrap_or_default(),
        Selector::Feature => all.filter(|at| inventory.node_type(*at).features.contains(name)).collect(),
        Selector::Rack => {
            let nodes = inventory.layout.list.iter().flat_map(|topology| rack_nodes(&topology.conf, name));
            let positions = nodes.filter_map(|node| inventory.positions.get(node));
            positions.copied().collect::<BitSet>().iter().collect()
        }
    }
}

/// The nodes of a block, or those below a switch.
fn rack_nodes<'a>(topology: &'a TopologyConf, name: &'a str) -> impl Iterator<Item = &'a String> {
    let of_blocks = topology.blocks.iter().filter(move |(block, _)| block == name).flat_map(|(_, nodes)| nodes);
    let leaves = topology.switches.iter().filter(move |switch| switch.name == name).flat_map(|switch| &switch.leaves);
    of_blocks.chain(leaves.flat_map(|leaf| &topology.switches[*leaf].nodes))
}
