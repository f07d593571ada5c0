//! Which GPUs and nodes a run has left idle for its whole time.

use muster_dialect::hostlist;
use muster_proto::durable::Profile;
use muster_proto::profile::IDLE_NODES_MAX;
use schemars::JsonSchema;
use serde::Serialize;

/// What was idle in all samples of a run.
#[derive(Debug, Default, Serialize, JsonSchema)]
pub struct IdleParts {
    /// The GPUs without load and without a change of memory.
    pub gpus: Vec<IdleGpusOfNode>,
    /// A host list: the nodes on which the steps have used almost no CPU time. Empty for a run on one node.
    pub cpu_nodes: String,
    /// Whether further nodes may be missing. A run keeps 16 names.
    pub may_have_more: bool,
}

/// The idle GPUs of a run on one node.
#[derive(Debug, Serialize, JsonSchema)]
pub struct IdleGpusOfNode {
    /// Its name.
    pub node: String,
    /// As IDX in `scontrol -d show job`.
    pub indices: Vec<u32>,
}

impl IdleParts {
    pub(super) fn of(profile: &Profile) -> Self {
        let mut gpus = Vec::new();
        let mut cpu_nodes = Vec::new();
        for node in &profile.idle_nodes {
            if !node.gpus.is_empty() {
                gpus.push(IdleGpusOfNode { node: node.name.clone(), indices: node.gpus.clone() });
            }
            if node.has_idle_cpus && profile.nodes > 1 {
                cpu_nodes.push(node.name.as_str());
            }
        }
        gpus.sort_by(|one, other| one.node.cmp(&other.node));
        let may_have_more = profile.idle_nodes.len() == IDLE_NODES_MAX && profile.nodes as usize > IDLE_NODES_MAX;
        Self { gpus, cpu_nodes: hostlist::fold_sorted(&cpu_nodes), may_have_more }
    }
}
