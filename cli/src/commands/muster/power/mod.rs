//! `muster power`: power budgets, and what nodes draw and tolerate. Apply checks the rules, not this module.

mod rule;
mod show;

use muster_proto::durable::{DeletePowerRule, command};
use muster_proto::wire::{ListPowerRules, reply, request};
use muster_simulate::VirtualCluster;

use super::command_line::{Arguments, JSON, Subcommand, valued};
use super::{REPORTER, print, told, with_site};
use crate::connect::{Refusal, block_on, now_ms};

const SET: &str = "power set";

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("power show", show).about("", "the power budgets, their use, and the values of nodes").options(&[JSON]),
    Subcommand::new(SET, set)
        .about("NAME", "create a rule for power and heat, or change some of its values")
        .options(&[
            valued("nodes", "NODES", "the rule is for these nodes, not for the cluster"),
            valued("rack", "NAME", "for the nodes of this block or switch"),
            valued("feature", "NAME", "for the nodes with this active feature"),
            valued("partition", "NAME", "for this partition. Its budget counts only its own jobs"),
            valued("budget", "WATTS", "the most that idle nodes and jobs may draw together, such as 800, 40k or 2M"),
            valued("start", "TIME", "when the budget begins, such as 17:00 or now+2hours"),
            valued("end", "TIME", "when it ends"),
            valued("idle-watts", "WATTS", "what each node draws without jobs"),
            valued("cpu-watts", "WATTS", "what all cores of a node add when they are busy"),
            valued("gpu-watts", "WATTS", "what each busy GPU adds"),
            valued("max-inlet", "CELSIUS", "a node with a hotter inlet gets no new job until it has cooled"),
            valued("cooling", "WEIGHT", "jobs that draw much prefer nodes with a higher weight"),
        ])
        .details(
            "\
A job starts only if it fits all budgets during its time limit. It counts for the watts that it states, else for those of
its cores and GPUs. If several rules give a node a value, the rule with the fewest nodes counts. No running job is ended.",
        ),
    Subcommand::new("power delete", delete).about("NAME", "delete a rule"),
];

/// Runs a line such as `power set site --budget 5k` on a simulated cluster.
pub(super) fn rehearse(line: &str, cluster: &mut VirtualCluster) -> Result<(), String> {
    let arguments = Arguments::read(&Vec::from_iter(line.split_whitespace()))?;
    if arguments.subcommand.name != SET {
        return Err(format!("only \"{SET}\" can be simulated"));
    }
    let rule = rule::read(&arguments, cluster.now_ms)?;
    cluster.request(command::Body::SetPowerRule(rule)).map(drop)
}

fn show(arguments: &Arguments<'_>) -> u8 {
    ask(request::Body::ListPowerRules(ListPowerRules {}), |answer| match answer {
        reply::Body::PowerRules(list) if arguments.json() => print(&show::as_json(&list)),
        reply::Body::PowerRules(list) => print(&show::as_text(&list)),
        _ => told("unexpected answer"),
    })
}

fn set(arguments: &Arguments<'_>) -> u8 {
    rule::read(arguments, now_ms()).map_or_else(|why| told(&why), |rule| ask(request::Body::SetPowerRule(rule), |_| 0))
}

fn delete(arguments: &Arguments<'_>) -> u8 {
    ask(request::Body::DeletePowerRule(DeletePowerRule { name: arguments.operand().to_owned() }), |_| 0)
}

fn ask(body: request::Body, on_answer: impl FnOnce(reply::Body) -> u8) -> u8 {
    with_site(|_, reach| match block_on(reach.client.call(body)) {
        Ok(answer) => on_answer(answer),
        Err(error) => {
            let refusal = Refusal::of(&error, "whether the rule has changed");
            refusal.report(REPORTER, &refusal.text)
        }
    })
}
