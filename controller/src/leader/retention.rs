//! Retention: deletes finished jobs after MinJobAge, and expired request ids.

use muster_model::cluster::Outcome;
use muster_proto::durable::{PurgeJobs, PurgeRequests, command};

use super::term::Term;

/// Jobs in one command. While it is applied, no other command is, and no heartbeat is sent: so it
/// may only take a few milliseconds.
const TOGETHER_MAX: usize = 256;
/// Request ids in one command, for the same reason.
const REQUESTS_MAX: u32 = 512;

pub(super) async fn run(term: Term) {
    loop {
        if !delete_due(&term).await {
            tokio::time::sleep(term.controller.settings.timers.look_again).await;
        }
    }
}

/// Deletes what is due. Returns whether more is due already.
async fn delete_due(term: &Term) -> bool {
    let now_ms = term.member.now_ms();
    let local = &term.member.local;
    let proposer = &term.member.proposer;
    let uids = local.read(|cluster| cluster.purgeable(now_ms, TOGETHER_MAX));
    let full = uids.len() >= TOGETHER_MAX;
    if !uids.is_empty() {
        let _ = proposer.propose_as_leader(command::Body::PurgeJobs(PurgeJobs { sluids: uids })).await;
    }
    let forgettable = local.read(|cluster| cluster.requests.next_expiry_ms()).is_some_and(|at| at <= now_ms);
    let mut more = full;
    if forgettable && proposer.may_forget_requests(local) {
        let purge = PurgeRequests { max_rows: REQUESTS_MAX };
        let purged = proposer.propose_as_leader(command::Body::PurgeRequests(purge)).await;
        more |= matches!(purged, Ok(Outcome::Done(answer)) if answer.count >= REQUESTS_MAX);
    }
    term.is_current() && more
}
