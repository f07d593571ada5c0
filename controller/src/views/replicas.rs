//! The replicas, as this one sees them. Only the leader knows which of them answer, and how far their logs match.

use muster_proto::durable::ReplicaRow;
use muster_proto::wire::{Need, ReplicaInfo, ReplicaList};
use muster_raft_store::{MemberState, Metrics};

use super::automation::add_automation;
use super::node_findings::{node_findings, too_old_nodes};
use crate::context::{AdminHosts, ControllerContext, ReplicaContext};
use crate::request::Caller;
use crate::services::health::StateStatus;

/// The list without the jobs and nodes that `PrivateData` hides from `caller`.
pub(crate) fn replicas_for(controller: &ControllerContext, member: &ReplicaContext, caller: &Caller) -> ReplicaList {
    let mut list = replicas(controller, member);
    if member.visibility(caller, "jobs,nodes").viewer().is_some() {
        if let Some(row) = &mut list.automation {
            row.decisions.clear();
        }
        list.down_nodes.clear();
        list.returned_nodes.clear();
    }
    if member.visibility(caller, "nodes").viewer().is_some() {
        list.node_findings.iter_mut().for_each(|finding| finding.nodes.clear());
        list.too_old_nodes.clear();
    }
    list
}

/// The other controllers by name, and whether each has answered the last health check. One whose workers hang is left out: it
/// answers only here, and no link is at fault.
pub(crate) fn peer_answers(member: &ReplicaContext) -> Vec<(String, bool)> {
    let mut answers = Vec::new();
    for (replica, has_answered) in member.peer_health.answered() {
        let problems = member.peer_health.problems(replica).unwrap_or_default();
        if !problems.iter().any(|problem| problem.need() == Need::Workers) {
            answers.push((member.name_of(replica), has_answered));
        }
    }
    answers
}

/// The configured controllers that have had a replica, have none now, and are not being repaired.
pub(crate) fn removed_controllers(member: &ReplicaContext) -> Vec<String> {
    let Some(config) = member.config() else { return Vec::new() };
    member.local.read(|cluster| {
        let is_removed = |name: &&String| {
            let newest = cluster.replicas.iter().rfind(|row| row.name == **name);
            newest.is_some_and(|row| row.retired && !cluster.awaits_successor(row))
        };
        config.conf.slurmctld_hosts.iter().map(|host| &host.name).filter(is_removed).cloned().collect()
    })
}

pub(crate) fn replicas(controller: &ControllerContext, member: &ReplicaContext) -> ReplicaList {
    let local = &member.local;
    let (mut rows, meta) = local.read(|cluster| {
        (cluster.replicas.iter().filter(|row| !row.retired).cloned().collect::<Vec<_>>(), cluster.meta().clone())
    });
    if controller.health.state_check.status() == StateStatus::Copy {
        // The state names the controllers of the cluster that was copied.
        let name = controller.name().to_owned();
        rows = vec![ReplicaRow { replica: local.identity.replica, name, ..ReplicaRow::default() }];
    }
    let metrics = local.replica.metrics();
    let members = local.replica.members();
    let mut list = ReplicaList {
        replicas: rows.iter().map(|row| info(controller, member, row, &members, &metrics)).collect(),
        term: metrics.term,
        cluster: meta.cluster_name,
        cluster_id: local.identity.cluster_id.to_vec().into(),
        generation: meta.generation,
        feature_level: meta.feature_level,
        commit_index: metrics.committed_index,
        time_ahead_s: member.proposer.time_ahead_s(),
        lacks_admin_hosts: AdminHosts::of(controller, member) == AdminHosts::Undecided,
        now_ms: member.now_ms(),
        node_findings: node_findings(controller, member),
        too_old_nodes: too_old_nodes(member),
        has_slurms_defaults: Some(local.read(|cluster| cluster.has_slurms_defaults())),
        ..ReplicaList::default()
    };
    local.read(|cluster| add_automation(&mut list, member, cluster));
    list
}

fn info(
    controller: &ControllerContext,
    member: &ReplicaContext,
    row: &ReplicaRow,
    members: &[MemberState],
    metrics: &Metrics,
) -> ReplicaInfo {
    let local = &member.local;
    let own = row.replica == local.identity.replica;
    let matched = metrics.matched.iter().find(|(replica, _)| *replica == row.replica).map(|(_, index)| *index);
    let voter = members.iter().find(|member| member.peer.replica == row.replica).map(|member| member.voter);
    let leader = local.leadership().leader.map(|leader| leader.replica);
    let silent = member.transport.silent_for(row.replica);
    let unreachable = !own && member.leads() && !member.answers(row.replica);
    let role = match voter {
        _ if leader == Some(row.replica) => "leader",
        _ if member.is_distrusted(row.replica) => "distrusted",
        _ if unreachable => "unreachable",
        Some(true) => "follower",
        Some(false) | None => "learner",
    };
    let room = local.replica.room_of(row.replica);
    let copy = local.replica.copy_progress(row.replica).unwrap_or_default();
    ReplicaInfo {
        replica: row.replica,
        name: row.name.clone(),
        address: row.address.clone(),
        role: role.to_owned(),
        matched_index: matched,
        last_contact_ms: silent.map_or(0, |silence| u64::try_from(silence.as_millis()).unwrap_or(u64::MAX)),
        applied_index: if own { metrics.applied_index } else { 0 },
        version: row.version.clone(),
        feature_level: row.feature_level,
        voter: voter == Some(true),
        disk_free_bytes: room.map_or(0, |room| room.free_bytes),
        disk_full: room.is_some_and(|room| room.is_low()),
        copy_sent_bytes: copy.sent_bytes,
        copy_percent: copy.percent,
        copy_failure: copy.failure.unwrap_or_default(),
        problems: match own {
            true => controller.health.problems(),
            false => member.peer_health.problems(row.replica).unwrap_or_default(),
        },
    }
}
