//! The output of `muster power show`.

use muster_dialect::printable::printable;
use muster_proto::durable::PowerRule;
use muster_proto::wire::{PowerRuleInfo, PowerRuleList};
use serde_json::json;

use crate::commands::muster::table::aligned;
use crate::connect::local;

const HEADINGS: &str = "NAME FOR NODES BUDGET PLANNED START END IDLE CPU GPU MAX_INLET COOLING";

pub(super) fn as_text(list: &PowerRuleList) -> String {
    let mut rows: Vec<Vec<String>> = vec![HEADINGS.split(' ').map(str::to_owned).collect()];
    rows.extend(rules(list).map(|(rule, info)| row(rule, info)));
    let mut text = aligned(&rows);
    if rules(list).any(|(rule, _)| rule.budget_watts.is_some())
        && rules(list).all(|(rule, _)| rule.cpu_watts.or(rule.gpu_watts).is_none())
    {
        text += "No rule has --cpu-watts or --gpu-watts, so only jobs with --node-watts count.\n";
    }
    text
}

pub(super) fn as_json(list: &PowerRuleList) -> String {
    let rules = rules(list).map(|(rule, info)| {
        json!({
            "name": rule.name,
            "selector": selector(rule),
            "selection": rule.selection,
            "nodes": info.nodes,
            "budget_watts": rule.budget_watts,
            "planned_watts": info.planned_watts,
            "start_ms": rule.start_s.map(ms),
            "end_ms": rule.end_s.map(ms),
            "idle_watts": rule.idle_watts,
            "cpu_watts": rule.cpu_watts,
            "gpu_watts": rule.gpu_watts,
            "max_inlet_celsius": rule.max_inlet_celsius,
            "cooling": rule.cooling,
        })
    });
    format!("{:#}\n", json!({ "rules": Vec::from_iter(rules) }))
}

fn rules(list: &PowerRuleList) -> impl Iterator<Item = (&PowerRule, &PowerRuleInfo)> {
    list.rules.iter().filter_map(|info| Some((info.rule.as_ref()?, info)))
}

fn row(rule: &PowerRule, info: &PowerRuleInfo) -> Vec<String> {
    let subject = format!("{}={}", selector(rule), printable(&rule.selection)).trim_end_matches('=').to_owned();
    let mut row = vec![rule.name.clone(), subject, info.nodes.to_string()];
    row.extend([cell(rule.budget_watts), cell(info.planned_watts)]);
    row.extend([rule.start_s, rule.end_s].map(|at| cell(at.map(ms).map(local))));
    row.extend([rule.idle_watts, rule.cpu_watts, rule.gpu_watts, rule.max_inlet_celsius, rule.cooling].map(cell));
    row
}

fn selector(rule: &PowerRule) -> String {
    rule.selector().as_str_name().to_lowercase()
}

fn cell(value: Option<impl ToString>) -> String {
    value.map_or_else(|| "-".to_owned(), |value| value.to_string())
}

fn ms(seconds: u32) -> u64 {
    u64::from(seconds) * 1_000
}
