//! A running job goes on with fewer nodes.
//!
//! The other nodes leave the allocation at once, and the job pays no more for them. They stay in the attempt, which ends
//! there as usual: their resources are free when no process is left. `tables/sizes.rs` keeps what the job had before.

use std::collections::BTreeSet;

use muster_proto::durable::{AskedSize, Attempt, NodePhase, Request};

use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations};

impl Cluster {
    /// `kept`: the indices of nodes of the allocation, at least one.
    pub(crate) fn shrink_to(&mut self, job: &Job, kept: &BTreeSet<u32>) {
        let allocation = job.live_attempt().and_then(|attempt| attempt.allocation.as_ref());
        if allocation.is_some_and(|allocation| kept.len() < allocation.nodes.len()) {
            self.end_size(job.sluid());
        }
        let Some(mut attempt) = self.placed(job.sluid()).map(|(_, attempt)| attempt.clone()) else { return };
        keep_only(&mut attempt, kept, self.now_ms());
        let Some(allocation) = &attempt.allocation else { return };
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
        self.store_changed_request(job.sluid());
        self.events.push(Event::ScheduleAgain);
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
