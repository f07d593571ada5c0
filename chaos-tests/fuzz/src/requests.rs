//! Jobs and updates with unusual values.

use muster_proto::durable::{
    ArraySpec, Identity, JobField, JobKind, JobSpec, JobTarget, Policy, Request, Sharing, TaskRange, Timing, UpdateJob,
};

use crate::choices::Choices;
use crate::world::USERS;

const NODES: [&str; 8] = ["", "n1", "n[1-2]", "n[1-3]", "n[1-4]", "n1,n1", "n4", "n1 n2"];
const LICENCES: [&str; 16] = [
    "",
    "matlab",
    "matlab:2",
    "matlab*1",
    "matlab,matlab",
    " matlab",
    "matlab:1,matlab:2",
    "matlab=1",
    "ansys;matlab",
    "ansys:5,matlab:0",
    "matlab:1:1",
    "ansys, matlab",
    "matlab:",
    "ansys:3",
    "matlab:3",
    "nosuch:0",
];
const FEATURES: [&str; 9] = ["", "fast", "slow", "fast|slow", "(fast)", " fast ", "fast,fast", "fast*2", "((("];
const DEVICES: [&str; 10] = [
    "",
    "gpu:1",
    "gpu:2",
    "gres:gpu:1,gpu:1",
    "gpu",
    "gpu:0",
    "gres/gpu=2",
    "gpu:3",
    "gpu:4",
    "gpu:18446744073709551615",
];
const PARTITIONS: [&str; 14] = [
    "",
    "debug",
    "short",
    "two",
    "min",
    "whole",
    "user",
    "cap",
    "mem",
    "debug,short",
    "two,whole",
    "short,min",
    "two,two",
    "nosuch",
];

pub(crate) const RESERVATIONS: [&str; 2] = ["r1", "r2"];

/// Keys and values for changes of a partition.
pub(crate) const PARTITION_KEYS: [(&str, &str); 16] = [
    ("MaxNodes", "1"),
    ("MaxNodes", "UNLIMITED"),
    ("MinNodes", "3"),
    ("MinNodes", "0"),
    ("OverSubscribe", "EXCLUSIVE"),
    ("OverSubscribe", "NO"),
    ("ExclusiveUser", "YES"),
    ("MaxTime", "1"),
    ("MaxTime", "INFINITE"),
    ("MaxCPUsPerNode", "1"),
    ("MaxCPUsPerNode", "UNLIMITED"),
    ("AllowGroups", "nobody"),
    ("DefMemPerCPU", "9000"),
    ("MaxMemPerNode", "10"),
    ("State", "DRAIN"),
    ("State", "UP"),
];

pub(crate) fn partition(choices: &mut Choices) -> String {
    choices.text(&PARTITIONS)
}

fn request(choices: &mut Choices) -> Request {
    let mut request = Request { min_nodes: 1, ntasks: 1, cpus_per_task: 1, ..Request::default() };
    for _ in 0..=choices.below(4) {
        ask_more(choices, &mut request);
    }
    request
}

fn ask_more(choices: &mut Choices, request: &mut Request) {
    match choices.below(32) {
        0 => request.min_nodes = choices.count(),
        1 => request.max_nodes = choices.count(),
        2 => (request.ntasks, request.ntasks_set) = (choices.count(), choices.rarely(2)),
        3 => request.cpus_per_task = choices.count(),
        4 => request.ntasks_per_node = choices.count(),
        5 => request.ntasks_per_socket = choices.count(),
        6 => request.ntasks_per_core = choices.count(),
        7 => request.min_cpus_per_node = choices.count(),
        8 => request.sockets_per_node = choices.count(),
        9 => request.cores_per_socket = choices.count(),
        10 => request.threads_per_core = choices.count(),
        11 => request.mem_per_node_mib = Some(choices.number()),
        12 => request.mem_per_cpu_mib = Some(choices.number()),
        13 => request.mem_per_gres_mib = choices.number(),
        14 => request.tmp_disk_mib = choices.number(),
        15 => request.features = choices.text(&FEATURES),
        16 => request.required_nodes = choices.text(&NODES),
        17 => request.excluded_nodes = choices.text(&NODES),
        18 => request.sharing = i32::from(choices.below(4)),
        19 => request.contiguous = true,
        20 => request.overcommit = true,
        21 => request.tres_per_node = choices.text(&DEVICES),
        22 => request.tres_per_job = choices.text(&DEVICES),
        23 => request.tres_per_task = choices.text(&DEVICES),
        24 => request.tres_per_socket = choices.text(&DEVICES),
        25 => request.licenses = choices.text(&LICENCES),
        26 => request.core_spec = choices.count(),
        27 => (request.min_nodes, request.ntasks) = (3, 3),
        28 => request.max_nodes = 1 + u32::from(choices.below(4)),
        29 => (request.mem_per_node_mib, request.mem_per_cpu_mib) = (Some(choices.number()), Some(choices.number())),
        _ => (request.ntasks, request.ntasks_set) = (1 + u32::from(choices.below(12)), true),
    }
}

/// A job of one of two users. An allocation, because that needs no script.
pub(crate) fn job(choices: &mut Choices) -> JobSpec {
    let time_limit_s = match choices.below(6) {
        0 => Some(choices.count()),
        1 => Some(1_800),
        _ => None,
    };
    let array = choices.rarely(8).then(|| ArraySpec {
        ranges: vec![TaskRange { first: choices.count(), last: choices.count(), step: choices.count() }],
        max_running: choices.count(),
    });
    let (user_name, uid) = choices.one_of(&USERS);
    let reservation = if choices.rarely(6) { choices.text(&RESERVATIONS) } else { String::new() };
    JobSpec {
        kind: if array.is_some() { JobKind::Batch } else { JobKind::Alloc }.into(),
        name: "fuzz".to_owned(),
        request: request(choices),
        array,
        identity: Identity { uid, user_name: user_name.to_owned(), ..Identity::default() },
        policy: Policy { partitions: partition(choices), reservation, ..Policy::default() },
        timing: Timing { time_limit_s, ..Timing::default() },
        ..JobSpec::default()
    }
}

pub(crate) fn update(choices: &mut Choices, sluid: u64) -> UpdateJob {
    let mut update = UpdateJob::of(JobTarget { sluid, ..JobTarget::default() });
    for _ in 0..=choices.below(2) {
        change_more(choices, &mut update);
    }
    update
}

fn change_more(choices: &mut Choices, update: &mut UpdateJob) {
    match choices.below(20) {
        0 => update.set(JobField::MinNodes, |spec| spec.request.min_nodes = choices.count()),
        1 => update.set(JobField::MaxNodes, |spec| spec.request.max_nodes = choices.count()),
        2 => update.set(JobField::Tasks, |spec| spec.request.ntasks = choices.count()),
        3 => update.set(JobField::CpusPerTask, |spec| spec.request.cpus_per_task = choices.count()),
        4 => update.set(JobField::RequiredNodes, |spec| spec.request.required_nodes = choices.text(&NODES)),
        5 => update.set(JobField::ExcludedNodes, |spec| spec.request.excluded_nodes = choices.text(&NODES)),
        6 => update.set(JobField::Memory, |spec| spec.request.mem_per_node_mib = Some(choices.number())),
        7 => update.set(JobField::Memory, |spec| spec.request.mem_per_cpu_mib = Some(choices.number())),
        8 => update.set(JobField::Features, |spec| spec.request.features = choices.text(&FEATURES)),
        9 => update.set(JobField::Licenses, |spec| spec.request.licenses = choices.text(&LICENCES)),
        10 => update.set(JobField::Sharing, |spec| spec.request.set_sharing(Sharing::Exclusive)),
        11 => update.set(JobField::MinCpusPerNode, |spec| spec.request.min_cpus_per_node = choices.count()),
        12 => update.set(JobField::Partitions, |spec| spec.policy.partitions = partition(choices)),
        13 => update.set(JobField::TimeLimit, |spec| spec.timing.time_limit_s = Some(choices.count())),
        14 => update.set(JobField::Priority, |spec| spec.policy.priority = Some(choices.count())),
        15 => {
            update.set(JobField::ArrayThrottle, |spec| spec.array.get_or_insert_default().max_running = choices.count())
        }
        16 => update.set(JobField::Nice, |spec| spec.policy.nice = choices.count() as i32),
        17 => update.set(JobField::Hold, |spec| spec.policy.hold = choices.rarely(2)),
        18 => update.set(JobField::Deadline, |spec| spec.timing.deadline_ms = choices.number()),
        _ => update.set(JobField::Begin, |spec| spec.timing.begin_ms = choices.number()),
    }
}
