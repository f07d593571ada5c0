//! Says what happens to running jobs while no leader answers, and when.

use muster_proto::wire::LeaseTerms;

/// `None`: no controller has said which leases the nodes keep.
pub fn fate_of_running_jobs(terms: Option<LeaseTerms>) -> String {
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
    use super::*;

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
