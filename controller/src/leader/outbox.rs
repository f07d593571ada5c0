//! Outbox: sends the mails that apply has requested, at least once each. Users take turns, so that one with thousands of
//! mails does not delay the others.

use muster_proto::durable::{FinishOutbox, OutboxRow, command};

use super::term::Term;
use crate::services::health::Witness;
use crate::services::program::ProgramKind;
use crate::services::{add_one, mail_text};

/// Mails that are sent before the next ones are chosen.
const TOGETHER_MAX: usize = 64;

pub(super) async fn run(term: Term) {
    loop {
        let rows: Vec<OutboxRow> =
            term.member.local.read(|cluster| cluster.outbox.in_turn(TOGETHER_MAX).into_iter().cloned().collect());
        let more = !rows.is_empty();
        for row in rows {
            send(&term, &row).await;
            finish(&term, row.id).await;
        }
        if !more || !term.is_current() {
            tokio::time::sleep(term.controller.settings.timers.look_again).await;
        }
    }
}

/// A mail that cannot be sent is counted, named as a trouble, and dropped. A repeat would fill the outbox of each site without a mail program.
async fn send(term: &Term, row: &OutboxRow) {
    let program = term.member.config().map(|config| config.conf.mail_prog.clone()).unwrap_or_default();
    let Some(mail) = term.member.local.read(|cluster| mail_text::compose(cluster, row)) else { return };
    let sent = term.controller.settings.mailer.send(&program, &mail).await;
    if let Err(why) = &sent {
        add_one(&term.controller.counters.failed_mails);
        tracing::warn!(job = %term.job_text(row.sluid), why, "a mail was not sent");
    }
    let sent = sent.map_err(|why| format!("a mail was not sent: {why}"));
    term.controller.health.troubles.record(Witness::Leader, ProgramKind::Mail.key(), sent);
}

/// Returns when the end of the mail is committed. No other mail is sent until then, so the next leader repeats at most this one.
async fn finish(term: &Term, id: u64) {
    let finish = || command::Body::FinishOutbox(FinishOutbox { ids: vec![id] });
    while term.member.proposer.propose_as_leader(finish()).await.is_err() {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
    }
}
