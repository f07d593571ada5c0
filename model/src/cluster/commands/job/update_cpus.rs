//! `scontrol update NumCPUs=`. A request has no total of CPUs, so it gets them for each node or for each task.

use muster_proto::durable::{JobField, JobSpec, Request};

use super::update_fields::Changes;
use crate::cluster::tables::cluster::Cluster;
use crate::policy::partition::wanted_cpus;

impl Cluster {
    /// `spec` has the other changes already.
    pub(super) fn change_cpus(&self, spec: &mut JobSpec, changes: &Changes<'_>) {
        if !changes.has(JobField::Cpus) {
            return;
        }
        let on_node = changes.cpus.div_ceil(spec.request.min_nodes.max(1));
        let has_more_than_tasks = u64::from(changes.cpus) > wanted_cpus(&spec.request);
        if has_more_than_tasks && self.fits_each_node(spec, on_node) {
            spec.request.min_cpus_per_node = on_node;
            return;
        }
        spec.request.min_cpus_per_node = spec.request.min_cpus_per_node.min(on_node);
        give_to_tasks(&mut spec.request, changes.cpus);
    }

    /// Whether the job can run on its least number of nodes with so many CPUs on each, whichever nodes it gets.
    fn fits_each_node(&self, spec: &JobSpec, cpus: u32) -> bool {
        let Some(partition) = self.first_partition_of(spec) else { return false };
        let request = &spec.request;
        let tasks_max = request.ntasks_per_node.saturating_mul(request.min_nodes);
        let needs_more_nodes = request.max_nodes > request.min_nodes || (1..request.ntasks).contains(&tasks_max);
        !needs_more_nodes && (partition.positions.is_empty() || cpus <= partition.least_node.0)
    }
}

/// The tasks keep their number, unless they would have less than one CPU each, or the user has left it open.
fn give_to_tasks(request: &mut Request, cpus: u32) {
    if request.ntasks_set || request.ntasks_per_node != 0 || request.cpus_per_task > 1 {
        request.ntasks = request.ntasks.min(cpus);
        request.cpus_per_task = cpus.div_ceil(request.ntasks);
    } else {
        request.ntasks = cpus;
    }
}
