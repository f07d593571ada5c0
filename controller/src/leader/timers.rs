//! Timers of the site: fires triggers, repeats the jobs of crontabs, and begins and times out reboots.

use muster_model::cluster::RECORDS_AT_ONCE_MAX;
use muster_proto::durable::{AdvanceReboots, FireTriggers, RepeatCronJobs, command::Body};
use tokio::time::Instant;

use super::term::Term;
use crate::context::SILENCE;
use crate::services::next_cron_ms;

pub(super) async fn run(term: Term) {
    let began = Instant::now();
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        // A new leader has not heard all controllers yet.
        let knows_peers = began.elapsed() > SILENCE;
        for command in [triggers(&term, knows_peers), cron_jobs(&term), reboots(&term)].into_iter().flatten() {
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

fn cron_jobs(term: &Term) -> Option<Body> {
    let due: Vec<_> =
        term.member.local.read(|cluster| cluster.crontabs.due().take(RECORDS_AT_ONCE_MAX).cloned().collect());
    let now_ms = term.member.now_ms();
    let begin_ms = due.iter().map(|entry| (entry.sluid, next_cron_ms(&entry.schedule, now_ms).unwrap_or(0))).collect();
    (!due.is_empty()).then_some(Body::RepeatCronJobs(RepeatCronJobs { begin_ms }))
}

fn reboots(term: &Term) -> Option<Body> {
    let now_ms = term.member.now_ms();
    term.member.local.read(|cluster| cluster.are_reboots_due(now_ms)).then_some(Body::AdvanceReboots(AdvanceReboots {}))
}
