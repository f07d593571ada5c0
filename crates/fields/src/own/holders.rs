//! The jobs that hold resources of some nodes, each with what its end waits for.

use std::collections::BTreeMap;

use muster_dialect::hostlist;
use muster_dialect::state::JobState;
use muster_dialect::time::UNLIMITED_S;
use muster_proto::durable::NodePhase;
use schemars::JsonSchema;
use serde::Serialize;

use crate::records::Job;

/// A job that runs on the nodes, or has not released them.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Holder {
    /// As squeue prints it.
    pub id: String,
    /// The name of the job.
    pub name: String,
    /// Its owner.
    pub user: String,
    /// As squeue prints it.
    pub state: &'static str,
    /// A host list: those of the nodes that it holds.
    pub nodes: String,
    /// What its end waits for.
    pub waits_for: WaitsFor,
    /// When it reaches its time limit, or when its work has ended.
    pub end_ms: Option<u64>,
}

/// What the end of a job waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum WaitsFor {
    /// Its processes or the epilog have not ended.
    Cleanup,
    /// It ends at its time limit at the latest.
    TimeLimit,
    /// A node is lost, and must return or be proven to be off.
    Proof,
    /// It has no time limit.
    Itself,
    /// It is suspended.
    Resume,
}

/// `nodes` has the names by the index of the node. The jobs whose end is known come first, the earliest of them first.
pub fn holders(jobs: impl Iterator<Item = Job>, nodes: &BTreeMap<u32, String>) -> Vec<Holder> {
    let mut holders: Vec<Holder> = jobs.filter_map(|job| holder(&job, nodes)).collect();
    holders.sort_by_key(|it| (it.end_ms.is_none(), it.end_ms, it.waits_for));
    holders
}

fn holder(job: &Job, nodes: &BTreeMap<u32, String>) -> Option<Holder> {
    let is_over = |phase| matches!(phase, NodePhase::Released | NodePhase::ProvenDead);
    let parts = job.attempt()?.nodes.iter().filter(|part| nodes.contains_key(&part.node) && !is_over(part.phase()));
    let names: Vec<&String> = parts.clone().map(|part| &nodes[&part.node]).collect();
    if names.is_empty() {
        return None;
    }
    let waits_for = match () {
        () if parts.clone().any(|part| part.phase() == NodePhase::Lost) => WaitsFor::Proof,
        () if job.info.completing => WaitsFor::Cleanup,
        () if job.status().base == JobState::Suspended => WaitsFor::Resume,
        () if job.info.effective_time_limit_s == UNLIMITED_S => WaitsFor::Itself,
        () => WaitsFor::TimeLimit,
    };
    Some(Holder {
        id: job.id(),
        name: job.spec.name.clone(),
        user: job.spec.identity.user_name.clone(),
        state: job.status().long(),
        nodes: hostlist::fold_sorted(&names),
        waits_for,
        end_ms: matches!(waits_for, WaitsFor::Cleanup | WaitsFor::TimeLimit).then(|| job.end_ms()),
    })
}
