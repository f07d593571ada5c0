//! `muster automation`: shows and pauses the rules by which Muster ends jobs and takes nodes out by itself.

use muster_dialect::printable::printable;
use muster_fields::own::automation::{self, Automation};
use muster_proto::durable::set_automation::Change;
use muster_proto::durable::{AutomaticRule, AutomationRow, SetAutomation};
use muster_proto::wire::{ListReplicas, reply, request};

use super::command_line::{Arguments, JSON, Subcommand, valued};
use super::node_faults::local_time;
use super::table::aligned;
use super::{print, report_refusal, told, with_site};
use crate::connect::{Refusal, block_on, unexpected};

/// The cluster stores no longer reason.
const WHY_CHARS_MAX: usize = 200;

pub(super) const SUBCOMMANDS: &[Subcommand] = &[
    Subcommand::new("automation status", status)
        .about("", "list the automatic rules, and their latest actions with the evidence")
        .options(&[JSON]),
    Subcommand::new("automation pause", pause)
        .about("", "pause automatic actions, for example during network maintenance")
        .details("Silent nodes are then not set DOWN, also not after SlurmdTimeout. The leases of nodes still run out.")
        .options(&[valued("why", "TEXT", "the reason, which muster status shows")]),
    Subcommand::new("automation resume", |_| change(Change::Resume(true), "automatic actions are resumed"))
        .about("", "end the pause"),
    Subcommand::new("automation report-only", |it| set_mode(it, Change::ReportOnly, "only reports what it would do"))
        .about("RULE", "let a rule only report what it would do"),
    Subcommand::new("automation enforce", |it| set_mode(it, Change::Enforce, "is enforced"))
        .about("RULE", "let that rule act again"),
];

fn pause(arguments: &Arguments<'_>) -> u8 {
    let why = arguments.value("why").unwrap_or_default();
    if why.chars().count() > WHY_CHARS_MAX {
        return told(&format!("--why: {WHY_CHARS_MAX} characters at most"));
    }
    change(Change::Pause(why.to_owned()), "automatic actions are paused until \"muster automation resume\"")
}

fn set_mode(arguments: &Arguments<'_>, mode: fn(i32) -> Change, effect: &str) -> u8 {
    let word = arguments.operand();
    let Some(rule) = AutomaticRule::ALL.into_iter().find(|rule| rule.word() == word) else {
        let known = AutomaticRule::ALL.map(AutomaticRule::word).join(", ");
        return told(&format!("there is no rule \"{}\". The rules are: {known}", printable(word)));
    };
    change(mode(rule.into()), &format!("the rule {word} {effect}"))
}

fn change(change: Change, message: &str) -> u8 {
    let body = request::Body::SetAutomation(SetAutomation { change: Some(change) });
    with_site(|_, reach| match block_on(reach.client.call(body)) {
        Ok(_) => print(&format!("{message}\n")),
        Err(error) => {
            let refusal = Refusal::of(&error, "whether it was carried out");
            report_refusal(&refusal, &refusal.text)
        }
    })
}

fn status(arguments: &Arguments<'_>) -> u8 {
    with_site(|_, reach| {
        let list = match block_on(reach.client.call(request::Body::ListReplicas(ListReplicas {}))) {
            Ok(reply::Body::Replicas(list)) => list,
            other => {
                let refusal = Refusal::of(&other.err().unwrap_or_else(unexpected), "");
                return report_refusal(&refusal, &refusal.text);
            }
        };
        match list.automation.as_deref() {
            None => told(super::UNEXPECTED_ANSWER),
            Some(row) if arguments.json() => print(&format!("{:#}\n", serde_json::json!(Automation::of(row)))),
            Some(row) => print(&as_text(row, list.now_ms)),
        }
    })
}

fn as_text(row: &AutomationRow, now_ms: u64) -> String {
    let shown = Automation::of(row);
    let mut rules = vec![["RULE", "MODE", "ACTION"].map(str::to_owned).to_vec()];
    rules.extend(shown.rules.iter().map(|it| [it.rule, it.mode, it.action].map(str::to_owned).to_vec()));
    let mut text = automation::pause(row, now_ms).map(|pause| pause + ".\n").unwrap_or_default() + &aligned(&rules);
    if shown.decisions.is_empty() {
        return text;
    }
    let mut decisions = vec![["TIME", "DECISION"].map(str::to_owned).to_vec()];
    decisions.extend(shown.decisions.into_iter().map(|it| vec![local_time(it.at_ms), it.text]));
    text.push('\n');
    text + &aligned(&decisions)
}
