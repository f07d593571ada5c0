//! Power budgets and heat in `muster power show`, `muster why` and the listing of nodes.

use muster_model::cluster::Node;
use muster_model::sched::Shortfall;
use muster_proto::durable::{NodeRow, PowerRule};
use muster_proto::wire::{PowerRuleInfo, PowerRuleList};

use crate::context::ReplicaContext;
use crate::request::{Caller, Refusal, Visibility};

/// Rules are as private as nodes.
pub(crate) fn power_rules(member: &ReplicaContext, caller: &Caller) -> Result<PowerRuleList, Refusal> {
    if member.visibility(caller, "nodes") != Visibility::All {
        return Err(Refusal::denied());
    }
    Ok(member.local.read(|cluster| {
        let inventory = cluster.inventory();
        let planned = |name: &str| {
            let mut all = inventory.power.budgets.iter().zip(&cluster.watts_in_use()?.by_budget);
            all.find(|(budget, _)| budget.name == name).map(|(budget, used)| budget.idle_watts + used)
        };
        let info = |rule: &PowerRule| PowerRuleInfo {
            rule: Some(rule.clone()),
            nodes: cluster.nodes_of_power_rule(rule) as u32,
            planned_watts: planned(&rule.name),
        };
        PowerRuleList { rules: cluster.power_rules.iter().map(info).collect() }
    }))
}

pub(super) fn shortfall_text(Shortfall { budget, needed, left }: &Shortfall) -> String {
    let available = match budget.left(0) {
        most if most < *needed => format!("only {most} W for all jobs together"),
        _ => format!("{left} W free"),
    };
    format!("It needs {needed} W, but the power budget \"{}\" has {available}. See \"muster power show\".", budget.name)
}

/// Slurm has no state for a node that is too hot, so listings show it as drained.
pub(super) fn listed_row(node: &Node) -> NodeRow {
    let mut row = node.row.clone();
    row.drain |= node.is_too_hot();
    if node.is_too_hot() && row.reason.is_empty() {
        (row.reason, row.reason_ms) = ("Too hot".to_owned(), row.too_hot_ms);
    }
    row
}
