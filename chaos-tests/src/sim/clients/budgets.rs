//! Before the first job, an operator sets power budgets for the cluster and for a rack.

use muster_proto::durable::PowerRule;
use muster_proto::durable::power_rule::Selector;
use muster_proto::wire::request;

use super::{patient, until_told};
use crate::oracle::{CORE_WATTS, IDLE_WATTS};
use crate::sim::site::{CORES, SLURM_UID};
use crate::sim::world::World;

/// Name, the number of its nodes, and the cores that may be busy there.
const BUDGETS: [(&str, u32, u32); 2] = [("site", 4, 22), ("rack", 2, 10)];

pub(super) async fn set(world: &World) {
    let operator = patient(world, SLURM_UID, "power");
    for (name, nodes, cores) in BUDGETS {
        let names = world.shape.node_names()[..nodes as usize].to_vec();
        let watts = nodes * IDLE_WATTS + cores * CORE_WATTS;
        let rule = PowerRule {
            name: name.to_owned(),
            selector: Some(Selector::Nodes.into()),
            selection: names.join(","),
            budget_watts: Some(watts),
            idle_watts: Some(IDLE_WATTS),
            cpu_watts: Some(CORES * CORE_WATTS),
            ..PowerRule::default()
        };
        match until_told(&operator, request::Body::SetPowerRule(rule)).await {
            Ok(_) => world.oracle.seen().budgets.push((names, watts)),
            Err(why) => world.oracle.seen().turned_away.extend([(format!("the budget {name}"), why)]),
        }
    }
}
