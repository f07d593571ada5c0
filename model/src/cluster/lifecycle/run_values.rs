//! Stores in a job's row what listings take from the configuration, so that the past does not change
//! (docs/internals/accounting.md#what-a-run-stores).
//!
//! The values go into the history with the row, and a requeue clears them.

use std::collections::BTreeMap;

use muster_dialect::tres::TresName;
use muster_proto::durable::{NodeShape, RunEnd, RunValues};

use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations};
use crate::cluster::tables::run_values::{changed_request_values, is_gres_or_license, node_shape, request_values};

/// No job asks for these, but its steps report them for their GPUs.
const MEASURED_GRES: [&str; 2] = ["gpumem", "gpuutil"];

impl Cluster {
    /// The job has got its nodes.
    pub(crate) fn store_run_values(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let values = self.present_values(job);
        self.edit_job(sluid, |row| row.run_values = Some(values));
    }

    /// The running job has another size, memory or licenses. Its steps may have used what it has given back, so that stays.
    pub(crate) fn store_changed_request(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let Some(mut values) = job.row.run_values.clone() else { return };
        values.tracked.extend(self.tracked_resources(job));
        values.request = changed_request_values(job, &values, self.borrow_inventory());
        self.edit_job(sluid, |row| row.run_values = Some(values));
    }

    /// The run ends. A job that has waited, or whose stored run has no values, gets all of them now.
    pub(super) fn store_run_end(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| job.run_end().is_none()) else { return };
        let (priorities, now_ms) = (self.priorities(), self.now_ms());
        let mut values = job.row.run_values.clone().unwrap_or_else(|| self.present_values(job));
        values.end = Some(RunEnd {
            association: job.association(&self.accounting),
            qos: job.qos_id(&self.accounting),
            priority: job.priority(&priorities, now_ms),
            accrue_ms: job.accrue_ms(&priorities, now_ms),
            mail_domain: self.config().and_then(|config| config.conf.mail_domain.clone()).unwrap_or_default(),
        });
        self.edit_job(sluid, |row| row.run_values = Some(values));
    }

    fn present_values(&self, job: &Job) -> Box<RunValues> {
        Box::new(RunValues {
            request: request_values(job, self.borrow_inventory()),
            nodes: self.node_shapes(job),
            tracked: self.tracked_resources(job),
            end: None,
        })
    }

    fn node_shapes(&self, job: &Job) -> Vec<NodeShape> {
        let mut shares: Vec<_> = job.shown_attempt().into_iter().flat_map(allocations).map(|(_, it)| it).collect();
        shares.sort_unstable_by_key(|share| share.node);
        let mut shapes = Vec::new();
        let mut previous = None;
        for share in shares {
            let shape = node_shape(self.nodes.get(share.node).map(|node| &**node), &share.gres);
            if previous.as_ref() != Some(&shape) {
                shapes.push(NodeShape { first_node: share.node, ..shape.clone() });
                previous = Some(shape);
            }
        }
        shapes
    }

    /// See [`RunValues::tracked`].
    fn tracked_resources(&self, job: &Job) -> BTreeMap<String, u32> {
        let inventory = self.borrow_inventory();
        let mut tres = job.requested_tres(inventory);
        tres.add(&job.allocated_tres().unwrap_or_default());
        let entries = self.config().map_or(0, |config| config.conf.accounting_tres.len());
        let mut tracked = BTreeMap::new();
        // The inventory has the configuration's entries in their order, and after them what is tracked without one.
        let own = inventory.tracked_tres.iter().enumerate().filter(|(_, name)| is_gres_or_license(name));
        for (position, (at, name)) in (1..).zip(own) {
            let is_measured = matches!(name, TresName::Gres { name, .. } if MEASURED_GRES.contains(&name.as_str()));
            if tres.amount(name) != 0 || (is_measured && !tres.gres.is_empty()) {
                tracked.insert(name.to_string(), if at < entries { position } else { 0 });
            }
        }
        tracked
    }
}
