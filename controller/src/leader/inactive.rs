//! `InactiveLimit`: ends an allocation whose `salloc` or `srun` has stopped sending keepalives.
//!
//! Only a command that this leader has heard can fall silent. So nothing happens to `salloc --no-shell`, to an older command, or
//! to one that has not found the new leader. Silence is counted in rounds, so a leader that stood still has counted none.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_model::cluster::Cluster;
use muster_proto::durable::{EndInactiveJob, command};

use super::late_nodes::RecentlySilent;
use super::term::Term;

/// So many keepalives must be missing, however short `InactiveLimit` is.
const MISSED_MIN: u32 = 6;

/// The `salloc` or `srun` of one job.
struct WatchedCommand {
    interval: Duration,
    silence: Duration,
}

pub(super) async fn run(term: Term) {
    let round = term.controller.settings.timers.look_again;
    let mut watched = BTreeMap::new();
    let mut silent_nodes = RecentlySilent::default();
    // What came before a pause of the duties is outdated.
    term.member.keepalives.take();
    loop {
        tokio::time::sleep(round).await;
        for (sluid, interval) in term.member.keepalives.take() {
            watched.insert(sluid, WatchedCommand { interval, silence: Duration::ZERO });
        }
        term.member.local.read(|cluster| {
            watched.retain(|sluid, _| cluster.jobs.get(*sluid).is_some_and(|job| !job.state().is_finished()));
            for (sluid, command) in &mut watched {
                let counts = hears_job(&term, cluster, *sluid, &mut silent_nodes);
                command.silence = if counts { command.silence + round } else { Duration::ZERO };
            }
        });
        for (sluid, command) in &watched {
            if command.silence > command.interval * MISSED_MIN {
                end_if_inactive(&term, *sluid, command.silence).await;
            }
        }
    }
}

/// Whether the job runs, and one of its nodes is heard. If none is, the leader itself may be cut off.
fn hears_job(term: &Term, cluster: &Cluster, sluid: u64, silent_nodes: &mut RecentlySilent) -> bool {
    let attempt = cluster.jobs.get(sluid).and_then(|job| job.running_attempt());
    attempt.is_some_and(|attempt| attempt.nodes.iter().any(|part| !silent_nodes.includes(term, part.node)))
}

async fn end_if_inactive(term: &Term, sluid: u64, silence: Duration) {
    let end = EndInactiveJob { sluid, silent_ms: u64::try_from(silence.as_millis()).unwrap_or(u64::MAX) };
    let Some(suspicion) = term.member.local.read(|cluster| cluster.inactivity(&end)) else { return };
    if term.decide(suspicion).await.acts() {
        // After a failure, the next round derives it again.
        let _ = term.member.proposer.propose_as_leader(command::Body::EndInactiveJob(end)).await;
    }
}
