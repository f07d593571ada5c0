//! The ports of a step: a part of `MpiParams=ports=` that no other step has on its nodes.

use std::collections::BTreeSet;
use std::ops::Range;

use muster_dialect::errno;
use muster_proto::durable::{PortRange, StepNode, StepSpec};

use crate::cluster::command_result::Refusal;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;

impl Cluster {
    /// As in Slurm, a step that asks for none gets one more than it has tasks on a node, if so many are free.
    pub(super) fn choose_ports(
        &self,
        job: &Job,
        spec: &StepSpec,
        nodes: &[StepNode],
    ) -> Result<Option<PortRange>, Refusal> {
        let all = self.config().and_then(|config| config.conf.mpi_ports()).unwrap_or_default();
        let usual = nodes.iter().map(|part| part.tasks).max().unwrap_or(0).saturating_add(1);
        let (count, span) = (spec.port_count.unwrap_or(usual), all.end - all.start);
        if count == 0 || count > span {
            let is_needed = count != 0 && spec.port_count.is_some();
            return if is_needed { Err(errno::ESLURM_PORTS_INVALID.into()) } else { Ok(None) };
        }
        // A port that was just closed cannot be bound for a while, so the next step begins its search elsewhere.
        let turn = u64::from(job.row.job_id) + u64::from(spec.step_id);
        let from = all.start + u32::try_from(turn % u64::from(span / count)).unwrap_or(0) * count;
        let taken = self.ports_on(nodes);
        let first = first_free(&taken, from..all.end, count).or_else(|| first_free(&taken, all, count));
        match first {
            None if spec.port_count.is_some() => Err(errno::ESLURM_PORTS_BUSY.into()),
            first => Ok(first.map(|first| PortRange { first, count })),
        }
    }

    /// The first port and the count of each live step on these nodes.
    fn ports_on(&self, nodes: &[StepNode]) -> BTreeSet<(u32, u32)> {
        let mut taken = BTreeSet::new();
        for node in nodes.iter().filter_map(|part| self.nodes.get(part.node)) {
            let jobs = node.allocations.keys().filter_map(|sluid| self.jobs.get(*sluid));
            let steps = jobs.flat_map(|job| job.steps().on_node(node.index()));
            taken.extend(steps.filter_map(|(_, step)| step.spec()?.ports).map(|it| (it.first, it.count)));
        }
        taken
    }
}

/// The first of `count` consecutive ports that are not taken.
fn first_free(taken: &BTreeSet<(u32, u32)>, within: Range<u32>, count: u32) -> Option<u32> {
    let mut first = within.start;
    for (start, length) in taken {
        if *start < first + count {
            first = first.max(start + length);
        }
    }
    (first + count <= within.end).then_some(first)
}
