//! Names the automatic actions of the last minutes. It warns where Muster waits for a person.

use muster_proto::durable::Restraint;
use muster_proto::wire::ReplicaList;

use super::findings::{Check, Findings, Level};
use crate::own::automation::{pause, recent, reporting_rules, sentence};

pub(super) fn check(findings: &mut Findings, list: &ReplicaList) {
    let Some(row) = list.automation.as_deref() else { return };
    if let Some(pause) = pause(row, list.now_ms) {
        let advice = "jobs of a dead node wait until you run \"muster automation resume\"";
        findings.add(Check::Automation, Level::Warning, "cluster", &pause, advice);
    }
    if let Some(rules) = reporting_rules(row) {
        let what = format!("these rules only report what they would do: {rules}");
        findings.warn_of_choice(
            Check::Automation,
            "cluster",
            &what,
            "to let one act, run \"muster automation enforce RULE\"",
        );
    }
    for decision in recent(row, list.now_ms) {
        let advice = match decision.restraint() {
            Restraint::ManyAlike => "look for a shared cause, such as a switch or a file server",
            Restraint::FollowsJob | Restraint::JobBound | Restraint::UserBound => {
                "read the node's log, and drain the node yourself if the job is not the cause"
            }
            Restraint::NoStart => "remove that obstacle, or let the job run to its end",
            Restraint::None | Restraint::Paused | Restraint::ReportOnly | Restraint::Unclear => "",
        };
        let level = if advice.is_empty() { Level::Ok } else { Level::Warning };
        findings.add(Check::Automation, level, "cluster", &sentence(decision), advice);
    }
}
