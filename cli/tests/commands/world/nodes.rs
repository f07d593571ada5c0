//! Six nodes, each in another state, and four partitions.

use muster_proto::durable::{Hardware, NodeBase, NodeRow};
use muster_proto::wire::{NodeInfo, PartitionInfo};

use super::{UNLIMITED, minutes_ago};

pub(crate) fn nodes() -> Vec<NodeInfo> {
    let mixed = NodeInfo {
        alloc_cpus: 5,
        alloc_mem_mib: 6000,
        alloc_gres: "gpu:2".into(),
        alloc_tres: "cpu=5,mem=6000M,gres/gpu=2".into(),
        ..node(1)
    };
    let full = NodeInfo {
        alloc_cpus: 8,
        alloc_mem_mib: 16_000,
        alloc_tres: "cpu=8,mem=16000M".into(),
        load_hundredths: 803,
        ..node(2)
    };
    let mut drained = node(3);
    drained.reason_user = "root".into();
    let row = drained.row.as_mut().expect("it has one");
    (row.drain, row.reason, row.reason_ms) = (true, "bad fan".into(), minutes_ago(500));
    row.comment = Some("rack 7".into());
    let completing = NodeInfo { completing: true, ..node(4) };
    let mut down = NodeInfo {
        real_memory_mib: 32_000,
        cfg_tres: "cpu=8,mem=32000M,billing=8".into(),
        free_mem_mib: u64::MAX,
        load_hundredths: u32::MAX,
        ..node(5)
    };
    down.reason_user = "slurm".into();
    let row = down.row.as_mut().expect("it has one");
    (row.base, row.not_responding) = (NodeBase::Down.into(), true);
    (row.reason, row.reason_uid, row.reason_ms) = ("Not responding".into(), 64_030, minutes_ago(70));
    let mut never = NodeInfo { free_mem_mib: u64::MAX, load_hundredths: u32::MAX, ..node(6) };
    never.row = Some(NodeRow { node: 5, name: "n6".into(), ..NodeRow::default() });
    vec![mixed, full, drained, completing, down, never]
}

fn node(number: u32) -> NodeInfo {
    let row = NodeRow {
        node: number - 1,
        name: format!("n{number}"),
        hardware: Some(Hardware { arch: "x86_64".into(), os: "Linux 6.12".into(), ..Hardware::default() }),
        version: "26.05.0".into(),
        boot_ms: minutes_ago(3000),
        start_ms: minutes_ago(2990),
        last_busy_ms: minutes_ago(5),
        base: NodeBase::Up.into(),
        ..NodeRow::default()
    };
    let with_gpus = number <= 2;
    NodeInfo {
        row: Some(row),
        host_name: format!("host{number}"),
        address: format!("10.0.0.{number}:6818"),
        port: 6818,
        cpus: 8,
        boards: 1,
        sockets: 2,
        cores_per_socket: 4,
        threads_per_core: 1,
        real_memory_mib: 16_000,
        tmp_disk_mib: 100,
        features: if with_gpus { "fast,intel" } else { "slow" }.into(),
        active_features: if with_gpus { "fast,intel" } else { "slow" }.into(),
        gres: if with_gpus { "gpu:a100:2(S:0)" } else { "" }.into(),
        cfg_tres: format!("cpu=8,mem=16000M,billing=8{}", if with_gpus { ",gres/gpu=2" } else { "" }),
        weight: 1,
        partitions: if with_gpus { vec!["debug".into(), "short".into()] } else { vec!["debug".into()] },
        load_hundredths: 125,
        free_mem_mib: 9000 + u64::from(number),
        ..NodeInfo::default()
    }
}

pub(crate) fn partitions() -> Vec<PartitionInfo> {
    let keys =
        |pairs: &[(&str, &str)]| pairs.iter().map(|(key, value)| ((*key).to_owned(), (*value).to_owned())).collect();
    let debug = PartitionInfo {
        name: "debug".into(),
        is_default: true,
        state: "UP".into(),
        nodes: "n[1-6]".into(),
        total_cpus: 48,
        total_nodes: 6,
        max_time_s: UNLIMITED,
        tres: "cpu=48,mem=112000M,node=6,billing=48,gres/gpu=4".into(),
        ..PartitionInfo::default()
    };
    let short = PartitionInfo {
        name: "short".into(),
        state: "UP".into(),
        nodes: "n[1-2]".into(),
        total_cpus: 16,
        total_nodes: 2,
        max_time_s: 1800,
        default_time_s: Some(600),
        keys: keys(&[
            ("MaxNodes", "2"),
            ("AllowGroups", "staff"),
            ("PriorityTier", "10"),
            ("DefMemPerCPU", "500"),
            ("DenyAccounts", "guests"),
            ("TRESBillingWeights", "CPU=1.0"),
        ]),
        ..PartitionInfo::default()
    };
    let closed = PartitionInfo {
        name: "closed".into(),
        state: "INACTIVE".into(),
        max_time_s: 2 * 86_400,
        keys: keys(&[("RootOnly", "YES"), ("OverSubscribe", "EXCLUSIVE")]),
        ..PartitionInfo::default()
    };
    let secret = PartitionInfo {
        name: "secret".into(),
        state: "DOWN".into(),
        nodes: "n4".into(),
        max_time_s: 3600,
        keys: keys(&[("Hidden", "YES")]),
        ..PartitionInfo::default()
    };
    let staff = PartitionInfo {
        name: "staff".into(),
        keys: keys(&[("AllowGroups", "staff")]),
        of_other_groups: true,
        ..secret.clone()
    };
    vec![debug, short, closed, secret, staff]
}
