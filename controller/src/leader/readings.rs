//! Readings: commits the energy and temperatures that heartbeats have brought, with one command in each round.

use std::time::Duration;

use muster_proto::durable::command::Body;

use super::term::Term;

/// Between two rounds, unless `AcctGatherNodeFreq` is shorter.
const PAUSE_S: u64 = 5;

pub(super) async fn run(term: Term) {
    loop {
        let period_s = term.member.config().map_or(PAUSE_S, |config| config.conf.energy().period_s);
        tokio::time::sleep(Duration::from_secs(period_s.min(PAUSE_S))).await;
        let newest = term.member.heartbeats.readings();
        if let Some(due) = term.member.local.read(|cluster| cluster.readings_due(&newest)) {
            // The next round derives again what is due.
            let _ = term.member.proposer.propose_as_leader(Body::RecordReadings(due)).await;
        }
    }
}
