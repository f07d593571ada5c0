//! Timers of the site: fires triggers, resumes nodes, advances reboots and power saving, and lets jobs take other alternatives.

use std::time::Duration;

use muster_proto::durable::{
    AdvancePower, AdvanceReboots, ChooseAlternatives, FireTriggers, ResumeNodes, command::Body,
};
use tokio::time::Instant;

use super::term::Term;
use crate::context::SILENCE;

pub(super) async fn run(term: Term) {
    let (began, mut power_at, mut chosen_until) = (Instant::now(), Instant::now(), 0);
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        // A new leader has not heard all controllers yet.
        let knows_peers = began.elapsed() > SILENCE;
        // Computed in each round, because the cluster's time may step.
        let now_ms = term.member.now_ms();
        let began_ms = now_ms.saturating_sub(began.elapsed().as_millis() as u64);
        // Like time without a leader, a pause does not count for the boot of a node.
        let led_since_ms = term.member.local.read(|cluster| {
            let automation = cluster.automation();
            if automation.is_paused { now_ms } else { began_ms.max(automation.changed_ms) }
        });
        let due = [
            triggers(&term, knows_peers),
            reboots(&term, led_since_ms),
            power(&term, led_since_ms, &mut power_at),
            resumes(&term),
            choices(&term, &mut chosen_until),
        ];
        for command in due.into_iter().flatten() {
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

fn reboots(term: &Term, led_since_ms: u64) -> Option<Body> {
    let (command, now_ms) = (AdvanceReboots { led_since_ms }, term.member.now_ms());
    term.member.local.read(|cluster| cluster.are_reboots_due(&command, now_ms)).then_some(Body::AdvanceReboots(command))
}

fn resumes(term: &Term) -> Option<Body> {
    let now_ms = term.member.now_ms();
    let is_due = term.member.local.read(|cluster| cluster.nodes_to_resume(now_ms).next().is_some());
    is_due.then_some(Body::ResumeNodes(ResumeNodes {}))
}

/// Looks at some jobs in each round. `until`: the sluid of the last one; 0: the next round begins with the first.
fn choices(term: &Term, until: &mut u64) -> Option<Body> {
    let next = |after| term.member.local.read(|cluster| cluster.choices_due(after).collect::<Vec<_>>());
    let jobs = Some(next(*until)).filter(|jobs| !jobs.is_empty()).unwrap_or_else(|| next(0));
    *until = jobs.last().map_or(0, |(sluid, _)| *sluid);
    let sluids: Vec<u64> = jobs.into_iter().filter_map(|(sluid, is_due)| is_due.then_some(sluid)).collect();
    (!sluids.is_empty()).then_some(Body::ChooseAlternatives(ChooseAlternatives { sluids }))
}

/// `last`: when power saving was last advanced. `power_save_min_interval` collects more nodes for one call.
fn power(term: &Term, led_since_ms: u64, last: &mut Instant) -> Option<Body> {
    let config = term.member.config()?;
    let least_s = config.conf.word_number(&muster_dialect::conf::parameters::POWER_SAVE_MIN_INTERVAL);
    let (command, now_ms) = (AdvancePower { led_since_ms }, term.member.now_ms());
    let has_waited = last.elapsed() >= Duration::from_secs(least_s.unwrap_or(0));
    (has_waited && term.member.local.read(|cluster| cluster.is_power_due(&command, now_ms))).then(|| {
        *last = Instant::now();
        Body::AdvancePower(command)
    })
}
