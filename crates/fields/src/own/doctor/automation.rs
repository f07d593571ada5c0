//! Names the automatic actions of the last minutes. It warns where Muster waits for a person.

use muster_proto::durable::Restraint;
use muster_proto::wire::ReplicaList;

use super::advice::Advice;
use super::findings::{Check, Findings, Level};
use crate::own::automation::{current, pause, reporting_rules, sentence};

pub(super) fn check(findings: &mut Findings, list: &ReplicaList) {
    let Some(row) = list.automation.as_deref() else { return };
    if let Some(pause) = pause(row, list.now_ms) {
        findings.add(Check::Automation, Level::Warning, "cluster", &pause, Advice::RESUME_AUTOMATION);
    }
    if let Some(rules) = reporting_rules(row) {
        let what = format!("these rules only report what they would do: {rules}");
        findings.warn_of_choice(Check::Automation, "cluster", &what, Advice::ENFORCE_RULE);
    }
    for decision in current(list) {
        let advice = match decision.restraint() {
            Restraint::ManyAlike => Advice::FIND_SHARED_CAUSE,
            Restraint::FollowsJob | Restraint::JobBound | Restraint::UserBound => Advice::JUDGE_NODE,
            Restraint::NoStart => Advice::REMOVE_OBSTACLE,
            Restraint::None | Restraint::Paused | Restraint::ReportOnly | Restraint::Unclear => Advice::NONE,
        };
        let level = if advice == Advice::NONE { Level::Ok } else { Level::Warning };
        findings.add(Check::Automation, level, "cluster", &sentence(decision), advice);
    }
}
