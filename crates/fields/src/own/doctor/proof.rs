//! Says in which case a job of this cluster can run twice at the same time, or has to wait for an administrator.

use muster_dialect::conf::Proof;
use muster_proto::wire::FenceList;

use super::advice::Advice;
use super::findings::{Check, Findings, Level};

pub(super) fn check(findings: &mut Findings, list: &FenceList) {
    // By default, nodes without a freezer keep no lease.
    let is_unused = list.proof == Proof::Witness.shown() && list.leased.is_empty() && !list.unleased.is_empty();
    let proof = if is_unused { "" } else { list.proof.as_str() };
    if proof.is_empty() && !list.configured {
        let what = "jobs of a dead node wait until it returns, or until you run \"muster node confirm-dead\"";
        return findings.warn_of_choice(Check::Fencing, "cluster", what, Advice::CHOOSE_PROOF);
    }
    let (level, what, advice) = match proof {
        "" => (Level::Ok, "a job runs again only after proof that its node is off", Advice::NONE),
        proof if proof == Proof::Timeout.shown() => {
            (Level::Warning, "a job runs twice if its node is only cut off", Advice::CHOOSE_OTHER_PROOF)
        }
        _ if list.has_watchdog => {
            (Level::Ok, "a job can run twice only if its node is a paused virtual machine", Advice::NONE)
        }
        _ if list.fences_all => {
            (Level::Ok, "a job can run twice only if its node stands still, and is not fenced in time", Advice::NONE)
        }
        _ => (
            Level::Warning,
            "a job can run twice if its node stands still for longer than the lease",
            Advice::SET_WATCHDOG,
        ),
    };
    findings.add(Check::Fencing, level, "cluster", what, advice);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_proof_that_can_fail_is_named() {
        let first_line = |proof: Option<Proof>, has_watchdog| {
            let (mut findings, proof) = (Findings::new(30), proof.map_or("", |proof| proof.shown()).to_owned());
            check(&mut findings, &FenceList { proof, has_watchdog, configured: true, ..FenceList::default() });
            findings.as_text().lines().next().unwrap().to_owned()
        };
        assert!(first_line(None, false).starts_with("ok       fencing       cluster: a job runs again only"));
        assert!(first_line(Some(Proof::Timeout), true).starts_with("warning  fencing       cluster: a job runs twice"));
        assert!(first_line(Some(Proof::Witness), false).starts_with("warning  fencing       cluster: a job can run"));
        assert!(first_line(Some(Proof::Lease), true).ends_with("paused virtual machine"));
    }

    #[test]
    fn leases_beside_fence_agents_for_all_nodes_are_no_warning() {
        let mut findings = Findings::new(30);
        let proof = Proof::Witness.shown().to_owned();
        check(&mut findings, &FenceList { proof, configured: true, fences_all: true, ..FenceList::default() });
        assert!(findings.as_text().ends_with("is not fenced in time\nfailed: 0, warnings: 0\n"));
    }

    #[test]
    fn witnesses_are_no_proof_if_no_node_keeps_a_lease() {
        let mut findings = Findings::new(30);
        let proof = Proof::Witness.shown().to_owned();
        check(&mut findings, &FenceList { proof, unleased: "n[1-6]".to_owned(), ..FenceList::default() });
        assert!(findings.as_text().starts_with("warning  fencing       cluster: jobs of a dead node wait"));
    }

    #[test]
    fn a_cluster_without_any_proof_gets_a_warning_that_changes_no_exit_code() {
        let mut findings = Findings::new(30);
        check(&mut findings, &FenceList::default());
        assert!(findings.as_text().starts_with("warning  fencing       cluster: jobs of a dead node wait"));
        assert!(!findings.has_failed());
        let (code, line) = findings.as_check(std::time::Duration::ZERO);
        assert_eq!(code, 0);
        assert!(line.starts_with("MUSTER OK: all checks pass | failed=0;;0;0 warnings=0;"), "{line}");
    }
}
