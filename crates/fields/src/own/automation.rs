//! Automatic actions in words and as JSON, for `muster automation`, `muster status`, the doctor and the log.

use muster_dialect::printable::printable;
use muster_dialect::state::Reason;
use muster_proto::durable::{AutomaticRule, AutomationRow, Decision, Restraint, Suspicion};
use muster_proto::wire::ReplicaList;
use serde::Serialize;

use super::alerts::Alert;
use super::remarks::Remark;

/// A decision is shown for so long, ms. An action that is still held back has a new record by then.
const RECENT_MS: u64 = Decision::REPEATED_AFTER_MS + 60_000;
/// Decisions in `muster status`. `muster automation status` has the others.
const REMARKED_MAX: usize = 5;

/// What `muster automation status` shows.
#[derive(Serialize)]
pub struct Automation {
    paused: bool,
    /// The reason that was given for the pause.
    why: String,
    pub rules: Vec<RuleState>,
    /// The oldest first.
    pub decisions: Vec<ListedDecision>,
}

/// One rule.
#[derive(Serialize)]
pub struct RuleState {
    pub rule: &'static str,
    /// enforced, paused or report-only.
    pub mode: &'static str,
    pub action: &'static str,
}

/// An action that was taken or held back.
#[derive(Serialize)]
pub struct ListedDecision {
    pub at_ms: u64,
    rule: &'static str,
    /// `taken`, or the name of what has held the action back.
    decision: &'static str,
    node: String,
    /// 0: it concerns no single job.
    job_id: u32,
    pub text: String,
}

impl Automation {
    pub fn of(row: &AutomationRow) -> Self {
        let state = |rule: AutomaticRule| RuleState { rule: rule.word(), mode: mode(row, rule), action: action(rule) };
        let listed = |decision: &Decision| ListedDecision {
            at_ms: decision.at_ms,
            rule: decision.suspicion.rule().word(),
            decision: decision.restraint().word(),
            node: decision.suspicion.node.clone(),
            job_id: decision.job_id,
            text: sentence(decision),
        };
        Self {
            paused: row.is_paused,
            why: row.why.clone(),
            rules: AutomaticRule::ALL.map(state).into(),
            decisions: row.decisions.iter().map(listed).collect(),
        }
    }
}

/// The lines for `muster status`. There are none while all rules are enforced and none has found anything.
pub(super) fn remarks(list: &ReplicaList) -> Vec<Remark> {
    let Some(row) = list.automation.as_deref() else { return Vec::new() };
    let mut lines = Vec::new();
    if let Some(pause) = pause(row, list.now_ms) {
        let text = format!("{pause}. To end that, run: muster automation resume");
        lines.push(Remark::finding(Alert::AutomationIsPaused, text));
    }
    if let Some(rules) = reporting_rules(row) {
        lines.push(Remark::note(format!("These rules only report what they would do: {rules}.")));
    }
    let current: Vec<&Decision> = current(list).collect();
    lines.extend(current[current.len().saturating_sub(REMARKED_MAX)..].iter().map(|decision| remark(list, decision)));
    if current.len() > REMARKED_MAX {
        lines.push(Remark::note("For further automatic actions, run: muster automation status".to_owned()));
    }
    lines
}

fn remark(list: &ReplicaList, decision: &Decision) -> Remark {
    let mut text = format!("{} s ago: {}.", list.now_ms.saturating_sub(decision.at_ms) / 1_000, sentence(decision));
    if is_about_silence(decision) && list.down_nodes.contains(&decision.suspicion.node) {
        text += " It is DOWN now.";
    }
    if waits(decision) { Remark::finding(Alert::AutomaticRuleWaits, text) } else { Remark::note(text) }
}

/// Whether the rule holds its action back by itself, so that a person has to judge the case.
pub fn waits(decision: &Decision) -> bool {
    !matches!(decision.restraint(), Restraint::None | Restraint::Paused | Restraint::ReportOnly)
}

/// The recent decisions, without those about the silence of a node that is back.
pub fn current(list: &ReplicaList) -> impl Iterator<Item = &Decision> {
    let decisions = list.automation.iter().flat_map(|row| &row.decisions);
    let recent = decisions.filter(|decision| list.now_ms.saturating_sub(decision.at_ms) < RECENT_MS);
    recent.filter(|decision| !(is_about_silence(decision) && list.returned_nodes.contains(&decision.suspicion.node)))
}

fn is_about_silence(decision: &Decision) -> bool {
    matches!(decision.suspicion.rule(), AutomaticRule::EarlyLoss | AutomaticRule::TimeoutLoss | AutomaticRule::Fence)
}

/// Who has paused the rules, when and why. `None`: they are not paused.
pub fn pause(row: &AutomationRow, now_ms: u64) -> Option<String> {
    if !row.is_paused {
        return None;
    }
    let minutes = now_ms.saturating_sub(row.changed_ms) / 60_000;
    let why = if row.why.is_empty() { String::new() } else { format!(" ({})", printable(&row.why)) };
    Some(format!("Automatic actions were paused by {} {minutes} min ago{why}", printable(&row.changed_by)))
}

pub(super) fn reporting_rules(row: &AutomationRow) -> Option<String> {
    let words: Vec<&str> = row.report_only().map(AutomaticRule::word).collect();
    if words.is_empty() { None } else { Some(words.join(", ")) }
}

/// The action with its evidence, and why it was held back: `n3 was not fenced (silent for 15 s), because …`.
pub fn sentence(decision: &Decision) -> String {
    let Suspicion { node, detail, lasted_ms, .. } = &decision.suspicion;
    let detail = printable(detail);
    let job = decision.job_id;
    let lasted_s = lasted_ms / 1_000;
    let was = if decision.acts() { "was" } else { "was not" };
    let what = match decision.suspicion.rule() {
        AutomaticRule::EarlyLoss => format!("{node} {was} set DOWN early (silent for {lasted_s} s)"),
        AutomaticRule::TimeoutLoss => format!("{node} {was} set DOWN (silent for {lasted_s} s)"),
        AutomaticRule::Fence => format!("the fence of {node} {was} started (silent for {lasted_s} s)"),
        AutomaticRule::SuspectNodes => format!("{node} {was} drained (jobs {detail})"),
        AutomaticRule::PrologEpilog => format!("{node} {was} drained ({detail}, with job {job})"),
        AutomaticRule::Move => format!("job {job} {was} moved off {node} (FAIL: {detail})"),
        AutomaticRule::Hang => format!("job {job} {was} ended (no progress for {lasted_s} s)"),
        AutomaticRule::IdleGpus => format!("job {job} {was} cancelled (GPUs idle for {lasted_s} s)"),
        AutomaticRule::Inactive => format!("job {job} {was} ended (its salloc or srun was silent for {lasted_s} s)"),
        AutomaticRule::ClosedPort => format!("{node} {was} drained (its port is unreachable: {detail})"),
        AutomaticRule::Unspecified => format!("an action of a newer version {was} taken"),
    };
    match why_held_back(decision) {
        Some(why) => format!("{what}, because {why}"),
        None => what,
    }
}

/// A clause that follows "because". `None`: the action is taken.
pub fn why_held_back(decision: &Decision) -> Option<String> {
    let Decision { suspicion, bound, .. } = decision;
    Some(match decision.restraint() {
        Restraint::None => return None,
        Restraint::Paused => "automatic actions are paused".to_owned(),
        Restraint::ReportOnly => format!("the rule {} only reports", suspicion.rule().word()),
        Restraint::Unclear if suspicion.rule() == AutomaticRule::ClosedPort => {
            "the port may be closed only for the leader".to_owned()
        }
        Restraint::Unclear => "one of its processes still writes somewhere".to_owned(),
        Restraint::ManyAlike => {
            let symptom = shared_symptom(suspicion.rule());
            format!("{} {symptom}. With more than {bound}, a shared fault is likely", suspicion.alike)
        }
        Restraint::FollowsJob => "the job's previous run had the same fault".to_owned(),
        Restraint::JobBound => format!("the job has drained {bound} nodes already"),
        Restraint::UserBound => format!("the jobs of its user have drained {bound} nodes already"),
        Restraint::NoStart => {
            let reason = u16::try_from(decision.reason).ok().and_then(Reason::from_code).unwrap_or_default();
            format!("its next run would wait with the reason {}", reason.text())
        }
    })
}

/// What the nodes or jobs that a rule has counted have in common. It follows their number.
fn shared_symptom(rule: AutomaticRule) -> &'static str {
    match rule {
        AutomaticRule::EarlyLoss | AutomaticRule::TimeoutLoss => "nodes are silent",
        AutomaticRule::Fence => "nodes are silent, lost or fenced",
        AutomaticRule::SuspectNodes | AutomaticRule::PrologEpilog => "nodes fail their jobs",
        AutomaticRule::Move => "nodes were recently set to FAIL",
        AutomaticRule::Hang => "jobs make no progress",
        AutomaticRule::IdleGpus => "jobs have idle GPUs",
        AutomaticRule::Inactive => "jobs have a silent salloc or srun",
        AutomaticRule::ClosedPort => "nodes have an unreachable port",
        AutomaticRule::Unspecified => "nodes or jobs have the same symptom",
    }
}

fn mode(row: &AutomationRow, rule: AutomaticRule) -> &'static str {
    if row.is_paused && rule.can_pause() {
        Restraint::Paused.word()
    } else if row.report_only().any(|listed| listed == rule) {
        Restraint::ReportOnly.word()
    } else {
        "enforced"
    }
}

fn action(rule: AutomaticRule) -> &'static str {
    match rule {
        AutomaticRule::EarlyLoss => "sets a silent node DOWN before SlurmdTimeout, for quick restarts",
        AutomaticRule::TimeoutLoss => "sets a silent node DOWN after SlurmdTimeout",
        AutomaticRule::Fence => "switches a lost node off, with the agents of fence.conf",
        AutomaticRule::SuspectNodes => "drains a node that fails every job, with muster_suspect_nodes",
        AutomaticRule::PrologEpilog => "drains a node whose prolog, epilog or SPANK plugin fails",
        AutomaticRule::Move => "moves a job off a node in the state FAIL, for quick restarts",
        AutomaticRule::Hang => "ends a job without progress, for --hang-timeout",
        AutomaticRule::IdleGpus => "cancels a job whose GPUs are idle, with muster_idle_gpu_end",
        AutomaticRule::Inactive => "ends a job whose salloc or srun is lost, for InactiveLimit",
        AutomaticRule::ClosedPort => "drains a node whose SlurmdPort cannot be reached",
        AutomaticRule::Unspecified => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loss_is_told_with_the_present_state_of_its_node_and_not_after_its_return() {
        let decision = |rule, node: &str| Decision { suspicion: Suspicion::of_node(rule, node), ..Decision::default() };
        let mut decisions = ["n1", "n2"].map(|node| decision(AutomaticRule::TimeoutLoss, node)).to_vec();
        decisions.push(decision(AutomaticRule::SuspectNodes, "n1"));
        let list = ReplicaList {
            automation: Some(Box::new(AutomationRow { decisions, ..AutomationRow::default() })),
            returned_nodes: vec!["n1".into()],
            down_nodes: vec!["n2".into()],
            now_ms: 40_000,
            ..ReplicaList::default()
        };
        let told: Vec<String> = remarks(&list).into_iter().map(|remark| remark.text).collect();
        assert_eq!(
            told,
            ["40 s ago: n2 was set DOWN (silent for 0 s). It is DOWN now.", "40 s ago: n1 was drained (jobs )."]
        );
    }
}
