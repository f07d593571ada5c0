//! Says what happens to running jobs while no leader answers, and when.

use muster_proto::wire::LeaseTerms;

use super::status::{Answer, ControllerAnswer};

/// A controller that a leader has answered within this time has one. It asks once a second.
const LED_S_MAX: u64 = 2;

/// `None`: the answers do not show that the nodes lack a leader.
pub fn running_jobs_without_leader(pinged: &[ControllerAnswer]) -> Option<String> {
    let answers = || pinged.iter().map(|(_, _, answer)| answer);
    let terms = answers().filter_map(|answer| answer.pong()?.leases);
    let Some(terms) = terms.min_by_key(|terms| terms.leaderless_s.unwrap_or(u64::MAX)) else {
        return answers().all(Answer::is_silence).then(|| fate_of_running_jobs(None));
    };
    let is_led = terms.leaderless_s.is_some_and(|waited_s| waited_s <= LED_S_MAX);
    if is_led && answers().any(|answer| matches!(answer, Answer::Unreached { .. })) {
        // Only this host lacks the leader.
        return None;
    }
    Some(fate_of_running_jobs(Some(terms)))
}

/// What a node does at the end of its lease, as the metrics name it.
pub fn end_of_lease(terms: LeaseTerms) -> &'static str {
    match terms {
        LeaseTerms { lease_s: 0, .. } => "none",
        LeaseTerms { has_witnesses: false, .. } => "kill",
        LeaseTerms { freezes: false, .. } => "kill_without_witnesses",
        LeaseTerms { .. } => "freeze_without_witnesses",
    }
}

/// `None`: no controller has said which leases the nodes keep.
pub(super) fn fate_of_running_jobs(terms: Option<LeaseTerms>) -> String {
    let Some(terms) = terms else {
        return "Running jobs continue, unless their node keeps a lease that it cannot renew for LeaseSec (by default 300 s). \
                See \"Leases\" in docs/operating/failed-nodes.md."
            .to_owned();
    };
    if terms.lease_s == 0 {
        return "Running jobs continue, however long the controllers are away.".to_owned();
    }
    let lease_s = u64::from(terms.lease_s);
    let deadline = match terms.leaderless_s {
        None => format!("{lease_s} s after the last leader was lost"),
        Some(waited_s) if waited_s < lease_s => format!("in about {} s", lease_s - waited_s),
        Some(waited_s) => format!("at the end of its lease, which was about {} s ago", waited_s - lease_s),
    };
    if !terms.has_witnesses {
        return format!("Each node kills its running jobs {deadline} (ProofOfDeath=lease). They are requeued later.");
    }
    let (verb, afterwards) = if terms.freezes {
        (
            "freezes",
            "They continue when these controllers have a majority again. A restore or a forced recovery ends them.",
        )
    } else {
        ("kills", "They are requeued later.")
    };
    format!(
        "Running jobs continue on each node that reaches most of its witnesses. Any other node {verb} its jobs {deadline}. {afterwards}"
    )
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::Pong;

    use super::*;

    #[test]
    fn no_deadline_is_told_if_only_this_host_lacks_the_leader() {
        let told = |leaderless_s, other: Answer| {
            let leases = Some(LeaseTerms { lease_s: 300, leaderless_s: Some(leaderless_s), ..LeaseTerms::default() });
            let answers = [Answer::Pong(Pong { leases, ..Pong::default() }), other];
            running_jobs_without_leader(&answers.map(|answer| (String::new(), String::new(), answer)))
        };
        let unreached = || Answer::Unreached { from: "This host".into(), heard_by: "c2".into() };
        assert_eq!(told(0, unreached()), None);
        assert!(told(40, unreached()).unwrap().contains("in about 260 s"));
        assert!(told(1, Answer::None).unwrap().contains("in about 299 s"));
    }

    #[test]
    fn the_deadline_counts_from_the_loss_of_the_leader() {
        let terms = LeaseTerms { lease_s: 300, has_witnesses: true, freezes: true, leaderless_s: Some(40) };
        assert!(fate_of_running_jobs(Some(terms)).contains("Any other node freezes its jobs in about 260 s."));
        let over = LeaseTerms { has_witnesses: false, leaderless_s: Some(310), ..terms };
        assert!(
            fate_of_running_jobs(Some(over))
                .contains("kills its running jobs at the end of its lease, which was about 10 s ago")
        );
    }
}
