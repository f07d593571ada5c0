//! The course of `scontrol reboot`, by scontrol(1).
//!
//! ```text
//! requested ──no job left──► issued, DOWN ──new boot id──► its next state
//!     └─► cancelled               └──ResumeTimeout──► DOWN
//! ```
//!
//! A job with `--reboot` requests the same by being placed. The node gets no order for the job before its new boot, so
//! the job continues under the new epoch. So does a job whose features need a reboot.

use muster_dialect::errno;
use muster_proto::durable::{
    AdvanceReboots, Attempt, AttemptNode, CallRow, NodeBase, NodePhase, NodeRow, Reboot, call_row::Kind,
    feature_state::Stage, reboot::Next,
};

use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};
use crate::cluster::tables::node::{Node, clear_reason};

const ISSUED: &str = " : reboot issued";
const COMPLETE: &str = " : reboot complete";

/// Whether the node is DOWN during a reboot, or by its `nextstate`. `ReturnToService` ends neither.
pub(crate) fn is_down_for_reboot(row: &NodeRow) -> bool {
    is_rebooting(row) || row.reason.ends_with(COMPLETE)
}

pub(crate) fn is_rebooting(row: &NodeRow) -> bool {
    row.reboot.is_some_and(|reboot| reboot.issued_ms != 0)
}

/// Ends a reboot, with the drain and the reason that came with it.
pub(crate) fn forget_reboot(row: &mut NodeRow) {
    // A drain that Muster has set since, such as "Epilog error", stays.
    row.drain &= !row.reboot.take().is_some_and(|reboot| reboot.drained) || !row.drain_auto.is_empty();
    if !row.drain && !row.fail && row.base() != NodeBase::Down {
        clear_reason(row);
    }
}

/// The node has registered with a new boot.
pub(crate) fn complete_reboot(row: &mut NodeRow) {
    let next = row.reboot.unwrap_or_default().next();
    row.reason = row.reason.replace(ISSUED, if next == Next::Down { COMPLETE } else { "" });
    row.set_base(if next == Next::Down { NodeBase::Down } else { NodeBase::Up });
    if next != Next::Unchanged {
        (row.drain, row.fail) = (false, false);
    }
    forget_reboot(row);
}

/// The argument of `RebootProgram`, if the node reboots to change its features.
pub(crate) fn reboot_features(node: &Node) -> Option<String> {
    node.row.feature_state.as_ref().filter(|state| state.stage() == Stage::Reboot).map(|state| state.wanted.join(","))
}

/// Whether this part of a job waits for its node to reboot.
pub(crate) fn awaits_reboot(job: &Job, attempt: &Attempt, part: &AttemptNode) -> bool {
    job.spec().reboot != 0 && part.phase() == NodePhase::Placed && !part.rebooted && !is_ending(attempt)
}

impl Cluster {
    pub(crate) fn require_reboot_program(&self) -> Result<(), Refusal> {
        let is_set = self.config().is_some_and(|config| config.conf.reboot_program.is_some());
        if is_set { Ok(()) } else { Err(Refusal::new(errno::ESLURM_NOT_SUPPORTED, "RebootProgram isn't defined")) }
    }

    /// The node has registered with a new boot and `epoch`. Jobs that have waited for this continue.
    pub(crate) fn continue_after_reboot(&mut self, index: u32, epoch: u64) {
        for sluid in self.nodes.jobs_on(index) {
            if self.job_awaits_reboot(sluid, index) {
                self.edit_attempt_node(sluid, index, |part| (part.epoch, part.rebooted) = (epoch, true));
            }
        }
    }

    fn job_awaits_reboot(&self, sluid: u64, index: u32) -> bool {
        if let Some(node) = self.nodes.get(index).filter(|node| node.feature_stage() == Stage::Reboot) {
            return self.jobs_needing_features(node).iter().any(|(waiting, _)| *waiting == sluid);
        }
        self.placed(sluid).filter(|(job, _)| job.spec().reboot != 0).is_some_and(|(job, attempt)| {
            attempt.nodes.iter().any(|part| part.node == index && awaits_reboot(job, attempt, part))
        })
    }

    /// Whether the command would change something at `now_ms`.
    pub fn are_reboots_due(&self, command: &AdvanceReboots, now_ms: u64) -> bool {
        self.nodes.iter().any(|node| {
            self.may_reboot(node)
                || self.is_reboot_late(node, command, now_ms)
                || self.are_features_overdue(node, command, now_ms)
        })
    }

    pub(crate) fn advance_reboots(&mut self, command: &AdvanceReboots) -> CommandResult {
        let nodes = self.nodes.iter().filter(|node| node.row.reboot.is_some() || self.may_reboot(node));
        let nodes: Vec<_> =
            nodes.map(|node| (node.index(), self.is_reboot_late(node, command, self.now_ms()))).collect();
        for (index, is_late) in nodes {
            if is_late {
                self.edit_node(index, |row| {
                    row.reason = row.reason.replace(ISSUED, "") + " : reboot timed out";
                    forget_reboot(row);
                });
                self.fail_jobs_on(index);
            }
            self.issue_reboot(index);
        }
        self.give_up_features(command);
        Ok(done())
    }

    /// Begins the requested reboot of a node, if it is free.
    pub(crate) fn issue_reboot(&mut self, index: u32) {
        let Some(node) = self.nodes.get(index).filter(|node| self.may_reboot(node)) else { return };
        if let Some(program) = self.controllers_reboot_program() {
            let command = program
                .split_whitespace()
                .chain([node.name()])
                .map(str::to_owned)
                .chain(reboot_features(node))
                .collect();
            self.add_call(CallRow { kind: Kind::Command.into(), command, ..CallRow::default() });
        }
        let now = self.now_ms();
        self.edit_node(index, |row| {
            row.reboot = Some(Reboot { issued_ms: now, start_ms: row.start_ms, ..row.reboot.unwrap_or_default() });
            row.set_base(NodeBase::Down);
            row.reason += ISSUED;
        });
    }

    /// `issued_ms` of the reboot that the node's daemon has to carry out.
    pub(crate) fn ordered_reboot(&self, node: &Node) -> Option<u64> {
        let reboot = node.row.reboot.filter(|reboot| reboot.issued_ms != 0 && reboot.start_ms == node.row.start_ms)?;
        self.controllers_reboot_program().is_none().then_some(reboot.issued_ms)
    }

    fn controllers_reboot_program(&self) -> Option<&str> {
        let conf = &self.config()?.conf;
        conf.reboot_program.as_deref().filter(|_| conf.slurmctld_parameters.contains_key("reboot_from_controller"))
    }

    fn may_reboot(&self, node: &Node) -> bool {
        (node.row.reboot.is_some() || !node.allocations.is_empty())
            && !is_rebooting(&node.row)
            && node.is_awake()
            && (!node.is_changing_features() || node.feature_stage() == Stage::Reboot)
            && node.allocations.keys().all(|sluid| self.job_awaits_reboot(*sluid, node.index()))
            && (node.is_reachable() || (self.controllers_reboot_program().is_some() && !self.is_unjoined(node)))
    }

    fn is_reboot_late(&self, node: &Node, command: &AdvanceReboots, now_ms: u64) -> bool {
        let resume_ms = u64::from(node.line.power.resume_timeout_s()) * 1_000;
        let limit_ms = if node.is_changing_features() { self.boot_time_ms() } else { resume_ms };
        let issued = node.row.reboot.filter(|reboot| reboot.issued_ms != 0);
        issued.is_some_and(|reboot| reboot.issued_ms.max(command.led_since_ms) + limit_ms <= now_ms)
    }
}
