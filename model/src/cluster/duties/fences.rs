//! What the leader has to do for fencing. Derived from the state, so a new leader continues where the old one stopped.

use muster_dialect::conf::{Config, Proof};
use muster_proto::durable::{FenceRow, FenceState, NodeBase, NodePhase};

use crate::cluster::lifecycle::reboot::is_rebooting;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

/// One duty.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FenceDuty {
    /// Propose `RequestFence`: resources on a lost node wait for proof.
    Request {
        /// Of the node.
        name: String,
        /// Its epoch.
        epoch: u64,
    },
    /// Propose `BeginFenceCall`. If it is allowed, call the agents, and propose `EndFenceCall`.
    Call {
        /// The operation.
        fence: u64,
        /// Number of the call.
        call: u32,
    },
    /// Propose `CloseFence`.
    Close {
        /// The operation.
        fence: u64,
    },
    /// Call the agents to switch the node on again, and propose `CloseFence` with their answer.
    PowerOn {
        /// The operation.
        fence: u64,
    },
}

impl Cluster {
    /// Up to `max` duties that are due at `now_ms`.
    pub fn fence_duties(&self, now_ms: u64, max: usize) -> Vec<FenceDuty> {
        let on = self.fences.iter().filter(|row| row.ended_ms != 0 && row.power_on);
        let on = on.map(|row| FenceDuty::PowerOn { fence: row.fence });
        let open = self.fences.open().filter_map(|row| self.duty_of(row, now_ms));
        let lost = self.nodes.iter().filter(|node| self.is_to_be_fenced(node.index()));
        let lost = lost.filter(|node| self.fences.open_on(node.index()).is_none());
        // The machine of a removed node may have another use by now, and the guards do not know its addresses.
        let lost = lost.filter(|node| !node.row.removed);
        let lost = lost.map(|node| FenceDuty::Request { name: node.name().to_owned(), epoch: node.row.epoch });
        open.chain(lost).chain(on).take(max).collect()
    }

    fn duty_of(&self, row: &FenceRow, now_ms: u64) -> Option<FenceDuty> {
        match row.state() {
            FenceState::Requested | FenceState::Started | FenceState::Failed => {
                let call = FenceDuty::Call { fence: row.fence, call: row.call + 1 };
                (self.fence_begins_ms(row) <= now_ms).then_some(call)
            }
            FenceState::Confirmed | FenceState::Superseded | FenceState::Cancelled => {
                (calls_over_ms(row) <= now_ms).then_some(FenceDuty::Close { fence: row.fence })
            }
        }
    }

    /// The operation, if `call` is its newest call, and has neither a result nor become needless.
    pub fn fence_in_call(&self, fence: u64, call: u32) -> Option<&FenceRow> {
        let row = self.fences.get_open(fence)?;
        let is_current = row.call == call && row.calling && row.state() == FenceState::Started;
        is_current.then_some(row)
    }

    /// The earliest time of the next call.
    pub(crate) fn fence_begins_ms(&self, row: &FenceRow) -> u64 {
        let after_delay = if row.started_ms == 0 && !row.by_operator { self.fence_delay_ends_ms(row) } else { 0 };
        // The leader that made the last call may be gone, while its agents are still working.
        let after_call = if row.calling { calls_over_ms(row) } else { 0 };
        row.next_ms.max(after_delay).max(after_call)
    }

    /// A node that was lost before the end of a pause gets new time to return, at least as much as after a storm.
    fn fence_delay_ends_ms(&self, row: &FenceRow) -> u64 {
        let Some(conf) = self.fence_conf() else { return row.requested_ms };
        let automation = self.automation();
        if !automation.is_paused && automation.changed_ms > row.requested_ms {
            return automation.changed_ms + u64::from(conf.delay_s.max(conf.retry_s)) * 1_000;
        }
        row.requested_ms + u64::from(conf.delay_s) * 1_000
    }

    /// The node is lost, has resources that wait for proof, can be fenced, and no operator has cancelled its fence.
    pub(crate) fn is_to_be_fenced(&self, index: u32) -> bool {
        let Some(node) = self.nodes.get(index) else { return false };
        let row = &node.row;
        let silent = row.base() == NodeBase::Down && row.not_responding && !row.boot_id.is_empty();
        if !silent || is_rebooting(row) || node.allocations.is_empty() || self.fence_levels(node.name()).is_empty() {
            return false;
        }
        let left_alone = |fence: &FenceRow| fence.called_off && fence.ended_ms != 0 && fence.epoch == row.epoch;
        let newest = self.fences.newest_on(index);
        let auto = self.fence_conf().is_some_and(|conf| conf.auto);
        auto && !newest.is_some_and(left_alone)
            && node.allocations.keys().any(|sluid| self.waits_for_proof(*sluid, index))
    }

    fn waits_for_proof(&self, sluid: u64, index: u32) -> bool {
        let attempt = self.jobs.get(sluid).and_then(|job| job.live_attempt());
        let mut parts = attempt.into_iter().flat_map(|attempt| &attempt.nodes);
        parts.any(|part| part.node == index && part.phase() == NodePhase::Lost)
    }

    /// Operations that started within `FenceWindow`.
    pub fn fences_started(&self) -> usize {
        let since_ms = self.now_ms().saturating_sub(self.fence_window_ms());
        self.fences.iter().filter(|row| row.started_ms > since_ms).count()
    }

    pub(crate) fn fence_levels(&self, name: &str) -> Vec<u32> {
        self.fence_conf().map_or_else(Vec::new, |conf| conf.levels(name))
    }

    /// What counts as proof of death, from the configuration in force.
    pub fn proof_of_death(&self) -> Proof {
        self.fence_conf().map_or(Proof::Certain, |conf| conf.proof)
    }

    /// Whether the leader will get proof of this node's death without an administrator.
    pub fn expects_proof(&self, node: &Node) -> bool {
        let is_fenced = self.fence_conf().is_some_and(|conf| conf.auto) && !self.fence_levels(node.name()).is_empty();
        (is_fenced && !node.row.removed) || (self.proof_of_death().has_leases() && node.row.lease_ms != 0)
    }

    /// Whether nodes that have a freezer freeze their steps at the end of their leases, instead of killing them.
    pub fn freezes_steps(&self) -> bool {
        self.proof_of_death() == Proof::Witness
    }

    /// Whether the configuration gives nodes a freezer. One that cannot follow a mere default has none.
    pub fn has_freezers(&self) -> bool {
        let is_default = |conf: &Config| self.has_slurms_defaults() && conf.setting("ProctrackType").is_none();
        self.config().is_some_and(|config| config.conf.uses_cgroups() || is_default(&config.conf))
    }
}

/// After this time, no call can switch the node off any more.
pub(crate) fn calls_over_ms(row: &FenceRow) -> u64 {
    if row.call == 0 { 0 } else { row.called_ms.saturating_add(row.deadline_ms) }
}
