//! A running job gives nodes back: `scontrol update` with `NumNodes=` or `NodeList=`.
//!
//! The nodes leave the allocation at once, and the job pays no more for them. They stay in the attempt, which ends there
//! as usual: their resources are free when no process is left.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_proto::durable::{Answer, AskedSize, Attempt, JobField, NodePhase, Request};

use super::update_fields::Changes;
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations};

impl Cluster {
    pub(super) fn shrink(&mut self, job: &Job, changes: &Changes<'_>) -> CommandResult {
        let mut attempt = job.running_attempt().ok_or(errno::ESLURM_TRANSITION_STATE_NO_UPDATE)?.clone();
        let kept = self.nodes_to_keep(job, &attempt, changes)?;
        keep_only(&mut attempt, &kept, self.now_ms());
        let Some(allocation) = &attempt.allocation else { return Ok(done()) };
        let tasks: u32 = allocation.nodes.iter().map(|share| share.tasks.max(1)).sum();
        attempt.billing = self.billing(job.sluid(), allocation);
        let Request { min_nodes, max_nodes, ntasks, required_nodes, .. } = job.request().clone();
        attempt.asked_size.get_or_insert_with(|| Box::new(AskedSize { min_nodes, max_nodes, ntasks, required_nodes }));
        self.charge(job.sluid());
        self.edit_job_and_spec(job.sluid(), |row, spec| {
            row.attempts = vec![attempt];
            let (request, nodes) = (&mut spec.request, kept.len() as u32);
            (request.min_nodes, request.max_nodes, request.ntasks) = (nodes, nodes, tasks.min(request.ntasks));
            request.required_nodes.clear();
        });
        self.events.push(Event::ScheduleAgain);
        Ok(Answer { count: 1, ..done() })
    }

    /// The named nodes, or the first ones. A job cannot grow, and keeps the node of its script.
    fn nodes_to_keep(&self, job: &Job, attempt: &Attempt, changes: &Changes<'_>) -> Result<BTreeSet<u32>, Refusal> {
        let running = attempt.nodes.iter().filter(|part| part.phase() == NodePhase::Running).map(|part| part.node);
        let (request, inventory) = (&changes.spec.request, self.inventory());
        if !changes.has(JobField::RequiredNodes) {
            let kept: BTreeSet<u32> = running.take(request.min_nodes as usize).collect();
            let is_enough = kept.len() >= request.min_nodes.max(1) as usize;
            return if is_enough { Ok(kept) } else { Err(errno::ESLURM_NOT_SUPPORTED.into()) };
        }
        let named = inventory.known_positions_of(&request.required_nodes);
        let kept: BTreeSet<u32> = named.iter().map(|position| inventory.node(*position).index).collect();
        let has_script = !job.runs_script() || attempt.nodes.first().is_some_and(|part| kept.contains(&part.node));
        let is_valid = has_script && !kept.is_empty() && kept.is_subset(&running.collect());
        if is_valid { Ok(kept) } else { Err(errno::ESLURM_INVALID_NODE_NAME.into()) }
    }
}

fn keep_only(attempt: &mut Attempt, kept: &BTreeSet<u32>, now_ms: u64) {
    let mut parts: Vec<_> = allocations(attempt).map(|(part, share)| (part.clone(), share.clone())).collect();
    parts.sort_by_key(|(part, _)| !kept.contains(&part.node));
    let (mut nodes, mut shares): (Vec<_>, Vec<_>) = parts.into_iter().unzip();
    for part in nodes.iter_mut().skip(kept.len()).filter(|part| part.phase() == NodePhase::Running) {
        part.set_phase(NodePhase::Completing);
        part.since_ms = now_ms;
    }
    (attempt.nodes, attempt.returned, attempt.resized_ms) = (nodes, shares.split_off(kept.len()), now_ms);
    attempt.allocation.get_or_insert_default().nodes = shares;
}
