//! The cores that a node keeps for the system, if the configuration says which. Source: slurm.conf(5).

use std::collections::BTreeSet;

use super::nodes::NodeConf;

/// Cores of a node that are looked at. Each is a bit in its allocations.
const CORES_MAX: u32 = 65_536;

impl NodeConf {
    /// The cores that have a CPU of `CpuSpecList`. Empty: the node has no list.
    ///
    /// # Errors
    /// What is wrong with the list.
    pub fn listed_spec_cores(&self) -> Result<BTreeSet<u32>, String> {
        let cores = self.cores();
        let per_core = (self.cpus / cores).max(1);
        let mut listed = BTreeSet::new();
        for item in self.cpu_spec_list.iter().flat_map(|list| list.split(',')) {
            let (first, last) = range(item).ok_or_else(|| format!("{item:?} is no CPU and no range of CPUs"))?;
            if last / per_core >= cores {
                return Err(format!("the node has no CPU {last}"));
            }
            listed.extend(first / per_core..=last / per_core);
        }
        if listed.len() == cores as usize {
            return Err("it leaves no core for jobs".to_owned());
        }
        Ok(listed)
    }

    /// The cores of `CoreSpecCount` with `spec_cores_first`: the first ones, from each socket in turn. One stays for jobs.
    pub fn first_spec_cores(&self) -> BTreeSet<u32> {
        let sockets = self.sockets.max(1);
        let turns = 0..self.core_spec_count.min(self.cores() - 1);
        let chosen = turns.map(|turn| (turn % sockets).saturating_mul(self.cores_per_socket) + turn / sockets);
        chosen.filter(|core| *core < self.cores()).collect()
    }

    /// The cores that the system keeps. `takes_first`: the site has `spec_cores_first`. Empty: it keeps the highest ones.
    pub fn named_spec_cores(&self, takes_first: bool) -> BTreeSet<u32> {
        let listed = self.listed_spec_cores().unwrap_or_default();
        if listed.is_empty() && takes_first { self.first_spec_cores() } else { listed }
    }

    /// The cores that the system keeps, whether they are named or not.
    pub fn spec_cores(&self, takes_first: bool) -> BTreeSet<u32> {
        let named = self.named_spec_cores(takes_first);
        let highest = (1..self.cores()).rev().take(self.core_spec_count as usize);
        if named.is_empty() { highest.collect() } else { named }
    }

    fn cores(&self) -> u32 {
        self.sockets.saturating_mul(self.cores_per_socket).clamp(1, CORES_MAX)
    }
}

fn range(item: &str) -> Option<(u32, u32)> {
    let (first, last) = item.split_once('-').unwrap_or((item, item));
    let (first, last) = (first.trim().parse().ok()?, last.trim().parse().ok()?);
    if first <= last { Some((first, last)) } else { None }
}

#[cfg(test)]
mod tests {
    use super::super::{Parsed, Stored, parse};

    fn with(keys: &str) -> Parsed {
        let text = format!(
            "ClusterName=c\nSlurmctldHost=a\nNodeName=n Sockets=2 CoresPerSocket=4 {keys}\nPartitionName=p Nodes=n\n"
        );
        parse(&Stored(&[("/e/slurm.conf".to_owned(), text)]), "/e/slurm.conf")
    }

    #[test]
    fn a_listed_cpu_stands_for_its_whole_core() {
        let cores = |keys| Vec::from_iter(with(keys).config.unwrap().nodes[0].listed_spec_cores().unwrap());
        assert_eq!(cores("CpuSpecList=0-1,7"), [0, 1, 7]);
        assert_eq!(cores("ThreadsPerCore=2 CpuSpecList=0,3-4"), [0, 1, 2]);
        assert_eq!(cores("ThreadsPerCore=2 CPUs=8 CpuSpecList=3-4"), [3, 4]);
    }

    #[test]
    fn a_wrong_list_is_named_and_the_files_stay_usable() {
        for (list, why) in [("0-7", "no core for jobs"), ("8", "no CPU 8"), ("2-1", "no range"), ("x", "no range")] {
            let parsed = with(&format!("CpuSpecList={list}"));
            assert!(parsed.config.is_some());
            assert!(parsed.diagnostics.iter().any(|it| it.message.contains(why)), "{list}");
        }
    }

    #[test]
    fn the_first_cores_come_from_each_socket_in_turn() {
        assert_eq!(Vec::from_iter(with("CoreSpecCount=3").config.unwrap().nodes[0].first_spec_cores()), [0, 1, 4]);
    }
}
