//! A leader that cannot serve hands leadership over to a healthier replica, if there is one.
//!
//! If the others have the same problem or a worse one, it stays, so a check that fails everywhere moves nothing. If the load of leading
//! causes the problem, leadership would move from replica to replica. So the pauses between two handovers grow.
//!
//! A leader that `muster_non_leaders` names also hands over to one that is equally healthy, unless it sends a copy of the state.

use muster_proto::wire::Need;
use tokio::time::Instant;

use super::term::Term;
use crate::context::Successor;
use crate::services::health;

/// The problem must last for so many rounds of checks. By then, a problem that all replicas have is known of each of them.
const ROUNDS_MIN: u32 = 3;

pub(super) async fn run(term: Term) {
    let (mut rounds, mut logged) = (0, Need::None);
    for round in 0u64.. {
        if round >= ROUNDS_MIN.into() {
            leave_lead_to_others(&term).await;
        }
        match term.controller.health.worst() {
            Need::None => (rounds, logged) = (0, Need::None),
            worst if rounds >= ROUNDS_MIN => logged = give_way(&term, worst, logged).await,
            _ => rounds += 1,
        }
        tokio::time::sleep(term.controller.settings.timers.health_check).await;
    }
}

/// Returns the problem for which the log says that this leader stays.
async fn give_way(term: &Term, worst: Need, logged: Need) -> Need {
    let better = term.member.healthier_successor(worst);
    let why = health::reasons(&term.controller.health.problems());
    let Some(next) = better else {
        if logged != worst {
            tracing::warn!(
                why,
                "this leader cannot serve, but keeps leading: no other controller is up to date and in better health"
            );
        }
        return worst;
    };
    if term.hand_over_backoff.begin(Instant::now()) {
        tracing::warn!(why, replica = next.replica, "this leader cannot serve, and hands leadership over");
        hand_over_to(term, next.replica).await;
    }
    logged
}

async fn leave_lead_to_others(term: &Term) {
    let member = &term.member;
    // A copy would begin again with the next leader.
    let copies = || member.peers().iter().any(|peer| member.local.replica.copy_progress(peer.replica).is_some());
    if !member.should_not_lead(member.local.identity.replica) || copies() {
        return;
    }
    let own = health::severity(term.controller.health.worst());
    let is_fit = |next: &Successor| {
        !member.should_not_lead(next.replica) && next.worst.is_some_and(|worst| health::severity(worst) <= own)
    };
    if let Some(next) = member.successors().into_iter().find(is_fit)
        && term.hand_over_backoff.begin(Instant::now())
    {
        tracing::info!(replica = next.replica, "muster_non_leaders names this controller, so it hands leadership over");
        hand_over_to(term, next.replica).await;
    }
}

/// In a separate task, because this duty ends with the leadership, and the result should be logged.
async fn hand_over_to(term: &Term, replica: u64) {
    let local = term.member.local.clone();
    let _ = muster_channel::spawn(async move { local.hand_over_to(replica).await }).await;
}
