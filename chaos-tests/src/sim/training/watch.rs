//! Looks at a replica's state for what has become of the job, and of nodes that fail jobs.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};

use muster_model::cluster::{Cluster, Job};
use muster_proto::durable::{AutomaticRule, EndCause, FaultKind, Interruption};

use super::{JOB_NODES, SLURMD_TIMEOUT_S};
use crate::oracle::training::TrainingSeen;
use crate::sim::states;

#[derive(Default)]
pub(in crate::sim) struct TrainingWatch {
    /// What was counted, with the number of its attempt or its node.
    counted: BTreeSet<(u32, &'static str)>,
    /// By index of the node: the restraint that has first kept it in service, and when, in cluster time.
    kept_in_service: BTreeMap<u32, (&'static str, u64)>,
}

impl TrainingWatch {
    /// Looks at the leader's state, which is `every_ms` later than at the last look. Returns the states that are new.
    pub(in crate::sim) fn look(
        &mut self,
        cluster: &Cluster,
        seen: &mut TrainingSeen,
        now_ms: u64,
        every_ms: u64,
    ) -> Vec<&'static str> {
        let mut reached = Vec::new();
        for node in cluster.nodes.iter() {
            if node.faults().iter().any(|fault| fault.kind() == FaultKind::FailedJobs) {
                seen.drained.insert(node.name().to_owned());
                reached.push((node.index(), states::DRAINED_FOR_FAILURES));
            }
        }
        if let Some(job) = seen.sluid.and_then(|sluid| cluster.jobs.get(sluid)) {
            if let Some(last) = job.row.recovery.as_ref().and_then(|recovery| recovery.last.as_ref()) {
                seen.ended_as_hung.extend((last.kind() == FaultKind::Hang).then_some(last.attempt));
                reached.extend(state_of(last).map(|state| (last.attempt, state)));
            }
            if waits_beside_idle_nodes(cluster, job) {
                match seen.needless_waits.last_mut().filter(|(_, to_ms)| *to_ms + every_ms >= now_ms) {
                    Some((_, to_ms)) => *to_ms = now_ms,
                    None => seen.needless_waits.push((now_ms, now_ms)),
                }
            }
        }
        let mut new: Vec<_> =
            reached.into_iter().filter(|it| self.counted.insert(*it)).map(|(_, state)| state).collect();
        self.count_failed_launches(cluster, seen, &mut new);
        new
    }

    fn count_failed_launches(&mut self, cluster: &Cluster, seen: &mut TrainingSeen, new: &mut Vec<&'static str>) {
        for decision in cluster.automation().decisions.iter().filter(|decision| !decision.acts()) {
            if decision.suspicion.rule() == AutomaticRule::PrologEpilog
                && let Some(node) = cluster.nodes.by_name(&decision.suspicion.node)
                && let Entry::Vacant(first) = self.kept_in_service.entry(node.index())
            {
                first.insert((decision.restraint().word(), decision.at_ms));
                new.push(states::KEPT_IN_SERVICE);
            }
        }
        for job in cluster.jobs.iter() {
            let Some(attempt) = job.newest_attempt().filter(|it| it.cause() == EndCause::LaunchFailed) else {
                continue;
            };
            let mut kept = attempt.nodes.iter().filter_map(|part| self.kept_in_service.get(&part.node));
            let restraint = kept.find(|(_, since_ms)| *since_ms < attempt.placed_ms).map(|(word, _)| *word);
            if let Entry::Vacant(launch) = seen.failed_launches.entry((job.sluid(), attempt.number)) {
                launch.insert(restraint);
                new.push(restraint.map_or(states::LAUNCHES_OF_PLAIN_RULE, |_| states::LAUNCHES_AFTER_RESTRAINT));
            }
        }
    }
}

fn state_of(interruption: &Interruption) -> Option<&'static str> {
    let noticed_ms = interruption.ended_ms.saturating_sub(interruption.began_ms);
    match interruption.kind() {
        FaultKind::Silence if noticed_ms < u64::from(SLURMD_TIMEOUT_S) * 1_000 => Some(states::EARLY_RESTARTS),
        FaultKind::Gpu => Some(states::RESTARTS_FOR_GPUS),
        FaultKind::Hang => Some(states::RESTARTS_AFTER_HANGS),
        FaultKind::Exit => Some(states::RESTARTS_AFTER_EXITS),
        _ => None,
    }
}

fn waits_beside_idle_nodes(cluster: &Cluster, job: &Job) -> bool {
    let idle = cluster.nodes.iter().filter(|node| node.is_usable() && node.allocations.is_empty());
    job.newest_attempt().is_some()
        && job.is_startable()
        && job.begin_ms() <= cluster.now_ms()
        && idle.count() >= JOB_NODES as usize
}
