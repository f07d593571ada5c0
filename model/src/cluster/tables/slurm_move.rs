//! Which nodes and job ids are Slurm's while a site moves in stages. Without `MetaRow.slurm_move`, none are known to be,
//! so a node that has never been Muster's is not switched off.

use muster_dialect::errno;
use muster_proto::durable::{RefusalCode, SlurmMove};
use muster_proto::import::LEFT_TO_SLURM;

use crate::cluster::command_result::Refusal;
use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::node::Node;

impl Node {
    /// Whether the node has not joined yet, or was given back. It can go back after the last import too.
    pub fn is_in_slurm(&self, slurm_move: Option<SlurmMove>) -> bool {
        let Some(slurm_move) = slurm_move else { return false };
        let is_awaited = self.row.epoch == 0 && !slurm_move.is_over;
        is_awaited || self.is_given_back()
    }

    fn is_given_back(&self) -> bool {
        self.row.drain && self.row.reason == LEFT_TO_SLURM && self.allocations.is_empty()
    }
}

impl Cluster {
    pub(crate) fn is_in_slurm(&self, node: &Node) -> bool {
        node.is_in_slurm(self.meta.slurm_move)
    }

    /// During the move, a silent node may have gone back to Slurm with any reason. Nodes also move without an import.
    pub(crate) fn may_be_in_slurm(&self, node: &Node) -> bool {
        let is_given_back = node.is_given_back() && self.has(Feature::UnjoinedNodesStayOn);
        self.is_in_slurm(node) || is_given_back || (node.row.not_responding && self.open_move().is_some())
    }

    /// Whether the node has neither registered nor been switched on by Muster. Its machine may then work for another system,
    /// so no program may switch it off or reboot it. The epoch does not tell, because a sleeping cloud node has one.
    pub(crate) fn is_unjoined(&self, node: &Node) -> bool {
        let has_registered = node.row.registered_ms != 0 || !node.row.boot_id.is_empty();
        self.has(Feature::UnjoinedNodesStayOn) && !has_registered && node.power().resumed_ms == 0
    }

    pub(crate) fn require_own_node(&self, node: &Node) -> Result<(), Refusal> {
        if self.is_in_slurm(node) {
            return Err(Refusal::coded(errno::ESLURM_INVALID_NODE_STATE, RefusalCode::NodeOfSlurm, [node.name()]));
        }
        Ok(())
    }

    /// Refuses a dependency on a job that may still wait or run in Slurm.
    pub(crate) fn require_own_job_id(&self, job_id: u32) -> Result<(), Refusal> {
        if self.open_move().is_some_and(|it| (it.oldest_job_id..it.own_job_id).contains(&job_id)) {
            return Err(Refusal::coded(errno::ESLURM_DEPENDENCY, RefusalCode::JobOfSlurm, [job_id]));
        }
        Ok(())
    }

    fn open_move(&self) -> Option<SlurmMove> {
        self.meta.slurm_move.filter(|it| !it.is_over)
    }
}
