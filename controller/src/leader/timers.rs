//! Timers of the site: fires triggers, repeats the jobs of crontabs, and begins and times out reboots.

use muster_proto::durable::{FireTriggers, command::Body};
use tokio::time::Instant;

use super::term::Term;
use crate::context::SILENCE;

pub(super) async fn run(term: Term) {
    let began = Instant::now();
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        // A new leader has not heard all controllers yet.
        let knows_peers = began.elapsed() > SILENCE;
        for command in [triggers(&term, knows_peers)].into_iter().flatten() {
            // The next round derives again what is due.
            let _ = term.member.proposer.propose_as_leader(command).await;
        }
    }
}

fn triggers(term: &Term, knows_peers: bool) -> Option<Body> {
    let fire = FireTriggers { controllers: knows_peers.then(|| term.member.controller_status()) };
    let now_ms = term.member.now_ms();
    term.member.local.read(|cluster| cluster.are_triggers_due(&fire, now_ms)).then_some(Body::FireTriggers(fire))
}
