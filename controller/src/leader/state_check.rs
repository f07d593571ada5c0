//! The first leader after a start of the controllers asks some nodes what they have seen, before it does anything else.
//!
//! Each node is also compared when it opens its session. But by then an outdated leader could have given a job id twice, or
//! have told an `srun` that its job does not exist. And a restored leader whose nodes never come would fence them.

use std::time::Duration;

use futures::future::join_all;
use tokio::time::{Instant, sleep, timeout};

use super::summon;
use super::term::Term;
use crate::services::health::StateStatus;

/// Nodes that are asked. Every heartbeat tells a node how long the log is, so a few know enough.
const ASKED_MAX: usize = 32;
/// Longest wait for one node. Nodes that are off must not keep the cluster from serving within the two seconds of P9.
const ANSWER_MAX: Duration = Duration::from_secs(1);
/// Longest wait for the nodes to give up the leader of an older generation. They do so after 20 seconds of silence.
const OTHER_LEADER_MAX: Duration = Duration::from_secs(45);
/// Pause between two rounds of questions, and between two looks for a session.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The generation whose leader a node follows, or is ready to follow.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Generation {
    Older,
    Own,
    Newer,
}

/// Returns when the state is no longer unchecked.
pub(super) async fn run(term: &Term) {
    let check = &term.controller.health.state_check;
    let began = Instant::now();
    while check.status() == StateStatus::Unchecked {
        let answers = join_all(sample(term).into_iter().map(|node| ask(term, node))).await;
        let count = |generation| answers.iter().filter(|answer| **answer == Some(generation)).count();
        // A few nodes that have strayed to another generation must not stop the cluster.
        let others = count(Generation::Older) + count(Generation::Newer);
        if others <= count(Generation::Own) {
            check.set_current();
        } else if count(Generation::Older) == 0 || began.elapsed() >= OTHER_LEADER_MAX {
            let why = "the nodes follow another generation of this cluster, so nothing is changed here. See \
                       docs/operating/backup.md, Nodes that follow another generation";
            check.set_outdated(why.to_owned());
        } else {
            sleep(POLL_INTERVAL).await;
        }
    }
}

/// Nodes from all over the cluster, because a whole rack may be off.
fn sample(term: &Term) -> Vec<u32> {
    term.member.local.read(|cluster| {
        let reachable: Vec<u32> = cluster.nodes.iter().filter(|it| it.is_reachable()).map(|it| it.index()).collect();
        let step = reachable.len().div_ceil(ASKED_MAX).max(1);
        reachable.into_iter().step_by(step).collect()
    })
}

/// `None`: the node does not answer.
async fn ask(term: &Term, node: u32) -> Option<Generation> {
    let answer = timeout(ANSWER_MAX, summon::call(term, node)).await.ok()??;
    let newest = answer.newest?;
    if newest.generation > term.member.local.identity.generation {
        return Some(Generation::Newer);
    }
    if answer.has_other_leader {
        return Some(Generation::Older);
    }
    // If the term has ended, this future is dropped.
    while !term.member.confirm_term(term.number).await {
        sleep(POLL_INTERVAL).await;
    }
    term.member.compare_with_node(&term.controller, term.number, &term.node_name(node)?, &newest, &[]).await;
    Some(Generation::Own)
}
