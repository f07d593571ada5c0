//! A job that had ended before a restore does not run again by itself.

use crate::oracle::Seen;

/// Slurm's number of the batch step.
const BATCH: u32 = 0xffff_fffb;

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let Some(restored_ms) = seen.restored_ms else { return Vec::new() };
    // Users release and requeue jobs, and so does the loss of a node.
    let is_left_alone = |sluid: &u64| !seen.endable.contains(sluid) && !seen.released.contains_key(sluid);
    let scripts = || seen.runs.iter().filter(|run| run.step == BATCH && is_left_alone(&run.sluid));
    let ended = scripts().filter(|run| run.ended_with.is_some() && run.over_ms.is_some_and(|ms| ms < restored_ms));
    let twice = ended.filter(|run| {
        let mut nodes = seen.placed.get(&(run.sluid, run.attempt)).into_iter().flatten();
        !nodes.any(|node| seen.node_faults.contains_key(node))
            && scripts().any(|other| other.sluid == run.sluid && other.began_ms > restored_ms)
    });
    twice
        .map(|run| format!("sluid {} ended at {:?}, and ran again after the restore", run.sluid, run.over_ms))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::tests::run;
    use super::*;
    use crate::oracle::Run;

    #[test]
    fn a_second_run_after_a_restore_is_found() {
        let script =
            |began_ms| Run { step: BATCH, ended_with: Some(0), ..run(1, 1, "n1", began_ms, Some(began_ms + 1)) };
        let mut seen = Seen { runs: vec![script(1), script(9)], restored_ms: Some(5), ..Seen::default() };
        assert_eq!(check(&seen).len(), 1);
        seen.released.insert(1, 7);
        assert_eq!(check(&seen).len(), 0);
    }
}
