//! The checks of nodes, from what they have told the leader.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::{NodeBase, NodeRow, power::State};
use muster_proto::wire::{KeyVerdict, NodeInfo, NodeList, PowerRuleList, Trouble};

use super::advice::Advice;
use super::controllers::{add_trouble, check_certificates, check_clock, check_version};
use super::drains;
use super::findings::{Check, Findings, Level};

/// `explained`: nodes whose daemons may run although they are silent.
pub(super) fn check(findings: &mut Findings, list: &NodeList, version: &str, explained: &BTreeSet<String>) {
    let mut troubled: BTreeMap<_, Vec<(&str, &Trouble)>> = BTreeMap::new();
    for node in &list.nodes {
        let Some(row) = node.row.as_ref().filter(|row| row.base() != NodeBase::Future) else { continue };
        match obstacle(row) {
            Some((.., Advice::START_NODE | Advice::START_NEW_NODE)) if explained.contains(&row.name) => {}
            None if explained.contains(&row.name) => {}
            None if sleeps(row) => findings.ok(Check::Nodes, &row.name, "suspended by power saving, and not tried"),
            Some((check, level, what, advice)) => findings.add(check, level, &row.name, &what, advice),
            None => check_serving(findings, node, row),
        }
        if row.not_responding || row.epoch == 0 || sleeps(row) {
            continue;
        }
        for trouble in &node.troubles {
            troubled.entry((&trouble.subject, &trouble.why)).or_default().push((&row.name, trouble));
        }
        check_version(findings, &row.name, &row.version, version);
        // A new leader knows neither before the node's next heartbeat.
        if let Some(ahead_ms) = node.clock_ahead_ms {
            check_clock(findings, &row.name, ahead_ms.unsigned_abs() / 1000);
            check_certificates(findings, &row.name, node.certificates_end_s, list.now_ms / 1000);
        }
    }
    for nodes in troubled.values() {
        add_shared_trouble(findings, nodes);
    }
}

/// Another system runs the work of this node, so it has no daemon to check.
pub(super) fn check_external(findings: &mut Findings, row: &NodeRow) {
    if row.drain || row.fail || row.base() == NodeBase::Down {
        let what = format!("external, and out of service: {}", row.reason);
        findings.add(Check::Nodes, Level::Warning, &row.name, &what, Advice::CHECK_OTHER_SYSTEM);
    } else {
        findings.ok(Check::Nodes, &row.name, "external, and not tried");
    }
}

/// Nodes with the same trouble share a line, which has the longest duration. Each has noticed it at another time.
fn add_shared_trouble(findings: &mut Findings, nodes: &[(&str, &Trouble)]) {
    let lasted_s = nodes.iter().map(|(_, trouble)| trouble.lasted_s).max().unwrap_or_default();
    for (name, trouble) in nodes {
        let what = format!("{}: {}, for {lasted_s} s", trouble.subject, trouble.why);
        add_trouble(findings, Check::Nodes, name, trouble, &what);
    }
}

/// Whether the node can get a job. A test job must not resume nodes, which may cost money.
pub fn serves(row: &NodeRow) -> bool {
    row.base() == NodeBase::Up && obstacle(row).is_none() && !sleeps(row)
}

/// Whether power saving has the node off, or on its way down or up.
pub fn sleeps(row: &NodeRow) -> bool {
    row.power.is_some_and(|power| power.state() != State::On)
}

fn check_serving(findings: &mut Findings, node: &NodeInfo, row: &NodeRow) {
    findings.ok(Check::Nodes, &row.name, "in service");
    check_key(findings, &row.name, node.key_verdict());
    findings.ok(Check::Disks, &row.name, "enough space");
    // An operator can resume a node that lacks devices, and the list of nodes does not show that.
    let what =
        if node.gres.is_empty() { "no generic resources are configured" } else { "not drained for a missing device" };
    findings.ok(Check::Devices, &row.name, what);
}

fn check_key(findings: &mut Findings, name: &str, verdict: KeyVerdict) {
    let what = match verdict {
        KeyVerdict::Accepted => return findings.ok(Check::Munge, name, "credentials are accepted"),
        KeyVerdict::Untested => return findings.ok(Check::Munge, name, "not tried"),
        KeyVerdict::OtherKey => "its key differs from the leader's",
        KeyVerdict::OtherTime => "its clock differs too much from the leader's",
    };
    findings.add(Check::Munge, Level::Failed, name, what, Advice::SHARE_KEY);
}

/// Why the node gets no jobs, and what to do.
fn obstacle(row: &NodeRow) -> Option<(Check, Level, String, Advice)> {
    let failed = |check, what: &str, advice| Some((check, Level::Failed, what.to_owned(), advice));
    let cause = &row.drain_auto[..];
    match () {
        () if row.removed && row.not_responding => {
            failed(Check::Nodes, "is not in slurm.conf, still has jobs, and does not answer", Advice::CONFIRM_DEAD)
        }
        () if row.removed => Some((
            Check::Nodes,
            Level::Warning,
            "is not in slurm.conf, and still has jobs".to_owned(),
            Advice::AWAIT_JOBS,
        )),
        () if row.epoch == 0 => failed(Check::Nodes, "has never registered", Advice::START_NEW_NODE),
        () if cause == "Key revoked" => failed(Check::Nodes, cause, Advice::JOIN_AGAIN),
        () if cause.starts_with("Refused") => failed(Check::Nodes, cause, Advice::SEE_REFUSALS),
        () if row.not_responding => failed(Check::Nodes, "does not answer", Advice::START_NODE),
        () if !cause.is_empty() => {
            let (check, advice) = drains::remedy(row);
            failed(check, &drains::describe(row), advice)
        }
        // The list of nodes shows a hot node as drained, with this reason unless it has another one.
        () if row.too_hot_ms != 0 && row.reason == "Too hot" => {
            Some((Check::Nodes, Level::Warning, "too hot".to_owned(), Advice::COOL))
        }
        () if row.drain || row.fail || row.base() == NodeBase::Down => {
            Some((Check::Nodes, Level::Warning, format!("out of service: {}", row.reason), Advice::RESUME))
        }
        () => None,
    }
}

/// A rule loses its nodes when its rack, feature or partition gets another name.
pub fn check_power_rules(findings: &mut Findings, list: &PowerRuleList) {
    for rule in list.rules.iter().filter(|info| info.nodes == 0).filter_map(|info| info.rule.as_ref()) {
        let what = format!("the power rule {} has no nodes", rule.name);
        findings.add(Check::Nodes, Level::Warning, "cluster", &what, Advice::CHANGE_POWER_RULE);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn missing_prolog(lasted_s: u64) -> Trouble {
        Trouble { subject: "Prolog".into(), why: "/share/prolog: gone".into(), lasted_s, is_hang: false }
    }

    #[test]
    fn each_fault_of_a_node_is_told_under_its_check() {
        let node = |name: &str, change: fn(&mut NodeInfo, &mut NodeRow)| {
            let mut row = NodeRow { name: name.into(), epoch: 1, version: "2".into(), ..NodeRow::default() };
            row.set_base(NodeBase::Up);
            let mut info = NodeInfo { clock_ahead_ms: Some(-900), certificates_end_s: u64::MAX, ..NodeInfo::default() };
            change(&mut info, &mut row);
            NodeInfo { row: Some(row), ..info }
        };
        let nodes = vec![
            node("n1", |info, _| info.set_key_verdict(KeyVerdict::Accepted)),
            node("n2", |info, _| info.clock_ahead_ms = Some(-120_000)),
            node("n3", |info, _| info.certificates_end_s = 86_400 * 3 + 5),
            node("n4", |_, row| row.version = "1".into()),
            node("n5", |_, row| row.drain_auto = "gres/gpu count reported lower than configured (0 < 4)".into()),
            node("n6", |_, row| row.not_responding = true),
            node("n7", |_, row| row.not_responding = true),
            node("n8", |_, row| (row.drain, row.reason) = (true, "new fan".into())),
            node("n9", |_, row| row.not_responding = true),
            node("p1", |info, _| info.troubles = vec![missing_prolog(40)]),
            node("p2", |info, _| info.troubles = vec![missing_prolog(33)]),
        ];
        let mut findings = Findings::new(30);
        check(&mut findings, &NodeList { nodes, ..NodeList::default() }, "2", &BTreeSet::from(["n9".to_owned()]));
        let text = findings.as_text();
        let told: Vec<&str> = text.lines().filter(|line| !line.starts_with(['o', ' '])).collect();
        assert_eq!(
            told,
            [
                "FAILED   clocks        n2: differs by 120 s",
                "warning  certificates  n3: expires in 3 days",
                "warning  versions      n4: 1, and the leader has 2",
                "FAILED   nodes         p[1-2]: Prolog: /share/prolog: gone, for 40 s",
                "FAILED   nodes         n[6-7]: does not answer",
                "warning  nodes         n8: out of service: new fan",
                "FAILED   devices       n5: gres/gpu count reported lower than configured (0 < 4)",
                "failed: 4, warnings: 3",
            ]
        );
        assert!(text.contains("ok       nodes         n[1-4],p[1-2]: in service\n"), "{text}");
        assert!(
            text.contains(" n1: credentials are accepted\n") && text.contains(" n[2-4],p[1-2]: not tried\n"),
            "{text}"
        );
    }
}
