//! Settings for nodes that are accepted and have no effect in this version. Each gives a line in the log, so that no administrator
//! relies on them.

use muster_dialect::conf::{Config, Value};

/// One line for each such setting that was written. Defaults are not mentioned.
pub(super) fn unenforced(config: &Config) -> Vec<String> {
    let cgroup = &config.cgroup;
    let constraints = [
        ("ConstrainCores", cgroup.constrain_cores),
        ("ConstrainDevices", cgroup.constrain_devices),
        ("ConstrainRAMSpace", cgroup.constrain_ram_space),
        ("ConstrainSwapSpace", cgroup.constrain_swap_space),
    ];
    let constraints = constraints.into_iter().filter(|(_, is_set)| *is_set);
    let mut lines: Vec<String> =
        constraints.map(|(name, _)| format!("{name}=yes is not enforced by this version")).collect();
    let plugins = [
        ("TaskPlugin", "affinity", "tasks are not bound to CPUs"),
        ("TaskPlugin", "cgroup", "tasks are not confined"),
        ("ProctrackType", "cgroup", "processes are tracked by the process tree"),
        ("JobAcctGatherType", "cgroup", "usage is read from /proc, as with jobacct_gather/linux"),
    ];
    let plugins = plugins.into_iter().filter(|(key, plugin, _)| names(config.setting(key), plugin));
    lines.extend(
        plugins.map(|(key, plugin, instead)| format!("{key}={plugin} has no effect in this version: {instead}")),
    );
    if config.mpi_default != "none" {
        let mpi = &config.mpi_default;
        lines.push(format!("MpiDefault={mpi} is not supported by this version: srun needs --mpi=none"));
    }
    let detection = config.gres.iter().filter_map(|line| line.auto_detect.as_deref()).find(|kind| *kind != "off");
    lines.extend(
        detection.map(|kind| format!("AutoDetect={kind} has no effect in this version: name devices with File=")),
    );
    lines
}

/// Whether a list of plugins has this one, as `cgroup` or `task/cgroup`.
fn names(value: Option<&Value>, plugin: &str) -> bool {
    let text = value.map(ToString::to_string).unwrap_or_default();
    text.split(',').any(|item| item.rsplit('/').next() == Some(plugin))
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
        let found =
            lines("TaskPlugin=affinity,task/cgroup\nMpiDefault=pmix\n", "ConstrainRAMSpace=yes\n", "AutoDetect=nvml\n");
        let expected = [
            "ConstrainRAMSpace=yes is not enforced by this version",
            "TaskPlugin=affinity has no effect in this version: tasks are not bound to CPUs",
            "TaskPlugin=cgroup has no effect in this version: tasks are not confined",
            "MpiDefault=pmix is not supported by this version: srun needs --mpi=none",
            "AutoDetect=nvml has no effect in this version: name devices with File=",
        ];
        assert_eq!(found, expected);
    }
}
