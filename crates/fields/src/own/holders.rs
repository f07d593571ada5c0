//! The jobs that hold resources of some nodes, each with what its end waits for.

use std::collections::BTreeMap;

use muster_dialect::hostlist;
use muster_dialect::state::JobState;
use muster_dialect::time::UNLIMITED_S;
use muster_dialect::tres::{GPU, is_part_of_gpu};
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
    /// The cores that it has, counted from 0 over all sockets. Empty unless a single node was named.
    pub cores: Vec<u32>,
    /// The same for the GPUs that it has, or has a part of.
    pub gpus: Vec<u32>,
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
    let is_lost = parts.clone().any(|part| part.phase() == NodePhase::Lost);
    let shares = job.attempt()?.allocation.iter().flat_map(|it| &it.nodes);
    let share = if nodes.len() == 1 { shares.into_iter().find(|it| nodes.contains_key(&it.node)) } else { None };
    let gpus = share.iter().flat_map(|it| &it.gres).filter(|it| it.name == GPU || is_part_of_gpu(&it.name));
    Some(Holder {
        id: job.id(),
        name: job.spec.name.clone(),
        user: job.spec.identity.user_name.clone(),
        state: job.status().long(),
        nodes: hostlist::fold_sorted(&names),
        waits_for: if is_lost { WaitsFor::Proof } else { waits_for(job) },
        end_ms: if is_lost { None } else { latest_end_ms(job) },
        cores: share.iter().flat_map(|it| set_bits(&it.cores)).collect(),
        gpus: gpus.flat_map(|it| set_bits(&it.indices)).collect(),
    })
}

/// `None`: nothing sets an end.
pub(super) fn latest_end_ms(job: &Job) -> Option<u64> {
    matches!(waits_for(job), WaitsFor::Cleanup | WaitsFor::TimeLimit).then(|| job.end_ms())
}

fn waits_for(job: &Job) -> WaitsFor {
    match () {
        () if job.info.completing => WaitsFor::Cleanup,
        () if job.status().base == JobState::Suspended => WaitsFor::Resume,
        () if job.info.effective_time_limit_s == UNLIMITED_S => WaitsFor::Itself,
        () => WaitsFor::TimeLimit,
    }
}

fn set_bits(bitmap: &[u8]) -> impl Iterator<Item = u32> {
    (0u32..)
        .zip(bitmap)
        .flat_map(|(at, byte)| (0..8).filter(move |bit| byte >> bit & 1 == 1).map(move |bit| 8 * at + bit))
}
