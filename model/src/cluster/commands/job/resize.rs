//! A running job gives nodes back: `scontrol update` with `NumNodes=` or `NodeList=`.

use std::collections::BTreeSet;

use muster_dialect::errno;
use muster_proto::durable::{Answer, Attempt, JobField, NodePhase};

use super::update_fields::Changes;
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    pub(super) fn shrink(&mut self, job: &Job, changes: &Changes<'_>) -> CommandResult {
        let attempt = job.running_attempt().ok_or(errno::ESLURM_TRANSITION_STATE_NO_UPDATE)?;
        if job.spec().awaits_release {
            return Err(errno::ESLURM_NOT_SUPPORTED.into());
        }
        let kept = self.nodes_to_keep(job, attempt, changes)?;
        self.shrink_to(job, &kept);
        Ok(Answer { count: 1, ..done() })
    }

    /// The named nodes, or the first ones. A job cannot grow, and keeps the node of its script.
    fn nodes_to_keep(&self, job: &Job, attempt: &Attempt, changes: &Changes<'_>) -> Result<BTreeSet<u32>, Refusal> {
        let running = attempt.nodes.iter().filter(|part| part.phase() == NodePhase::Running).map(|part| part.node);
        let (request, inventory) = (&changes.spec.request, self.inventory());
        if !changes.has(JobField::RequiredNodes) {
            let others = running.filter(|node| Some(*node) != attempt.batch_node);
            let kept: BTreeSet<u32> =
                attempt.batch_node.into_iter().chain(others).take(request.min_nodes as usize).collect();
            let is_enough = kept.len() >= request.min_nodes.max(1) as usize;
            return if is_enough { Ok(kept) } else { Err(errno::ESLURM_NOT_SUPPORTED.into()) };
        }
        let named = inventory.known_positions_of(&request.required_nodes);
        let kept: BTreeSet<u32> = named.iter().map(|position| inventory.node(*position).index).collect();
        let has_script = !job.runs_script() || attempt.script_node().is_some_and(|node| kept.contains(&node));
        let is_valid = has_script && !kept.is_empty() && kept.is_subset(&running.collect());
        if is_valid { Ok(kept) } else { Err(errno::ESLURM_INVALID_NODE_NAME.into()) }
    }
}
