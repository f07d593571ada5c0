//! `muster power`: power budgets, and what nodes draw and tolerate. Apply checks the rules, not this module.

mod rule;
mod show;

use muster_proto::durable::{DeletePowerRule, command};
use muster_proto::wire::{ListPowerRules, reply, request};
use muster_simulate::VirtualCluster;

use super::command_line::{Arguments, JSON, Subcommand, valued};
use super::{UNEXPECTED_ANSWER, print, report_refusal, told, with_site};
use crate::connect::{Refusal, block_on, now_ms};

const SET: &str = "power set";

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("power show", show).about("", "show the rules for power and heat, and how much of each budget is in use").options(&[JSON]),
    Subcommand::new(SET, set)
        .about("NAME", "create a rule for power and heat, or change some of its values")
        .options(&[
            valued("nodes", "NODES", "apply the rule to these nodes, and not to the whole cluster"),
            valued("rack", "NAME", "apply it to the nodes of this block or switch"),
            valued("feature", "NAME", "apply it to the nodes with this active feature"),
            valued("partition", "NAME", "apply it to this partition. Its budget counts only its own jobs"),
            valued("budget", "WATTS", "the most that idle nodes and jobs may draw together, such as 800, 40k or 2M"),
            valued("start", "TIME", "when the budget begins, such as 17:00 or now+2hours"),
            valued("end", "TIME", "when the budget ends"),
            valued("idle-watts", "WATTS", "what each node draws without jobs"),
            valued("cpu-watts", "WATTS", "what all cores of a node add when they are busy"),
            valued("gpu-watts", "WATTS", "what each busy GPU adds"),
            valued("max-inlet", "CELSIUS", "a node with a hotter inlet gets no new job until it has cooled"),
            valued("cooling", "WEIGHT", "how well the nodes are cooled. Jobs that draw most prefer a higher weight"),
        ])
        .details(
            "\
A job starts only if it fits all budgets during its time limit. Muster assumes that a job draws the watts that it states, or else
its share of --cpu-watts plus --gpu-watts for each GPU. If several rules give a node a value, the rule with the fewest nodes
counts. No running job is ended.",
        ),
    Subcommand::new("power delete", delete).about("NAME", "delete a rule for power and heat"),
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
    ask(arguments, request::Body::ListPowerRules(ListPowerRules {}), |answer| match answer {
        reply::Body::PowerRules(list) if arguments.json() => print(&show::as_json(&list)),
        reply::Body::PowerRules(list) => print(&show::as_text(&list)),
        _ => told(UNEXPECTED_ANSWER),
    })
}

fn set(arguments: &Arguments<'_>) -> u8 {
    match rule::read(arguments, now_ms()) {
        Ok(rule) => ask(arguments, request::Body::SetPowerRule(rule), |_| 0),
        Err(why) => told(&why),
    }
}

fn delete(arguments: &Arguments<'_>) -> u8 {
    ask(arguments, request::Body::DeletePowerRule(DeletePowerRule { name: arguments.operand().to_owned() }), |_| 0)
}

fn ask(arguments: &Arguments<'_>, body: request::Body, on_answer: impl FnOnce(reply::Body) -> u8) -> u8 {
    with_site(|_, reach| match block_on(reach.client.call(body)) {
        Ok(answer) => on_answer(answer),
        Err(error) => {
            let mut refusal = Refusal::of(&error, "whether the rule has changed");
            for line in &mut refusal.before {
                *line = with_name(line, arguments);
            }
            report_refusal(&refusal, &refusal.text)
        }
    })
}

/// Adds to a refusal the name that was not found. Apply cannot do that, because it stores these texts and they must not change.
fn with_name(refusal: &str, arguments: &Arguments<'_>) -> String {
    let value = |option| arguments.value(option).unwrap_or_default();
    match refusal {
        "no node has this feature" => format!("no node has the feature {}: see \"sinfo -o %b\"", value("feature")),
        "no block or switch of this name has nodes" => {
            format!("no block or switch named {} has nodes: see \"scontrol show topology\"", value("rack"))
        }
        "there is no such rule" => format!("no power rule is named {}: see \"muster power show\"", arguments.operand()),
        _ => refusal.to_owned(),
    }
}
