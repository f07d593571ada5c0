//! The checks of `muster doctor` that need only answers of the controllers. The command and the web page both make them.

mod advice;
mod automation;
mod controllers;
mod drains;
mod findings;
mod nodes;
mod proof;

use std::collections::BTreeSet;

use muster_dialect::hostlist;
use muster_proto::wire::{FenceList, NodeList, ReplicaList};

pub use self::advice::Advice;
pub use self::controllers::{
    CHANGED_FILES_SUBJECT, CHANGED_FILTER_SUBJECT, DAILY_SNAPSHOTS_SUBJECT, PROTECTION_SUBJECT, USERS_SUBJECT,
    check_answers,
};
pub use self::findings::{Check, Findings, Level, Report};
pub use self::nodes::{check_power_rules, serves, sleeps};
use super::links::{self, Fault};
use super::{ControllerAnswer, node_findings, running_jobs_without_leader};

/// Why the fences are not known.
pub enum NoFences {
    /// Only root and SlurmUser may list them.
    Denied,
    /// The leader has not answered.
    Silent,
}

/// Checks what the leader says about the controllers and the nodes. Removes the nodes without a daemon from `list`.
pub fn check_cluster(
    findings: &mut Findings,
    pinged: &[ControllerAnswer],
    replicas: &ReplicaList,
    list: &mut NodeList,
) {
    controllers::check_replicas(findings, pinged, replicas);
    add_faults(findings, &links::of_controllers(Some(replicas), pinged));
    add_faults(findings, &node_findings::faults(replicas));
    automation::check(findings, replicas);
    for node in list.nodes.extract_if(.., |node| node.row.as_ref().is_some_and(|row| row.external)) {
        nodes::check_external(findings, &node.row.unwrap_or_default());
    }
    for node in list.nodes.extract_if(.., |node| node.is_in_slurm) {
        findings.ok(Check::Nodes, &node.row.unwrap_or_default().name, "left to Slurm, and not tried");
    }
    let leader = replicas.replicas.iter().find(|replica| replica.role == "leader");
    nodes::check(findings, list, leader.map_or("", |leader| &leader.version), &explained_silence(replicas));
}

/// Says that no leader answers `host`, which links are broken, and what happens to running jobs.
pub fn check_without_leader(findings: &mut Findings, host: &str, pinged: &[ControllerAnswer]) {
    let what = match running_jobs_without_leader(pinged) {
        Some(fate) => format!("no leader answers. {fate}"),
        None => "no leader answers".to_owned(),
    };
    findings.add(Check::Controllers, Level::Failed, host, &what, Advice::ASK_STATUS);
    add_faults(findings, &links::of_controllers(None, pinged));
}

fn add_faults(findings: &mut Findings, faults: &[Fault]) {
    for fault in faults {
        findings.add(fault.check, fault.level, &fault.host, &fault.what, fault.advice);
    }
}

/// The nodes whose silence has a finding already.
fn explained_silence(replicas: &ReplicaList) -> BTreeSet<String> {
    let explaining = replicas.node_findings.iter().filter(|finding| node_findings::explains_silence(finding));
    explaining.flat_map(|finding| hostlist::parse(&finding.nodes).unwrap_or_default()).collect()
}

/// Checks what happens to the jobs of a dead node.
pub fn check_fencing(findings: &mut Findings, fences: Result<&FenceList, NoFences>) {
    let (what, advice) = match fences {
        Ok(list) => return proof::check(findings, list),
        Err(NoFences::Denied) => ("not checked: only root and SlurmUser may see it", Advice::RUN_AS_ROOT),
        Err(NoFences::Silent) => ("not checked: no answer", Advice::ASK_STATUS),
    };
    findings.add(Check::Fencing, Level::Warning, "cluster", what, advice);
}
