//! Says in which case a job of this cluster can run twice at the same time.

use muster_dialect::conf::Proof;
use muster_proto::wire::FenceList;

use super::findings::{Check, Findings, Level};

pub(super) fn check(findings: &mut Findings, list: &FenceList) {
    let (level, what, advice) = match list.proof.as_str() {
        "" => (Level::Ok, "a job runs again only after proof that its node is off", ""),
        proof if proof == Proof::Timeout.shown() => (
            Level::Warning,
            "a job runs twice if its node is only cut off",
            "choose another ProofOfDeath: docs/operating/failed-nodes.md",
        ),
        _ if list.has_watchdog => (Level::Ok, "a job can run twice only if its node is a paused virtual machine", ""),
        _ => (
            Level::Warning,
            "a job can run twice if its node stands still for longer than the lease",
            "set WatchdogDevice, or use fence agents: docs/operating/failed-nodes.md",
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
            let (mut findings, proof) = (Findings::default(), proof.map_or("", |proof| proof.shown()).to_owned());
            check(&mut findings, &FenceList { proof, has_watchdog, ..FenceList::default() });
            findings.as_text().lines().next().unwrap().to_owned()
        };
        assert!(first_line(None, false).starts_with("ok       fencing       cluster: a job runs again only"));
        assert!(first_line(Some(Proof::Timeout), true).starts_with("warning  fencing       cluster: a job runs twice"));
        assert!(first_line(Some(Proof::Witness), false).starts_with("warning  fencing       cluster: a job can run"));
        assert!(first_line(Some(Proof::Lease), true).ends_with("paused virtual machine"));
    }
}
