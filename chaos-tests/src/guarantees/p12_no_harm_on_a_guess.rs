//! When a rack, a room or a shared service is away, no healthy job is ended and no healthy node is switched off.
//!
//! The outages of these runs are shorter than `SlurmdTimeout` and hit more than `MaxFences` nodes. So none of the
//! exceptions of P12 applies, and a run may end early only if one of its nodes has lost its power.

use std::collections::BTreeMap;

use muster_dialect::step::StepId;

use crate::oracle::Seen;

pub(super) fn check(seen: &Seen) -> Vec<String> {
    let truth = &seen.outages;
    let mut found = costs_of_restraints(seen);
    if truth.healthy_jobs.is_empty() {
        return found;
    }
    let scripts = seen.runs.iter().filter(|run| run.step == StepId::BATCH.0 && truth.healthy_jobs.contains(&run.sluid));
    for run in scripts.filter(|run| run.ended_with.is_none()) {
        let Some(over_ms) = run.over_ms else { continue };
        let nodes = seen.placed.get(&(run.sluid, run.attempt)).map_or(&[][..], Vec::as_slice);
        let has_hit = |(node, at_ms): &(String, u64)| nodes.contains(node) && (run.began_ms..=over_ms).contains(at_ms);
        if !truth.power_cuts.iter().any(has_hit) {
            found.push(format!("a healthy job was ended: sluid {} on {} at {over_ms} ms", run.sluid, run.node));
        }
    }
    for (node, at_ms) in &truth.fenced_alive {
        found.push(format!("a healthy node was switched off: {node} at {at_ms} ms"));
    }
    found
}

/// Holding back costs no more jobs than acting. A run is shorter than the pause after which a node is tried again.
fn costs_of_restraints(seen: &Seen) -> Vec<String> {
    let mut costs = BTreeMap::<Option<&str>, u32>::new();
    for restraint in seen.training.failed_launches.values() {
        *costs.entry(*restraint).or_default() += 1;
    }
    let plain = costs.remove(&None).unwrap_or(0);
    let line = |(word, jobs): (Option<&str>, u32)| {
        format!("a restraint has cost jobs: {jobs} for {}, beside {plain} with Slurm's rule", word.unwrap_or_default())
    };
    costs.into_iter().map(line).collect()
}

#[cfg(test)]
mod tests {
    use super::super::tests::run;
    use super::*;
    use crate::oracle::Run;

    #[test]
    fn only_a_power_cut_of_its_own_node_during_the_run_excuses_an_end() {
        let script = Run { step: StepId::BATCH.0, ..run(1, 1, "n1", 10, Some(50)) };
        let mut seen = Seen { runs: vec![script], ..Seen::default() };
        seen.placed.insert((1, 1), vec!["n1".into(), "n2".into()]);
        seen.outages.healthy_jobs.insert(1);
        seen.outages.power_cuts = vec![("n2".into(), 5), ("n3".into(), 40)];
        assert_eq!(check(&seen).len(), 1);
        seen.outages.power_cuts.push(("n2".into(), 40));
        assert_eq!(check(&seen).len(), 0);
        seen.outages.fenced_alive.push(("n4".into(), 60));
        assert_eq!(check(&seen), ["a healthy node was switched off: n4 at 60 ms"]);
    }
}
