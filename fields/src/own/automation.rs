//! Automatic actions in words and as JSON, for `muster automation`, `muster status`, the doctor and the log.

use muster_dialect::printable::printable;
use muster_dialect::state::Reason;
use muster_proto::durable::{AutomaticRule, AutomationRow, Decision, Restraint, Suspicion};
use muster_proto::wire::ReplicaList;
use serde::Serialize;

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
pub fn remarks(list: &ReplicaList) -> Vec<String> {
    let Some(row) = list.automation.as_deref() else { return Vec::new() };
    let mut lines = Vec::new();
    lines.extend(pause(row, list.now_ms).map(|pause| format!("{pause}. To end that, run: muster automation resume")));
    lines.extend(reporting_rules(row).map(|rules| format!("These rules only report what they would do: {rules}.")));
    let recent: Vec<&Decision> = recent(row, list.now_ms).collect();
    for decision in &recent[recent.len().saturating_sub(REMARKED_MAX)..] {
        lines.push(format!("{} s ago: {}.", list.now_ms.saturating_sub(decision.at_ms) / 1_000, sentence(decision)));
    }
    if recent.len() > REMARKED_MAX {
        lines.push("For further automatic actions, run: muster automation status".to_owned());
    }
    lines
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

pub(super) fn recent(row: &AutomationRow, now_ms: u64) -> impl Iterator<Item = &Decision> {
    row.decisions.iter().filter(move |decision| now_ms.saturating_sub(decision.at_ms) < RECENT_MS)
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
            "the leader reaches no node, and a firewall may block only the controllers".to_owned()
        }
        Restraint::Unclear => "one of its processes still writes somewhere".to_owned(),
        Restraint::ManyAlike => {
            let subjects = if suspicion.node.is_empty() { "jobs" } else { "nodes" };
            format!(
                "{} {subjects} have the same symptom, and more than {bound} point to a fault of the site",
                suspicion.alike
            )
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
