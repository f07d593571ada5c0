//! Which jobs run when several have the same cores.
//!
//! A job that may not run beside the others is suspended, and keeps its cores. It resumes when all jobs that run there
//! give way to it:
//!
//! - a job that it may preempt by suspension gives way at once;
//! - with `PreemptMode=GANG`, a job of its own partition gives way in the next time slice.
//!
//! The command that frees the cores also resumes the job, so no waiting job can take them in between.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use muster_proto::durable::{Attempt, NodeAllocation, Suspension};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations, can_wait, is_suspended, node_is_over};
use crate::config::PreemptMode;
use crate::policy::cores::{CoreLoads, shares_across};
use crate::policy::preemption::{Party, PreemptRules};
use crate::resources::BitSet;

/// A job with its live attempt.
type Placed<'a> = (&'a Job, &'a Attempt);

impl Cluster {
    /// The rules in force.
    pub fn preempt_rules(&self) -> PreemptRules<'_> {
        let settings = self.settings().map(|settings| settings.preemption).unwrap_or_default();
        PreemptRules { settings, accounting: &self.accounting }
    }

    /// A job that has resources, as these rules see it. `None`: it has none, or its partition is gone.
    pub(crate) fn party<'a>(&'a self, job: &'a Job) -> Option<Party<'a>> {
        let priority = job.live_attempt()?.priority.unwrap_or(u32::MAX);
        let partition = self.partitions.get(&job.row.last_partition)?;
        Some(Party { qos: &job.spec().policy.qos, partition, priority, is_external: job.is_external() })
    }

    /// When the time slice began that `now_ms` is in. All jobs have the same slices.
    pub fn slice_began_ms(&self, now_ms: u64) -> u64 {
        now_ms - now_ms % (u64::from(self.preempt_rules().settings.slice_s.max(1)) * 1_000)
    }

    /// SLUIDs of the suspended jobs that could resume in this time slice. The one that has waited longest is first.
    pub fn turns_due(&self, now_ms: u64) -> Vec<u64> {
        let slice_ms = self.slice_began_ms(now_ms);
        let waiting =
            self.jobs.awaiting_turn().take_while(|(since_ms, _)| *since_ms < slice_ms).map(|(_, sluid)| sluid);
        waiting.filter(|sluid| self.displaced_by(*sluid, slice_ms).is_some()).collect()
    }

    /// Stops the job's time. Returns its nodes, for [`Cluster::resume_on`].
    pub(crate) fn suspend(&mut self, sluid: u64, why: Suspension) -> Vec<u32> {
        self.charge(sluid);
        self.edit_suspension(sluid, why);
        self.placed(sluid).into_iter().flat_map(|(_, attempt)| &attempt.nodes).map(|part| part.node).collect()
    }

    /// A job was placed on cores that others may have. Either they are suspended, or it is. Returns their nodes.
    pub(crate) fn move_in(&mut self, sluid: u64) -> Vec<u32> {
        let Some(displaced) = self.displaced_by(sluid, 0) else {
            self.edit_suspension(sluid, Suspension::Turn);
            return Vec::new();
        };
        displaced.into_iter().flat_map(|other| self.suspend(other, Suspension::Turn)).collect()
    }

    /// Resumes a job that waits for its cores, if it may. Jobs of its gang give way if they ran before `slice_ms`.
    /// Returns the nodes of the jobs that were suspended for it.
    pub(crate) fn give_turn(&mut self, sluid: u64, slice_ms: u64) -> Vec<u32> {
        let since_ms = self.jobs.get(sluid).and_then(|job| job.awaits_turn_since_ms());
        let Some(displaced) = since_ms.and_then(|_| self.displaced_by(sluid, slice_ms)) else { return Vec::new() };
        self.edit_suspension(sluid, Suspension::None);
        displaced.into_iter().flat_map(|other| self.suspend(other, Suspension::Turn)).collect()
    }

    /// Cores of these nodes have become idle: resumes jobs there, by rank, and then by how long they have waited. If that
    /// suspends others, the cores that these leave on further nodes are given out with the next time slice.
    pub(crate) fn resume_on(&mut self, nodes: impl IntoIterator<Item = u32>) {
        if self.jobs.awaiting_turn().next().is_none() {
            return;
        }
        let in_order = |sluid: u64| {
            let job = self.jobs.get(sluid)?;
            let since_ms = job.awaits_turn_since_ms()?;
            Some((Reverse(self.party(job).map(|party| self.preempt_rules().rank(party))), since_ms, sluid))
        };
        let nodes: BTreeSet<u32> = nodes.into_iter().collect();
        let waiting: BTreeSet<_> =
            nodes.iter().flat_map(|node| self.nodes.jobs_on(*node)).filter_map(in_order).collect();
        for (.., sluid) in waiting {
            self.give_turn(sluid, 0);
        }
    }

    /// The job, if it has resources.
    pub(crate) fn placed(&self, sluid: u64) -> Option<Placed<'_>> {
        let job = self.jobs.get(sluid)?;
        Some((job, job.live_attempt()?))
    }

    /// The jobs that have to be suspended so that this one can run. `None`: one of them does not give way.
    fn displaced_by(&self, sluid: u64, slice_ms: u64) -> Option<BTreeSet<u64>> {
        let own = self.placed(sluid)?;
        let parts = allocations(own.1).filter(|(part, _)| !node_is_over(part));
        let rivals = parts.flat_map(|(_, allocation)| self.rivals_on(own, allocation));
        rivals.map(|rival| self.gives_way(rival, own, slice_ms).then(|| rival.0.sluid())).collect()
    }

    /// The jobs that run on its cores of one node, and beside which it may not run.
    fn rivals_on(&self, own: Placed<'_>, allocation: &NodeAllocation) -> Vec<Placed<'_>> {
        let wanted = BitSet::from_bytes(&allocation.cores);
        let (mut rivals, mut loads) = (Vec::new(), CoreLoads::default());
        for (sluid, other) in self.nodes.get(allocation.node).into_iter().flat_map(|node| &node.allocations) {
            let cores = BitSet::from_bytes(&other.cores);
            if *sluid == own.0.sluid() || !cores.intersects(&wanted) {
                continue;
            }
            let Some(other) = self.placed(*sluid).filter(|(_, attempt)| !is_suspended(attempt)) else { continue };
            if self.share_across_partitions(own, other) {
                continue;
            }
            if is_same_partition(own, other)
                && run_together(own, other)
                && !self.may_suspend(own, other)
                && !self.may_suspend(other, own)
            {
                loads.add(&cores);
                if !loads.above(own.1.core_mates).intersects(&wanted) {
                    continue;
                }
            }
            rivals.push(other);
        }
        rivals
    }

    fn share_across_partitions(&self, own: Placed<'_>, other: Placed<'_>) -> bool {
        let is_allowed = self.party(own.0).is_some() && shares_across(self.preempt_rules());
        is_allowed && !is_same_partition(own, other) && run_together(own, other)
    }

    fn gives_way(&self, rival: Placed<'_>, own: Placed<'_>, slice_ms: u64) -> bool {
        let is_gang = (own.1.takes_turns || rival.1.takes_turns) && is_same_partition(own, rival);
        let has_had_turn = rival.1.start_ms.max(rival.1.resumed_ms) < slice_ms;
        // Within a gang, a job preempts only to start. Then both take turns, as in Slurm.
        let preempts = (!is_gang || own.1.start_ms == 0) && self.may_suspend(own, rival);
        can_wait(rival.1) && !rival.0.is_external() && (preempts || (is_gang && has_had_turn))
    }

    fn may_suspend(&self, own: Placed<'_>, other: Placed<'_>) -> bool {
        let parties = self.party(own.0).zip(self.party(other.0));
        parties.is_some_and(|(own, other)| self.preempt_rules().mode(own, other) == PreemptMode::Suspend)
    }
}

fn run_together(one: Placed<'_>, other: Placed<'_>) -> bool {
    [one.1, other.1].iter().all(|it| it.core_mates > 0 && !it.takes_turns)
}

fn is_same_partition(one: Placed<'_>, other: Placed<'_>) -> bool {
    one.0.row.last_partition == other.0.row.last_partition
}
