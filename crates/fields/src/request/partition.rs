//! A partition as the REST API describes it. Its members become the keys of `scontrol update`.

use muster_dialect::binding::DefaultBind;
use muster_dialect::errno;
use muster_dialect::state::PartitionState;
use muster_proto::durable::UpdatePartition;
use muster_proto::wire::PartitionInfo;
use serde_json::Value as Json;

use super::{Member, Warnings};
use crate::note::Problem;

/// The keys that are flags in JSON, in Slurm's order.
pub(crate) const FLAGS: [(&str, &str); 5] = [
    ("Hidden", "HIDDEN"),
    ("DisableRootJobs", "NO_ROOT"),
    ("RootOnly", "ROOT_ONLY"),
    ("ReqResv", "REQ_RESV"),
    ("LLN", "LLN"),
];

/// The name of a partition that is created by REST.
const NAME_BYTES_MAX: usize = 255;

/// The value of `Exclusive=`, which stands for two older keys.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Exclusive {
    No,
    Node,
    User,
    Topo,
}

impl Exclusive {
    pub fn parse(text: &str) -> Option<Self> {
        let all =
            [("NO", Self::No), ("NODE", Self::Node), ("USER", Self::User), ("TOPO", Self::Topo), ("NONE", Self::No)];
        all.into_iter().find_map(|(word, value)| word.eq_ignore_ascii_case(text).then_some(value))
    }

    /// Call it after the other keys are set.
    pub fn set(self, update: &mut UpdatePartition, known: &[PartitionInfo]) {
        update.keys.insert("ExclusiveUser".to_owned(), if self == Self::User { "YES" } else { "NO" }.to_owned());
        // The key is stored only where it changes something.
        if self == Self::Topo || present(known, &update.name, "Exclusive").is_some() {
            update.keys.insert("Exclusive".to_owned(), if self == Self::Topo { "TOPO" } else { "NO" }.to_owned());
        }
        if self == Self::Node {
            update.keys.insert("OverSubscribe".to_owned(), "EXCLUSIVE".to_owned());
        } else if present(known, &update.name, "OverSubscribe") == Some("EXCLUSIVE") {
            update.keys.entry("OverSubscribe".to_owned()).or_insert_with(|| "NO".to_owned());
        }
    }
}

/// It changes the partition of `known` that has its name, or creates one.
pub fn described(
    description: &Member<'_>,
    known: &[PartitionInfo],
    warnings: &mut Warnings,
) -> Result<UpdatePartition, Problem> {
    let members = description.members()?;
    let name = members.iter().find(|it| it.key == "name").map(|it| it.text(warnings)).transpose()?.unwrap_or_default();
    let create = !known.iter().any(|it| it.name == name);
    if create && !is_name(&name) {
        let why = format!("A partition needs a name of at most {NAME_BYTES_MAX} bytes, without spaces and commas");
        return Err(description.problem(errno::ESLURM_INVALID_PARTITION_NAME, why));
    }
    let update = UpdatePartition { name, create, ..UpdatePartition::default() };
    let names_nodes = description.value["nodes"]["configured"].is_string();
    let mut reader = Reader { update, exclusive: None, names_nodes, known, warnings };
    members.iter().try_for_each(|member| reader.add(member.key, member))?;
    if let Some(exclusive) = reader.exclusive {
        exclusive.set(&mut reader.update, known);
    }
    Ok(reader.update)
}

/// Splits `+a,+b` into `+` and `a,b`. The sign may be empty. `None`: the list has different signs.
pub(super) fn without_sign(list: &str) -> Option<(&'static str, String)> {
    let sign = ["+", "-"].into_iter().find(|sign| list.starts_with(sign)).unwrap_or_default();
    let names: Vec<&str> = list.split(',').map(|name| name.strip_prefix(sign).unwrap_or(name)).collect();
    names.iter().all(|name| !name.starts_with(['+', '-'])).then(|| (sign, names.join(",")))
}

struct Reader<'a> {
    update: UpdatePartition,
    exclusive: Option<Exclusive>,
    /// The description has a list of nodes, which wins over its `node_sets`.
    names_nodes: bool,
    known: &'a [PartitionInfo],
    warnings: &'a mut Warnings,
}

impl Reader<'_> {
    fn add(&mut self, path: &str, member: &Member<'_>) -> Result<(), Problem> {
        match path {
            "accounts" | "cpus" | "defaults" | "groups" | "maximums" | "minimums" | "nodes" | "partition"
            | "priority" | "qos" | "tres" => {
                member.members()?.iter().try_for_each(|part| self.add(&format!("{path}/{}", part.key), part))?;
            }
            "accounts/allowed" => self.text("AllowAccounts", member)?,
            "accounts/deny" => self.text("DenyAccounts", member)?,
            "alternate" => self.text("Alternate", member)?,
            "groups/allowed" => self.text("AllowGroups", member)?,
            "nodes/allowed_allocation" => self.text("AllocNodes", member)?,
            "qos/allowed" => self.text("AllowQos", member)?,
            "qos/assigned" => self.text("QOS", member)?,
            "qos/deny" => self.text("DenyQos", member)?,
            "tres/billing_weights" => self.text("TRESBillingWeights", member)?,
            "defaults/partition_memory_per_cpu" => self.number("DefMemPerCPU", member)?,
            "defaults/partition_memory_per_node" => self.number("DefMemPerNode", member)?,
            "defaults/time" => self.number("DefaultTime", member)?,
            "grace_time" => self.number("GraceTime", member)?,
            "maximums/cpus_per_node" => self.number("MaxCPUsPerNode", member)?,
            // Clients send back the default that they have read, which is no change.
            "maximums/cpus_per_socket" => {
                let limit = present(self.known, &self.update.name, "MaxCPUsPerSocket");
                if !is_default(member.value) || limit.is_some_and(|it| it != "UNLIMITED") {
                    self.number("MaxCPUsPerSocket", member)?;
                }
            }
            "maximums/nodes" => self.number("MaxNodes", member)?,
            "maximums/over_time_limit" => self.number("OverTimeLimit", member)?,
            "maximums/partition_memory_per_cpu" => self.number("MaxMemPerCPU", member)?,
            "maximums/partition_memory_per_node" => self.number("MaxMemPerNode", member)?,
            "maximums/time" => self.number("MaxTime", member)?,
            "minimums/nodes" => self.number("MinNodes", member)?,
            "priority/job_factor" => self.number("PriorityJobFactor", member)?,
            "priority/tier" => self.number("PriorityTier", member)?,
            "nodes/configured" => self.nodes(member)?,
            "topology" if !member.is_empty() || present(self.known, &self.update.name, "Topology").is_some() => {
                self.text("Topology", member)?
            }
            _ if member.is_empty() => {}
            "flags" => member.texts(self.warnings)?.iter().try_for_each(|flag| self.flag(flag, member))?,
            "cpus/task_binding" => self.cpu_bind(member)?,
            "node_sets" if !self.names_nodes => self.text("Nodes", member)?,
            "partition/exclusive" => self.exclusive(member)?,
            "partition/oversubscribe" => self.text("OverSubscribe", member)?,
            "partition/state" => self.state(member)?,
            "preempt_mode" => self.preempt_mode(member)?,
            _ => self.without_effect(path, member)?,
        }
        Ok(())
    }

    /// A client may send a whole record back, with the members that cannot be changed.
    fn without_effect(&mut self, path: &str, member: &Member<'_>) -> Result<(), Problem> {
        let is_set = !is_default(member.value);
        match path {
            "name" | "cluster" | "cpus/total" | "nodes/total" | "tres/configured" => {}
            "defaults/job" => {
                if is_set {
                    return Err(member.unsupported());
                }
            }
            "defaults/memory_per_cpu"
            | "maximums/memory_per_cpu"
            | "maximums/oversubscribe"
            | "maximums/shares"
            | "node_sets"
            | "select_type"
            | "suspend_time"
            | "timeouts" => {
                if is_set {
                    self.warnings.add(format!("The field {path} has no effect"), &member.path);
                }
            }
            _ => member.ignore(self.warnings),
        }
        Ok(())
    }

    fn set(&mut self, key: &str, value: &str) {
        self.update.keys.insert(key.to_owned(), value.to_owned());
    }

    fn text(&mut self, key: &str, member: &Member<'_>) -> Result<(), Problem> {
        member.text(self.warnings).map(|text| self.set(key, &text))
    }

    fn number(&mut self, key: &str, member: &Member<'_>) -> Result<(), Problem> {
        match member.count(self.warnings)? {
            None => {}
            Some(u32::MAX) => self.set(key, "UNLIMITED"),
            Some(number) => self.set(key, &number.to_string()),
        }
        Ok(())
    }

    fn nodes(&mut self, member: &Member<'_>) -> Result<(), Problem> {
        let list = member.text(self.warnings)?;
        let (sign, names) = without_sign(&list).ok_or_else(|| member.unconvertible("names with one sign"))?;
        self.set(&format!("Nodes{sign}"), &names);
        Ok(())
    }

    fn flag(&mut self, flag: &str, member: &Member<'_>) -> Result<(), Problem> {
        let upper = flag.to_ascii_uppercase();
        let (word, value) = upper.strip_suffix("_CLEAR").map_or((&upper[..], "YES"), |word| (word, "NO"));
        let found = FLAGS.into_iter().chain([("Default", "DEFAULT")]).find(|(_, known)| *known == word);
        found.map(|(key, _)| self.set(key, value)).ok_or_else(|| member.unknown_flag(flag))
    }

    /// Older versions of the API have a number, and newer ones have flags.
    fn cpu_bind(&mut self, member: &Member<'_>) -> Result<(), Problem> {
        if is_default(member.value) {
            return Ok(());
        }
        let bind = match member.value {
            Json::Number(_) => member.count(self.warnings)?.and_then(DefaultBind::from_number),
            _ => DefaultBind::parse(&member.texts(self.warnings)?.join(",")),
        };
        let words = bind.ok_or_else(|| member.unsupported())?.to_string();
        // A record that is sent back unchanged must not store the key as a change.
        if present(self.known, &self.update.name, "CpuBind") != Some(words.as_str()) {
            self.set("CpuBind", &words);
        }
        Ok(())
    }

    fn exclusive(&mut self, member: &Member<'_>) -> Result<(), Problem> {
        let exclusive = Exclusive::parse(&member.text(self.warnings)?);
        self.exclusive = Some(exclusive.ok_or_else(|| member.unconvertible("NO, NODE, USER or TOPO"))?);
        Ok(())
    }

    fn state(&mut self, member: &Member<'_>) -> Result<(), Problem> {
        let word = member.texts(self.warnings)?.join(",");
        PartitionState::parse(&word).map(|it| self.set("State", it.long())).ok_or_else(|| member.unknown_flag(&word))
    }

    /// A partition's own mode cannot be removed. Answers have CLUSTER_GLOBAL where the mode is OFF.
    fn preempt_mode(&mut self, member: &Member<'_>) -> Result<(), Problem> {
        let mode = member.texts(self.warnings)?.join(",").to_ascii_uppercase();
        match (mode.as_str(), present(self.known, &self.update.name, "PreemptMode")) {
            ("CLUSTER_GLOBAL", None | Some("OFF")) => {}
            ("CLUSTER_GLOBAL", _) => return Err(member.unknown_flag(&mode)),
            ("DISABLED", _) => self.set("PreemptMode", "OFF"),
            (mode, _) => self.set("PreemptMode", mode),
        }
        Ok(())
    }
}

/// The value in force of a key of the partition `name`.
fn present<'a>(known: &'a [PartitionInfo], name: &str, key: &str) -> Option<&'a str> {
    known.iter().find(|it| it.name == name)?.keys.get(key).map(String::as_str)
}

/// Jobs name their partitions in a list with commas, and DEFAULT has another meaning in slurm.conf.
fn is_name(name: &str) -> bool {
    let is_gap = |letter: char| letter == ',' || letter.is_whitespace() || letter.is_control();
    (1..=NAME_BYTES_MAX).contains(&name.len()) && !name.contains(is_gap) && !name.eq_ignore_ascii_case("DEFAULT")
}

/// Whether it has no number but 0, and no word but NONE.
fn is_default(value: &Json) -> bool {
    match value {
        Json::Array(items) => items.iter().all(is_default),
        Json::Object(members) => members.values().all(is_default),
        Json::Null | Json::Bool(_) => true,
        Json::Number(_) | Json::String(_) => value == 0 || value == "" || value == "NONE",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_limit_on_sockets_is_sent_only_to_lift_one() {
        let description = serde_json::json!({ "name": "p", "maximums": { "cpus_per_socket": { "infinite": true } } });
        for (limit, is_sent) in [("UNLIMITED", false), ("2", true)] {
            let keys = [("MaxCPUsPerSocket".to_owned(), limit.to_owned())].into();
            let known = [PartitionInfo { name: "p".to_owned(), keys, ..PartitionInfo::default() }];
            let update = described(&Member::root(&description), &known, &mut Warnings::default()).unwrap();
            assert_eq!(update.keys.contains_key("MaxCPUsPerSocket"), is_sent, "{limit}");
        }
    }
}
