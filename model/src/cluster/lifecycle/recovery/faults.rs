//! The faults that a node remembers, and how they become the interruption of an attempt.

use muster_proto::durable::{FaultKind, Interruption, NodeFault};

use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, has_returned, is_ending};

/// Faults in the row of a node. They are for people, who look at the last few.
const FAULTS_MAX: usize = 8;
/// Longest description of a fault, characters: enough for a path and a system error.
pub(crate) const DETAIL_CHARS_MAX: usize = 200;

impl Cluster {
    /// Adds a fault that is happening now to the node's record.
    pub(crate) fn note_fault(&mut self, index: u32, kind: FaultKind, detail: &str) {
        self.note_fault_since(index, kind, detail, self.now_ms());
    }

    /// An unexpected reboot dates from the node's last answer, but not from before a job that it has ended was placed.
    pub(crate) fn note_reboot(&mut self, index: u32, silent_ms: u64) {
        let attempts = self.nodes.jobs_on(index).into_iter().filter_map(|sluid| self.jobs.get(sluid)?.newest_attempt());
        let placed_ms = attempts.map(|attempt| attempt.placed_ms).max().unwrap_or(0);
        let at_ms = self.now_ms().saturating_sub(silent_ms).max(placed_ms).min(self.now_ms());
        self.note_fault_since(index, FaultKind::Reboot, "", at_ms);
    }

    /// Adds a fault that began at `at_ms`.
    pub(crate) fn note_fault_since(&mut self, index: u32, kind: FaultKind, detail: &str, at_ms: u64) {
        let fault = NodeFault { kind: kind.into(), at_ms, detail: shortened(detail) };
        self.edit_node(index, |row| {
            let faults = &mut row.fault_record.get_or_insert_default().faults;
            faults.push(fault);
            if faults.len() > FAULTS_MAX {
                faults.remove(0);
            }
        });
    }

    /// The node's newest fault, unless it is from before the job's attempt. A silence counts from the last answer of the node,
    /// which may be earlier than the attempt.
    pub(super) fn fault_under(&self, sluid: u64, index: u32) -> Option<&NodeFault> {
        let node = self.nodes.get(index)?;
        let placed_ms = self.jobs.get(sluid)?.newest_attempt()?.placed_ms;
        let fault = node.faults().last()?;
        let is_silent = fault.kind() == FaultKind::Silence && node.row.not_responding;
        (is_silent || fault.at_ms >= placed_ms).then_some(fault)
    }

    /// Records in the job's attempt that this node has interrupted it.
    pub(crate) fn blame_node(&mut self, sluid: u64, index: u32) {
        let Some(node) = self.nodes.get(index) else { return };
        let unrecorded =
            NodeFault { kind: FaultKind::Down.into(), at_ms: self.now_ms(), detail: shortened(&node.row.reason) };
        let fault = self.fault_under(sluid, index).cloned().unwrap_or(unrecorded);
        let interruption = Interruption {
            kind: fault.kind,
            node: node.name().to_owned(),
            detail: fault.detail,
            began_ms: fault.at_ms,
            ..Interruption::default()
        };
        self.interrupt(sluid, interruption);
    }

    /// Stores the interruption in the job's newest attempt, with the number and the size of that attempt.
    pub(crate) fn interrupt(&mut self, sluid: u64, interruption: Interruption) {
        self.edit_job(sluid, |row| {
            let Some(attempt) = row.attempts.last_mut() else { return };
            attempt.interruption = Some(Box::new(Interruption {
                attempt: attempt.number,
                node_count: u32::try_from(attempt.nodes.len() - attempt.returned.len()).unwrap_or(u32::MAX),
                began_ms: interruption.began_ms.max(attempt.placed_ms),
                ended_ms: attempt.end_ms,
                ..interruption
            }));
        });
    }

    /// The node is failing, and still runs its jobs. Those that recover will leave it.
    pub(crate) fn leave_failing_node(&mut self, index: u32) {
        for sluid in self.nodes.jobs_on(index) {
            let Some((job, attempt)) = self.placed(sluid) else { continue };
            if !job.recovers() || has_returned(attempt, index) {
                continue;
            }
            if is_ending(attempt) {
                self.overrule_bad_exit(sluid, index);
            } else if attempt.interruption.is_none() {
                self.blame_node(sluid, index);
            }
        }
        self.events.push(Event::ScheduleAgain);
    }

    /// The node is no longer failing. Jobs that have not been told to leave it stay, unless another of their nodes is failing.
    pub(crate) fn stay_on_node(&mut self, index: u32) {
        for sluid in self.nodes.jobs_on(index) {
            let Some((_, attempt)) = self.placed(sluid) else { continue };
            if attempt.interruption.is_none() || is_ending(attempt) || attempt.leaves_ms != 0 {
                continue;
            }
            let is_failing = |node: &u32| self.nodes.get(*node).is_some_and(|node| node.row.fail);
            match attempt.allocation.iter().flat_map(|it| &it.nodes).map(|share| share.node).find(is_failing) {
                Some(other) => self.blame_node(sluid, other),
                None => self.forget_interruption(sluid),
            }
        }
    }

    /// The job has had its signal, and still runs at the end of its time. Returns true if it stays after all, because
    /// its node was resumed or the decision has changed.
    pub(crate) fn call_off_move(&mut self, job: &Job) -> bool {
        let Some(attempt) = job.live_attempt() else { return false };
        let is_failing = attempt.nodes.iter().filter_map(|part| self.nodes.get(part.node)).any(|node| node.row.fail);
        // Other failing nodes were counted before the signal.
        if is_failing && self.decide(job.move_suspicion(0), self.now_ms()).acts() {
            return false;
        }
        self.edit_job(job.sluid(), |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.leaves_ms = 0;
            }
        });
        if !is_failing {
            self.forget_interruption(job.sluid());
        }
        self.events.push(Event::ScheduleAgain);
        true
    }

    pub(super) fn forget_interruption(&mut self, sluid: u64) {
        self.edit_job(sluid, |row| {
            if let Some(attempt) = row.attempts.last_mut() {
                attempt.interruption = None;
            }
        });
    }
}

pub(crate) fn shortened(detail: &str) -> String {
    detail.chars().take(DETAIL_CHARS_MAX).collect()
}
