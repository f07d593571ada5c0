//! The lines that a starter and the coordinator exchange. Both are the same program, so there are no versions.

use std::collections::BTreeMap;

/// Begins the line of a starter. A site's task prolog can print other lines.
const REPORT_PREFIX: &str = "muster-inside-report ";
/// Begins a starter's answer to a further line on its input.
const FAULT_PREFIX: &str = "muster-inside-fault ";

/// Texts by their paths in the private folder.
pub(super) type Files = BTreeMap<String, String>;

/// What a starter has found on its node.
pub(super) struct Report {
    pub(super) node: String,
    pub(super) host: String,
    /// The address from which the outer `srun` has reached the node.
    pub(super) caller: Option<String>,
    /// The outer step; 0 outside a job.
    pub(super) step: u32,
    pub(super) port: u16,
    pub(super) cpus: u64,
    /// Whether the starter is bound to exactly so many CPUs.
    pub(super) is_bound: bool,
    pub(super) host_memory_mib: u64,
    pub(super) gpus: usize,
}

/// The coordinator's answer to all starters.
pub(super) struct Setup {
    pub(super) files: Files,
    /// The controllers that starters run, by the names of their nodes.
    pub(super) controllers: BTreeMap<String, String>,
}

impl Report {
    pub(super) fn line(&self) -> String {
        let Self { node, host, caller, step, port, cpus, is_bound, host_memory_mib, gpus } = self;
        format!(
            "{REPORT_PREFIX}{}\n",
            serde_json::json!([node, host, caller, step, port, cpus, is_bound, host_memory_mib, gpus])
        )
    }

    /// The line of a starter that has printed an error in place of its report.
    pub(super) fn failure_line() -> String {
        format!("{REPORT_PREFIX}failed\n")
    }

    /// `None`: the line is not from a starter.
    pub(super) fn parse(line: &str) -> Result<Option<Self>, String> {
        let Some((_, json)) = line.split_once(REPORT_PREFIX) else { return Ok(None) };
        let (node, host, caller, step, port, cpus, is_bound, host_memory_mib, gpus) =
            serde_json::from_str(json).map_err(|_| "a node could not start")?;
        Ok(Some(Self { node, host, caller, step, port, cpus, is_bound, host_memory_mib, gpus }))
    }
}

/// The last warning of a node's daemon.
pub(super) struct Fault {
    pub(super) node: String,
    pub(super) warning: String,
}

impl Fault {
    pub(super) fn line(&self) -> String {
        format!("{FAULT_PREFIX}{}\n", serde_json::json!([self.node, self.warning]))
    }

    pub(super) fn parse(line: &str) -> Option<Self> {
        let (node, warning) = serde_json::from_str(line.split_once(FAULT_PREFIX)?.1).ok()?;
        Some(Self { node, warning })
    }
}

impl Setup {
    pub(super) fn line(&self, node_count: usize) -> String {
        format!("{}\n", serde_json::json!([self.files, self.controllers, node_count]))
    }

    /// Also returns the number of the cluster's nodes.
    pub(super) fn parse(line: &str) -> Result<(Self, usize), String> {
        let (files, controllers, node_count) =
            serde_json::from_str(line).map_err(|_| "the cluster's files arrived damaged")?;
        Ok((Self { files, controllers }, node_count))
    }
}
