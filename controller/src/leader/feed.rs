//! Feed: delivers the record of each run that is over, at least once
//! (docs/internals/extensions.md#the-completion-feed).
//!
//! Each new record is tried at once. Those that failed take turns, with a pause after each failure. So a record that the
//! receiver always refuses does not block the others.

use std::time::Duration;

use futures::FutureExt;
use muster_model::cluster::Table;
use muster_proto::durable::{AdvanceFeed, command::Body};
use tokio::time::Instant;

use super::term::Term;
use crate::purge::Disk;
use crate::request::{Refusal, damage_text};
use crate::services::feed::Receiver;
use crate::services::health::Witness;
use crate::services::program::ProgramKind;
use crate::services::script::one_line;
use crate::views::{Completions, queued_script};

/// Deliveries are committed after this time. The next leader repeats those that were not.
const COMMIT_AFTER: Duration = Duration::from_millis(200);
const LOOK_EVERY: Duration = Duration::from_millis(100);
const FIRST_PAUSE: Duration = Duration::from_millis(500);
/// The longest pause before a record of the completion feed is repeated.
const PAUSE_MAX: Duration = Duration::from_secs(15);
/// A record of the completion feed is dropped if it fails this long after the end of its job.
const RECORD_AGE_MS_MAX: u64 = 7 * 24 * 3_600_000;

#[derive(Clone, Copy, PartialEq)]
enum Pass {
    New,
    Failed,
}

struct Sender {
    term: Term,
    /// `None`: the feed was turned off, and its backlog is dropped.
    receiver: Option<Receiver>,
    /// No record lies before this position. Reading over deleted rows takes time.
    oldest: u64,
    /// Where the failed records continue, and when.
    retry_from: u64,
    retry_at: Instant,
    pause: Duration,
}

pub(super) async fn run(term: Term) {
    let look_again = term.controller.settings.timers.look_again;
    let mut sender =
        Sender { term, receiver: None, oldest: 0, retry_from: 0, retry_at: Instant::now(), pause: FIRST_PAUSE };
    loop {
        let mut has_worked = false;
        for pass in [Pass::New, Pass::Failed] {
            match sender.advance(pass).boxed().await {
                Ok(had_records) => has_worked |= had_records,
                Err(why) => {
                    tracing::warn!(?why, "the completion feed cannot advance");
                    if let Some(cause) = why.internal_cause() {
                        sender.record(Err(format!("the completion feed cannot advance: {cause}")));
                    }
                }
            }
        }
        if !has_worked {
            tokio::time::sleep(if sender.receiver.is_some() { LOOK_EVERY } else { look_again }).await;
        }
    }
}

impl Sender {
    /// Tries some records, and commits the result. Returns whether there were any.
    async fn advance(&mut self, pass: Pass) -> Result<bool, Refusal> {
        self.follow_config();
        if self.backlog() == 0 {
            self.record(Ok(()));
            return Ok(false);
        }
        if pass == Pass::Failed && Instant::now() < self.retry_at {
            return Ok(false);
        }
        let member = self.term.member.clone();
        let counts = Disk(&member).caught_up().await?.feed.unwrap_or_default();
        let rows = match pass {
            Pass::New => Disk(&member).feed(counts.tried..counts.added)?,
            Pass::Failed => self.next_failed(counts.tried)?,
        };
        if rows.is_empty() {
            return Ok(false);
        }
        // The receiver must not be older than the rows.
        self.follow_config();
        let command = AdvanceFeed { removed: counts.removed, ..self.deliver(pass, rows).boxed().await };
        if !command.dropped.is_empty() {
            tracing::error!(records = command.dropped.len(), "the completion feed drops records");
        }
        if command.tried > counts.tried || !command.delivered.is_empty() || !command.dropped.is_empty() {
            Disk(&member).commit(Body::AdvanceFeed(command)).await?;
        }
        Ok(true)
    }

    fn follow_config(&mut self) {
        let config = self.term.member.config().filter(|config| config.settings.has_feed);
        if self.receiver.as_ref().map(|it| it.config.version) != config.as_ref().map(|it| it.version) {
            (self.receiver, self.retry_at, self.pause) = (config.and_then(Receiver::of), Instant::now(), FIRST_PAUSE);
        }
    }

    fn next_failed(&mut self, tried: u64) -> Result<Vec<(u64, Vec<u8>)>, Refusal> {
        let disk = Disk(&self.term.member);
        let mut rows = disk.feed(self.retry_from.max(self.oldest)..tried)?;
        if rows.is_empty() {
            rows = disk.feed(self.oldest..tried)?;
            self.oldest = rows.first().map_or(tried, |(position, _)| *position);
        }
        Ok(rows)
    }

    async fn deliver(&mut self, pass: Pass, rows: Vec<(u64, Vec<u8>)>) -> AdvanceFeed {
        let (began, view) = (Instant::now(), Completions::of(&self.term.member));
        let (mut command, mut failure) = (AdvanceFeed::default(), None);
        for (position, row) in rows {
            if command.tried != 0 && began.elapsed() > COMMIT_AFTER || pass == Pass::Failed && failure.is_some() {
                break;
            }
            command.tried = position + 1;
            let Some(receiver) = &mut self.receiver else {
                command.dropped.push(position);
                continue;
            };
            // The row stays, because another controller may have a good copy.
            let Some(mut record) = view.record(&row) else {
                failure = Some(damage_text(Table::Feed, &position.to_be_bytes()));
                continue;
            };
            if receiver.config.conf.plugins("JobCompParams").iter().any(|word| word == "send_script") {
                // The backlog keeps no scripts.
                let script = queued_script(&self.term.member, record.job.row.sluid);
                record.job.stored_script = String::from_utf8_lossy(&script).into_owned();
            }
            let controller = &self.term.controller;
            let is_too_old = record.job.now_ms.saturating_sub(record.job.row.end_ms) > RECORD_AGE_MS_MAX;
            let sent = Instant::now();
            let result = receiver.deliver(&*controller.settings.programs, &record, &controller.counters).await;
            if let (Ok(()), Some(server)) = (&result, receiver.server_name()) {
                controller.health.troubles.record_answer(ProgramKind::Feed.key(), server, sent.elapsed());
            }
            match result {
                Ok(()) => command.delivered.push(position),
                Err(_) if is_too_old => command.dropped.push(position),
                Err(why) => failure = Some(format!("job {}: {}", record.job.id(), one_line(why))),
            }
        }
        if pass == Pass::Failed {
            self.plan_retry(&command, failure.is_some());
        }
        if let Some(why) = failure {
            tracing::warn!(why, backlog = self.backlog(), "a record of the completion feed was not delivered");
            self.record(Err(format!("{} records of the completion feed wait: {why}", self.backlog())));
        } else if pass == Pass::Failed {
            self.record(Ok(()));
        }
        command
    }

    fn record(&self, result: Result<(), String>) {
        self.term.controller.health.troubles.record(Witness::Leader, ProgramKind::Feed.key(), result);
    }

    fn plan_retry(&mut self, last: &AdvanceFeed, has_failed: bool) {
        self.retry_from = last.tried;
        if !last.delivered.is_empty() {
            self.pause = FIRST_PAUSE;
        }
        if has_failed {
            (self.retry_at, self.pause) = (Instant::now() + self.pause, PAUSE_MAX.min(self.pause * 2));
        }
    }

    fn backlog(&self) -> u64 {
        self.term.member.local.read(|cluster| cluster.feed_backlog())
    }
}
