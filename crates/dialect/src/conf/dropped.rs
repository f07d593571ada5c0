//! Whether a version lacks a key of the one before it. An empty or truncated file is often valid, and shows only in this way.

use std::collections::BTreeMap;

use super::source::file_name;
use super::statements::{Setting, Statements};

impl Statements {
    /// The name of a file in which `newer` lacks a key, or has it less often. The keys of an included file count for the
    /// file that includes it. In a script or the file of an extension, each line counts as a key.
    pub fn file_with_dropped_key(&self, newer: &Self) -> Option<String> {
        let after = newer.counts_of_changed(self);
        for (setting, count) in self.counts_of_changed(newer) {
            let is_dropped = match after.get(&setting) {
                Some(left) => *left < count,
                // A whole file leaves a version only if no setting uses it any more.
                None => !setting.subject.is_empty() || !setting.key.is_empty(),
            };
            if is_dropped {
                let file = if setting.file.is_empty() { super::MAIN_FILE } else { file_name(&setting.file) };
                return Some(file.to_owned());
            }
        }
        None
    }

    /// The number of values of each own setting that differs in `other`. A line for several nodes counts for each of them,
    /// so that `n[1-8]` can become `n[1-9]`.
    fn counts_of_changed(&self, other: &Self) -> BTreeMap<Setting, usize> {
        let mut counts = BTreeMap::new();
        for setting in self.changed(other) {
            let Some(written) = self.0.get(setting) else { continue };
            let count = written.replaced + written.values.iter().filter(|value| !is_blank_or_comment(value)).count();
            for single in for_each_node(setting) {
                *counts.entry(single).or_default() += count;
            }
        }
        counts
    }
}

fn is_blank_or_comment(value: &str) -> bool {
    let value = value.trim_start();
    value.is_empty() || value.starts_with('#')
}

fn for_each_node(setting: &Setting) -> Vec<Setting> {
    let nodes = setting.nodes();
    if nodes.is_empty() {
        return vec![setting.clone()];
    }
    let others: Vec<&str> = setting.subject.split(' ').filter(|pair| !pair.starts_with("NodeName=")).collect();
    let others = others.join(" ");
    nodes.iter().map(|node| Setting { subject: format!("NodeName={node} {others}"), ..setting.clone() }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The answer for a version in which only this file has changed.
    fn dropped(file: &str, old: &str, new: &str) -> Option<String> {
        let version = |text: &str| {
            let root = if file == "slurm.conf" { text } else { "Include more.conf" };
            let mut files = vec![("/etc/slurm.conf".to_owned(), root.replace("; ", "\n"))];
            if file != "slurm.conf" {
                files.push((format!("/etc/{file}"), text.replace("; ", "\n")));
            }
            Statements::of(&files)
        };
        version(old).file_with_dropped_key(&version(new))
    }

    #[test]
    fn an_empty_or_truncated_file_drops_a_key() {
        for (file, old, new) in [
            ("slurm.conf", "KillWait=1; TmpFS=/t", "KillWait=1; MinJobAge=5"),
            ("slurm.conf", "PartitionName=p Nodes=n1 MaxTime=1", "PartitionName=p Nodes=n1"),
            ("slurm.conf", "NodeName=n[1-2] Weight=2", "NodeName=n1 Weight=2; NodeName=n[2-3]"),
            ("slurm.conf", "SlurmctldHost=a; SlurmctldHost=b", "SlurmctldHost=a"),
            ("slurm.conf", "KillWait=1; KillWait=2", "KillWait=1"),
            ("cgroup.conf", "ConstrainCores=yes", ""),
            ("gres.conf", "Name=gpu File=/a; Name=gpu File=/b", "Name=gpu File=/a"),
            ("gres.conf", "NodeName=n1 Name=gpu File=/a", "NodeName=n1 Name=nic File=/a"),
            ("plugstack.conf", "required a.so", "# required a.so"),
            ("topology.yaml", "- topology: t;   flat: true", ""),
        ] {
            assert_eq!(dropped(file, old, new).as_deref(), Some(file), "{old} to {new}");
        }
        assert_eq!(dropped("more.conf", "KillWait=1", "").as_deref(), Some("slurm.conf"));
    }

    #[test]
    fn other_values_and_other_groups_of_nodes_drop_no_key() {
        for (file, old, new) in [
            ("slurm.conf", "KillWait=1", "killwait=3; TmpFS=/t"),
            ("slurm.conf", "KillWait=1; KillWait=2", "KillWait=2"),
            ("slurm.conf", "NodeName=n[1-8] CPUs=2", "NodeName=n[1-9] CPUs=4"),
            ("slurm.conf", "NodeName=n1 CPUs=2; NodeName=n2 CPUs=4", "NodeName=n[1-2] CPUs=4"),
            ("gres.conf", "NodeName=n1 Name=gpu File=/a", "NodeName=n[1-2] Name=gpu File=/b"),
            ("plugstack.conf", "# Ours.; required a.so", "optional a.so"),
        ] {
            assert_eq!(dropped(file, old, new), None, "{old} to {new}");
        }
    }

    #[test]
    fn a_script_that_is_no_longer_used_drops_no_key() {
        let with = |name: &str| {
            let root = ("/etc/slurm.conf".to_owned(), format!("Prolog={name}"));
            Statements::of(&[root, (format!("/etc/{name}"), "#!/bin/sh\ntrue".to_owned())])
        };
        assert_eq!(with("a.sh").file_with_dropped_key(&with("b.sh")), None);
    }
}
