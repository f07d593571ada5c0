//! `SuspectNode`, `LoseNode`, `ReturnNode`, `ConfirmNodeDead`: whether a node answers.

use muster_dialect::errno;
use muster_proto::durable::{
    AutomaticRule, ConfirmNodeDead, FaultKind, LoseNode, NodeBase, NodePhase, NodeRow, Origin, ReturnNode, SuspectNode,
    Suspicion,
};

use crate::cluster::command_result::{CommandResult, Refusal, ReportResult, done, require_admin, stale};
use crate::cluster::lifecycle::automation::HELD_BACK;
use crate::cluster::lifecycle::reboot::{is_down_for_reboot, is_rebooting};
use crate::cluster::lifecycle::silent_runs::end_silence;
use crate::cluster::outcome::Outcome;
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::{NOT_RESPONDING, Node, clear_reason};

impl Cluster {
    pub(crate) fn check_epoch(&self, node: u32, epoch: u64) -> Result<(), Outcome> {
        match self.nodes.get(node) {
            Some(found) if !found.is_awake() => Err(stale("the node is suspended")),
            Some(found) if found.row.epoch == epoch && epoch != 0 => Ok(()),
            Some(_) => Err(stale("the node's epoch has changed")),
            None => Err(stale("no such node")),
        }
    }

    /// Whether a job still counts on this node, although it may be DOWN already. If it is silent, it has to be lost.
    pub fn has_unlost_work(&self, node: &Node) -> bool {
        let mut parts = node.allocations.keys().filter(|sluid| !self.is_external(**sluid));
        parts.any(|sluid| self.live_part(*sluid, node.index()).is_some_and(|part| part.phase() != NodePhase::Lost))
    }

    /// Listings show the node with "*". It gets no new work.
    pub(crate) fn suspect_node(&mut self, command: &SuspectNode) -> ReportResult {
        self.check_epoch(command.node, command.epoch)?;
        self.edit_node(command.node, |row| row.not_responding = true);
        self.begin_silence(command.node, command.silent_ms);
        Ok(done())
    }

    /// Sets the node DOWN. Its jobs end, their other nodes are freed, and its own resources wait for proof.
    pub(crate) fn lose_node(&mut self, command: &LoseNode) -> ReportResult {
        self.check_epoch(command.node, command.epoch)?;
        if !self.permit(self.loss_suspicion(command)) {
            return Err(stale(HELD_BACK));
        }
        let now = self.now_ms();
        let why = if command.why.is_empty() { NOT_RESPONDING } else { &command.why };
        self.note_fault_since(command.node, FaultKind::Silence, "", now.saturating_sub(command.silent_ms));
        let keeps_reason = self.keeps_reason(command.node);
        self.edit_node(command.node, |row| {
            row.not_responding = true;
            let is_early = command.early_ms != 0 && row.base() != NodeBase::Down;
            if let Some(record) = &mut row.fault_record {
                record.returns_until_ms = if is_early { now.saturating_add(command.early_ms) } else { 0 };
            }
            if row.base() != NodeBase::Down {
                row.set_base(NodeBase::Down);
                if row.reason.is_empty() || !keeps_reason {
                    why.clone_into(&mut row.reason);
                    row.reason_uid = 0;
                    row.reason_ms = now;
                }
            }
        });
        for sluid in self.nodes.jobs_on(command.node) {
            self.end_for_node_failure(sluid, command.node);
            self.set_phase(sluid, command.node, NodePhase::Lost, why);
        }
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    /// The evidence that the command has.
    pub fn loss_suspicion(&self, command: &LoseNode) -> Suspicion {
        let rule = if command.early_ms == 0 { AutomaticRule::TimeoutLoss } else { AutomaticRule::EarlyLoss };
        let name = self.nodes.get(command.node).map_or("", |node| node.name());
        Suspicion { lasted_ms: command.silent_ms, ..Suspicion::of_node(rule, name) }
    }

    /// Whether a silence of this node is news. It is not if the node is meant to be off, or was lost long ago.
    pub fn expects_heartbeats(&self, node: &Node, now_ms: u64) -> bool {
        let row = &node.row;
        let lost_ms = node.faults().last().map_or(0, |fault| fault.at_ms).max(row.reason_ms);
        let is_long_gone = row.base() == NodeBase::Down && now_ms.saturating_sub(lost_ms) > self.fence_window_ms();
        row.epoch != 0 && !row.external && node.is_awake() && !node.is_retired() && !is_rebooting(row) && !is_long_gone
    }

    /// The node answers again from the same boot. Its lost jobs are ended there, and it reports
    /// when their resources are free.
    pub(crate) fn return_node(&mut self, command: &ReturnNode) -> ReportResult {
        self.check_epoch(command.node, command.epoch)?;
        if self.nodes.get(command.node).is_none_or(|node| node.row.boot_id.is_empty()) {
            return Err(stale("its boot was confirmed dead, so it has to register again"));
        }
        if !self.node_may_return(command.node) {
            return Err(stale("it is being fenced"));
        }
        let now = self.now_ms();
        self.edit_node(command.node, |row| end_silence(row, now));
        self.return_to_service(command.node);
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    /// Sets a DOWN node up that answers, if `ReturnToService` allows that.
    fn return_to_service(&mut self, index: u32) {
        let service = self.settings().map_or(0, |settings| settings.return_to_service);
        let now = self.now_ms();
        let keeps_reason = self.keeps_reason(index);
        self.edit_node(index, |row| {
            let returns = returns_to_service(row, service, now, keeps_reason);
            if row.base() == NodeBase::Down && !is_down_for_reboot(row) && returns {
                row.set_base(NodeBase::Up);
                if !keeps_reason {
                    clear_reason(row);
                }
            }
        });
    }

    /// An operator confirms that the machine is off.
    pub(crate) fn confirm_node_dead(&mut self, origin: &Origin, command: &ConfirmNodeDead) -> CommandResult {
        require_admin(origin)?;
        let node = self.nodes.by_name(&command.name).cloned().ok_or(errno::ESLURM_INVALID_NODE_NAME)?;
        if command.why.is_empty() {
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, "say why"));
        }
        if node.row.base() != NodeBase::Down {
            let why = format!("{} is not DOWN: set it DOWN first", node.name());
            return Err(Refusal::new(errno::ESLURM_INVALID_NODE_STATE, why));
        }
        let index = node.index();
        let name = if origin.user_name.is_empty() { origin.uid.to_string() } else { origin.user_name.clone() };
        let why = format!("confirmed by {name}: {}", command.why);
        self.supersede_fence(index, &why);
        self.mark_boot_dead(index, &why);
        self.note_reported(index);
        // The name may now be used by a replacement, or by the same machine after a new installation.
        self.edit_node(index, |row| row.machine.clear());
        Ok(done())
    }

    /// Lifts a drain that Muster has set, if its cause is `gone`. An operator's drain stays.
    pub(crate) fn lift_drain(&mut self, index: u32, gone: impl Fn(&str) -> bool) {
        let lifts = |row: &NodeRow| row.drain && row.reason == row.drain_auto && gone(&row.drain_auto);
        if self.nodes.get(index).is_some_and(|node| lifts(&node.row)) {
            self.edit_node(index, |row| {
                row.drain = false;
                clear_reason(row);
            });
            self.uncover_loss(index);
            self.uncover_failure(index);
            self.events.push(Event::ScheduleAgain);
        }
    }

    /// A drained node keeps the reason of its drain when it is lost. Without the drain, it is like any other lost node.
    fn uncover_loss(&mut self, index: u32) {
        let Some(node) = self.nodes.get(index).filter(|node| node.row.base() == NodeBase::Down) else { return };
        let cause = node.faults().iter().rfind(|fault| matches!(fault.kind(), FaultKind::Silence | FaultKind::Down));
        let Some(loss) = cause.filter(|fault| fault.kind() == FaultKind::Silence) else { return };
        let lost_ms = loss.at_ms;
        let answers = node.is_reachable() && !node.row.fencing;
        self.uncover_failure(index);
        if !self.keeps_reason(index) {
            self.edit_node(index, |row| {
                NOT_RESPONDING.clone_into(&mut row.reason);
                row.reason_ms = lost_ms;
            });
        }
        if answers {
            self.return_to_service(index);
        }
    }
}

/// Whether a DOWN node that answers again is put back into service. `service` is `ReturnToService`. If the node was lost early
/// for the sake of its jobs, it returns as long as `SlurmdTimeout` would not have set it DOWN.
pub(super) fn returns_to_service(row: &NodeRow, service: u8, now_ms: u64, keeps_reason: bool) -> bool {
    let is_in_time = row.fault_record.as_ref().is_some_and(|record| now_ms < record.returns_until_ms);
    let was_lost = row.reason == NOT_RESPONDING || (is_in_time && keeps_reason);
    service == 2 || (was_lost && (service == 1 || is_in_time))
}
