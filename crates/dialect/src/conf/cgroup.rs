//! `cgroup.conf`: how noded confines jobs.

use std::collections::BTreeMap;

use super::diagnostics::Findings;
use super::fields::Fields;
use super::keys::{Key, Support};
use super::lexer::Pair;
use super::value::Kind::{self, Bool, Choice, List, Number, Text};
use super::value::Value;

/// The settings in cgroup.conf. Everything is off by default.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CgroupConf {
    pub constrain_cores: bool,
    pub constrain_devices: bool,
    pub constrain_ram_space: bool,
    pub constrain_swap_space: bool,
    /// autodetect, cgroup/v1, cgroup/v2 or disabled.
    pub plugin: String,
    pub mountpoint: String,
    /// In version 2, the group of a job is named by its id, and not by its SLUID.
    pub job_id_paths: bool,
    pub enable_controllers: bool,
    /// `EnableExtraControllers`, with `all` spelled out.
    pub extra_controllers: Vec<&'static str>,
    pub ignore_systemd: bool,
    pub ignore_systemd_on_failure: bool,
    /// The slice of systemd that has the jobs.
    pub slice: String,
    /// This and the next: millionths of the allocated memory.
    pub allowed_ram_ppm: u64,
    pub allowed_swap_ppm: u64,
    /// This and the next: millionths of the node's memory.
    pub max_ram_ppm: u64,
    pub max_swap_ppm: u64,
    pub min_ram_mib: u64,
    pub swappiness: Option<u32>,
    /// `MusterJobPids`: processes and threads of one job on a node.
    pub job_pids: Option<u64>,
    /// The keys that were set, understood.
    pub settings: BTreeMap<&'static str, Value>,
}

const fn key(name: &'static str, kind: Kind, default: &'static str, support: Support) -> Key {
    Key { name, kind, default, support }
}

/// The keys, with the defaults of [`CgroupConf::constrain_ram_space`] and the others.
pub(super) const CGROUP: &[Key] = &[
    key("AllowedRAMSpace", Text, "100", Support::Acted),
    key("AllowedSwapSpace", Text, "0", Support::Acted),
    key("CgroupJobIdPaths", Bool, "no", Support::Acted),
    key("CgroupMountpoint", Text, "/sys/fs/cgroup", Support::Acted),
    key("CgroupPlugin", Choice(&["autodetect", "cgroup/v1", "cgroup/v2", "disabled"]), "autodetect", Support::Acted),
    key("CgroupSlice", Text, "system.slice", Support::Acted),
    key("ConstrainCores", Bool, "no", Support::Acted),
    key("ConstrainDevices", Bool, "no", Support::Acted),
    key("ConstrainRAMSpace", Bool, "no", Support::Acted),
    key("ConstrainSwapSpace", Bool, "no", Support::Acted),
    key("EnableControllers", Bool, "no", Support::Acted),
    key("EnableExtraControllers", List, "", Support::Acted),
    key("IgnoreSystemd", Bool, "no", Support::Acted),
    key("IgnoreSystemdOnFailure", Bool, "no", Support::Acted),
    key("MaxRAMPercent", Text, "100", Support::Acted),
    key("MaxSwapPercent", Text, "100", Support::Acted),
    key("MemorySwappiness", Number(100), "", Support::Acted),
    key("MinRAMSpace", Number(u32::MAX as u64), "30", Support::Acted),
    key("MusterJobPids", Number(1 << 22), "", Support::Acted),
    key("SignalChildrenProcesses", Bool, "no", Support::Acted),
    key("SystemdTimeout", Number(u32::MAX as u64), "1000", Support::Inert),
];

/// Keys that cgroup.conf once had.
const OBSOLETE: &[(&str, &str)] = &[
    ("CgroupAutomount", "controllers are never mounted by Muster"),
    ("CgroupReleaseAgentDir", "no release agent is used"),
    ("AllowedDevicesFile", "devices that are no GRES are always allowed"),
    ("TaskAffinity", "use TaskPlugin=task/affinity"),
    ("AllowedKmemSpace", "kernel memory is part of the memory limit"),
    ("ConstrainKmemSpace", "kernel memory is part of the memory limit"),
    ("MaxKmemPercent", "kernel memory is part of the memory limit"),
    ("MinKmemSpace", "kernel memory is part of the memory limit"),
];

/// Reads all lines of cgroup.conf. `is_used`: `TaskPlugin` has `task/cgroup`.
pub(super) fn read(lines: &[Vec<Pair>], is_used: bool, findings: &mut Findings) -> CgroupConf {
    let mut current = Vec::new();
    for pair in lines.iter().flatten() {
        match OBSOLETE.iter().find(|(name, _)| name.eq_ignore_ascii_case(&pair.key)) {
            Some((name, instead)) => findings.ignored(pair.key_at, format!("{name} is obsolete: ignored, {instead}")),
            None => current.push(pair.clone()),
        }
    }
    let fields = Fields::read("cgroup.conf", &current, CGROUP, findings);
    let yes = |key: &str| fields.boolean(key).unwrap_or(false);
    for key in CGROUP.iter().map(|key| key.name).filter(|key| !is_used && key.starts_with("Constrain") && yes(key)) {
        findings.ignored(fields.place(key), format!("{key}=yes has no effect without TaskPlugin=task/cgroup"));
    }
    let text = |key: &str, default: &str| fields.text(key).unwrap_or(default).to_string();
    CgroupConf {
        constrain_cores: yes("ConstrainCores"),
        constrain_devices: yes("ConstrainDevices"),
        constrain_ram_space: yes("ConstrainRAMSpace"),
        constrain_swap_space: yes("ConstrainSwapSpace"),
        plugin: text("CgroupPlugin", "autodetect"),
        mountpoint: text("CgroupMountpoint", "/sys/fs/cgroup"),
        job_id_paths: yes("CgroupJobIdPaths"),
        enable_controllers: yes("EnableControllers"),
        extra_controllers: extra_controllers(&fields, findings),
        ignore_systemd: yes("IgnoreSystemd"),
        ignore_systemd_on_failure: yes("IgnoreSystemdOnFailure"),
        slice: text("CgroupSlice", "system.slice"),
        allowed_ram_ppm: ppm(&fields, "AllowedRAMSpace", "100", findings),
        allowed_swap_ppm: ppm(&fields, "AllowedSwapSpace", "0", findings),
        max_ram_ppm: ppm(&fields, "MaxRAMPercent", "100", findings),
        max_swap_ppm: ppm(&fields, "MaxSwapPercent", "100", findings),
        min_ram_mib: fields.number("MinRAMSpace").unwrap_or(30),
        swappiness: fields.number_u32("MemorySwappiness"),
        job_pids: fields.number("MusterJobPids").filter(|pids| *pids != 0),
        settings: fields.values(),
    }
}

fn extra_controllers(fields: &Fields, findings: &mut Findings) -> Vec<&'static str> {
    const KEY: &str = "EnableExtraControllers";
    const KNOWN: [&str; 5] = ["io", "pids", "rdma", "hugetlb", "misc"];
    let Some(Value::List(words)) = fields.get(KEY) else { return Vec::new() };
    let selects = |word: &str, name: &str| word.eq_ignore_ascii_case(name) || word.eq_ignore_ascii_case("all");
    for word in words.iter().filter(|word| !KNOWN.iter().any(|name| selects(word, name))) {
        findings.ignored(fields.place(KEY), format!("{KEY}={word} is ignored (expected all, {})", KNOWN.join(", ")));
    }
    KNOWN.into_iter().filter(|name| words.iter().any(|word| selects(word, name))).collect()
}

/// A percentage such as `101.5`, in millionths.
fn ppm(fields: &Fields, key: &str, default: &str, findings: &mut Findings) -> u64 {
    let text = fields.text(key).unwrap_or(default).trim_end_matches('%');
    let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
    format!("{whole}{fraction:0<4.4}").parse().unwrap_or_else(|_| {
        findings.error(fields.place(key), format!("{key}={text} is no percentage"));
        0
    })
}
