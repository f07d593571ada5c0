//! Records in the audit when a controller is lost, falls sick, returns, or votes again after a repair.
//!
//! The state has what was recorded last, so a new leader neither repeats nor misses a change.

use std::collections::BTreeMap;

use muster_model::cluster::Feature;
use muster_proto::durable::{RecordReplicaHealth, ReplicaHealth, ReplicaRow, command};
use tokio::time::{Instant, sleep};

use super::term::Term;
use crate::services::health::NEED_NAMES;

pub(super) async fn run(term: Term) {
    // Since when each replica has had its present health.
    let mut seen: BTreeMap<u64, (ReplicaHealth, Instant)> = BTreeMap::new();
    loop {
        sleep(term.controller.settings.timers.health_check).await;
        let rows: Vec<ReplicaRow> = term.member.local.read(|cluster| match cluster.has(Feature::Repairs) {
            true => cluster.replicas.iter().filter(|row| !row.retired).cloned().collect(),
            false => Vec::new(),
        });
        for row in rows {
            let (health, lacks) = health_of(&term, &row);
            let known = seen.entry(row.replica).or_insert((health, Instant::now()));
            if known.0 != health {
                *known = (health, Instant::now());
            }
            let (lasted_ms, now_ms) = (known.1.elapsed().as_millis() as u64, term.member.now_ms());
            if term.member.local.read(|cluster| cluster.is_health_due(&row, health, lasted_ms, now_ms)) {
                let record = RecordReplicaHealth { replica: row.replica, health: health.into(), lacks };
                // The next round derives it again.
                let _ = term.member.proposer.propose_as_leader(command::Body::RecordReplicaHealth(record)).await;
            }
        }
    }
}

/// With the names of what a sick controller lacks.
fn health_of(term: &Term, row: &ReplicaRow) -> (ReplicaHealth, String) {
    let member = &term.member;
    let is_own = row.replica == member.local.identity.replica;
    let is_successor = row.condition.as_ref().is_some_and(|condition| condition.health() == ReplicaHealth::InRepair);
    if is_successor && !member.voters().0.contains(&row.replica) {
        return (ReplicaHealth::InRepair, String::new());
    }
    if !is_own && !member.answers(row.replica) {
        return match member.repairs.waits(row.replica) || member.is_distrusted(row.replica) {
            true => (ReplicaHealth::Sick, "store".to_owned()),
            false => (ReplicaHealth::Lost, String::new()),
        };
    }
    let problems = match is_own {
        true => term.controller.health.problems(),
        false => member.peer_health.problems(row.replica).unwrap_or_default(),
    };
    let lacking = NEED_NAMES.iter().filter(|(need, _)| problems.iter().any(|problem| problem.need() == *need));
    let lacks: Vec<&str> = lacking.map(|(_, name)| *name).collect();
    (if lacks.is_empty() { ReplicaHealth::Well } else { ReplicaHealth::Sick }, lacks.join(","))
}
