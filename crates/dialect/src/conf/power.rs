//! Power saving: the programs, rates and exclusions of the site, and the times that hold for each node.
//!
//! By slurm.conf(5), a node takes each time from its own line, else the highest of its partitions, else the global one.

use std::collections::BTreeMap;

use super::config::Config;
use super::diagnostics::{Findings, Outcome, Place, Severity};
use super::fields::Fields;
use super::globals::Globals;
use super::hosts;
use super::value::Value;
use crate::state::NodeFlags;

/// The keys that `scontrol update` can change.
pub const POWER_EXCLUSIONS: [&str; 3] = ["SuspendExcNodes", "SuspendExcParts", "SuspendExcStates"];

/// Stands for `INFINITE`, so that it is the highest time.
const NEVER_S: u32 = u32::MAX;

/// The global keys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct PowerConf {
    pub suspend_program: Option<String>,
    pub resume_program: Option<String>,
    pub resume_fail_program: Option<String>,
    /// Nodes a minute; 0: no limit.
    pub suspend_rate: u32,
    pub resume_rate: u32,
    /// The sets of `SuspendExcNodes` with a count: so many idle nodes of each stay awake.
    pub spares: Vec<(Vec<String>, usize)>,
    /// `SuspendExcStates`: nodes with one of these flags stay awake.
    pub excluded_flags: NodeFlags,
    /// `SuspendExcStates` has `DOWN`.
    pub excludes_down: bool,
    /// The words of `Program` of each `PowerAction` that controllers run, by its name in lower case.
    pub(super) actions: BTreeMap<String, Vec<String>>,
    times: PowerTimes,
}

impl PowerConf {
    /// Whether the site has both programs.
    pub fn is_on(&self) -> bool {
        self.suspend_program.is_some() && self.resume_program.is_some()
    }
}

/// The times of one line or one node, seconds. `None`: not set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PowerTimes {
    suspend_s: Option<u32>,
    suspend_timeout_s: Option<u32>,
    resume_timeout_s: Option<u32>,
}

impl PowerTimes {
    /// `SuspendTime` in ms; `None`: the node is not suspended for being idle.
    pub fn idle_ms(self) -> Option<u64> {
        self.suspend_s.filter(|seconds| *seconds != NEVER_S).map(|seconds| u64::from(seconds) * 1_000)
    }

    /// `SuspendTimeout`
    pub fn suspend_timeout_s(self) -> u32 {
        self.suspend_timeout_s.unwrap_or(0)
    }

    /// `ResumeTimeout`, which also limits a reboot.
    pub fn resume_timeout_s(self) -> u32 {
        self.resume_timeout_s.unwrap_or(0)
    }

    pub(super) fn read(fields: &Fields) -> Self {
        let time = |key| fields.get(key).map(|_| fields.number_u32(key).unwrap_or(NEVER_S));
        let (suspend_timeout_s, resume_timeout_s) = (time("SuspendTimeout"), time("ResumeTimeout"));
        Self { suspend_s: time("SuspendTime"), suspend_timeout_s, resume_timeout_s }
    }

    fn join(self, other: Self, choose: fn(Option<u32>, Option<u32>) -> Option<u32>) -> Self {
        Self {
            suspend_s: choose(self.suspend_s, other.suspend_s),
            suspend_timeout_s: choose(self.suspend_timeout_s, other.suspend_timeout_s),
            resume_timeout_s: choose(self.resume_timeout_s, other.resume_timeout_s),
        }
    }
}

/// Reads the global keys, except the exclusions that name nodes.
pub(super) fn read(globals: &Globals, findings: &mut Findings) -> PowerConf {
    let times = PowerTimes {
        suspend_s: globals.limit("SuspendTime"),
        suspend_timeout_s: Some(globals.number("SuspendTimeout")),
        resume_timeout_s: Some(globals.number("ResumeTimeout")),
    };
    let mut conf = PowerConf {
        suspend_program: globals.optional("SuspendProgram"),
        resume_program: globals.optional("ResumeProgram"),
        resume_fail_program: globals.optional("ResumeFailProgram"),
        suspend_rate: globals.number("SuspendRate"),
        resume_rate: globals.number("ResumeRate"),
        times,
        ..PowerConf::default()
    };
    for word in globals.list("SuspendExcStates") {
        exclude_state(&mut conf, &word, globals.fields.place("SuspendExcStates"), findings);
    }
    conf
}

fn exclude_state(conf: &mut PowerConf, word: &str, at: Place, findings: &mut Findings) {
    let flag = match word.to_ascii_uppercase().as_str() {
        "DOWN" => return conf.excludes_down = true,
        "CLOUD" => NodeFlags::CLOUD,
        "DRAIN" => NodeFlags::DRAIN,
        "DYNAMIC_NORM" => NodeFlags::DYNAMIC_NORM,
        "FAIL" => NodeFlags::FAIL,
        "MAINT" | "MAINTENANCE" => NodeFlags::MAINTENANCE,
        "NOT_RESPONDING" => NodeFlags::NOT_RESPONDING,
        "RESERVED" => NodeFlags::RESERVED,
        "DYNAMIC_FUTURE" | "INVALID_REG" | "PERFCTRS" | "PLANNED" => {
            return findings.add(
                Severity::Note,
                Outcome::Ignored,
                at,
                format!("SuspendExcStates={word} has no effect: no node is in this state"),
            );
        }
        _ => return findings.error(at, format!("SuspendExcStates has an unknown state: {word}")),
    };
    conf.excluded_flags = conf.excluded_flags | flag;
}

/// Gives each node its times, and applies `SuspendExcParts` and `SuspendExcNodes`. `place` finds a global key.
pub(super) fn settle(config: &mut Config, place: impl Fn(&str) -> Place, findings: &mut Findings) {
    let mut highest = vec![PowerTimes::default(); config.nodes.len()];
    for partition in config.partitions.iter().filter(|partition| partition.power != PowerTimes::default()) {
        for index in partition.nodes.iter().map(|index| *index as usize) {
            highest[index] = highest[index].join(partition.power, Ord::max);
        }
    }
    for (node, of_partitions) in config.nodes.iter_mut().zip(highest) {
        node.power = node.power.join(of_partitions, Option::or).join(config.power.times, Option::or);
    }
    if !config.power.is_on() && config.nodes.iter().any(|node| node.power.idle_ms().is_some()) {
        findings.ignored(place("SuspendTime"), "SuspendTime has no effect without SuspendProgram and ResumeProgram");
    }
    let mut excluded = excluded_partitions(config, place("SuspendExcParts"), findings);
    let text = config.setting("SuspendExcNodes").map(Value::to_string).unwrap_or_default();
    for (list, count) in sets(&text) {
        let (at, key) = (place("SuspendExcNodes"), "SuspendExcNodes");
        let nodes = members(config, &list, at, findings);
        let name = |index: &u32| config.nodes[*index as usize].name.clone();
        match count.map(str::parse) {
            None => excluded.extend(nodes),
            Some(Ok(count)) => config.power.spares.push((nodes.iter().map(name).collect(), count)),
            Some(Err(_)) => findings.error(at, format!("{key}: the count after {list} is not a number")),
        }
    }
    excluded.into_iter().for_each(|index| config.nodes[index as usize].power.suspend_s = None);
}

fn excluded_partitions(config: &Config, at: Place, findings: &mut Findings) -> Vec<u32> {
    let Some(Value::List(names)) = config.setting("SuspendExcParts") else { return Vec::new() };
    let mut nodes = Vec::new();
    for name in names {
        match config.partition(name) {
            Some(partition) => nodes.extend(&partition.nodes),
            None => findings.warn(at, format!("SuspendExcParts names no partition: {name}")),
        }
    }
    nodes
}

/// `a[1-3],b[1-9]:4,c1` has the sets `a[1-3],b[1-9]` with the count 4, and `c1` without a count.
fn sets(text: &str) -> Vec<(String, Option<&str>)> {
    let (mut found, mut rest) = (Vec::new(), text);
    while let Some((list, after)) = rest.split_once(':') {
        let (count, more) = after.split_once(',').unwrap_or((after, ""));
        found.push((list.to_owned(), Some(count)));
        rest = more;
    }
    found.extend((!rest.is_empty()).then(|| (rest.to_owned(), None)));
    found
}

/// The nodes and node sets of a host list, ascending. Sites also name login hosts here, so other names only warn.
fn members(config: &Config, list: &str, at: Place, findings: &mut Findings) -> Vec<u32> {
    let (mut nodes, mut unknown) = (Vec::new(), Vec::new());
    for name in hosts::expand(list, at, findings).unwrap_or_default() {
        match (config.node_index(&name), config.node_sets.iter().find(|set| set.name == name)) {
            (Some(index), _) => nodes.push(index),
            (None, Some(set)) => nodes.extend(&set.nodes),
            (None, None) => unknown.push(name),
        }
    }
    if !unknown.is_empty() {
        findings.warn(at, format!("SuspendExcNodes names no node: {}", crate::hostlist::fold(&unknown)));
    }
    nodes.sort_unstable();
    nodes.dedup();
    nodes
}

#[cfg(test)]
mod tests {
    use crate::conf::{Parsed, Stored, parse};

    fn parsed(lines: &str) -> Parsed {
        let basis = "ClusterName=c\nSlurmctldHost=a\nSuspendProgram=/s\nResumeProgram=/r\nNodeName=n[1-5]\n";
        parse(&Stored(&[("slurm.conf".to_owned(), format!("{basis}{lines}"))]), "slurm.conf")
    }

    #[test]
    fn a_node_takes_the_highest_time_of_its_partitions_else_the_global_one() {
        let lines = "SuspendTime=100\nSuspendExcParts=kept\nPartitionName=a Nodes=n[1-3] SuspendTime=10 ResumeTimeout=5
PartitionName=b Nodes=n2 SuspendTime=20\nPartitionName=c Nodes=n3 SuspendTime=INFINITE\nPartitionName=kept Nodes=n5";
        let nodes = parsed(lines).config.unwrap().nodes;
        let times: Vec<_> = nodes.iter().map(|node| (node.power.idle_ms(), node.power.resume_timeout_s())).collect();
        assert_eq!(times, [(Some(10_000), 5), (Some(20_000), 5), (None, 5), (Some(100_000), 60), (None, 60)]);
    }

    #[test]
    fn a_count_belongs_to_all_names_since_the_last_count() {
        let config = parsed("SuspendTime=1\nSuspendExcNodes=n1,n[2,3]:2,n4").config.unwrap();
        assert_eq!(config.power.spares, [(["n1", "n2", "n3"].map(String::from).into(), 2)]);
        let sleeps: Vec<_> = config.nodes.iter().map(|node| node.power.idle_ms().is_some()).collect();
        assert_eq!(sleeps, [true, true, true, false, true]);
        assert!(parsed("SuspendExcNodes=n1:x").config.is_none() && parsed("SuspendExcStates=SAD").config.is_none());
    }
}
