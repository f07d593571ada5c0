//! Fence operations, and what would be done to fence a node.

use std::collections::{BTreeMap, BTreeSet};

use muster_dialect::conf::{FenceDevice, Proof};
use muster_dialect::hostlist;
use muster_model::cluster::{Cluster, Node, ProbedDevice};
use muster_proto::wire::{FailingDevice, FenceList, ListFences};

use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal};

pub(crate) fn fences(member: &ReplicaContext, caller: &Caller, request: &ListFences) -> Result<FenceList, Refusal> {
    caller.require_admin()?;
    let now_ms = member.now_ms();
    Ok(member.local.read(|cluster| {
        let rows = cluster.fences.iter().filter(|row| request.history || row.ended_ms == 0);
        let conf = cluster.fence_conf();
        let (leased, unleased) = cluster.lease_keepers();
        FenceList {
            fences: rows.cloned().collect(),
            now_ms,
            configured: conf.is_some_and(|conf| !conf.devices.is_empty()),
            auto: conf.is_some_and(|conf| conf.auto),
            max_fences: conf.map_or(0, |conf| conf.max_fences),
            window_s: conf.map_or(0, |conf| conf.window_s),
            proof: match cluster.proof_of_death() {
                Proof::Certain => String::new(),
                proof => proof.shown().to_owned(),
            },
            has_watchdog: conf.is_some_and(|conf| conf.watchdog.is_some()),
            fences_all: conf.is_some_and(|conf| {
                conf.auto && !conf.devices.is_empty() && leased.iter().all(|node| !conf.levels(node.name()).is_empty())
            }),
            leased: folded(&leased),
            unleased: folded(&unleased),
            witnesses: witnesses_of_lost(cluster),
            lost: folded(&cluster.unproven().collect::<Vec<_>>()),
            started: u32::try_from(cluster.fences_started()).unwrap_or(u32::MAX),
            failing: cluster.failing_fence_devices().iter().map(failing).collect(),
            are_probes_paused: cluster.are_fence_probes_paused(now_ms),
        }
    }))
}

fn failing(probed: &ProbedDevice<'_>) -> FailingDevice {
    let probe = probed.probe.cloned().unwrap_or_default();
    FailingDevice {
        node: probed.node.name().to_owned(),
        level: probed.device.level,
        agent: probed.device.agent.clone(),
        error: probe.error,
        is_distrusted: probe.is_distrusted,
    }
}

fn witnesses_of_lost(cluster: &Cluster) -> BTreeMap<String, String> {
    let node = |index: &u32| cluster.nodes.get(*index).map(AsRef::as_ref);
    let lost = cluster.provable().into_iter().filter(|lost| !lost.witnesses.is_empty());
    lost.filter_map(|lost| {
        let indexes: BTreeSet<u32> = lost.witnesses.into_iter().flatten().collect();
        let witnesses: Vec<&Node> = indexes.iter().filter_map(node).collect();
        Some((node(&lost.node)?.name().to_owned(), folded(&witnesses)))
    })
    .collect()
}

fn folded(nodes: &[&Node]) -> String {
    let names: Vec<&str> = nodes.iter().map(|node| node.row.name.as_str()).collect();
    hostlist::fold(&names)
}

/// The devices that fence `name`, by level.
pub(crate) fn fence_plan(cluster: &Cluster, name: &str) -> Vec<FenceDevice> {
    let Some(conf) = cluster.fence_conf() else { return Vec::new() };
    let levels = conf.levels(name).into_iter();
    levels.flat_map(|level| conf.devices_of(name, level)).cloned().collect()
}
