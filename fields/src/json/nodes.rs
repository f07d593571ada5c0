//! Nodes, partitions and reservations of `sinfo` and `scontrol show`.

use std::sync::Arc;

use muster_proto::wire::{NodeInfo, PartitionInfo};
use serde_json::{Value as Json, json};

use super::key::Shape::{Hosts, Number, Optional, Set, Text, Words};
use super::key::{Key, objects, optional, put};
use crate::records::node::key;
use crate::records::node_fields::{NODE_SHOWN, UNKNOWN_LOAD, by_state, cpus_by_state};
use crate::records::{Line, NODES, Node, Reservation, reservation};
use crate::value::{Value, limit};

/// The fields in which the nodes of one entry of `sinfo --json` agree, as `-O` takes them.
pub const SINFO_FORMAT: &str =
    "Partition,StateComplete,Features,features_act,Gres,GresUsed,Reason,Reservation,Comment,Extra";

const NODE: &[Key] = &[
    ("active_features", "features_act", Words),
    ("address", "NodeAddr", Text),
    ("alloc_cpus", "CPUAlloc", Number),
    ("alloc_memory", "AllocMem", Number),
    ("architecture", "Arch", Text),
    ("boards", "Boards", Number),
    ("boot_time", "BootTime", Set),
    ("cluster_name", "Cluster", Text),
    ("comment", "Comment", Text),
    ("cores", "Cores", Number),
    ("cpus", "CPUs", Number),
    ("effective_cpus", "CPUEfctv", Number),
    ("extra", "Extra", Text),
    ("features", "Features", Words),
    ("free_mem", "FreeMem", Optional),
    ("gres", "Gres", Text),
    ("gres_used", "GresUsed", Text),
    ("hostname", "NodeHost", Text),
    ("last_busy", "LastBusyTime", Set),
    ("name", "NodeList", Text),
    ("next_state_after_reboot", "NextState", Words),
    ("operating_system", "OS", Text),
    ("partitions", "Partitions", Words),
    ("port", "Port", Number),
    ("real_memory", "Memory", Number),
    ("reason", "Reason", Text),
    ("reason_changed_at", "TimeStamp", Set),
    ("reason_set_by_user", "User", Text),
    ("reservation", "Reservation", Text),
    ("slurmd_start_time", "SlurmdStartTime", Set),
    ("sockets", "Sockets", Number),
    ("temporary_disk", "Disk", Number),
    ("threads", "Threads", Number),
    ("tres", "CfgTRES", Text),
    ("tres_used", "AllocTRES", Text),
    ("version", "Version", Text),
    ("weight", "Weight", Number),
];

const LINE: &[Key] = &[
    ("cluster", "Cluster", Text),
    ("comment", "Comment", Text),
    ("extra", "Extra", Text),
    ("features/active", "features_act", Text),
    ("features/total", "Features", Text),
    ("gres/total", "Gres", Text),
    ("gres/used", "GresUsed", Text),
    ("nodes/nodes", "NodeList", Hosts),
    ("reason/description", "Reason", Text),
    ("reason/time", "TimeStamp", Number),
    ("reason/user", "User", Text),
    ("reservation", "Reservation", Text),
];

/// The names are keys of slurm.conf.
const PARTITION: &[Key] = &[
    ("accounts/allowed", "AllowAccounts", Text),
    ("accounts/deny", "DenyAccounts", Text),
    ("alternate", "Alternate", Text),
    ("defaults/partition_memory_per_cpu", "DefMemPerCPU", Optional),
    ("defaults/partition_memory_per_node", "DefMemPerNode", Optional),
    ("grace_time", "GraceTime", Number),
    ("groups/allowed", "AllowGroups", Text),
    ("maximums/cpus_per_node", "MaxCPUsPerNode", Optional),
    ("maximums/nodes", "MaxNodes", Optional),
    ("maximums/over_time_limit", "OverTimeLimit", Optional),
    ("maximums/partition_memory_per_cpu", "MaxMemPerCPU", Optional),
    ("maximums/partition_memory_per_node", "MaxMemPerNode", Optional),
    ("minimums/nodes", "MinNodes", Number),
    ("priority/job_factor", "PriorityJobFactor", Number),
    ("priority/tier", "PriorityTier", Number),
    ("qos/allowed", "AllowQos", Text),
    ("qos/assigned", "QoS", Text),
    ("qos/deny", "DenyQos", Text),
    ("tres/billing_weights", "TRESBillingWeights", Text),
];

const RESERVATION: &[Key] = &[
    ("accounts", "Accounts", Text),
    ("core_count", "CoreCnt", Number),
    ("end_time", "EndTime", Set),
    ("features", "Features", Text),
    ("flags", "Flags", Words),
    ("groups", "Groups", Text),
    ("licenses", "Licenses", Text),
    ("name", "Name", Text),
    ("node_count", "NodeCnt", Number),
    ("node_list", "Nodes", Text),
    ("partition", "PartitionName", Text),
    ("start_time", "StartTime", Set),
    ("tres", "TRES", Text),
    ("users", "Users", Text),
];

type Size = fn(&NodeInfo) -> u64;

/// What an entry of sinfo has a minimum and a maximum of.
const RANGES: &[(&str, Size)] = &[
    ("cores", |n| n.cores_per_socket.into()),
    ("cpus", |n| n.cpus.into()),
    ("cpus/load", load),
    ("disk", |n| n.tmp_disk_mib),
    ("memory", |n| n.real_memory_mib),
    ("sockets", |n| n.sockets.into()),
    ("threads", |n| n.threads_per_core.into()),
    ("weight", |n| n.weight.into()),
];

pub fn nodes(all: Vec<Node>) -> impl Iterator<Item = Json> {
    let object = objects(NODE, &[NODES.fields, NODE_SHOWN]);
    all.into_iter().map(Arc::new).map(move |node| {
        let mut out = object(&Line { partition: Arc::default(), nodes: vec![node.clone()], exact: true });
        put(&mut out, "state", state(&node));
        put(&mut out, "cpu_load", load(&node.info));
        put(&mut out, "alloc_idle_cpus", node.info.cpus.saturating_sub(node.info.alloc_cpus));
        out
    })
}

/// The entries of `sinfo`.
pub fn lines(all: &[Line]) -> impl Iterator<Item = Json> {
    let object = objects(LINE, &[NODES.fields]);
    all.iter().map(move |line| {
        let (mut out, infos) = (object(line), || line.nodes.iter().map(|node| &node.info));
        put(&mut out, "partition", partition(&line.partition));
        put(&mut out, "node/state", line.nodes.first().map_or(json!([]), |node| state(node)));
        put(&mut out, "memory/allocated", infos().map(|info| info.alloc_mem_mib).sum::<u64>());
        let free = || infos().filter_map(|info| i64::try_from(info.free_mem_mib).ok());
        put(&mut out, "memory/free/minimum", optional(free().min(), false));
        put(&mut out, "memory/free/maximum", optional(free().max(), false));
        for (path, size) in RANGES {
            put(&mut out, &format!("{path}/minimum"), infos().map(size).min().unwrap_or(0));
            put(&mut out, &format!("{path}/maximum"), infos().map(size).max().unwrap_or(0));
        }
        for (name, [allocated, idle, other]) in [("nodes", by_state(&line.nodes)), ("cpus", cpus_by_state(&line.nodes))]
        {
            let counts =
                [("allocated", allocated), ("idle", idle), ("other", other), ("total", allocated + idle + other)];
            counts.into_iter().for_each(|(state, count)| put(&mut out[name], state, count));
        }
        out
    })
}

pub fn partitions(all: &[PartitionInfo]) -> impl Iterator<Item = Json> {
    all.iter().map(partition)
}

pub fn reservations(all: &[Reservation]) -> impl Iterator<Item = Json> {
    all.iter().map(objects(RESERVATION, &[reservation::FIELDS]))
}

fn partition(info: &PartitionInfo) -> Json {
    let mut out = json!({
        "name": info.name,
        "flags": Vec::from_iter(info.is_default.then_some("DEFAULT")),
        "partition": { "state": [info.state] },
        "nodes": { "configured": info.nodes, "total": info.total_nodes },
        "cpus": { "total": info.total_cpus },
        "tres": { "configured": info.tres },
        "defaults": { "time": Optional.of(&info.default_time_s.map_or(Value::Absent, limit)) },
        "maximums": { "time": Optional.of(&limit(info.max_time_s)) },
    });
    for (path, name, shape) in PARTITION {
        let value =
            Some(key(info, name)).filter(|it| !matches!(it, Value::Text(text) if text == "ALL" || text == "N/A"));
        put(&mut out, path, shape.of(&value.unwrap_or(Value::Absent)));
    }
    out
}

fn state(node: &Node) -> Json {
    node.state().to_string().split('+').collect()
}

/// In hundredths; 0: not known.
fn load(info: &NodeInfo) -> u64 {
    if info.load_hundredths == UNKNOWN_LOAD { 0 } else { info.load_hundredths.into() }
}
