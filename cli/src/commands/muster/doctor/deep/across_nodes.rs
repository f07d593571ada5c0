//! Steps on several nodes. Each node of a group starts one on the whole group, as the `srun` of a batch script does.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use futures::future::join_all;
use futures::{StreamExt, stream};
use muster_dialect::hostlist;
use muster_fields::own::doctor::Check;
use muster_proto::wire::{NodeInfo, PartitionInfo};

use super::super::verdict::Verdict::{self, Failed, NotTried, Passed};
use super::super::verdict::values;
use super::job::{self, MEMORY_MIB, TestJob};
use super::trial::{Trial, name_of};

/// The nodes of one job. Each of them runs so many steps at once, and a larger job rarely starts in a busy cluster.
const GROUP_NODES_MAX: usize = 4;
const GROUPS_AT_ONCE: usize = 16;
/// What a task prints after each stage, and the finding for a node that does not get there.
const STAGES: [(&str, &str); 3] = [
    ("started", "its task does not start"),
    ("joined", "its task cannot use PMI"),
    ("exchanged", "its task does not get the values of the others"),
];

pub(super) async fn check(trial: &Trial<'_>, nodes: &[&NodeInfo]) {
    let groups = groups(&trial.partitions, nodes);
    let grouped: BTreeSet<&str> = groups.iter().flatten().copied().map(name_of).collect();
    for name in nodes.iter().copied().map(name_of).filter(|name| !grouped.contains(name)) {
        trial.note(Check::Steps, name, &NotTried("no other tested node can share a job with it".into()));
    }
    // Neighbouring groups share a node, which may have room for only one job.
    for round in 0..2 {
        let apart = stream::iter(groups.iter().skip(round).step_by(2));
        apart.for_each_concurrent(GROUPS_AT_ONCE, |group| check_group(trial, group)).await;
    }
}

/// Each group begins with the last node of the one before, so a split of a partition's network goes through a group.
fn groups<'a>(partitions: &[PartitionInfo], nodes: &[&'a NodeInfo]) -> Vec<Vec<&'a NodeInfo>> {
    let mut partitions: Vec<_> = partitions.iter().collect();
    partitions.sort_by_key(|it| Reverse(it.total_nodes));
    let mut grouped = BTreeSet::new();
    let mut groups = Vec::new();
    for partition in partitions {
        let allowed = partition.keys.get("MaxNodes").and_then(|count| count.parse().ok());
        let size = allowed.unwrap_or(GROUP_NODES_MAX).min(GROUP_NODES_MAX);
        let members: Vec<_> = nodes.iter().copied().filter(|it| it.partitions.contains(&partition.name)).collect();
        if size < 2 || members.len() < 2 || members.iter().all(|it| grouped.contains(name_of(it))) {
            continue;
        }
        for first in (0..members.len() - 1).step_by(size - 1) {
            groups.push(members[first..].iter().copied().take(size).collect());
        }
        grouped.extend(members.into_iter().map(name_of));
    }
    groups
}

async fn check_group(trial: &Trial<'_>, group: &[&NodeInfo]) {
    let names: Vec<&str> = group.iter().copied().map(name_of).collect();
    let verdicts = match TestJob::start(trial, job::spec(trial, group, MEMORY_MIB)).await {
        Ok(job) => {
            let verdicts = join_all(names.iter().map(|origin| launch(&job, origin, &names))).await;
            job.cancel().await;
            verdicts
        }
        Err(verdict) => vec![verdict; names.len()],
    };
    for (name, verdict) in names.iter().zip(&verdicts) {
        trial.note(Check::Steps, name, verdict);
    }
}

async fn launch(job: &TestJob<'_>, origin: &str, names: &[&str]) -> Verdict {
    let line = format!(
        "srun --overlap --mpi=pmi2 --nodes={0} --ntasks={0} --nodelist={1} /usr/bin/env muster doctor task pmi",
        names.len(),
        names.join(",")
    );
    let output = match job.step(origin, &["--cpu-bind=none"], &line.split(' ').collect::<Vec<_>>()).await {
        Ok(output) => output,
        Err(verdict) => return verdict,
    };
    if values(&output.stdout, "started").is_empty() {
        return output.failure();
    }
    for (stage, fault) in STAGES {
        let arrived = values(&output.stdout, stage);
        let missing: Vec<&str> = names.iter().copied().filter(|name| !arrived.iter().any(|it| it == name)).collect();
        if !missing.is_empty() {
            return Failed(format!("a step from there fails on {}: {fault}", hostlist::fold_sorted(&missing)));
        }
    }
    if output.code != Some(0) {
        return output.failure();
    }
    Passed("a step from there runs on other nodes, and its tasks exchange values by PMI".into())
}
