//! Adopts the part of an attempt that one node has. An attempt on several nodes grows with each of their reports.

use bytes::Bytes;
use muster_dialect::hostlist;
use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::adoption_row::Outcome;
use muster_proto::durable::{
    Allocation, Attempt, AttemptNode, EndCause, HoldKind, JobKind, JobSpec, NodeAllocation, NodeAttempt, NodePhase,
    Placement, RecordPrepared, RecordReleased, Sharing, Suspension,
};

use super::report::row_of;
use super::steps::has_batch_step;
use crate::cluster::lifecycle::ending::{Ending, clear_plan};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{is_ending, is_suspended};
use crate::policy::cores::core_mates;
use crate::policy::topology::exclusive_topology;
use crate::resources::BitSet;

impl Cluster {
    /// `Err`: why it cannot be adopted, for the operator.
    pub(super) fn adopt_attempt(&mut self, node: u32, found: &NodeAttempt) -> Result<(), &'static str> {
        let newest = self.jobs.get(found.sluid).and_then(|job| job.newest_attempt());
        let has_part = newest.is_some_and(|it| it.nodes.iter().any(|part| part.node == node));
        match newest.map(|newest| newest.number) {
            _ if self.jobs.get(found.sluid).is_some_and(|job| job.row.lost_attempt > found.attempt) => {}
            Some(number) if number > found.attempt || (number == found.attempt && has_part) => {}
            Some(number) if number == found.attempt => self.join_attempt(node, found)?,
            // It was over before the snapshot, and the node has not been told to forget it yet.
            None if found.released && self.is_purged(found.sluid) => {}
            _ => self.begin_adopted(node, found)?,
        }
        self.catch_up(node, found);
        Ok(())
    }

    fn is_purged(&self, sluid: u64) -> bool {
        self.jobs.get(sluid).is_none() && self.meta.adoption.is_some_and(|it| sluid < it.first_sluid)
    }

    fn begin_adopted(&mut self, node: u32, found: &NodeAttempt) -> Result<(), &'static str> {
        let spec = found.spec.as_ref().filter(|spec| spec.kind() != JobKind::Unspecified).ok_or("it has not begun")?;
        let share = self.share_of(node, found, spec)?;
        if found.attempt == 0 || found.attempt >= u32::MAX / 2 || !self.has_room_to_adopt() {
            return Err("too many jobs or attempts");
        }
        self.make_room_for(found, spec)?;
        let inventory = self.inventory();
        let partition = inventory.partitions.get(&found.partition);
        let exclusive_topology = partition.and_then(|it| exclusive_topology(&spec.request, it));
        let allocation = Allocation {
            partition: found.partition.clone(),
            nodes: vec![share],
            whole_nodes: spec.request.sharing() == Sharing::Exclusive,
            exclusive_topology,
            ..Allocation::default()
        };
        let placement = Placement { sluid: found.sluid, allocation: Some(allocation), ..Placement::default() };
        let start_ms = found.start_ms.clamp(1, self.now_ms().max(1));
        let attempt = Attempt {
            number: found.attempt,
            batch_node: reported_batch_node(node, found, spec),
            nodes: vec![self.running_part(node)],
            placed_ms: start_ms,
            start_ms,
            billing: placement.allocation.as_ref().map_or(0, |it| self.billing(found.sluid, it)),
            node_names: placement.allocation.iter().flat_map(|it| self.nodes.transient_names(it)).collect(),
            allocation: placement.allocation.clone(),
            ..self.terms(&placement).unwrap_or_default()
        };
        self.edit_job_and_spec(found.sluid, |row, spec| {
            (spec.dependency, spec.policy.hold, spec.timing.begin_ms) = (None, false, 0);
            (row.state, row.reason) = (JobState::Running.code(), u32::from(Reason::None.code()));
            (row.restarts, row.attempts, row.claim) = (found.attempt - 1, vec![attempt], None);
            (row.priority, row.submit_ms) = (row.priority.max(1), row.submit_ms.min(start_ms));
            row.eligible_ms = if row.eligible_ms == 0 { start_ms } else { row.eligible_ms.min(start_ms) };
            row.set_hold(HoldKind::None);
            row.reason_detail.clear();
            row.last_partition.clone_from(&found.partition);
            clear_plan(row);
        });
        self.store_run_values(found.sluid);
        self.note_adoption(row_of(found, Outcome::Adopted));
        Ok(())
    }

    /// Only a node that the first report of the attempt has named may add itself.
    fn join_attempt(&mut self, node: u32, found: &NodeAttempt) -> Result<(), &'static str> {
        let is_same = self.adoptions.get(&found.sluid).is_some_and(|row| {
            row.outcome() == Outcome::Adopted && row.attempt == found.attempt && row.nodes == found.nodes
        });
        let live = self.placed(found.sluid).filter(|(_, attempt)| is_same && !is_ending(attempt));
        let Some((job, attempt)) = live else { return if found.released { Ok(()) } else { Err("the job is over") } };
        let share = self.share_of(node, found, job.spec())?;
        let mut allocation = attempt.allocation.clone().unwrap_or_default();
        // Listings and new steps take the first node for that of the script.
        let at = if self.is_first_node(node, found) == Some(true) { 0 } else { allocation.nodes.len() };
        allocation.nodes.insert(at, share);
        let (part, billing) = (self.running_part(node), self.billing(found.sluid, &allocation));
        let names = self.nodes.transient_names(&allocation);
        let batch_node = attempt.batch_node.or(reported_batch_node(node, found, job.spec()));
        self.edit_job(found.sluid, |row| {
            let Some(attempt) = row.attempts.last_mut() else { return };
            attempt.nodes.insert(at, part);
            attempt.node_names.extend(names);
            attempt.batch_node = batch_node;
            (attempt.allocation, attempt.billing) = (Some(allocation), billing);
        });
        self.store_run_values(found.sluid);
        Ok(())
    }

    /// `None`: the job does not name this node.
    fn is_first_node(&self, node: u32, found: &NodeAttempt) -> Option<bool> {
        let own = self.nodes.get(node)?.name();
        hostlist::parse(&found.nodes).ok()?.iter().position(|name| name == own).map(|at| at == 0)
    }

    /// The resources of the attempt, always on the node that reports. They must be free there (P4).
    fn share_of(&self, node: u32, found: &NodeAttempt, spec: &JobSpec) -> Result<NodeAllocation, &'static str> {
        let is_first = self.is_first_node(node, found).ok_or("the node is not one of the job's")?;
        let needs_script = is_first && spec.request.options().batch_features.is_empty();
        if needs_script && spec.kind() == JobKind::Batch && !has_batch_step(found) {
            return Err("its script has not started");
        }
        let mut share = NodeAllocation { node, ..found.allocation.clone().ok_or("it has not begun")? };
        if found.released {
            // Later jobs may have the same cores and devices.
            share.cores = Bytes::new();
            share.gres.iter_mut().for_each(|gres| gres.indices = Bytes::new());
        }
        let may_share = self.partitions.get(&found.partition).is_some_and(|it| core_mates(&spec.request, it) > 0);
        let overlap = |one: &[u8], other: &[u8]| one.iter().zip(other).any(|(one, other)| one & other != 0);
        let here = self.nodes.get(node).ok_or("no such node")?;
        let is_taken = here.allocations.iter().any(|(sluid, other)| {
            let runs = self.placed(*sluid).is_some_and(|(_, attempt)| !is_suspended(attempt));
            let devices = share.gres.iter().filter(|own| !muster_dialect::tres::is_part_of_gpu(&own.name));
            let mut pairs = devices.flat_map(|own| other.gres.iter().map(move |other| (own, other)));
            *sluid != found.sluid
                && ((runs && !found.suspended && !may_share && overlap(&share.cores, &other.cores))
                    || pairs.any(|(own, other)| own.name == other.name && overlap(&own.indices, &other.indices)))
        });
        let is_beyond = BitSet::from_bytes(&share.cores).iter().any(|core| core >= here.total().cores);
        if is_taken || is_beyond { Err("its cores or devices are not free") } else { Ok(share) }
    }

    fn running_part(&self, node: u32) -> AttemptNode {
        let (epoch, phase) = (self.nodes.get(node).map_or(0, |node| node.row.epoch), NodePhase::Running.into());
        AttemptNode { node, phase, epoch, since_ms: self.now_ms(), ..AttemptNode::default() }
    }

    /// Records what has happened on the node, as if its reports had arrived.
    fn catch_up(&mut self, node: u32, found: &NodeAttempt) {
        let (sluid, attempt) = (found.sluid, found.attempt);
        let epoch = self.nodes.get(node).map_or(0, |node| node.row.epoch);
        if self.live_part(sluid, node).is_none() || self.find_reported(sluid, attempt, node, epoch).is_err() {
            return;
        }
        if !found.steps.is_empty() {
            let _ = self.record_prepared(&RecordPrepared { sluid, attempt, node, epoch, launched: false, age_ms: 0 });
        }
        if self.placed(sluid).is_some_and(|(_, it)| it.start_ms != 0 && !is_ending(it)) {
            self.edit_job_and_spec(sluid, |_, spec| spec.timing.time_limit_s = Some(found.time_limit_s));
            self.adopt_suspension(found);
        }
        self.adopt_steps(node, epoch, found);
        if found.cause() == EndCause::NodeFail && self.restore_holds_jobs() {
            self.end_given_up_run(found);
        } else if found.cause() != EndCause::None {
            let requeue =
                found.cause() == EndCause::Requeued && self.jobs.get(sluid).is_some_and(|it| it.may_requeue());
            self.end_work(sluid, Ending { requeue, ..Ending::of(found.cause()) });
        }
        self.adopt_exits(node, epoch, found);
        if found.released {
            let _ = self.record_released(&RecordReleased { sluid, attempt, node, epoch, ..RecordReleased::default() });
        }
    }

    /// The node has killed the run, because it was frozen or its lease had ended. The job is held, and only one that
    /// allows a requeue is released with the waiting jobs.
    fn end_given_up_run(&mut self, found: &NodeAttempt) {
        let Some((job, _)) = self.placed(found.sluid).filter(|(_, attempt)| !is_ending(attempt)) else { return };
        if job.may_requeue() && !job.spec().cron {
            let ending = Ending { requeue: true, is_unknown: true, ..Ending::of(EndCause::NodeFail) };
            return self.end_work(found.sluid, ending);
        }
        self.adoptions.remove(&found.sluid, &mut self.changed);
        self.end_without_result(row_of(found, Outcome::Vanished));
    }

    /// A job that the state has suspended stays so: the node is told to stop it again.
    fn adopt_suspension(&mut self, found: &NodeAttempt) {
        if found.suspended && self.placed(found.sluid).is_some_and(|(_, attempt)| !is_suspended(attempt)) {
            let has_turns = self.preempt_rules().settings.is_on();
            self.suspend(found.sluid, if has_turns { Suspension::Turn } else { Suspension::Operator });
        }
    }
}

/// With `--batch`, any node of the job may be the one that reports the script.
fn reported_batch_node(node: u32, found: &NodeAttempt, spec: &JobSpec) -> Option<u32> {
    (!spec.request.options().batch_features.is_empty() && has_batch_step(found)).then_some(node)
}
