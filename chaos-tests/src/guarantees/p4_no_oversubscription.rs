//! No core of a node is used by two jobs at the same time, and no more jobs have processes than there are licenses for
//! them. Stopped processes use no core, and keep their license.
//!
//! A suspended job is continued so that it can end. So where jobs are suspended, the time after SIGTERM does not count.

use std::collections::BTreeSet;

use crate::oracle::{LICENSES, Run, Seen};

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let mut found = Vec::new();
    let suspends = seen.runs.iter().any(|run| !run.switches_ms.is_empty());
    for (at, run) in seen.runs.iter().enumerate() {
        for other in &seen.runs[..at] {
            if other.node == run.node
                && other.sluid != run.sluid
                && run_together(other, run, suspends)
                && share_a_core(other, run)
            {
                let (node, from) = (&run.node, run.began_ms);
                found.push(format!("uid {} and sluid {} share a core of {node} from {from}", other.sluid, run.sluid));
            }
        }
    }
    found.extend(too_many_licenses(seen));
    found
}

fn too_many_licenses(seen: &Seen) -> Option<String> {
    let licensed: Vec<&Run> = seen.runs.iter().filter(|run| seen.licensed.contains(&run.sluid)).collect();
    licensed.iter().find_map(|new| {
        let at_ms = new.began_ms;
        let lives = |run: &&&Run| (run.began_ms..run.frozen_ms.or(run.over_ms).unwrap_or(u64::MAX)).contains(&at_ms);
        let users: BTreeSet<u64> = licensed.iter().filter(lives).map(|run| run.sluid).collect();
        (users.len() > LICENSES).then(|| format!("at {at_ms} ms the jobs {users:?} use {LICENSES} licenses"))
    })
}

pub(super) fn run_together(one: &Run, other: &Run, suspends: bool) -> bool {
    let others = spans(other, suspends);
    spans(one, suspends).iter().any(|one| others.iter().any(|other| one.0.max(other.0) < one.1.min(other.1)))
}

/// From when until when its processes ran, virtual ms.
fn spans(run: &Run, suspends: bool) -> Vec<(u64, u64)> {
    let end_ms = run.frozen_ms.or(run.told_to_end_ms.filter(|_| suspends)).or(run.over_ms).unwrap_or(u64::MAX);
    let times = [&[run.began_ms], &run.switches_ms[..], &[end_ms]].concat();
    times.chunks_exact(2).map(|span| (span[0], span[1].min(end_ms))).collect()
}

fn share_a_core(one: &Run, other: &Run) -> bool {
    one.cores.iter().zip(&other.cores).any(|(one, other)| one & other != 0)
}

#[cfg(test)]
mod tests {
    use super::super::tests::run;
    use super::*;

    #[test]
    fn a_core_used_by_two_jobs_is_found() {
        let together = Seen { runs: vec![run(1, 1, "n1", 0, Some(6)), run(2, 1, "n1", 5, None)], ..Seen::default() };
        assert_eq!(check(&together).len(), 1);
        let apart = Seen { runs: vec![run(1, 1, "n1", 0, Some(5)), run(2, 1, "n1", 5, None)], ..Seen::default() };
        assert!(check(&apart).is_empty());
    }

    #[test]
    fn a_license_is_in_use_until_the_processes_are_gone() {
        let seen = |over_ms| {
            let cancelled = Run { told_to_end_ms: Some(3), ..run(1, 1, "n1", 0, Some(over_ms)) };
            let runs = vec![cancelled, run(2, 1, "n2", 0, None), run(3, 1, "n3", 5, None), run(4, 1, "n4", 0, None)];
            Seen { runs, licensed: [1, 2, 3].into(), ..Seen::default() }
        };
        assert_eq!([5, 6].map(|over_ms| check(&seen(over_ms)).len()), [0, 1]);
    }

    #[test]
    fn a_core_may_be_used_only_while_the_other_job_is_stopped() {
        let seen = |switches_ms| {
            let first = Run { switches_ms, ..run(1, 1, "n1", 0, None) };
            Seen { runs: vec![first, run(2, 1, "n1", 5, Some(9))], ..Seen::default() }
        };
        let found = [vec![5], vec![5, 9], vec![6, 9], vec![5, 8]].map(|switches| check(&seen(switches)).len());
        assert_eq!(found, [0, 0, 1, 1]);
    }
}
