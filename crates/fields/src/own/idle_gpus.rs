//! The GPUs that are allocated and idle now.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use muster_dialect::hostlist;
use muster_proto::wire::{IdleGpu, IdleGpuList};
use schemars::JsonSchema;
use serde::Serialize;

const UNHEARD: &str = "The leader has no recent heartbeat from there.";
const UNMEASURED: &str = "There is no recent sample. The job may be new, samples may be off, or the \
                          GPUs may not report their load.";

/// The GPUs that jobs have for themselves, by their last samples. Each is idle, busy or unknown.
#[derive(Serialize, JsonSchema)]
pub struct IdleGpus {
    /// The counts in a sentence.
    pub summary: String,
    /// False: only the caller's jobs, and those of the accounts that the caller coordinates.
    pub covers_all_users: bool,
    /// The length of `gpus`.
    pub idle_gpus: u64,
    /// GPUs with a load, or with a change of their memory.
    pub busy_gpus: u64,
    /// GPUs that may be idle too.
    pub unknown_gpus: u64,
    /// One row for each reason.
    pub unknown: Vec<UnknownGpus>,
    /// The idle GPUs, the longest time first.
    pub gpus: Vec<IdleGpuRow>,
}

/// A GPU without load.
#[derive(Serialize, JsonSchema)]
pub struct IdleGpuRow {
    /// The name of its node.
    pub node: String,
    /// Its index on the node, as in `scontrol show job -d`.
    pub gpu: u32,
    /// An id such as 12 or 12_3.
    pub job: String,
    /// The job's owner.
    pub user: String,
    /// The job's account.
    pub account: String,
    /// From its first idle sample to its last sample.
    pub idle_s: u64,
}

/// GPUs whose load is not known.
#[derive(Serialize, JsonSchema)]
pub struct UnknownGpus {
    /// Their number.
    pub gpus: u64,
    /// A host list.
    pub nodes: String,
    /// The reason in words.
    pub why: &'static str,
}

impl From<IdleGpuList> for IdleGpus {
    fn from(mut list: IdleGpuList) -> Self {
        list.idle.sort_by_key(|gpu| Reverse(gpu.idle_ms));
        let mut unknown = vec![UnknownGpus::of(list.unheard, UNHEARD), UnknownGpus::of(list.unmeasured, UNMEASURED)];
        unknown.retain(|it| it.gpus != 0);
        let idle_gpus = list.idle.len() as u64;
        let unknown_gpus = unknown.iter().map(|it| it.gpus).sum();
        let whose = if list.covers_all_users { "" } else { " of the jobs that you may cancel" };
        Self {
            summary: format!("Allocated GPUs{whose}: {}.", counts(idle_gpus, list.busy, unknown_gpus)),
            covers_all_users: list.covers_all_users,
            idle_gpus,
            busy_gpus: list.busy,
            unknown_gpus,
            unknown,
            gpus: list.idle.into_iter().map(IdleGpuRow::from).collect(),
        }
    }
}

impl From<IdleGpu> for IdleGpuRow {
    fn from(IdleGpu { node, index, job, user, account, idle_ms }: IdleGpu) -> Self {
        Self { node, gpu: index, job, user, account, idle_s: idle_ms / 1_000 }
    }
}

impl UnknownGpus {
    fn of(by_node: BTreeMap<String, u64>, why: &'static str) -> Self {
        let gpus = by_node.values().sum();
        let mut nodes: Vec<String> = by_node.into_keys().collect();
        // The sort is stable, so this puts n9 before n10.
        nodes.sort_by_key(String::len);
        Self { gpus, nodes: hostlist::fold(&nodes), why }
    }
}

/// It says "0 idle" only if all are known.
fn counts(idle: u64, busy: u64, unknown: u64) -> String {
    match (idle, busy, unknown) {
        (0, 0, 0) => "none".to_owned(),
        (_, _, 0) => format!("{idle} idle, {busy} busy"),
        (0, 0, _) => format!("{unknown} unknown"),
        (0, _, _) => format!("{busy} busy, {unknown} unknown"),
        _ => format!("{idle} idle, {busy} busy, {unknown} unknown"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_gpu_is_idle_only_if_all_are_known() {
        let known = IdleGpuList { busy: 2, covers_all_users: true, ..IdleGpuList::default() };
        assert_eq!(IdleGpus::from(known.clone()).summary, "Allocated GPUs: 0 idle, 2 busy.");
        let unheard = [("n10".to_owned(), 1), ("n9".to_owned(), 2)].into();
        let partly = IdleGpus::from(IdleGpuList { unheard, ..known });
        assert_eq!(partly.summary, "Allocated GPUs: 2 busy, 3 unknown.");
        assert_eq!(partly.unknown[0].nodes, "n[9-10]");
    }
}
