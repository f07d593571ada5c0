//! `scontrol show config` against what Slurm printed for the same files.
//!
//! `golden.conf` is a small cluster with accounting, as 26.05.5 showed it.
//! `rich.conf` sets as many keys as one configuration can. Its capture is of 22.05.8, so only its values count.

use super::*;
use crate::conf::show::{Runtime, page};

fn runtime(now: &str, boot_time: &str) -> Runtime {
    Runtime {
        now: now.to_string(),
        boot_time: boot_time.to_string(),
        conf_path: "/etc/slurm/slurm.conf".to_string(),
        version: "26.05.5".to_string(),
        hash: "Match".to_string(),
        next_job_id: 1,
        slurm_user_uid: Some(0),
        slurmd_user_uid: Some(0),
        controllers: vec![("vm".to_string(), true)],
    }
}

fn config(text: &str) -> Config {
    let topology = "SwitchName=s0 Nodes=n[1-4]\n";
    let parsed = read(&[("/etc/slurm/slurm.conf", text), ("/etc/slurm/topology.conf", topology)]);
    parsed.config.unwrap_or_else(|| panic!("{:#?}", parsed.diagnostics))
}

/// Both texts line by line, so that a failure shows the rows.
fn assert_same(ours: &str, slurms: &str) {
    // Muster's own keys, a path that Slurm's build chooses, and a default that Slurm shows as 0.
    let differ = ["LeaseSec ", "ProofOfDeath ", "PluginDir ", "HealthCheckTimeout "];
    let counts = |line: &&str| !differ.iter().any(|key| line.starts_with(key));
    let [ours, slurms] = [ours, slurms].map(|text| Vec::from_iter(text.lines().map(str::trim_end).filter(counts)));
    let only = |these: &[&str], those: &[&str]| {
        these.iter().filter(|line| !those.contains(line)).copied().collect::<Vec<_>>().join("\n")
    };
    assert!(ours == slurms, "ours:\n{}\nSlurm's:\n{}", only(&ours, &slurms), only(&slurms, &ours));
}

#[test]
fn the_golden_cluster_shows_as_slurm_showed_it() {
    let config = config(include_str!("golden.conf"));
    let shown = Runtime { slurm_user_uid: Some(64030), ..runtime("2026-12-27T00:29:05", "2026-12-27T00:29:03") };
    assert_same(&page(&config, &shown), include_str!("golden-show-config.txt"));
}

#[test]
fn a_rich_configuration_shows_as_slurm_showed_it() {
    let config = config(include_str!("rich.conf"));
    let controllers = vec![("vm".to_string(), true), ("vmy".to_string(), false)];
    let shown = Runtime { controllers, ..runtime("2026-11-21T23:53:12", "2026-11-21T23:53:00") };
    let rows = |page: &str| -> BTreeMap<String, String> {
        let row = |(key, value): (&str, &str)| {
            let value = if value.ends_with("/none") { "(null)" } else { value.trim() };
            (key.trim().trim_end_matches("[0]").to_owned(), value.to_lowercase())
        };
        page.lines().filter_map(|line| line.split_once(" = ")).map(row).collect()
    };
    let (ours, mut slurms) = (rows(&page(&config, &shown)), rows(include_str!("rich-show-config.txt")));
    let has_changed_since = ["SLURM_VERSION", "GpuFreqDef", "JobCompLoc", "MpiDefault", "TopologyPlugin"];
    slurms.retain(|key, value| !has_changed_since.contains(&&key[..]) && ours.get(key).is_some_and(|own| own != value));
    assert_eq!(slurms, BTreeMap::new());
}

#[test]
fn linear_selection_and_basic_priority_leave_their_rows_out() {
    let text = "ClusterName=c\nSlurmctldHost=h\nSelectType=select/linear\nPriorityType=priority/basic\nInactiveLimit=UNLIMITED\n";
    let page = page(&config(text), &runtime("", ""));
    assert!(!page.contains("SelectTypeParameters") && !page.contains("PriorityWeight"));
    assert!(page.contains("InactiveLimit           = 65535 sec\n"));
}
