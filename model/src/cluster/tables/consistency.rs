//! Checks that all derived data matches the rows. For tests and the simulation.

use std::collections::BTreeMap;

use crate::cluster::tables::changes::Row;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::dependents::{Dependents, Standing};
use crate::cluster::tables::job::{allocations, kept, node_is_over};
use crate::cluster::tables::job_index::{IndexKeys, JobIndex};
use crate::cluster::tables::jobs::JobTable;
use crate::resources::NodeFree;

impl Cluster {
    /// The differences; empty: none.
    pub(crate) fn derived_differences(&self) -> Vec<String> {
        let mut found = Vec::new();
        let mut fresh = JobIndex::default();
        self.jobs.iter().for_each(|job| fresh.add(job.sluid(), &IndexKeys::of(job)));
        fresh.dependents = self.dependents_anew(fresh.clone());
        if fresh != self.jobs.index {
            found.push("index of jobs".to_owned());
        }
        let (loads, age_queue) = self.loads_anew();
        if self.loads != loads || self.age_queue != age_queue {
            found.push("jobs of associations and QOS".to_owned());
        }
        if !self.blobs.is_consistent() {
            found.push("what users have stored".to_owned());
        }
        if !self.reservations.is_consistent() {
            found.push("reservations in force".to_owned());
        }
        if self.watts.get().is_some_and(|watts| *watts != self.watts_anew()) {
            found.push("watts in use".to_owned());
        }
        if self.fair_shares.get().is_some_and(|shares| **shares != self.fair_shares_anew()) {
            found.push("fair share".to_owned());
        }
        self.compare_nodes(&mut found);
        found
    }

    fn compare_nodes(&self, found: &mut Vec<String>) {
        let mut taken: BTreeMap<u32, Vec<u64>> = BTreeMap::new();
        let mut leaf_owners = BTreeMap::new();
        for job in self.jobs.iter() {
            let Some(attempt) = job.live_attempt() else { continue };
            for (part, allocation) in allocations(attempt).filter(|(part, _)| !node_is_over(part)) {
                let allocation = &kept(attempt, allocation);
                let topology = attempt.allocation.as_ref().and_then(|it| it.exclusive_topology.clone());
                leaf_owners.extend(topology.map(|name| ((part.node, job.sluid()), name)));
                taken.entry(part.node).or_default().push(job.sluid());
                if self.nodes.get(part.node).and_then(|node| node.allocations.get(&job.sluid())) != Some(allocation) {
                    found.push(format!("share of job {} on {}", job.sluid(), part.node));
                }
            }
        }
        if leaf_owners != self.nodes.leaf_owners {
            found.push("jobs with --exclusive=topo".to_owned());
        }
        for node in self.nodes.iter() {
            let has_name = self.nodes.names.get(node.name()) == Some(&node.index());
            let is_in_use = !node.row.removed || !node.allocations.is_empty() || node.row.epoch != 0;
            let is_in_force = !node.row.removed && node.row.dynamic_keys.get("NodeName") == Some(&node.row.name);
            if has_name == node.is_deleted() || (node.is_deleted() && is_in_use) || (node.is_dynamic() && !is_in_force)
            {
                found.push(format!("name of node {}", node.index()));
            }
            if !node.allocations.keys().eq(taken.remove(&node.index()).unwrap_or_default().iter()) {
                found.push(format!("shares of {}", node.name()));
            }
            if node.free != NodeFree::beside(&node.line.total, node.allocations.values()) {
                found.push(format!("free resources of {}", node.name()));
            }
        }
    }

    /// The index of dependencies, computed again from the records.
    fn dependents_anew(&self, index: JobIndex) -> Dependents {
        let jobs = JobTable { rows: self.jobs.rows.clone(), index, ..JobTable::default() };
        let mut fresh = Cluster { jobs, meta: self.meta.clone(), ..Cluster::default() };
        for job in self.jobs.iter() {
            fresh.follow_dependencies(job.sluid(), job.row.array_sluid, None, Some(Standing::of(job)));
        }
        fresh.jobs.index.dependents
    }

    /// The digest, computed again from all rows.
    pub(crate) fn digest_anew(&self) -> u128 {
        let hash = |row: Row| row.digest();
        self.stored_rows().map(hash).fold(0, u128::wrapping_add)
    }
}
