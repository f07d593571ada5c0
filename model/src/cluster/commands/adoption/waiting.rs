//! The time between a restore and the report of the last node.

use muster_dialect::errno;
use muster_proto::durable::{Adoption, EndAdoption, NodeBase, Origin, call_row::Kind};

use crate::cluster::command_result::{CommandResult, Refusal, done, require_admin};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// `first_sluid`: the next sluid of the restored state. `restored_ms`: its time.
    pub(crate) fn begin_adoption(&mut self, first_sluid: u64, restored_ms: u64, holds_jobs: bool) {
        // Nodes that owe the report of an earlier restore may still have jobs of the generation before it.
        let earlier = self.meta.adoption.filter(|_| self.nodes.iter().any(|node| node.row.unreported));
        while earlier.is_none()
            && let Some(sluid) = self.adoptions.first_key()
        {
            self.adoptions.remove(&sluid, &mut self.changed);
        }
        let first_sluid = earlier.map_or(first_sluid, |it| it.first_sluid);
        let end_sluid = self.meta.next_sluid;
        self.meta.adoption = Some(Adoption { first_sluid, end_sluid, restored_ms, waits: true, holds_jobs });
        let nodes = self.nodes.iter().filter(|node| !node.row.removed && node.row.base() != NodeBase::Future);
        for index in nodes.filter(|node| !node.row.external).map(|node| node.index()).collect::<Vec<_>>() {
            self.edit_node(index, |row| row.unreported = true);
        }
        // Their nodes may have woken since, and run jobs.
        for id in self.calls.ids_of(Kind::Suspend).collect::<Vec<_>>() {
            self.calls.remove(id, &mut self.changed);
        }
        self.recent.forget();
        self.end_adoption_if_complete();
    }

    /// The operator takes the risk that a job runs on a silent node, and starts a second time.
    pub(crate) fn end_adoption(&mut self, origin: &Origin, command: &EndAdoption) -> CommandResult {
        require_admin(origin)?;
        if !self.awaits_nodes() {
            return Err(Refusal::new(errno::SLURM_ERROR, "no job waits for the reports of nodes"));
        }
        if command.why.is_empty() {
            return Err(Refusal::new(errno::SLURM_ERROR, "say why"));
        }
        // A node that sleeps would never report, because only a job wakes it.
        let asleep = self.nodes.iter().filter(|node| node.row.unreported && !node.is_awake()).map(|node| node.index());
        asleep.collect::<Vec<_>>().into_iter().for_each(|index| self.edit_node(index, |row| row.unreported = false));
        self.stop_waiting();
        Ok(done())
    }
}
