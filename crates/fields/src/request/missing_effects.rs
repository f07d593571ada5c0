//! Options that Slurm carries out on some sites, and Muster on none. Users are warned only on those sites.

use muster_dialect::conf::Config;

/// Returns why the option has no effect. `None`: it acts, or Slurm would do nothing with it either.
pub fn missing_effect(option: &str, value: &str, config: &Config) -> Option<&'static str> {
    if value.is_empty() {
        return None;
    }
    let has_plugin = |key: &str| config.plugins(key).iter().any(|name| name != "none");
    let has_gres = |name: &str| config.gres_types.iter().any(|known| known == name);
    let is_no_profile = ["none", "not_set"].iter().any(|word| value.eq_ignore_ascii_case(word));
    let has_fabric = || config.plugins("SwitchType").iter().any(|name| name == "hpe_slingshot" || name == "cray_aries");
    match option {
        "accel-bind" if value.contains('n') && has_gres("nic") => Some("tasks are not bound to network ports"),
        "gpu-freq" if has_gres("gpu") => Some("the frequency of GPUs is not changed"),
        "mcs-label" if has_plugin("MCSPlugin") => Some("jobs with different labels share nodes"),
        "network" if has_fabric() => Some("the network of this SwitchType is not configured for jobs"),
        "profile" if !is_no_profile && has_plugin("AcctGatherProfileType") => Some("no profiles are collected"),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use muster_dialect::conf::{Stored, parse};

    use super::*;

    fn warns(option: &str, value: &str, line: &str) -> bool {
        let files = [("c".to_owned(), format!("ClusterName=c\nSlurmctldHost=a\nNodeName=n1\n{line}\n"))];
        missing_effect(option, value, &parse(&Stored(&files), "c").config.unwrap()).is_some()
    }

    #[test]
    fn an_option_gives_a_warning_only_where_slurm_would_act() {
        for (option, value, idle_value, line) in [
            ("accel-bind", "gn", "g", "GresTypes=nic"),
            ("gpu-freq", "high", "", "GresTypes=gpu"),
            ("mcs-label", "a", "", "MCSPlugin=mcs/label"),
            ("network", "no_vni", "", "SwitchType=switch/hpe_slingshot"),
            ("profile", "task", "None", "AcctGatherProfileType=acct_gather_profile/hdf5"),
        ] {
            let found = [warns(option, value, line), warns(option, idle_value, line), warns(option, value, "")];
            assert_eq!(found, [true, false, false], "{option}");
        }
    }
}
