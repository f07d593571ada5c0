//! `strigger --get`.

use muster_dialect::hostlist;
use muster_dialect::printable::printable;
use muster_proto::durable::{Trigger, TriggerEvent, TriggerRow};

use super::query::{Query, event_names};
use crate::connect::user_name;

const HEADER: &str = "TRIG_ID RES_TYPE   RES_ID TYPE                                OFFSET USER     FLAGS PROGRAM\n";

/// Without a trigger there is no header either.
pub(super) fn print(rows: &[TriggerRow], query: &Query, header: bool) -> String {
    let rows =
        rows.iter().filter(|row| query.id.is_none_or(|id| id == row.id) && query.user.is_none_or(|id| id == row.user));
    let lines: String =
        rows.filter_map(|row| Some(line(row, row.trigger.as_ref().filter(|it| is_meant(it, query))?))).collect();
    if header && !lines.is_empty() { HEADER.to_owned() + &lines } else { lines }
}

fn is_meant(trigger: &Trigger, query: &Query) -> bool {
    let [own, asked] = [trigger, &query.trigger].map(|it| hostlist::parse(&it.nodes).unwrap_or_default());
    query.job_id().is_none_or(|id| id == trigger.job_id)
        && (!query.of_nodes || resource(trigger).0 == "node")
        && (own.is_empty() || asked.is_empty() || asked.iter().any(|name| own.contains(name)))
        && query.trigger.events.iter().all(|event| trigger.events.contains(event))
}

/// `RES_TYPE` and `RES_ID`.
fn resource(trigger: &Trigger) -> (&'static str, String) {
    match trigger.job_id {
        0 if trigger.events().any(|event| event >= TriggerEvent::PrimarySlurmctldFailure) => {
            ("slurmctld", "*".to_owned())
        }
        0 if trigger.nodes.is_empty() => ("node", "*".to_owned()),
        0 => ("node", trigger.nodes.clone()),
        id => ("job", id.to_string()),
    }
}

fn line(row: &TriggerRow, trigger: &Trigger) -> String {
    let Trigger { offset_s, program, .. } = trigger;
    let ((kind, name), events, user) = (resource(trigger), event_names(trigger), user_name(row.user));
    let program = printable(program);
    let flags = if trigger.permanent { "PERM" } else { "" };
    format!("{:>7} {kind:<9} {name:>7} {events:<35} {offset_s:>6} {user:<8} {flags:<5} {program}\n", row.id)
}
