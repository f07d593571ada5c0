//! A job that starts again on the nodes of its last attempt (docs/internals/failures.md#restarting-jobs). It is planned
//! before its attempt is over, so it need not be in the queue.

use std::sync::Arc;

use muster_proto::durable::Allocation;

use crate::cluster::{Job as Record, RestartStage, keeps_nodes_until_ms};
use crate::resources::JobClass;
use crate::sched::queue::{Place, Scope};
use crate::sched::standing::Standing;

#[derive(Clone, Debug)]
pub(super) struct Restart {
    pub(super) stage: RestartStage,
    /// Otherwise it only keeps the nodes that it has.
    pub(super) seeks_nodes: bool,
    /// It may not start yet, after several short runs.
    pub(super) is_pausing: bool,
    /// It has got its signal to leave a failing node.
    pub(super) is_leaving: bool,
    pub(super) class: Arc<JobClass>,
    /// The partition and the reservation of its last attempt.
    pub(super) place: Place,
    /// What that attempt had.
    pub(super) allocation: Allocation,
    /// Until when it is kept, ms.
    pub(super) until_ms: u64,
    /// Indexes of the nodes that the job gets only if no others are free.
    pub(super) avoided: Vec<u32>,
    /// The priority that preemption compares.
    pub(super) priority: u32,
}

impl Restart {
    /// Whether the job is planned like any other from this time on.
    pub(super) fn has_lapsed(&self, now_ms: u64) -> bool {
        let avoids_nodes = self.stage == RestartStage::Waiting && !self.avoided.is_empty();
        self.until_ms <= now_ms && !avoids_nodes
    }
}

impl Standing {
    /// Replaces what is known about the restart of a job. `None`: it has no record.
    pub(super) fn put_restart(&mut self, sluid: u64, job: Option<&Record>, may_seek: bool) {
        match job.filter(|job| job.row.expediting && job.is_startable()) {
            Some(job) => self.ordinary_priorities.insert(sluid, job.ordinary_priority(&self.priorities, self.now_ms)),
            None => self.ordinary_priorities.remove(&sluid),
        };
        match job.and_then(|job| self.restart_of(job, may_seek)) {
            Some(restart) => self.restarts.insert(sluid, restart),
            None => self.restarts.remove(&sluid),
        };
    }

    /// Whether nodes that are kept for a job become free between the last reading and this time.
    pub(super) fn are_kept_nodes_due(&self, now_ms: u64) -> bool {
        self.restarts.values().any(|restart| self.now_ms < restart.until_ms && restart.until_ms <= now_ms)
    }

    fn restart_of(&mut self, job: &Record, may_seek: bool) -> Option<Restart> {
        let stage = job.restart_stage()?;
        let attempt = job.newest_attempt()?;
        if job.begin_ms() > keeps_nodes_until_ms(job).max(self.now_ms) {
            return None;
        }
        let allocation = attempt.allocation.as_ref()?;
        let class = job.class_after_requeue();
        let reservation = match allocation.reservation.as_str() {
            "" => 0,
            name => self.pool.reservations.get(name)?.row.id,
        };
        let scope = Scope { partition: allocation.partition.clone(), reservation };
        let place = self.places_of(&class).ok()?.into_iter().find(|place| place.scope == scope)?;
        Some(Restart {
            stage,
            seeks_nodes: may_seek && stage != RestartStage::Undecided,
            is_pausing: stage == RestartStage::Waiting && job.begin_ms() > self.now_ms,
            is_leaving: attempt.leaves_ms != 0,
            class,
            place,
            allocation: allocation.clone(),
            until_ms: keeps_nodes_until_ms(job),
            avoided: job.avoided_nodes().to_vec(),
            priority: job.ordinary_priority(&self.priorities, self.now_ms),
        })
    }
}
