//! The evidence for moving a job, and whether its next start would be allowed. Nothing is ended or preempted otherwise.

use std::sync::Arc;

use muster_dialect::state::Reason;
use muster_proto::durable::{AutomaticRule, FaultKind, Suspicion, WarnSignal};

use crate::cluster::lifecycle::ending::restore_asked;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::node::Node;
use crate::cluster::tables::restart::{KEPT_NODES_MS_MAX, RestartStage};
use crate::policy::limit::{Demand, LimitCheck};
use crate::policy::{Denial, deadline, partition};
use crate::resources::JobClass;

impl Job {
    /// What it asks for after a requeue. It gets its first size and its first time limit back then.
    pub fn class_after_requeue(&self) -> Arc<JobClass> {
        if self.newest_attempt().is_none_or(|attempt| attempt.asked_size.is_none() && attempt.asked_limit_s == 0) {
            return self.interned().class.clone();
        }
        let mut spec = self.spec().clone();
        restore_asked(&mut self.row.clone(), &mut spec);
        Arc::new(JobClass::of(&spec))
    }

    /// Its `--signal`, and the time that it gets for a checkpoint before it moves, ms.
    pub(crate) fn move_warning(&self) -> Option<(WarnSignal, u64)> {
        self.running_attempt()?;
        let warn = self.spec().timing.warn.filter(|warn| warn.signal != 0)?;
        Some((warn, (u64::from(warn.seconds_before) * 1_000).clamp(1_000, KEPT_NODES_MS_MAX)))
    }

    /// Whether it runs on a failing node, and has not been told to leave it.
    pub fn awaits_move(&self) -> bool {
        self.restart_stage() == Some(RestartStage::Moving) && self.leaves_ms().is_none()
    }

    /// The evidence for its move. `failing` is the result of [`Cluster::count_failing_nodes`].
    pub fn move_suspicion(&self, failing: usize) -> Suspicion {
        let mut suspicion = Suspicion::of_job(AutomaticRule::Move, self.sluid()).among(failing);
        if let Some(interruption) = self.newest_attempt().and_then(|attempt| attempt.interruption.as_deref()) {
            suspicion.node.clone_from(&interruption.node);
            suspicion.detail.clone_from(&interruption.detail);
        }
        suspicion
    }
}

impl Cluster {
    /// The number of nodes that were set to FAIL within `FenceWindow`. A resumed node still counts: after a false alarm
    /// the nodes are resumed one after the other, and the last ones would look like single faults.
    pub fn count_failing_nodes(&self, now_ms: u64) -> usize {
        let window_ms = self.fence_window_ms();
        let is_recent = |node: &Node| {
            let mut faults = node.faults().iter().filter(|it| matches!(it.kind(), FaultKind::Failing | FaultKind::Gpu));
            faults.any(|fault| fault.at_ms.abs_diff(now_ms) < window_ms)
        };
        self.nodes.iter().filter(|node| is_recent(node)).count()
    }

    /// Whether a job that still has its last attempt may leave it, and may have other jobs preempted for its next one.
    pub fn may_seek_restart(&self, job: &Job, now_ms: u64, failing: impl FnOnce() -> usize) -> bool {
        match job.restart_stage() {
            Some(RestartStage::Moving) if job.awaits_move() => {
                self.decide(job.move_suspicion(failing()), now_ms).acts()
            }
            Some(RestartStage::Ending) => self.restart_obstacle(job, now_ms).is_none(),
            Some(RestartStage::Moving | RestartStage::Undecided | RestartStage::Waiting) | None => true,
        }
    }

    /// Why the job would wait after its requeue even if nodes were free. `None`: it could start.
    pub(super) fn restart_obstacle(&self, job: &Job, now_ms: u64) -> Option<Reason> {
        let start_ms = now_ms + job.move_warning().map_or(0, |(_, grace_ms)| grace_ms);
        if self.next_restart(job, start_ms).is_held {
            return Some(Reason::JobHoldMaxRequeue);
        }
        self.check_next_start(job, start_ms).err().map(Denial::reason)
    }

    fn check_next_start(&self, job: &Job, start_ms: u64) -> Result<(), Denial> {
        if (1..=start_ms).contains(&deadline::too_late_ms(&job.spec().timing)) {
            return Err(Denial::Deadline);
        }
        let inventory = self.borrow_inventory();
        let class = job.class_after_requeue();
        let attempt = job.newest_attempt().ok_or(Denial::Partition)?;
        let allocation = attempt.allocation.as_ref().ok_or(Denial::Partition)?;
        let partition = inventory.partitions.get(&allocation.partition).ok_or(Denial::Partition)?;
        partition::admits(&class, partition, inventory, &self.accounting, !allocation.reservation.is_empty())?;

        let Some((owner, load)) = self.counted(job) else { return Ok(()) };
        let demand = if attempt.asked_size.is_some() {
            Demand::least_granted(&class, partition, inventory)
        } else {
            Demand::of(&class, allocation, partition, inventory)
        };
        let loads = &self.loads.without(&self.accounting, &owner, &load);
        let usages = &self.usages_after(job, start_ms);
        LimitCheck { loads, usages, now_s: start_ms / 1_000, ..self.limit_check() }.may_start(&owner, &demand)
    }
}
