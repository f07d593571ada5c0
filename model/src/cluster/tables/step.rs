//! The steps of one attempt.
//!
//! The record of a step never changes after its creation. Its progress changes with each report of a node, and has a
//! row of its own. So a report writes only a few bytes, however many steps the job or nodes the step has.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bytes::Bytes;
use muster_dialect::step::StepId;
use muster_proto::durable::{
    Attempt, AttemptNode, EndCause, JobRow, NodeAllocation, NodePhase, StepNode, StepProgress, StepRecord, StepSpec,
    StepState,
};

use crate::cluster::tables::job::node_is_over;
use crate::resources::BitSet;

/// If a step was cancelled and a node never reported its end, it counts as killed by SIGTERM.
const CUT_SHORT: u32 = 15;

/// One step.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// As created, without `progress`.
    made: Arc<StepRecord>,
    /// Where it is.
    pub progress: StepProgress,
}

impl Step {
    pub(crate) fn new(made: StepRecord, progress: StepProgress) -> Self {
        Self { made: Arc::new(made), progress }
    }

    /// The record, as created.
    pub fn made(&self) -> &StepRecord {
        &self.made
    }

    pub(crate) fn shared(&self) -> Arc<StepRecord> {
        self.made.clone()
    }

    /// The request; `None` in a damaged row.
    pub fn spec(&self) -> Option<&StepSpec> {
        self.made.spec.as_ref()
    }

    /// Slurm's number of it.
    pub fn id(&self) -> u32 {
        self.spec().map_or(0, |spec| spec.step_id)
    }

    /// Its parts, in the order of its nodes.
    pub fn nodes(&self) -> &[StepNode] {
        &self.made.nodes
    }

    /// Whether all nodes have reported its end, or are dead.
    pub fn has_ended(&self) -> bool {
        self.progress.state() == StepState::Ended
    }

    /// Both rows as one.
    pub fn record(&self) -> StepRecord {
        StepRecord { progress: Some(self.progress.clone()), ..StepRecord::clone(&self.made) }
    }

    fn position(&self, node: u32) -> Option<u32> {
        (0..).zip(self.nodes()).find(|(_, part)| part.node == node).map(|(at, _)| at)
    }
}

/// Marks `record` as ended if the attempt is over on all nodes that did not report the step's end. If one of
/// them never launched the step, it was cancelled with its job. This is for views: apply does not call it.
pub fn settle(record: &mut StepRecord, job: &JobRow, attempt: &Attempt) {
    let progress = record.progress.get_or_insert_default();
    if progress.state() == StepState::Ended {
        return;
    }
    let over: BTreeMap<u32, &AttemptNode> =
        attempt.nodes.iter().filter(|node| node_is_over(node)).map(|node| (node.node, node)).collect();
    if over.is_empty() {
        return;
    }
    let ended = BitSet::from_bytes(&progress.ended);
    let open = (0..).zip(&record.nodes).filter(|(at, _)| !ended.contains(*at));
    let Some(last) = open.map(|(_, part)| over.get(&part.node)).collect::<Option<Vec<_>>>() else { return };
    progress.set_state(StepState::Ended);
    let died = last.iter().any(|node| node.phase() == NodePhase::ProvenDead);
    let mut end_ms = last.iter().map(|node| node.since_ms).max().unwrap_or(0);
    // The proof may come hours after the run's end. A stored run without values shows what it has always shown.
    if died && attempt.end_ms != 0 && job.run_values.is_some() {
        end_ms = end_ms.min(attempt.end_ms);
    }
    progress.end_ms = end_ms.max(progress.start_ms);
    let started = BitSet::from_bytes(&progress.started);
    let was_launched = (0..).zip(&record.nodes).all(|(at, _)| started.contains(at));
    let cause = match (died, was_launched) {
        (true, _) => EndCause::NodeFail,
        (false, true) => EndCause::Exited,
        (false, false) => EndCause::Cancelled,
    };
    if progress.cause() == EndCause::None {
        progress.set_cause(cause);
    }
    let was_cut_short = !matches!(progress.cause(), EndCause::Exited | EndCause::NodeFail);
    if was_cut_short && progress.wait_status == 0 {
        progress.wait_status = CUT_SHORT;
    }
}

/// Positions of the nodes on which the step may still run: they have not reported its end, and
/// the attempt is not over there.
pub(crate) fn living_on(step: &Step, attempt: Option<&Attempt>) -> BitSet {
    let mut living = BitSet::first(u32::try_from(step.nodes().len()).unwrap_or(u32::MAX));
    living.subtract(&BitSet::from_bytes(&step.progress.ended));
    let over = attempt.into_iter().flat_map(|attempt| &attempt.nodes).filter(|node| node_is_over(node));
    let over: BTreeSet<u32> = over.map(|node| node.node).collect();
    if !over.is_empty() {
        let dead = (0..).zip(step.nodes()).filter(|(_, part)| over.contains(&part.node));
        dead.for_each(|(at, _)| living.remove(at));
    }
    living
}

/// Whether `bits` has the node at `position`.
pub(crate) fn has(bits: &[u8], position: u32) -> bool {
    bits.get((position / 8) as usize).is_some_and(|byte| byte >> (position % 8) & 1 == 1)
}

/// `bits` with the node at `position`, or without it.
pub(crate) fn with(bits: &[u8], position: u32, is_in: bool) -> Bytes {
    let mut set = BitSet::from_bytes(bits);
    if is_in {
        set.insert(position)
    } else {
        set.remove(position)
    }
    set.to_bytes().into()
}

/// Ended steps of one job that are kept in memory. Older ones are in the history.
pub(crate) const ENDED_STEPS_MAX: usize = 1_000;

/// All steps of one attempt that are kept in memory.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Steps {
    live: BTreeMap<u32, Arc<Step>>,
    ended: BTreeMap<u32, Arc<Step>>,
    /// (node, step) to the node's position in the step. Only for live steps that have not ended on the node.
    parts: BTreeMap<(u32, u32), u32>,
}

/// For jobs without steps, which are most jobs.
pub(crate) static NO_STEPS: Steps = Steps { live: BTreeMap::new(), ended: BTreeMap::new(), parts: BTreeMap::new() };

impl Steps {
    pub(crate) fn add(&mut self, step: Arc<Step>) {
        let id = step.id();
        if step.has_ended() {
            self.ended.insert(id, step);
            return;
        }
        let open = (0..).zip(step.nodes()).filter(|(at, _)| !has(&step.progress.ended, *at));
        self.parts.extend(open.map(|(at, part)| ((part.node, id), at)));
        self.live.insert(id, step);
    }

    pub(crate) fn get(&self, id: u32) -> Option<&Arc<Step>> {
        self.live.get(&id).or_else(|| self.ended.get(&id))
    }

    /// The position of `node` in a step.
    pub(crate) fn position(&self, id: u32, node: u32) -> Option<u32> {
        self.parts.get(&(node, id)).copied().or_else(|| self.get(id)?.position(node))
    }

    /// Changes a step, if it exists.
    pub(crate) fn change(&mut self, id: u32, change: impl FnOnce(&mut Step)) {
        let Some(shared) = self.live.get_mut(&id).or_else(|| self.ended.get_mut(&id)) else { return };
        let step = Arc::make_mut(shared);
        let before = BitSet::from_bytes(&step.progress.ended);
        change(step);
        if !step.has_ended() {
            let mut ended = BitSet::from_bytes(&step.progress.ended);
            ended.subtract(&before);
            let parts = ended.iter().filter_map(|at| step.nodes().get(at as usize));
            parts.for_each(|part| _ = self.parts.remove(&(part.node, id)));
        } else if let Some(step) = self.live.remove(&id) {
            step.nodes().iter().for_each(|part| _ = self.parts.remove(&(part.node, id)));
            self.ended.insert(id, step);
        }
    }

    pub(crate) fn remove(&mut self, id: u32) -> Option<Arc<Step>> {
        let step = self.live.remove(&id).or_else(|| self.ended.remove(&id))?;
        if !step.has_ended() {
            step.nodes().iter().for_each(|part| _ = self.parts.remove(&(part.node, id)));
        }
        Some(step)
    }

    pub(crate) fn live(&self) -> impl Iterator<Item = &Arc<Step>> {
        self.live.values()
    }

    pub(crate) fn live_count(&self) -> usize {
        self.live.len()
    }

    /// Live steps that have not ended on `node`, with the node's position.
    pub(crate) fn on_node(&self, node: u32) -> impl Iterator<Item = (u32, &Arc<Step>)> {
        let here = self.parts.range((node, 0)..=(node, u32::MAX));
        here.filter_map(|((_, id), at)| Some((*at, self.live.get(id)?)))
    }

    /// In any order.
    pub(crate) fn all(&self) -> impl Iterator<Item = &Arc<Step>> {
        self.live.values().chain(self.ended.values())
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.live.is_empty() && self.ended.is_empty()
    }

    /// The number for the next step of srun. The newest step is always kept.
    pub(crate) fn next_number(&self) -> u32 {
        let newest =
            |steps: &BTreeMap<u32, Arc<Step>>| steps.range(..=StepId::NORMAL_MAX.0).next_back().map(|(id, _)| *id);
        newest(&self.live).max(newest(&self.ended)).map_or(0, |newest| newest + 1)
    }

    /// The oldest ended step of srun, if more than `max` have ended.
    pub(crate) fn oldest_beyond(&self, max: usize) -> Option<u32> {
        let oldest = self.ended.range(..=StepId::NORMAL_MAX.0).next().map(|(id, _)| *id);
        oldest.filter(|_| self.ended.len() > max)
    }
}

/// The step of a batch script, on this node of its attempt.
pub(crate) fn batch_step(allocation: &NodeAllocation) -> (StepSpec, StepNode) {
    let spec = StepSpec { step_id: StepId::BATCH.0, name: "batch".to_owned(), ntasks: 1, ..StepSpec::default() };
    (spec, one_task_on(allocation))
}

/// The part of a step that has all of the job's resources on a node, and one task.
pub(crate) fn one_task_on(allocation: &NodeAllocation) -> StepNode {
    let (node, cores, mem_mib, gres) =
        (allocation.node, allocation.cores.clone(), allocation.mem_mib, allocation.gres.clone());
    StepNode { node, tasks: 1, cores, mem_mib, gres, first_task: None }
}
