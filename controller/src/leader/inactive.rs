//! `InactiveLimit`: ends an allocation whose `salloc` or `srun` has stopped sending keepalives.
//!
//! Only a command that this leader has heard can fall silent. So nothing happens to `salloc --no-shell`, or
//! to a command that has not found the new leader. Silence is counted in rounds, so a leader that stood still has counted none.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_model::cluster::Cluster;
use muster_proto::durable::{EndInactiveJob, command};

use super::late_nodes::RecentlySilent;
use super::term::Term;

/// So many keepalives must be missing, however short `InactiveLimit` is.
const MISSED_MIN: u32 = 6;
/// After so many missing keepalives, no healthy command has a similar silence.
const MISSED_UNTIL_COUNT: u32 = 4;

/// The `salloc` or `srun` of one job.
struct WatchedCommand {
    interval: Duration,
    silence: Duration,
    /// The last part of the silence, in which the job was seen to run no tasks.
    idle: Duration,
    /// The commands that fell silent with this one; 0: not counted yet. It does not fall while they return one by one.
    alike: usize,
}

impl WatchedCommand {
    fn heard(interval: Duration) -> Self {
        Self { interval, silence: Duration::ZERO, idle: Duration::ZERO, alike: 0 }
    }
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
            watched.insert(sluid, WatchedCommand::heard(interval));
        }
        term.member.local.read(|cluster| {
            watched.retain(|sluid, _| cluster.jobs.get(*sluid).is_some_and(|job| !job.state().is_finished()));
            for (sluid, command) in &mut watched {
                let counts = is_seen_idle(&term, cluster, *sluid, &mut silent_nodes);
                command.idle = if counts { command.idle + round } else { Duration::ZERO };
                command.silence += round;
            }
        });
        count_alike(&mut watched);
        for (sluid, command) in &watched {
            if command.idle > command.interval * MISSED_MIN {
                end_if_inactive(&term, *sluid, command).await;
            }
        }
    }
}

/// Counts early, before the first of them returns or its job ends. Their last keepalives lie about one interval apart.
fn count_alike(watched: &mut BTreeMap<u64, WatchedCommand>) {
    let silences: Vec<Duration> = watched.values().map(|command| command.silence).collect();
    for command in watched.values_mut().filter(|it| it.alike == 0 && it.silence > it.interval * MISSED_UNTIL_COUNT) {
        command.alike = silences.iter().filter(|it| it.abs_diff(command.silence) <= command.interval * 2).count();
    }
}

/// Whether the job runs no tasks, and one of its nodes is heard. If none is, the leader itself may be cut off.
fn is_seen_idle(term: &Term, cluster: &Cluster, sluid: u64, silent_nodes: &mut RecentlySilent) -> bool {
    let attempt = cluster.jobs.get(sluid).filter(|job| !job.runs_tasks()).and_then(|job| job.running_attempt());
    attempt.is_some_and(|attempt| attempt.nodes.iter().any(|part| !silent_nodes.includes(term, part.node)))
}

async fn end_if_inactive(term: &Term, sluid: u64, watched: &WatchedCommand) {
    let end = EndInactiveJob { sluid, silent_ms: u64::try_from(watched.idle.as_millis()).unwrap_or(u64::MAX) };
    let Some(suspicion) = term.member.local.read(|cluster| cluster.inactivity(&end)) else { return };
    if term.decide(suspicion.among(watched.alike)).await.acts() {
        // After a failure, the next round derives it again.
        let _ = term.member.proposer.propose_as_leader(command::Body::EndInactiveJob(end)).await;
    }
}
