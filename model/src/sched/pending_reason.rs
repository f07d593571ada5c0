//! Why a job did not start. Written to its row only if it has changed.

use std::collections::BTreeMap;

use muster_dialect::state::Reason;
use muster_proto::durable::{JobRow, WaitingJob};

use crate::policy::Denial;

/// What the job's row shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Shown {
    /// Reason code.
    pub reason: u32,
    /// Text shown instead of the reason.
    pub detail: String,
    /// Cluster time; 0: no estimate.
    pub estimated_start_ms: u64,
    /// Host list.
    pub estimated_nodes: String,
}

impl Shown {
    pub(super) fn of(row: &JobRow) -> Self {
        Self {
            reason: row.reason,
            detail: row.reason_detail.clone(),
            estimated_start_ms: row.estimated_start_ms,
            estimated_nodes: row.estimated_nodes.clone(),
        }
    }

    /// Most waiting jobs wait for their turn. Their rows say so from the beginning.
    pub(super) fn usual() -> Self {
        Self { reason: Reason::Priority.code().into(), ..Self::default() }
    }
}

/// The result of a cycle for one job that did not start.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct PendingReason {
    pub(super) reason: Reason,
    pub(super) detail: String,
    /// Estimated start; `Some(0)`: none; `None`: not computed, keep the previous one.
    pub(super) start_ms: Option<u64>,
    pub(super) nodes: String,
}

impl PendingReason {
    pub(super) fn of(reason: Reason) -> Self {
        Self { reason, ..Self::default() }
    }

    /// The job needs the nodes of this host list.
    pub(super) fn unavailable(nodes: &str) -> Self {
        let detail = format!("{}, UnavailableNodes:{nodes}", Reason::ReqNodeNotAvail);
        Self { detail, ..Self::of(Reason::ReqNodeNotAvail) }
    }

    /// The planner would start the job, but apply refused it.
    pub(super) fn refused(why: &str) -> Self {
        Self { detail: format!("Start refused: {why}"), ..Self::of(Reason::SystemFailure) }
    }

    /// If a job waits in several partitions, the reason with the lowest number is shown.
    pub(super) fn severity(&self) -> u8 {
        match self.reason {
            Reason::Resources if self.detail.is_empty() => 0,
            Reason::Priority => 1,
            Reason::Licenses | Reason::PowerNotAvail => 2,
            Reason::ReqNodeNotAvail => 3,
            Reason::Resources => 4,
            Reason::PartitionTimeLimit => 5,
            Reason::PartitionNodeLimit => 6,
            Reason::PartitionConfig => 7,
            _ => 8,
        }
    }
}

impl From<Denial> for PendingReason {
    fn from(denial: Denial) -> Self {
        Self::of(denial.reason())
    }
}

/// Why jobs did not start.
#[derive(Default)]
pub(super) struct Reasons {
    places: BTreeMap<u64, usize>,
    list: Vec<(u64, PendingReason)>,
}

impl Reasons {
    /// If a job waits in several partitions, the most hopeful reason counts.
    pub(super) fn note(&mut self, sluid: u64, reason: PendingReason) {
        let next = self.list.len();
        let at = *self.places.entry(sluid).or_insert(next);
        match self.list.get_mut(at) {
            Some((_, known)) if reason.severity() < known.severity() => *known = reason,
            Some(_) => {}
            None => self.list.push((sluid, reason)),
        }
    }

    pub(super) fn len(&self) -> usize {
        self.list.len()
    }

    /// By sluid, in the order of the first note.
    pub(super) fn into_list(self) -> Vec<(u64, PendingReason)> {
        self.list
    }
}

/// `None`: the row has this already. A new estimate that differs by less than `resolution_ms` counts as unchanged.
pub(super) fn news(
    sluid: u64,
    shown: &Shown,
    found: &PendingReason,
    now_ms: u64,
    resolution_ms: u64,
) -> Option<WaitingJob> {
    let past = shown.estimated_start_ms != 0 && shown.estimated_start_ms < now_ms;
    let (start_ms, nodes) = match found.start_ms {
        Some(start_ms) => (start_ms, found.nodes.as_str()),
        None if past || !may_have_estimate(found.reason) => (0, ""),
        None => (shown.estimated_start_ms, shown.estimated_nodes.as_str()),
    };
    let moved = start_ms.abs_diff(shown.estimated_start_ms) >= resolution_ms.max(1)
        || (start_ms == 0) != (shown.estimated_start_ms == 0);
    let reason = u32::from(found.reason.code());
    let same = reason == shown.reason && found.detail == shown.detail && !moved && nodes == shown.estimated_nodes;
    (!same).then(|| WaitingJob {
        sluid,
        reason,
        detail: found.detail.clone(),
        estimated_start_ms: start_ms,
        estimated_nodes: nodes.to_string(),
    })
}

fn may_have_estimate(reason: Reason) -> bool {
    matches!(reason, Reason::Resources | Reason::Priority | Reason::Licenses | Reason::PowerNotAvail)
}
