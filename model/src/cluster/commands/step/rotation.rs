//! Which nodes a step gets if it needs only some of its job. As in Slurm, a loop over `srun -N1 … &` uses each node once.

use std::collections::BTreeSet;

use muster_dialect::step::StepId;

use super::room::Room;
use crate::cluster::tables::job::Job;
use crate::cluster::tables::step::has;

/// The order in which a step takes nodes. Nodes are counted as positions among the rooms of the step.
pub(super) struct Rotation {
    /// The position after the nodes of the last step.
    start: usize,
    /// The positions on which a step of srun runs.
    busy: BTreeSet<usize>,
}

impl Rotation {
    pub(super) fn of(job: &Job, rooms: &[Room]) -> Self {
        let in_use = nodes_in_use(job);
        let busy = (0..rooms.len()).filter(|at| in_use.contains(&rooms[*at].allocation.node)).collect();
        Self { start: after_last_step(job, rooms), busy }
    }

    /// Sorts positions, each with its free slots. Idle nodes come first if there are `wanted` of them.
    pub(super) fn sort(&self, open: &mut [(usize, u32)], wanted: usize) {
        let has_enough_idle = open.iter().filter(|(at, _)| !self.busy.contains(at)).count() >= wanted;
        open.sort_by_key(|(at, _)| (has_enough_idle && self.busy.contains(at), *at < self.start));
    }
}

fn nodes_in_use(job: &Job) -> BTreeSet<u32> {
    let mut nodes = BTreeSet::new();
    for step in job.steps().live().filter(|step| StepId(step.id()).is_normal()) {
        let open = (0..).zip(step.nodes()).filter(|(at, _)| !has(&step.progress.ended, *at));
        nodes.extend(open.map(|(_, part)| part.node));
    }
    nodes
}

/// The nodes of the last step may wrap around the end of the job's list, so this looks for the end of their row.
fn after_last_step(job: &Job, rooms: &[Room]) -> usize {
    let Some(last) = job.steps().next_number().checked_sub(1).and_then(|number| job.step(number)) else { return 0 };
    let nodes: BTreeSet<u32> = last.nodes().iter().map(|part| part.node).collect();
    let was_used = |at: usize| nodes.contains(&rooms[at % rooms.len()].allocation.node);
    (0..rooms.len()).rfind(|at| was_used(*at) && !was_used(at + 1)).map_or(0, |at| at + 1)
}
