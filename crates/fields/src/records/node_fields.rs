//! The fields of nodes: sinfo's columns, and what `scontrol show node` prints.

use std::sync::Arc;

use muster_dialect::binding::DefaultBind;
use muster_dialect::state::PartitionState;
use muster_dialect::{SLURM_VERSION, hostlist};
use muster_proto::durable::{NodeBase, reboot::Next};
use muster_proto::wire::{NodeInfo, PartitionInfo};

use super::node::{Line, Node, Take, key, small_key};
use super::partition_fields::oversubscribe;
use crate::field::{Columns, Field};
use crate::key::Shape::{Bound, Number, Optional, Set, Text, Words};
use crate::value::{Value, asked, limit, made, number, text, time};

pub(crate) const UNKNOWN_LOAD: u32 = u32::MAX;
const UNKNOWN_MEMORY: u64 = u64::MAX;

/// A field of the partition.
const fn partition(
    letter: char,
    name: &'static str,
    header: &'static str,
    take: fn(&PartitionInfo) -> Value<'_>,
) -> Field<Line> {
    Field::new(Some(letter), name, header, Take::Partition(take))
}

/// A field of each node.
const fn node(letter: char, name: &'static str, header: &'static str, take: fn(&Node) -> Value<'_>) -> Field<Line> {
    Field::new(Some(letter), name, header, Take::Node(take, ""))
}

/// The same without a letter.
pub(super) const fn node_name(name: &'static str, header: &'static str, take: fn(&Node) -> Value<'_>) -> Field<Line> {
    Field::new(None, name, header, Take::Node(take, ""))
}

/// A field of each node, with a text for lines without nodes.
const fn state(
    letter: Option<char>,
    name: &'static str,
    header: &'static str,
    take: fn(&Node) -> Value<'_>,
) -> Field<Line> {
    Field::new(letter, name, header, Take::Node(take, "n/a"))
}

const fn sizes(
    letter: char,
    name: &'static str,
    header: &'static str,
    of: &'static [fn(&NodeInfo) -> u64],
) -> Field<Line> {
    Field::new(Some(letter), name, header, Take::Sizes(of))
}

/// A field of all nodes in a line.
const fn nodes(
    letter: char,
    name: &'static str,
    header: &'static str,
    take: fn(&[Arc<Node>]) -> Value<'_>,
) -> Field<Line> {
    Field::new(Some(letter), name, header, Take::Nodes(take))
}

/// sinfo's columns.
pub const NODES: Columns<Line> = Columns {
    fields: NODE,
    aliases: &[],
    all: "%a|%b|%c|%d|%e|%f|%g|%h|%i|%l|%m|%n|%o|%p|%r|%s|%t|%u|%v|%w|%z|%A |%B |%C |%D |%E |%F |%G |%H |%I |%L |%M |%N |%O |%P |\
          %R |%S |%T |%U |%V |%X |%Y |%Z ",
};

const NODE: &[Field<Line>] = &[
    Field::new(None, "AllocMem", "ALLOCMEM", Take::Sizes(&[|n| n.alloc_mem_mib])).json("alloc_memory", Number),
    partition('S', "AllocNodes", "ALLOCNODES", |p| small_key(p, "AllocNodes")).or("all"),
    partition('a', "Available", "AVAIL", |p| {
        PartitionState::parse(&p.state).map_or(Value::Absent, |s| text(s.compact()))
    }),
    node('V', "Cluster", "CLUSTER", |n| text(&n.cluster)).json("cluster_name", Text),
    node_name("Comment", "COMMENT", |n| text(n.row.comment.as_deref().unwrap_or_default()))
        .or("(null)")
        .json("comment", Text),
    sizes('Y', "Cores", "CORES", &[|n| n.cores_per_socket.into()]).json("cores", Number),
    sizes('c', "CPUs", "CPUS", &[|n| n.cpus.into()]).json("cpus", Number),
    nodes('O', "CPUsLoad", "CPU_LOAD", |all| {
        range(
            all,
            |n| (n.load_hundredths != UNKNOWN_LOAD).then(|| n.load_hundredths.into()),
            |load| format!("{}.{:02}", load / 100, load % 100),
        )
    }),
    nodes('C', "CPUsState", "CPUS(A/I/O/T)", |all| {
        let [used, idle, other] = cpus_by_state(all);
        made(format!("{used}/{idle}/{other}/{}", used + idle + other))
    }),
    partition('L', "DefaultTime", "DEFAULTTIME", |p| p.default_time_s.map_or(Value::Absent, limit)).or("n/a"),
    sizes('d', "Disk", "TMP_DISK", &[|n| n.tmp_disk_mib]).json("temporary_disk", Number),
    node_name("Extra", "EXTRA", |n| text(n.row.extra.as_deref().unwrap_or_default())).or("(null)").json("extra", Text),
    Field::new(Some('f'), "Features", "AVAIL_FEATURES", Take::Node(|n| text(&n.info.features), "(null)"))
        .or("(null)")
        .json("features", Words),
    node('b', "features_act", "ACTIVE_FEATURES", |n| text(&n.info.active_features))
        .or("(null)")
        .json("active_features", Words),
    nodes('e', "FreeMem", "FREE_MEM", |all| {
        range(all, |n| (n.free_mem_mib != UNKNOWN_MEMORY).then_some(n.free_mem_mib), |mib| mib.to_string())
    })
    .json("free_mem", Optional),
    node('G', "Gres", "GRES", |n| text(&n.info.gres)).or("(null)").json("gres", Text),
    node_name("GresUsed", "GRES_USED", |n| text(&n.info.alloc_gres)).or("(null)").json("gres_used", Text),
    partition('g', "Groups", "GROUPS", |p| match key(p, "AllowGroups") {
        Value::Text(all) if all.eq_ignore_ascii_case("all") => Value::Absent,
        groups => groups,
    })
    .or("all"),
    partition('B', "MaxCPUsPerNode", "MAX_CPUS_PER_NODE", |p| key(p, "MaxCPUsPerNode")).or("UNLIMITED"),
    sizes('m', "Memory", "MEMORY", &[|n| n.real_memory_mib]).json("real_memory", Number),
    node('o', "NodeAddr", "NODE_ADDR", |n| {
        text(n.info.address.rsplit_once(':').map_or(n.info.address.as_str(), |(host, _)| host))
    })
    .or("")
    .json("address", Text),
    nodes('A', "NodeAI", "NODES(A/I)", |all| {
        let [allocated, idle, _] = by_state(all);
        made(format!("{allocated}/{idle}"))
    }),
    nodes('F', "NodeAIOT", "NODES(A/I/O/T)", |all| {
        let [allocated, idle, other] = by_state(all);
        made(format!("{allocated}/{idle}/{other}/{}", all.len()))
    }),
    node('n', "NodeHost", "HOSTNAMES", |n| text(&n.info.host_name)).or("").json("hostname", Text),
    nodes('N', "NodeList", "NODELIST", |all| {
        made(hostlist::fold_sorted(&all.iter().map(|node| node.row.name.as_str()).collect::<Vec<_>>()))
    })
    .or(""),
    nodes('D', "Nodes", "NODES", |all| number(all.len())),
    partition('h', "OverSubscribe", "OVERSUBSCRIBE", oversubscribe),
    partition('P', "Partition", "PARTITION", |p| made(format!("{}{}", p.name, if p.is_default { "*" } else { "" }))),
    partition('R', "PartitionName", "PARTITION", |p| text(&p.name)),
    node_name("Port", "PORT", |n| number(n.info.port)).json("port", Number),
    partition('M', "PreemptMode", "PREEMPT_MODE", |p| key(p, "PreemptMode")).or("OFF"),
    partition('I', "PriorityJobFactor", "PRIO_JOB_FACTOR", |p| key(p, "PriorityJobFactor")).or("1"),
    partition('p', "PriorityTier", "PRIO_TIER", |p| key(p, "PriorityTier")).or("1"),
    node('E', "Reason", "REASON", |n| text(&n.row.reason)).or("none").json("reason", Text),
    node('i', "Reservation", "RESERVATION", |n| text(&n.info.reservation)).or("").json("reservation", Text),
    partition('r', "Root", "ROOT", |p| small_key(p, "RootOnly")).or("no"),
    partition('s', "Size", "JOB_SIZE", job_size),
    sizes(
        'z',
        "SocketCoreThread",
        "S:C:T",
        &[|n| n.sockets.into(), |n| n.cores_per_socket.into(), |n| n.threads_per_core.into()],
    ),
    sizes('X', "Sockets", "SOCKETS", &[|n| n.sockets.into()]).json("sockets", Number),
    state(Some('t'), "StateCompact", "STATE", |n| made(n.state().compact())),
    state(None, "StateComplete", "STATECOMPLETE", |n| made(n.state().complete())),
    state(Some('T'), "StateLong", "STATE", |n| made(n.state().long())),
    sizes('Z', "Threads", "THREADS", &[|n| n.threads_per_core.into()]).json("threads", Number),
    partition('l', "Time", "TIMELIMIT", |p| limit(p.max_time_s)),
    node('H', "TimeStamp", "TIMESTAMP", |n| given(n, time(n.row.reason_ms / 1000 * 1000)))
        .or("Unknown")
        .json("reason_changed_at", Set),
    node('u', "User", "USER", |n| given(n, text(&n.info.reason_user))).or("Unknown").json("reason_set_by_user", Text),
    node('U', "UserLong", "USER", |n| given(n, made(format!("{}({})", n.info.reason_user, n.row.reason_uid))))
        .or("Unknown"),
    node('v', "Version", "VERSION", |n| text(if n.row.version.is_empty() { "" } else { SLURM_VERSION }))
        .json("version", Text),
    Field::new(Some('w'), "Weight", "WEIGHT", Take::Node(|n| number(n.info.weight), "0")).json("weight", Number),
];

/// Fields that only `scontrol show node` has.
pub(crate) const NODE_SHOWN: &[Field<Line>] = &[
    node_name("AllocTRES", "", |n| text(&n.info.alloc_tres)).or("").json("tres_used", Text),
    node_name("Arch", "", |n| text(n.row.hardware.as_ref().map_or("", |hardware| &hardware.arch)))
        .json("architecture", Text),
    node_name("AveWatts", "", |n| number(n.row.energy().average_watts)).json("energy/average_watts", Number),
    node_name("Boards", "", |n| number(n.info.boards)).json("boards", Number),
    node_name("BootTime", "", |n| time(n.row.boot_ms)).or("None").json("boot_time", Set),
    node_name("CfgTRES", "", |n| text(&n.info.cfg_tres)).or("").json("tres", Text),
    node_name("CPUAlloc", "", |n| number(n.info.alloc_cpus)).json("alloc_cpus", Number),
    node_name("CPUEfctv", "", |n| {
        number(n.info.cpus.saturating_sub(n.info.core_spec * n.info.threads_per_core.max(1)))
    })
    .json("effective_cpus", Number),
    node_name("CpuBind", "", |n| made(DefaultBind(n.info.cpu_bind).to_string())),
    node_name("CoreSpecCount", "", |n| asked(n.info.core_spec)),
    node_name("CPUSpecList", "", |n| text(&n.info.spec_cpus)),
    node_name(
        "MemSpecLimit",
        "",
        |n| if n.info.spec_mem_mib == 0 { Value::Absent } else { number(n.info.spec_mem_mib) },
    ),
    node_name("RestrictedCores", "", |n| text(&n.info.restricted_cores)).json("gpu_spec", Text),
    node_name("RestrictedCoresPerGPU", "", |n| asked(n.info.restricted_cores_per_gpu))
        .json("res_cores_per_gpu", Number),
    node_name("CurrentWatts", "", |n| number(n.row.energy().watts)).json("energy/current_watts", Set),
    node_name("InletCelsius", "", |n| n.row.inlet_celsius.map_or(Value::Absent, number)),
    node_name("InstanceId", "", |n| text(n.row.instance_id.as_deref().unwrap_or_default())).json("instance_id", Text),
    node_name("InstanceType", "", |n| text(n.row.instance_type.as_deref().unwrap_or_default()))
        .json("instance_type", Text),
    node_name("Topology", "", |n| text(&n.info.topology)).json("topology", Text).since(43),
    node_name("LastBusyTime", "", |n| time(n.row.last_busy_ms)).or("Unknown").json("last_busy", Set),
    node_name("ResumeAfterTime", "", |n| time(n.row.resume_after.map_or(0, |it| it.at_ms())))
        .or("None")
        .json("resume_after", Set),
    node_name("NextState", "", |n| match n.row.reboot.unwrap_or_default().next() {
        Next::Unchanged => Value::Absent,
        next => text(next.as_str_name()),
    }),
    node_name("OS", "", |n| text(n.row.hardware.as_ref().map_or("", |hardware| &hardware.os)))
        .json("operating_system", Text),
    node_name("Partitions", "", |n| made(n.info.partitions.join(","))).json("partitions", Words),
    node_name("SlurmdStartTime", "", |n| time(n.row.start_ms)).or("None").json("slurmd_start_time", Set),
    node_name("State", "", |n| made(n.state().to_string())),
    node_name("SuspendTime", "", |n| n.info.suspend_time_s.map_or(Value::Absent, number))
        .or("INFINITE")
        .json("suspend_time", Bound)
        .since(45),
    node_name("ThreadsPerCore", "", |n| match n.row.base() {
        // A node that never came has no threads to tell of beyond the configured ones.
        NodeBase::Unknown => number(n.info.threads_per_core.max(1)),
        _ => number(n.info.threads_per_core),
    }),
];

/// A value that exists only together with a reason.
pub(super) fn given<'a>(node: &Node, value: Value<'a>) -> Value<'a> {
    if node.row.reason.is_empty() { Value::Absent } else { value }
}

/// Allocated, idle, and others.
pub(crate) fn by_state(nodes: &[Arc<Node>]) -> [usize; 3] {
    let allocated = nodes.iter().filter(|node| node.is_allocated()).count();
    let idle = nodes.iter().filter(|node| !node.is_allocated() && node.is_usable()).count();
    [allocated, idle, nodes.len() - allocated - idle]
}

/// The same of their CPUs.
pub(crate) fn cpus_by_state(nodes: &[Arc<Node>]) -> [usize; 3] {
    let sum = |of: fn(&Node) -> u32| nodes.iter().map(|node| of(node)).sum::<u32>();
    let (total, used) = (sum(|n| n.info.cpus), sum(|n| n.info.alloc_cpus));
    let out = sum(|n| if n.is_usable() { 0 } else { n.info.cpus.saturating_sub(n.info.alloc_cpus) });
    [used, total.saturating_sub(used + out), out].map(|count| count as usize)
}

/// `least-most`, or one number if they are equal. Empty if a node did not report the value.
fn range(nodes: &[Arc<Node>], of: fn(&NodeInfo) -> Option<u64>, print: fn(u64) -> String) -> Value<'static> {
    let known: Option<Vec<u64>> = nodes.iter().map(|node| of(&node.info)).collect();
    let known = known.unwrap_or_default();
    match (known.iter().min(), known.iter().max()) {
        (Some(least), Some(most)) if least == most => made(print(*least)),
        (Some(least), Some(most)) => made(format!("{}-{}", print(*least), print(*most))),
        _ => Value::Absent,
    }
}

/// `1-infinite`, `2-4`, `1`
fn job_size(partition: &PartitionInfo) -> Value<'_> {
    let bound = |name, otherwise: &str| match key(partition, name) {
        Value::Text(text) => text.into_owned(),
        _ => otherwise.to_owned(),
    };
    let least = Some(bound("MinNodes", "1")).filter(|least| least != "0").unwrap_or_else(|| "1".to_owned());
    match bound("MaxNodes", "UNLIMITED") {
        most if most == "UNLIMITED" => made(format!("{least}-infinite")),
        most if most == least => made(least),
        most => made(format!("{least}-{most}")),
    }
}
