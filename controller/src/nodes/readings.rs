//! Takes the energy and temperature in a node's messages.

use muster_model::cluster::{Cluster, Feature, RECORDS_AT_ONCE_MAX};
use muster_proto::durable::{MemoryLimit, NodeReading};
use muster_proto::wire::{Report, report::Body};

use super::answer::RegisteredNode;

/// Keeps the reading of a heartbeat for the leader's loop. An empty one matters only if it replaces another.
pub(super) fn keep(registered_node: &RegisteredNode, mut reading: NodeReading) {
    let RegisteredNode { member, node, epoch, .. } = registered_node;
    let had_readings = |cluster: &Cluster| cluster.nodes.get(*node).is_some_and(|node| node.row.energy.is_some());
    if reading != NodeReading::default() || member.local.read(had_readings) {
        reading.energy.iter_mut().for_each(|it| it.attempts.truncate(RECORDS_AT_ONCE_MAX));
        member.heartbeats.reading_received(NodeReading { node: *node, epoch: *epoch, ..reading });
    }
}

/// Removes what the feature level does not allow yet, because the whole report would be refused.
pub(super) fn limit_to_level(registered_node: &RegisteredNode, report: &mut Report) {
    limit_energy(registered_node, report);
    let level = registered_node.member.local.read(|cluster| cluster.meta().feature_level);
    let has_profiles = Feature::JobProfiles.is_in(level);
    let has_peaks = Feature::PeaksAndIdleNodes.is_in(level);
    let step = match &mut report.body {
        Some(Body::StepExit(step)) => Some(step),
        Some(Body::Released(released)) => {
            if !has_profiles {
                released.profile = None;
            }
            if !has_peaks && let Some(profile) = &mut released.profile {
                profile.idle_nodes.clear();
            }
            released.exit.as_mut()
        }
        _ => None,
    };
    let Some(step) = step else { return };
    if !Feature::CheckedCauses.is_in(level) {
        step.exit.usage.set_reached_limit(MemoryLimit::Unknown);
    }
    if !has_peaks {
        step.exit.usage.job_memory = None;
    }
    if !has_profiles {
        step.exit.first_failure = None;
        step.exit.usage.gpu_measures.clear();
    }
}

fn limit_energy(registered_node: &RegisteredNode, report: &mut Report) {
    let is_early = || registered_node.member.local.read(|cluster| !cluster.has(Feature::Energy));
    if let Some(Body::StepExit(step)) = &mut report.body {
        step.exit.usage.energy.take_if(|_| is_early());
    } else if let Some(Body::Released(released)) = &mut report.body
        && released.energy.take_if(|_| is_early()).is_some()
    {
        released.exit.iter_mut().for_each(|step| step.exit.usage.energy = None);
    }
}
