//! The rules of `deploy/monitoring/alerts.yml` that stand for findings of `muster status`.
//!
//! A finding cannot be made without one, and the tests require its rule and hold the rule's text to the command's.

/// The name of a rule, without `Muster`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub(super) enum Alert {
    NoLeader,
    ControllerDown,
    NoMargin,
    ControllersRefuseEachOther,
    ControllerCannotServe,
    DutyFails,
    TimeAhead,
    ReplicaLostData,
    DiskFillsUp,
    VersionsDiffer,
    ControllerLinkFails,
    CommandsAreRelayed,
    NodesAreRelayed,
    NodesMissTheLeader,
    AllNodesAreSilent,
    SlurmdTimeoutStands,
    NodePortsAreUnreached,
    FenceLinkFails,
    FenceDeviceFails,
    JobsAreFrozen,
    AutomationIsPaused,
    AutomaticRuleWaits,
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::node_finding::Kind;
    use muster_proto::wire::{LeaseTerms, NodeFinding};

    use super::*;
    use crate::own::{NO_LEADER, links, node_findings, outage};

    const RULES: &str = include_str!("../../../../deploy/monitoring/alerts.yml");

    /// The rule in one line.
    fn rule(name: &str) -> String {
        let found = RULES.split("- alert: Muster").find(|rule| rule.lines().next() == Some(name));
        let rule = found.unwrap_or_else(|| panic!("alerts.yml has no rule Muster{name}"));
        Vec::from_iter(rule.split_whitespace()).join(" ")
    }

    fn assert_says(name: &str, text: &str) {
        assert!(rule(name).contains(text), "Muster{name} does not say: {text}");
    }

    #[test]
    fn each_finding_has_a_rule() {
        let schema = schemars::schema_for!(Alert);
        for name in schema.as_value()["enum"].as_array().unwrap() {
            assert_says(name.as_str().unwrap(), "summary:");
        }
    }

    #[test]
    fn the_rule_of_a_finding_about_nodes_has_its_sentences() {
        for kind in (1..).map_while(|number| Kind::try_from(number).ok()) {
            let finding = NodeFinding {
                kind: kind.into(),
                nodes: "{{ $value }} of the nodes".into(),
                peer: "{{ $labels.peer }}".into(),
                ..NodeFinding::default()
            };
            let remark = node_findings::fault("{{ $labels.controller }}", &finding).unwrap().remark();
            let name = format!("{:?}", remark.alert.unwrap());
            assert_says(&name, &remark.text);
            assert_says(&name, &format!("muster_node_findings{{kind=\"{}\"}}", node_findings::word(kind)));
        }
    }

    #[test]
    fn the_rule_of_a_link_between_controllers_has_its_sentences() {
        let fault = links::between_controllers("{{ $labels.controller }}", "{{ $labels.peer }}");
        assert_says("ControllerLinkFails", &fault.remark().text);
    }

    #[test]
    fn the_rules_say_the_same_about_running_jobs_without_a_leader() {
        assert_says("NoLeader", NO_LEADER);
        assert_says("NoLeader", &outage::fate_of_running_jobs(None));
        for (lease_s, has_witnesses, freezes) in
            [(0, true, true), (77, false, false), (77, true, false), (77, true, true)]
        {
            let terms = LeaseTerms { lease_s, has_witnesses, freezes, leaderless_s: None };
            let fate = outage::fate_of_running_jobs(Some(terms)).replace("77", "{{ .Value }}");
            assert_says("NoLeader", &format!("if eq .Labels.end \"{}\" }}}}{fate}", outage::end_of_lease(terms)));
        }
    }
}
