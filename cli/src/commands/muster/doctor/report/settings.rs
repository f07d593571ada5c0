//! The configuration without free text: numbers, switches, and the words that the tables of keys know.

use std::collections::BTreeSet;

use muster_dialect::conf::parameters::{self, WordType};
use muster_dialect::conf::{Config, Kind, Value, global_keys};

use super::HIDDEN;

/// The keys whose words tune something, so that a number among their values is no secret.
const TUNING_KEYS: [&str; 4] =
    ["DependencyParameters", "PreemptParameters", "SchedulerParameters", "SlurmctldParameters"];
/// The keys of text whose values name only resources, states, plug-ins and amounts.
const PLAIN_KEYS: [&str; 21] = [
    "AccountingStorageTRES",
    "AllowedRAMSpace",
    "AllowedSwapSpace",
    "CpuFreqDef",
    "GpuFreqDef",
    "GresTypes",
    "JobAcctGatherFrequency",
    "MaxRAMPercent",
    "MaxSwapPercent",
    "MpiDefault",
    "PriorityWeightTRES",
    "PurgeEventAfter",
    "PurgeJobAfter",
    "PurgeResvAfter",
    "PurgeStepAfter",
    "PurgeSuspendAfter",
    "PurgeTXNAfter",
    "PurgeUsageAfter",
    "RequeueExit",
    "RequeueExitHold",
    "SuspendExcStates",
];

pub(super) fn lines(config: &Config) -> Vec<String> {
    let mut lines = Vec::new();
    for key in global_keys() {
        if let Some(value) = config.setting(key.name) {
            lines.push(format!("{}={}", key.name, shown(key.name, key.kind, &key.known_words(), value)));
        }
    }
    for it in &config.partitions {
        let nodes = it.nodes.len();
        lines.push(format!(
            "partition {}: {nodes} nodes, tier {}, oversubscribe {:?}",
            it.name, it.priority_tier, it.over_subscribe
        ));
    }
    for (key, value) in &config.cgroup.settings {
        lines.push(format!("cgroup.conf: {key}={}", shown(key, Kind::Text, &[], value)));
    }
    let detection: BTreeSet<_> = config.gres.iter().filter_map(|line| line.auto_detect.as_ref()).collect();
    lines.push(format!("gres.conf: {} lines, AutoDetect {detection:?}", config.gres.len()));
    let fence = &config.fence;
    let agents: BTreeSet<_> = fence.devices.iter().filter_map(|device| device.agent.rsplit('/').next()).collect();
    lines.push(format!("fence.conf: automatic {}, proof {:?}, agents {agents:?}", fence.auto, fence.proof));
    lines
}

fn shown(key: &str, kind: Kind, known: &[&str], value: &Value) -> String {
    match (kind, value) {
        _ if PLAIN_KEYS.contains(&key) => value.to_string(),
        (_, Value::Number(_) | Value::Span(_) | Value::Unlimited | Value::Bool(_) | Value::Ports(..))
        | (Kind::Choice(_) | Kind::Plugin(..) | Kind::Plugins(..) | Kind::Level, _) => value.to_string(),
        (Kind::Options | Kind::Flags(_) | Kind::Words(_), Value::List(items)) => {
            items.iter().map(|item| shown_item(key, known, item)).collect::<Vec<_>>().join(",")
        }
        (_, Value::Text(_) | Value::List(_)) => HIDDEN.to_owned(),
    }
}

fn shown_item(key: &str, known: &[&str], item: &str) -> String {
    let (word, value) = item.split_once('=').unwrap_or((item, ""));
    if !known.iter().any(|it| it.eq_ignore_ascii_case(word)) {
        HIDDEN.to_owned()
    } else if value.is_empty()
        || is_plain_word(key, word, value)
        || (TUNING_KEYS.contains(&key) && value.parse::<i64>().is_ok())
    {
        item.to_owned()
    } else {
        format!("{word}={HIDDEN}")
    }
}

/// Whether the word takes no free text, and this is one of its values.
fn is_plain_word(key: &str, word: &str, value: &str) -> bool {
    use WordType::{AbsolutePath, Hosts, Sensor, Text, Url};
    let row = parameters::find(key, word);
    row.is_some_and(|row| !matches!(row.takes, Text | AbsolutePath | Url | Hosts | Sensor) && row.takes.accepts(value))
}
