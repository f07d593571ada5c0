//! Settings for nodes that are accepted and have no effect in this version. Each gives a line in the log, so that no administrator
//! relies on them.

use muster_dialect::conf::Config;

/// One line for each such setting that was written. Defaults are not mentioned.
pub(super) fn unenforced(config: &Config) -> Vec<String> {
    let cgroup = &config.cgroup;
    let constraints = [
        ("ConstrainCores", cgroup.constrain_cores),
        ("ConstrainDevices", cgroup.constrain_devices),
        ("ConstrainRAMSpace", cgroup.constrain_ram_space),
        ("ConstrainSwapSpace", cgroup.constrain_swap_space),
    ];
    let constrains = config.task_plugins.iter().any(|plugin| plugin == "task/cgroup");
    let constraints = constraints.into_iter().filter(|(_, is_set)| *is_set && !constrains);
    let mut lines: Vec<String> =
        constraints.map(|(name, _)| format!("{name}=yes has no effect without TaskPlugin=task/cgroup")).collect();
    if config.mpi_default != "none" {
        let mpi = &config.mpi_default;
        lines.push(format!("MpiDefault={mpi} is not supported by this version: srun needs --mpi=none"));
    }
    lines
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    fn lines(slurm_conf: &str, cgroup_conf: &str, gres_conf: &str) -> Vec<String> {
        let basis = "ClusterName=c\nSlurmctldHost=a\nNodeName=n1 CPUs=1\nPartitionName=p Nodes=ALL\n";
        let texts =
            [("slurm.conf", &*format!("{basis}{slurm_conf}")), ("cgroup.conf", cgroup_conf), ("gres.conf", gres_conf)];
        let files: Vec<_> = texts.map(|(path, text)| (path.to_owned(), text.to_owned())).into();
        let parsed = parse(&Stored(&files), "slurm.conf");
        unenforced(&parsed.config.unwrap_or_else(|| panic!("{:?}", parsed.diagnostics)))
    }

    #[test]
    fn settings_without_effect_are_named_and_defaults_are_not() {
        assert_eq!(lines("", "", ""), Vec::<String>::new());
        assert_eq!(lines("TaskPlugin=task/none\n", "ConstrainCores=no\n", "AutoDetect=off\n"), Vec::<String>::new());
        let found = lines("TaskPlugin=affinity\nMpiDefault=pmix\n", "ConstrainRAMSpace=yes\n", "AutoDetect=nvml\n");
        let expected = [
            "ConstrainRAMSpace=yes has no effect without TaskPlugin=task/cgroup",
            "MpiDefault=pmix is not supported by this version: srun needs --mpi=none",
        ];
        assert_eq!(found, expected);
    }
}
