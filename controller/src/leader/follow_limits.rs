//! Lets the waiting jobs follow each change of the accounts and partitions.

use muster_proto::durable::{FollowLimits, command::Body};

use super::term::Term;

pub(super) async fn run(term: Term) {
    // A new leader cannot know how far the last one has come.
    let mut followed = None;
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        let sources = Some(term.member.local.read(|cluster| cluster.limit_sources()));
        if sources != followed && follow(&term).await {
            followed = sources;
        }
    }
}

/// Looks at all jobs once. Returns whether each outdated one was changed.
async fn follow(term: &Term) -> bool {
    let mut rest = Some(0);
    while let Some(after) = rest {
        let outdated = term.member.local.read(|cluster| cluster.outdated_jobs(after));
        rest = outdated.rest;
        if outdated.sluids.is_empty() {
            tokio::task::yield_now().await;
            continue;
        }
        let command = Body::FollowLimits(FollowLimits { sluids: outdated.sluids });
        if term.member.proposer.propose_as_leader(command).await.is_err() {
            return false;
        }
    }
    true
}
