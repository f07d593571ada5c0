//! When a run has ended whose nodes were silent (docs/internals/failures.md#silence-is-no-result).
//!
//! The cluster may learn of such an end hours later, because `SlurmdTimeout` stands still while all nodes are silent. The
//! run is not charged for that wait: it ends when the timeout would have ended it, or at its time limit if that is earlier.
//! Nothing is refunded, so no end is earlier than the last charge.

use muster_proto::durable::{Attempt, EndCause, NodeRow, NodeSilence};

use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, has_returned, node_is_over};

/// For so long after a node's return, its reports are about the time of its silence.
const RETURN_MS: u64 = 60_000;

impl Cluster {
    /// Records when the node was last heard. It is being marked as not responding.
    pub(crate) fn begin_silence(&mut self, index: u32, silent_ms: u64) {
        if silent_ms == 0 {
            return;
        }
        let silence = NodeSilence { since_ms: self.now_ms().saturating_sub(silent_ms), until_ms: 0 };
        self.edit_node(index, |row| row.silence = Some(silence));
    }

    /// The end of a run that fails with this node, which has not been heard since. `None`: now.
    pub(crate) fn end_with_node_ms(&self, job: &Job, index: u32) -> Option<u64> {
        self.unseen_end_ms(job, self.silent_since_ms(index, 0))
    }

    /// The end of a run that this node has given up by itself, as it does at the end of its lease. `None`: now.
    pub(crate) fn given_up_end_ms(&self, job: &Job, index: u32) -> Option<u64> {
        self.unseen_end_ms(job, self.silent_since_ms(index, RETURN_MS))
    }

    /// Dates the end of a run that is cancelled, requeued or preempted while all its nodes are silent.
    pub(super) fn date_ordered_end(&self, job: &Job, ending: Ending) -> Ending {
        let is_ordered = matches!(ending.cause, EndCause::Cancelled | EndCause::Requeued | EndCause::Preempted);
        if !is_ordered || ending.at_ms.is_some() {
            return ending;
        }
        let silences: Option<Vec<u64>> = nodes_of(job).map(|index| self.silent_since_ms(index, 0)).collect();
        let Some(since_ms) = silences.into_iter().flatten().max() else { return ending };
        Ending { at_ms: self.unseen_end_ms(job, Some(since_ms)), ..ending }
    }

    /// The end of a run whose limit or deadline has passed at `due_ms`, if the leader has waited for a node since. `None`: now.
    pub(crate) fn overdue_end_ms(&self, job: &Job, due_ms: u64) -> Option<u64> {
        let has_waited = nodes_of(job).any(|index| self.silent_since_ms(index, RETURN_MS).is_some());
        if has_waited && self.slurmd_timeout_ms().is_some() { self.late_end(job.live_attempt()?, due_ms) } else { None }
    }

    /// Charges a job for `AdvanceUsage`. One that waits for a silent node is charged until its time limit at most.
    pub(crate) fn charge_running(&mut self, sluid: u64) {
        let Some((job, attempt)) = self.placed(sluid) else { return };
        let passed_limit_ms = self.ends_by_ms(job).filter(|limit_ms| *limit_ms < self.now_ms());
        let stop_ms = match passed_limit_ms {
            Some(limit_ms) if self.awaits_silent_node(job) => limit_ms.max(self.charged_until_ms(attempt)),
            Some(_) | None => 0,
        };
        let has_changed = stop_ms != attempt.charged_until_ms;
        self.charge_until(sluid, if stop_ms == 0 { self.now_ms() } else { stop_ms });
        if has_changed {
            self.edit_attempt(sluid, |attempt| attempt.charged_until_ms = stop_ms);
        }
    }

    /// Whether a node of the job is marked as not responding, and will be lost unless it returns.
    pub(crate) fn awaits_silent_node(&self, job: &Job) -> bool {
        self.slurmd_timeout_ms().is_some() && nodes_of(job).any(|index| self.silent_since_ms(index, 0).is_some())
    }

    /// `None`: no node is lost for its silence.
    pub fn slurmd_timeout_ms(&self) -> Option<u64> {
        let timeout_s = self.config()?.conf.slurmd_timeout_s;
        if timeout_s == 0 { None } else { Some(u64::from(timeout_s) * 1_000) }
    }

    /// `since_ms`: the last heartbeat; `None`: it is not known, as after an outage of the controllers.
    fn unseen_end_ms(&self, job: &Job, since_ms: Option<u64>) -> Option<u64> {
        let timeout_ms = self.slurmd_timeout_ms()?;
        let lost_ms = since_ms.map(|since_ms| since_ms.saturating_add(timeout_ms));
        self.late_end(job.live_attempt()?, lost_ms.into_iter().chain(self.ends_by_ms(job)).min()?)
    }

    /// The earliest time from `end_ms` on at which the attempt can have ended. `None`: now.
    pub(crate) fn late_end(&self, attempt: &Attempt, end_ms: u64) -> Option<u64> {
        if attempt.start_ms == 0 {
            return None;
        }
        let end_ms = end_ms.max(attempt.start_ms).max(attempt.resumed_ms).max(self.charged_until_ms(attempt));
        if end_ms < self.now_ms() { Some(end_ms) } else { None }
    }

    /// When the node was last heard before its present silence, or before one that has ended less than `within_ms` ago.
    fn silent_since_ms(&self, index: u32, within_ms: u64) -> Option<u64> {
        let row = &self.nodes.get(index)?.row;
        let silence = row.silence?;
        let counts = match silence.until_ms {
            0 => row.not_responding,
            until_ms => self.now_ms().saturating_sub(until_ms) < within_ms,
        };
        if counts { Some(silence.since_ms) } else { None }
    }
}

/// The node answers again.
pub(crate) fn end_silence(row: &mut NodeRow, now_ms: u64) {
    row.not_responding = false;
    if let Some(silence) = &mut row.silence
        && silence.until_ms == 0
    {
        silence.until_ms = now_ms;
    }
}

/// The nodes on which the job may have processes. An external job has none that a node would report.
pub(crate) fn nodes_of(job: &Job) -> impl Iterator<Item = u32> {
    let attempt = if job.is_external() { None } else { job.live_attempt() };
    attempt.into_iter().flat_map(|attempt| {
        let parts = attempt.nodes.iter().filter(|part| !node_is_over(part) && !has_returned(attempt, part.node));
        parts.map(|part| part.node)
    })
}
