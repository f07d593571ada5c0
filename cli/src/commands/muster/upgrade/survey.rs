//! Asks the cluster for its controllers, and each node for the program that it runs and the one that is installed.

use futures::{StreamExt, stream};
use muster_proto::durable::{NodeBase, NodeRow};
use muster_proto::wire::{DaemonProgram, ListReplicas, ReplicaList, reply, request};

use super::super::doctor::sleeps;
use crate::connect::{Reach, Refusal, unexpected};

/// Nodes whose program is asked for at a time. Each takes a connection.
pub(super) const UPGRADE_REQUESTS_MAX: usize = 256;

/// The programs of a cluster.
pub(super) struct Survey {
    pub(super) replicas: ReplicaList,
    /// Nodes that should answer.
    pub(super) nodes: Vec<NodeProgram>,
    /// Nodes that are known to be off or silent. They run the installed program when they start.
    pub(super) absent: Vec<NodeRow>,
}

/// A node and its answer.
pub(super) struct NodeProgram {
    pub(super) row: NodeRow,
    pub(super) program: Result<DaemonProgram, String>,
}

impl Survey {
    /// Asks the nodes in `names`, or all if that is empty.
    pub(super) async fn take(reach: &Reach, names: &[String]) -> Result<Self, String> {
        let replicas = match reach.client.call(request::Body::ListReplicas(ListReplicas {})).await {
            Ok(reply::Body::Replicas(list)) => list,
            other => return Err(Refusal::of(&other.err().unwrap_or_else(unexpected), "").text),
        };
        let mut rows = rows(reach).await?;
        if let Some(name) = names.iter().find(|name| !rows.iter().any(|row| row.name == **name)) {
            return Err(format!("{name} is no node of this cluster"));
        }
        rows.retain(|row| names.is_empty() || names.contains(&row.name));
        let (present, absent): (Vec<_>, Vec<_>) = rows
            .into_iter()
            .filter(|row| !row.external)
            .partition(|row| row.epoch > 0 && !row.not_responding && !sleeps(row));
        let ask = async |row: NodeRow| NodeProgram { program: program(reach, &row).await, row };
        let asked: Vec<_> = stream::iter(present).map(ask).buffered(UPGRADE_REQUESTS_MAX).collect().await;
        let is_off = |node: &NodeProgram| node.row.base() != NodeBase::Up && node.program.is_err();
        let (off, nodes): (Vec<_>, Vec<_>) = asked.into_iter().partition(is_off);
        let absent = absent.into_iter().chain(off.into_iter().map(|node| node.row)).collect();
        Ok(Self { replicas, nodes, absent })
    }

    pub(super) fn absent_names(&self) -> Vec<&str> {
        self.absent.iter().map(|row| row.name.as_str()).collect()
    }

    /// The oldest version that a controller runs. No node may run a newer one.
    pub(super) fn oldest_controller(&self) -> &str {
        let versions = self.replicas.replicas.iter().map(|it| it.version.as_str()).filter(|it| !it.is_empty());
        versions.min_by_key(|version| ordered(version)).unwrap_or_default()
    }
}

impl NodeProgram {
    /// Why the node cannot be restarted.
    pub(super) fn obstacle(&self) -> Option<String> {
        match &self.program {
            Ok(program) if program.refusal.is_empty() => None,
            Ok(program) => Some(format!("{}: {}", self.row.name, program.refusal)),
            Err(why) => Some(why.clone()),
        }
    }

    /// Whether another program is installed than the one that runs.
    pub(super) fn is_outdated(&self) -> bool {
        self.program.as_ref().is_ok_and(|program| program.replaced)
    }

    /// Empty if it is not known.
    pub(super) fn installed(&self) -> &str {
        self.program.as_ref().map_or("", |program| &program.installed_version)
    }
}

/// The nodes of the configuration. The daemon of a removed node might not start again.
pub(super) async fn rows(reach: &Reach) -> Result<Vec<NodeRow>, String> {
    let list = reach.client.nodes().await.map_err(|refusal| refusal.text)?;
    Ok(list.nodes.into_iter().filter_map(|info| info.row).filter(|row| !row.removed).collect())
}

pub(super) async fn program(reach: &Reach, row: &NodeRow) -> Result<DaemonProgram, String> {
    reach.nodes().upgrade_daemon(&row.name, &row.address, false).await
}

/// The numbers of a version, by which versions are compared. A suffix such as `-rc1` does not count.
pub(super) fn ordered(version: &str) -> Vec<u64> {
    version.split(['-', '+']).next().unwrap_or_default().split('.').map(|part| part.parse().unwrap_or(0)).collect()
}
