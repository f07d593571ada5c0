//! A node's record, its configuration, and its free resources.

use std::borrow::Cow;
use std::collections::BTreeMap;

use muster_dialect::binding::DefaultBind;
use muster_dialect::conf::ConfiguredState;
use muster_proto::durable::power::{Request, State};
use muster_proto::durable::{GresFound, NodeAllocation, NodeBase, NodeFault, NodeRow, Power};

use crate::config::NodeLine;
use crate::resources::{NodeFree, NodeTotal};

/// Boot ids in a node's record that may not register again.
pub(crate) const SUPERSEDED_BOOTS_MAX: usize = 16;
/// Slurm's reason for a node that is DOWN because it did not answer.
pub const NOT_RESPONDING: &str = "Not responding";
/// Follows the name of a node in the answer to a daemon that has outlasted it.
pub const WAS_DELETED: &str = "was deleted: restart its daemon to create it again";

/// End of the drain reason. The problem is first, because `sinfo -R` shows only 20 characters.
pub const HEALTH_CHECK: &str = " (health check)";

/// One node. The row is replicated. The rest follows from the configuration in force and the live attempts.
#[derive(Clone, Debug, PartialEq)]
pub struct Node {
    /// The stored row.
    pub row: NodeRow,
    /// Its line in the configuration in force. If it has none, only the name is set.
    pub line: NodeLine,
    /// Resources that no live attempt has.
    pub free: NodeFree,
    /// Resources of live attempts, by job sluid.
    pub allocations: BTreeMap<u64, NodeAllocation>,
}

impl Node {
    /// Never reused.
    pub fn index(&self) -> u32 {
        self.row.node
    }

    /// Its name.
    pub fn name(&self) -> &str {
        &self.row.name
    }

    /// Its configured resources.
    pub fn total(&self) -> &NodeTotal {
        &self.line.total
    }

    /// Its resources for jobs: without the cores that the system keeps.
    pub fn total_for_jobs(&self) -> NodeTotal {
        let total = self.total();
        let cores = total.cores - self.line.spec_cores.min(total.cores.saturating_sub(1));
        let skipped_cores = self.line.named_spec_cores.clone();
        NodeTotal { cores, skipped_cores, cpus: cores * total.cpus_per_core(), ..total.clone() }
    }

    /// Whether it is out of service and lacks devices. They may still come, so jobs that need them wait.
    pub(super) fn awaits_devices(&self) -> bool {
        self.row.drain && self.line.missing_devices().is_some()
    }

    /// The free part of [`Self::total_for_jobs`].
    pub fn free_for_jobs(&self) -> Cow<'_, NodeFree> {
        if self.line.spec_cores == 0 {
            return Cow::Borrowed(&self.free);
        }
        let mut free = self.free.clone();
        free.cores = free.cores.common(&self.total_for_jobs().core_set());
        Cow::Owned(free)
    }

    /// What it has reported about its devices.
    pub(crate) fn found_gres(&self) -> &[GresFound] {
        self.row.hardware.as_ref().map_or(&[], |hardware| &hardware.gres)
    }

    /// Computes its resources again, after a change of its line or of its devices.
    pub(super) fn take_devices(&mut self) {
        let found = self.row.hardware.as_ref().map_or(&[][..], |hardware| &hardware.gres);
        self.line.take_devices(found, &self.row.gres_counts);
        self.recount();
    }

    /// Computes the free resources again, after a change of the node's line or of the live attempts.
    pub(super) fn recount(&mut self) {
        self.free = NodeFree::beside(&self.line.total, self.allocations.values());
    }

    /// Whether it has left the configuration, and has no jobs any more.
    pub fn is_retired(&self) -> bool {
        self.row.removed && self.allocations.is_empty()
    }

    /// Whether it can take new work: registered, up, responding, and not drained, failing, being fenced or removed.
    /// A node that is powered down can, because the work resumes it.
    pub fn is_usable(&self) -> bool {
        let row = &self.row;
        row.epoch != 0
            && !row.unreported
            && row.base() == NodeBase::Up
            && !(row.drain || row.fail || row.maint || row.not_responding || row.removed || row.fencing)
            && self.power().state() != State::PoweringDown
            && !(self.power().request() == Request::DownOnIdle && self.allocations.is_empty())
            && !self.is_changing_features()
            && !self.is_too_hot()
            && self.lost_gpu().is_none()
    }

    /// The GPU that it has lost since its daemon started, in the words of the node.
    pub fn lost_gpu(&self) -> Option<&str> {
        let lost = &self.row.fault_record.as_ref()?.gpus.as_ref()?.lost;
        (!lost.is_empty()).then_some(lost)
    }

    /// Its last faults, oldest first.
    pub fn faults(&self) -> &[NodeFault] {
        self.row.fault_record.as_ref().map_or(&[], |record| &record.faults)
    }

    /// Whether it has to cool before it gets new jobs. A node that is powered down could not report that it has.
    pub fn is_too_hot(&self) -> bool {
        self.row.too_hot_ms != 0 && self.is_awake()
    }

    /// Whether orders can reach it: it has registered, responds, and is awake.
    pub fn is_reachable(&self) -> bool {
        self.row.epoch != 0 && !self.row.boot_id.is_empty() && !self.row.not_responding && self.is_awake()
    }

    /// HOST:PORT of noded: the `NodeAddr` that was set at run time, the one that it registered with, or the configured one.
    pub fn address(&self) -> String {
        if !self.row.node_addr.is_empty() {
            let port = self.row.address.rsplit_once(':').and_then(|(_, port)| port.parse().ok());
            return format!("{}:{}", self.row.node_addr, port.unwrap_or(self.line.port));
        }
        if self.row.address.is_empty() {
            return format!("{}:{}", self.line.address, self.line.port);
        }
        self.row.address.clone()
    }

    /// Its state of power saving.
    pub fn power(&self) -> Power {
        self.row.power.unwrap_or_default()
    }

    /// Whether power saving has not switched it off. Other nodes get no orders, so no job has a process there.
    pub fn is_awake(&self) -> bool {
        self.power().state() == State::On
    }

    /// Whether it counts for `max_powered_nodes`: it is not off yet, or is about to be resumed.
    pub(crate) fn is_powered(&self) -> bool {
        if self.power().state() == State::PoweredDown {
            return !self.allocations.is_empty() || self.power().request() == Request::Up;
        }
        !self.row.removed && self.row.base() != NodeBase::Future
    }

    /// `State=CLOUD`: each start may be another machine.
    pub fn is_cloud(&self) -> bool {
        self.line.state == Some(ConfiguredState::Cloud)
    }

    /// Whether its line is in its row, and in no file.
    pub fn is_dynamic(&self) -> bool {
        !self.row.dynamic_keys.is_empty()
    }

    /// Whether it has given up its name, which another node may have now.
    pub fn is_deleted(&self) -> bool {
        self.row.deleted_ms != 0
    }

    /// Among nodes of one weight, jobs get those with a lower rank: awake ones, then those that boot anyway.
    pub(crate) fn sleep_rank(&self) -> u8 {
        match self.power().state() {
            State::On => 0,
            State::PoweredDown if self.allocations.is_empty() => 2,
            State::PoweringUp | State::PoweredDown | State::PoweringDown => 1,
        }
    }

    /// Its `Topology=`; `None`: the topology files say where it is.
    pub fn places(&self) -> Option<&str> {
        self.row.topology.as_deref().or(self.line.topology.as_deref())
    }

    /// Whether the files cannot know where it is. Its daemon may name its places, and they outlast a reconfiguration.
    pub(crate) fn brings_places(&self) -> bool {
        self.is_cloud() || self.is_dynamic()
    }

    /// Scheduling weight.
    pub fn weight(&self) -> u32 {
        self.row.weight.unwrap_or(self.line.weight)
    }

    /// `CpuBind` of `scontrol`, or else of the files.
    pub fn cpu_bind(&self) -> DefaultBind {
        self.row.cpu_bind.map_or(self.line.cpu_bind, DefaultBind)
    }

    /// Allocated CPUs. Those that several jobs have count once.
    pub fn allocated_cpus(&self) -> u32 {
        let (total, cpus) = (self.total(), self.allocations.values().map(|allocation| allocation.cpus).sum::<u32>());
        cpus.min(total.cpus.saturating_sub(self.free.cores.len() * total.cpus_per_core()))
    }

    /// Allocated memory, MiB.
    pub fn allocated_mem_mib(&self) -> u64 {
        self.allocations.values().map(|allocation| allocation.mem_mib).sum()
    }
}

/// Remembers a boot id that may not register again. Drops very old ones.
pub(crate) fn supersede(boots: &mut Vec<String>, boot_id: &str) {
    boots.push(boot_id.to_owned());
    if boots.len() > SUPERSEDED_BOOTS_MAX {
        boots.remove(0);
    }
}

/// Clears the reason for a DOWN or drained state.
pub(crate) fn clear_reason(row: &mut NodeRow) {
    row.reason.clear();
    row.reason_uid = 0;
    row.reason_ms = 0;
    row.resume_after = None;
    row.drain_auto.clear();
}
