//! `muster fence`: switch a node off from outside, so that what it ran is known to be dead; and what was done so far.

use muster_dialect::options::Opt;
use muster_fields::own::{FENCE_WHY_BYTES_MAX, fence_request};
use muster_proto::durable::CancelFence;
use muster_proto::wire::{ListFences, PlanFence, reply, request};

use super::command_line::{Arguments, JSON, Subcommand, flag, valued};
use super::fence_text::{as_json, as_text, plan_text};
use super::{REPORTER, UNEXPECTED_ANSWER, print, report_refusal, told, with_site};
use crate::connect::{Refusal, block_on};

const WHY: Opt = valued("why", "TEXT", "the reason, which is kept in the history");

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("fence", |it| with_reason(it, fence))
        .about("NODE", "power off a DOWN node with its fence agents")
        .exit_codes("with --dry-run, 1 if the node has no device, or one of them fails")
        .options(&[
            WHY,
            flag("force", "fence the node even if the storm guard (MaxFences) would stop it"),
            flag("dry-run", "show what would be done, and ask the fence devices whether the node is on"),
        ]),
    Subcommand::new("fence cancel", |it| with_reason(it, cancel))
        .about("NODE", "cancel a fence operation")
        .options(&[WHY]),
    Subcommand::new("fence list", |it| list(false, it.json()))
        .about("", "list open fence operations, and which nodes keep a lease")
        .options(&[JSON]),
    Subcommand::new("fence history", |it| list(true, it.json()))
        .about("", "list open fence operations, and the last 1,000 that have ended")
        .options(&[JSON]),
];

fn with_reason(arguments: &Arguments<'_>, work: fn(&Arguments<'_>, &str) -> u8) -> u8 {
    match arguments.value("why").unwrap_or_default() {
        why if why.len() > FENCE_WHY_BYTES_MAX => told(&format!("--why: {FENCE_WHY_BYTES_MAX} bytes at most")),
        why => work(arguments, why),
    }
}

fn fence(arguments: &Arguments<'_>, why: &str) -> u8 {
    let (name, force) = (arguments.operand(), arguments.has("force"));
    if arguments.has("dry-run") {
        return plan(name, force);
    }
    change(request::Body::RequestFence(fence_request(name, why, force)), "", name)
}

fn cancel(arguments: &Arguments<'_>, why: &str) -> u8 {
    let name = arguments.operand();
    let body = request::Body::CancelFence(CancelFence { name: name.to_owned(), why: why.to_owned() });
    change(body, &format!("the fence operation of {name} is cancelled"), name)
}

/// `otherwise`: the message if the cluster sends none.
fn change(body: request::Body, otherwise: &str, name: &str) -> u8 {
    with_site(|_, reach| match block_on(reach.client.as_host().call(body)) {
        Ok(reply::Body::Done(done)) if !done.message.is_empty() => print(&format!("{}\n", done.message)),
        Ok(_) => print(&format!("{otherwise}\n")),
        Err(error) => {
            let refusal = Refusal::of(&error, "whether it was carried out");
            report_refusal(&refusal, &format!("{name}: {}", refusal.text))
        }
    })
}

fn list(history: bool, json: bool) -> u8 {
    with_site(|_, reach| match block_on(reach.client.call(request::Body::ListFences(ListFences { history }))) {
        Ok(reply::Body::Fences(list)) => print(&if json { as_json(&list) } else { as_text(&list) }),
        Ok(_) => told(UNEXPECTED_ANSWER),
        Err(error) => {
            let refusal = Refusal::of(&error, "the fence operations");
            refusal.report(REPORTER, &refusal.text)
        }
    })
}

/// Exits with 1 unless the node has devices, and each tells a plausible state of the power.
fn plan(name: &str, force: bool) -> u8 {
    with_site(|_, reach| {
        let body = request::Body::PlanFence(PlanFence { name: name.to_owned(), force });
        match block_on(reach.client.call(body)) {
            Ok(reply::Body::FencePlan(plan)) => {
                let works =
                    !plan.steps.is_empty() && plan.steps.iter().all(|step| ["on", "off"].contains(&&step.state[..]));
                print(&plan_text(name, &plan)) | u8::from(!works)
            }
            Ok(_) => told(UNEXPECTED_ANSWER),
            Err(error) => {
                let refusal = Refusal::of(&error, "the plan");
                report_refusal(&refusal, &format!("{name}: {}", refusal.text))
            }
        }
    })
}
