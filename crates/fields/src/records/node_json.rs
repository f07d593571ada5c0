//! The keys in the JSON of a node that no text has, and the entries of `sinfo --json`.

use std::sync::Arc;

use muster_proto::durable::reboot::Next;
use muster_proto::wire::NodeInfo;
use serde_json::json;

use super::node::{Line, Node, Take};
use super::node_fields::{UNKNOWN_LOAD, by_state, cpus_by_state, given, node_name};
use crate::field::Field;
use crate::key::Shape::{self, Number, Optional, Set, Text, Tree, Words};
use crate::value::{Value, made, number, text, time};

const fn node(path: &'static str, shape: Shape, take: fn(&Node) -> Value<'_>) -> Field<Line> {
    node_name("", "", take).json(path, shape)
}

const fn line(path: &'static str, shape: Shape, take: fn(&[Arc<Node>]) -> Value<'_>) -> Field<Line> {
    Field::new(None, "", "", Take::Nodes(take)).json(path, shape)
}

/// About something that Muster does not have.
const fn empty(path: &'static str, shape: Shape) -> Field<Line> {
    line(path, shape, |_| Value::Absent)
}

pub(crate) const OF_NODE: &[Field<Line>] = &[
    node("alloc_idle_cpus", Number, |n| number(n.info.cpus.saturating_sub(n.info.alloc_cpus))),
    empty("burstbuffer_network_address", Text),
    empty("cert_flags", Words).since(43),
    node("cpu_binding", Number, |n| number(n.info.cpu_bind)),
    node("cpu_load", Number, |n| number(load(&n.info))),
    empty("energy/base_consumed_energy", Number),
    node("energy/consumed_energy", Number, |n| number(n.row.energy().joules)),
    node("energy/last_collected", Number, |n| time(n.row.energy().read_ms)),
    empty("energy/previous_consumed_energy", Number),
    node("external_sensors", Tree, |_| Value::Tree(json!({}))).until(44),
    node("gres_drained", Text, |_| text("N/A")),
    empty("mcs_label", Text),
    node("name", Text, |n| text(&n.row.name)),
    node("next_state_after_reboot", Words, |n| match n.row.reboot.unwrap_or_default().next() {
        Next::Unchanged => text("INVALID"),
        next => text(next.as_str_name()),
    }),
    empty("owner", Text),
    node("power", Tree, |_| Value::Tree(json!({}))).until(44),
    node("specialized_cores", Number, |n| number(n.info.core_spec)),
    node("specialized_cpus", Text, |n| text(&n.info.spec_cpus)),
    node("specialized_memory", Number, |n| number(n.info.spec_mem_mib)),
    node("state", Words, state),
    empty("tls_cert_last_renewal", Set).since(43),
    empty("tres_weighted", Number).until(44),
];

pub(crate) const OF_LINE: &[Field<Line>] = &[
    node("cluster", Text, |n| text(&n.cluster)),
    node("comment", Text, |n| text(n.row.comment.as_deref().unwrap_or_default())),
    line("cpus/allocated", Number, |all| number(cpus_by_state(all)[0])),
    line("cpus/idle", Number, |all| number(cpus_by_state(all)[1])),
    line("cpus/other", Number, |all| number(cpus_by_state(all)[2])),
    Field::new(None, "", "", Take::Key("MaxCPUsPerNode")).json("cpus/per_node/max", Optional),
    line("cpus/total", Number, |all| number(cpus_by_state(all).iter().sum::<usize>())),
    node("extra", Text, |n| text(n.row.extra.as_deref().unwrap_or_default())),
    node("features/active", Text, |n| text(&n.info.active_features)),
    node("features/total", Text, |n| text(&n.info.features)),
    node("gres/total", Text, |n| text(&n.info.gres)),
    node("gres/used", Text, |n| text(&n.info.alloc_gres)),
    line("memory/allocated", Number, |all| most(all, |n| n.alloc_mem_mib)),
    line("memory/free/maximum", Optional, |all| free(all).max().map_or(Value::Absent, Value::Number)),
    line("memory/free/minimum", Optional, |all| free(all).min().map_or(Value::Absent, Value::Number)),
    node("node/state", Words, state),
    empty("nodes/addresses", Words),
    line("nodes/allocated", Number, |all| number(by_state(all)[0])),
    empty("nodes/hostnames", Words),
    line("nodes/idle", Number, |all| number(by_state(all)[1])),
    line("nodes/nodes", Tree, |all| Value::Tree(all.iter().map(|node| node.row.name.as_str()).collect())),
    line("nodes/other", Number, |all| number(by_state(all)[2])),
    line("nodes/total", Number, |all| number(all.len())),
    node("port", Number, |n| number(n.info.port)),
    node("reason/description", Text, |n| text(&n.row.reason)),
    node("reason/time", Number, |n| given(n, time(n.row.reason_ms))),
    node("reason/user", Text, |n| given(n, text(&n.info.reason_user))).until(44),
    node("reason_set_by_user", Text, |n| given(n, text(&n.info.reason_user))),
    node("reservation", Text, |n| text(&n.info.reservation)),
    node("resource_spec/cpus", Text, |n| text(&n.info.spec_cpus)),
    node("resource_spec/memory", Number, |n| number(n.info.spec_mem_mib)),
    line("cores/maximum", Number, |all| most(all, |n| n.cores_per_socket.into())),
    line("cores/minimum", Number, |all| least(all, |n| n.cores_per_socket.into())),
    line("cpus/maximum", Number, |all| most(all, |n| n.cpus.into())),
    line("cpus/minimum", Number, |all| least(all, |n| n.cpus.into())),
    line("cpus/load/maximum", Number, |all| most(all, load)),
    line("cpus/load/minimum", Number, |all| least(all, load)),
    line("disk/maximum", Number, |all| most(all, |n| n.tmp_disk_mib)),
    line("disk/minimum", Number, |all| least(all, |n| n.tmp_disk_mib)),
    line("memory/maximum", Number, |all| most(all, |n| n.real_memory_mib)),
    line("memory/minimum", Number, |all| least(all, |n| n.real_memory_mib)),
    line("sockets/maximum", Number, |all| most(all, |n| n.sockets.into())),
    line("sockets/minimum", Number, |all| least(all, |n| n.sockets.into())),
    line("threads/maximum", Number, |all| most(all, |n| n.threads_per_core.into())),
    line("threads/minimum", Number, |all| least(all, |n| n.threads_per_core.into())),
    line("weight/maximum", Number, |all| most(all, |n| n.weight.into())),
    line("weight/minimum", Number, |all| least(all, |n| n.weight.into())),
];

fn state(node: &Node) -> Value<'_> {
    let text = node.state().to_string();
    let mut words: Vec<&str> = text.split('+').collect();
    // In Slurm's JSON it is the first flag.
    words[1..].sort_by_key(|flag| *flag != "EXTERNAL");
    made(words.join(","))
}

/// In hundredths; 0: not known.
fn load(info: &NodeInfo) -> u64 {
    if info.load_hundredths == UNKNOWN_LOAD { 0 } else { info.load_hundredths.into() }
}

/// Of the nodes that have reported it.
fn free(all: &[Arc<Node>]) -> impl Iterator<Item = i64> {
    all.iter().filter_map(|node| node.info.free_mem_mib.try_into().ok())
}

fn least(all: &[Arc<Node>], of: fn(&NodeInfo) -> u64) -> Value<'static> {
    all.iter().map(|node| of(&node.info)).min().map_or(Value::Absent, number)
}

fn most(all: &[Arc<Node>], of: fn(&NodeInfo) -> u64) -> Value<'static> {
    all.iter().map(|node| of(&node.info)).max().map_or(Value::Absent, number)
}
