//! The fields of a partition, for `scontrol show partition` and JSON.

use muster_dialect::binding::DefaultBind;
use muster_dialect::variables;
use muster_proto::wire::PartitionInfo;

use super::node::{Line, Take, key};
use crate::field::Field;
use crate::key::Shape::{self, Bound, Number, Optional, Set, Text, Words};
use crate::request::partition::FLAGS;
use crate::value::{Value, limit, made, number, sorted_hosts, text, words};

const fn field(name: &'static str, take: fn(&PartitionInfo) -> Value<'_>) -> Field<Line> {
    Field::new(None, name, "", Take::Partition(take))
}

/// A key of slurm.conf.
const fn setting(name: &'static str) -> Field<Line> {
    Field::new(None, name, "", Take::Key(name))
}

/// A key of JSON about something that Muster does not have, or does not show.
const fn empty(path: &'static str, shape: Shape) -> Field<Line> {
    field("", |_| Value::Absent).json(path, shape)
}

pub(crate) const FIELDS: &[Field<Line>] = &[
    setting("AllocNodes").or("ALL").json("nodes/allowed_allocation", Text),
    setting("AllowAccounts").json("accounts/allowed", Text),
    setting("AllowGroups").or("ALL").json("groups/allowed", Text),
    setting("AllowQos").json("qos/allowed", Text),
    setting("Alternate").json("alternate", Text),
    setting("CpuBind"),
    field("Default", |p| text(if p.is_default { "YES" } else { "NO" })),
    field("DefaultTime", |p| p.default_time_s.map_or(Value::Absent, limit)).or("NONE").json("defaults/time", Optional),
    setting("DefMemPerCPU").json("defaults/partition_memory_per_cpu", Optional),
    setting("DefMemPerNode").json("defaults/partition_memory_per_node", Set),
    setting("DenyAccounts").json("accounts/deny", Text),
    setting("DenyQos").json("qos/deny", Text),
    setting("DisableRootJobs"),
    field("Exclusive", exclusive).json("partition/exclusive", Text).since(45),
    setting("GraceTime").json("grace_time", Number),
    setting("Hidden"),
    setting("LLN"),
    setting("MaxCPUsPerNode").json("maximums/cpus_per_node", Optional),
    setting("MaxMemPerCPU").json("maximums/partition_memory_per_cpu", Optional),
    setting("MaxMemPerNode").json("maximums/partition_memory_per_node", Set),
    setting("MaxNodes").json("maximums/nodes", Optional),
    field("MaxTime", |p| limit(p.max_time_s)).json("maximums/time", Optional),
    setting("MinNodes").json("minimums/nodes", Number),
    field("Nodes", |p| sorted_hosts(&p.nodes)).or("(null)").json("nodes/configured", Text),
    setting("NodeSets").json("node_sets", Text),
    field("OverSubscribe", oversubscribe).json("partition/oversubscribe", Text).since(45),
    setting("OverTimeLimit").or("NONE").json("maximums/over_time_limit", Optional),
    field("PartitionName", |p| text(&p.name)).json("name", Text),
    setting("PreemptMode"),
    setting("PriorityJobFactor").json("priority/job_factor", Number),
    setting("PriorityTier").json("priority/tier", Number),
    setting("QoS").json("qos/assigned", Text),
    setting("ReqResv"),
    setting("RootOnly"),
    setting("SelectTypeParameters").or("NONE"),
    field("State", |p| text(&p.state)).json("partition/state", Words),
    field("TotalCPUs", |p| number(p.total_cpus)).json("cpus/total", Number),
    field("TotalNodes", |p| number(p.total_nodes)).json("nodes/total", Number),
    field("TRES", |p| text(&p.tres)).json("tres/configured", Text),
    setting("TRESBillingWeights").json("tres/billing_weights", Text),
    field("", |p| {
        words([(p.is_default, "DEFAULT")].into_iter().chain(FLAGS.map(|(name, flag)| (is(p, name, "YES"), flag))))
    })
    .json("flags", Words)
    .since(45),
    field("", |p| text(if is_forced(p) { "force" } else { "" })).json("maximums/oversubscribe/flags", Words),
    field("", |p| jobs_on_a_core(p, 1)).json("maximums/oversubscribe/jobs", Number).until(44),
    field("", |p| jobs_on_a_core(p, 0)).json("maximums/oversubscribe/jobs", Number).since(45),
    field("", |p| jobs_on_a_core(p, 1)).json("maximums/shares", Number).until(44),
    field("", |p| jobs_on_a_core(p, 0)).json("maximums/shares", Number).since(45),
    field("", |p| if is(p, "PreemptMode", "OFF") { text("CLUSTER_GLOBAL") } else { key(p, "PreemptMode") })
        .json("preempt_mode", Words)
        .since(45),
    field("", |p| match key(p, "SelectTypeParameters") {
        Value::Absent => text("NONE"),
        words => words,
    })
    .json("select_type", Words)
    .since(45),
    field("", |p| key(p, "SelectTypeParameters")).json("select_type", Words).until(44),
    empty("cluster", Text),
    field("", |p| number(cpu_bind(p).0)).json("cpus/task_binding", Number).until(44),
    field("", |p| made(cpu_bind(p).flags())).json("cpus/task_binding", Words).since(45),
    empty("defaults/job", Text),
    empty("defaults/memory_per_cpu", Number),
    setting("MaxCPUsPerSocket").json("maximums/cpus_per_socket", Bound),
    empty("maximums/memory_per_cpu", Number),
    empty("suspend_time", Optional),
    empty("timeouts/resume", Optional),
    empty("timeouts/suspend", Optional),
    setting("Topology").json("topology", Text).since(43),
];

/// `EXCLUSIVE` is shown as `Exclusive=NODE`.
pub(super) fn oversubscribe(partition: &PartitionInfo) -> Value<'_> {
    match key(partition, "OverSubscribe") {
        Value::Text(mode) if mode != "EXCLUSIVE" && !is(partition, "Exclusive", "TOPO") => Value::Text(mode),
        _ => text("NO"),
    }
}

fn exclusive(partition: &PartitionInfo) -> Value<'_> {
    text(variables::exclusive(
        is(partition, "Exclusive", "TOPO"),
        is(partition, "OverSubscribe", "EXCLUSIVE"),
        is(partition, "ExclusiveUser", "YES"),
    ))
}

fn cpu_bind(partition: &PartitionInfo) -> DefaultBind {
    partition.keys.get("CpuBind").and_then(|words| DefaultBind::parse(words)).unwrap_or_default()
}

fn is_forced(partition: &PartitionInfo) -> bool {
    matches!(key(partition, "OverSubscribe"), Value::Text(mode) if mode.starts_with("FORCE"))
}

/// The 4 of `FORCE:4`. `of_no`: the number for `OverSubscribe=NO`.
fn jobs_on_a_core(partition: &PartitionInfo, of_no: u8) -> Value<'_> {
    match key(partition, "OverSubscribe") {
        Value::Text(mode) if mode != "NO" => made(mode.split(':').skip(1).collect()),
        _ => number(of_no),
    }
}

fn is(partition: &PartitionInfo, name: &str, value: &str) -> bool {
    key(partition, name) == text(value)
}
