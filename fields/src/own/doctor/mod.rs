//! The checks of `muster doctor` that need only answers of the controllers. The command and the web page both make them.

mod advice;
mod automation;
mod controllers;
mod drains;
mod findings;
mod nodes;
mod proof;

use muster_proto::wire::{FenceList, NodeList, ReplicaList};

pub use self::advice::Advice;
pub use self::controllers::{
    CHANGED_FILES_SUBJECT, CHANGED_FILTER_SUBJECT, PROTECTION_SUBJECT, USERS_SUBJECT, check_answers,
};
pub use self::findings::{Check, Findings, Level, Report};
pub use self::nodes::{check_power_rules, serves, sleeps};
use super::ControllerAnswer;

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
    automation::check(findings, replicas);
    for node in list.nodes.extract_if(.., |node| node.row.as_ref().is_some_and(|row| row.external)) {
        nodes::check_external(findings, &node.row.unwrap_or_default());
    }
    for node in list.nodes.extract_if(.., |node| node.is_in_slurm) {
        findings.ok(Check::Nodes, &node.row.unwrap_or_default().name, "left to Slurm, and not tried");
    }
    let leader = replicas.replicas.iter().find(|replica| replica.role == "leader");
    nodes::check(findings, list, leader.map_or("", |leader| &leader.version));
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
