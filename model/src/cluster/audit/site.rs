//! Descriptions of commands about nodes, partitions, reservations and the configuration.

use std::collections::BTreeMap;

use muster_proto::durable::name_list_change::How;
use muster_proto::durable::{
    AdvancePower, ApplyConfig, ConfigFile, NameListChange, PowerRule, ProbeAnswer, PutReservation, RecordFenceProbe,
    RegisterNode, ReservationFlag, SetLogging, Trigger, UpdateNode, UpdatePartition, UpdatePowerExclusions,
};

use crate::cluster::description::{Description, shortened};
use crate::cluster::tables::cluster::Cluster;

impl Description {
    pub(super) fn keys(self, keys: &BTreeMap<String, String>) -> Self {
        keys.iter().fold(self, |said, (key, value)| said.optional(&shortened(key.escape_debug()), Some(value)))
    }

    pub(super) fn node(self, cluster: &Cluster, index: u32) -> Self {
        self.optional("node", cluster.nodes.get(index).map(|node| node.name()))
    }

    pub(super) fn fence(self, cluster: &Cluster, fence: u64) -> Self {
        self.optional("node", cluster.fences.get(fence).map(|row| &row.node_name)).field("fence", fence)
    }

    pub(super) fn why(self, reason: &str) -> Self {
        self.field("reason", reason)
    }

    fn names(self, key: &str, change: Option<&NameListChange>) -> Self {
        let Some(change) = change else { return self };
        let sign = match change.how() {
            How::Set => "",
            How::Add => "+",
            How::Remove => "-",
        };
        self.list(&format!("{}{key}{sign}", if change.excluded { "not_" } else { "" }), &change.names)
    }
}

/// The files may have passwords, and a refusal quotes their lines.
pub(super) fn reconfigure(cluster: &Cluster, command: &ApplyConfig) -> Description {
    let is_new = |file: &&ConfigFile| cluster.config().is_none_or(|config| !config.files.files.contains(file));
    let changed = command.files.iter().flat_map(|all| &all.files).filter(is_new).map(|file| &file.path);
    Description::of("reconfigure")
        .field("from_version", cluster.meta.config_version)
        .list("changed", changed)
        .field("why", &command.why)
        .without_reason()
}

pub(super) fn logging(command: &SetLogging) -> Description {
    let change = command.change.iter();
    let flags =
        change.clone().flat_map(|it| &it.flags).map(|(flag, on)| format!("{}{flag}", if *on { '+' } else { '-' }));
    Description::of("setdebug")
        .list("level", change.map(|it| &it.level))
        .list("flags", flags)
        .field("nodes", &command.nodes)
}

pub(super) fn update_node(command: &UpdateNode) -> Description {
    Description::of("update-node")
        .field("nodes", &command.names)
        .field("state", command.state.to_uppercase())
        .optional("reason", command.reason.as_ref())
        .optional("weight", command.weight)
        .optional("cpu_bind", command.cpu_bind)
        .optional("features", command.features.as_ref())
        .optional("active_features", command.active_features.as_ref())
        .optional("gres", command.gres.as_ref())
        .optional("topology", command.topology.as_ref())
        .optional("address", command.address.as_ref())
        .optional("host_name", command.host_name.as_ref())
        .optional("power_action", Some(&command.power_action).filter(|name| !name.is_empty()))
        .optional("resume_after_s", command.resume_after_s)
        .flag("comment", command.comment.is_some())
        .flag("extra", command.extra.is_some())
}

pub(super) fn resumed(cluster: &Cluster) -> Option<Description> {
    let names: Vec<&str> = cluster.nodes_to_resume(cluster.now_ms()).map(|node| node.name()).collect();
    (!names.is_empty()).then(|| Description::of("resume-nodes").field("nodes", muster_dialect::hostlist::fold(&names)))
}

pub(super) fn power_rule(rule: &PowerRule) -> Description {
    Description::of("set-power-rule")
        .field("name", &rule.name)
        .optional(&rule.selector().as_str_name().to_lowercase(), rule.selector.map(|_| &rule.selection))
        .optional("budget", rule.budget_watts)
        .optional("start_s", rule.start_s)
        .optional("end_s", rule.end_s)
        .optional("idle_watts", rule.idle_watts)
        .optional("cpu_watts", rule.cpu_watts)
        .optional("gpu_watts", rule.gpu_watts)
        .optional("max_inlet", rule.max_inlet_celsius)
        .optional("cooling", rule.cooling)
}

pub(super) fn power_exclusions(command: &UpdatePowerExclusions) -> Description {
    Description::of("update-power-exclusions")
        .field("key", &command.key)
        .field("change", command.change().as_str_name())
        .field("value", &command.value)
}

/// Only the calls of programs have an entry.
pub(super) fn power(cluster: &Cluster, command: &AdvancePower) -> Option<Description> {
    let due = cluster.power_due(command, cluster.now_ms());
    let lists = [("suspend", due.suspend), ("resume", due.resume), ("timed_out", due.late)];
    let names = |nodes: &[u32]| {
        let names = nodes.iter().filter_map(|index| cluster.nodes.get(*index)).map(|node| node.name());
        muster_dialect::hostlist::fold(&names.collect::<Vec<_>>())
    };
    let said = lists.iter().fold(Description::of("power"), |said, (key, nodes)| said.field(key, names(nodes)));
    lists.iter().any(|(_, nodes)| !nodes.is_empty()).then_some(said)
}

/// Only a device that begins to fail, or works again, has an entry. The error may quote its parameters, and is left out.
pub(super) fn fence_probe(cluster: &Cluster, command: &RecordFenceProbe) -> Option<Description> {
    let result = |answer| match answer {
        ProbeAnswer::On | ProbeAnswer::Off => "works",
        ProbeAnswer::Failed => "fails",
        ProbeAnswer::FalselyOff => "falsely-off",
    };
    let probes = cluster.fence_probes.get(&command.node).into_iter().flat_map(|row| &row.devices);
    let before = probes.filter(|probe| probe.device == command.device).map(|probe| probe.answer()).next();
    if result(before.unwrap_or(ProbeAnswer::On)) == result(command.answer()) {
        return None;
    }
    let level = cluster.fence_device(&command.node, &command.device)?.level;
    let said = Description::of("probe-fence-device").field("node", &command.node).field("level", level);
    Some(said.field("result", result(command.answer())))
}

/// A node registers with each new leader. Only a new boot, spool or version has an entry.
pub(super) fn registration(cluster: &Cluster, command: &RegisterNode) -> Option<Description> {
    let node = cluster.nodes.by_name(&command.name);
    if node.is_none_or(|node| node.row.removed) && !command.dynamic_keys.is_empty() {
        return Some(Description::of("create-nodes").keys(&command.dynamic_keys).field("boot", &command.boot_id));
    }
    let row = &node?.row;
    let is_new = row.boot_id != command.boot_id || row.spool_id != command.spool_id || row.version != command.version;
    let said = Description::of("register-node").field("node", &command.name).field("boot", &command.boot_id);
    is_new.then(|| said.field("version", &command.version))
}

pub(super) fn partition(command: &UpdatePartition) -> Description {
    let action = match (command.create, command.delete) {
        (true, _) => "create-partition",
        (_, true) => "delete-partition",
        _ => "update-partition",
    };
    Description::of(action).field("name", &command.name).keys(&command.keys)
}

pub(super) fn reservation(command: &PutReservation) -> Description {
    let name = |flag: ReservationFlag| flag.as_str_name().trim_start_matches("RESERVATION_FLAG_");
    Description::of(if command.create { "create-reservation" } else { "update-reservation" })
        .field("name", &command.name)
        .optional("start_s", command.start_ms.map(|ms| ms / 1_000))
        .optional("end_s", command.end_ms.map(|ms| ms / 1_000))
        .optional("duration_s", command.duration_s)
        .optional("longer_s", Some(command.longer_s).filter(|seconds| *seconds != 0))
        .optional("nodes", command.nodes.as_ref())
        .list("node_count", &command.node_counts)
        .list("core_count", &command.core_counts)
        .optional("partition", command.partition.as_ref())
        .optional("licenses", command.licenses.as_ref())
        .names("users", command.users.as_ref())
        .names("groups", command.groups.as_ref())
        .names("accounts", command.accounts.as_ref())
        .names("qos", command.qos.as_ref())
        .names("allowed_partitions", command.allowed_partitions.as_ref())
        .optional("devices", command.devices.as_ref().map(|it| format!("{}:{}", it.name.escape_debug(), it.count)))
        .list("flags+", command.add_flags().map(name))
        .list("flags-", command.remove_flags().map(name))
        .flag("skip", command.skip)
}

/// The program, without its arguments.
pub(super) fn trigger(trigger: &Trigger) -> Description {
    let events = trigger.events().map(|event| event.as_str_name().trim_start_matches("TRIGGER_EVENT_"));
    Description { jobs: vec![trigger.job_id], ..Description::of("set-trigger") }
        .list("events", events)
        .field("nodes", &trigger.nodes)
        .optional("program", trigger.program.split_whitespace().next())
        .without_reason()
}
