//! Purges the history by the `Purge…After` keys. A new leader looks once at all that may be too old.

use std::time::Duration;

use muster_proto::wire::PurgePosition;

use super::term::Term;
use crate::purge::{Plan, PurgedPart, purge_part};
use crate::request::Refusal;
use crate::services::health::Witness;

/// Between two looks at the keys and the calendar.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// After a failure, such as a full disk for the archive.
const RETRY_AFTER: Duration = Duration::from_secs(60);
/// The name of this duty among the troubles.
const SUBJECT: &str = "the purge of the history";

pub(super) async fn run(term: Term) {
    let mut done = Plan::default();
    // What the last purge could not read. It is reported until the next one.
    let mut damage = None;
    loop {
        term.controller.health.troubles.record(Witness::Leader, SUBJECT, damage.clone().map_or(Ok(()), Err));
        tokio::time::sleep(LOOK_EVERY).await;
        let Some(plan) = plan_now(&term) else {
            done = Plan::default();
            damage = None;
            continue;
        };
        if plan == done {
            continue;
        }
        damage = None;
        match purge(&term, &plan, &mut damage).await {
            Ok(0) => done = plan,
            Ok(records) => {
                tracing::info!(records, "old records were purged from the history");
                done = plan;
            }
            Err(why) => {
                tracing::error!(?why, "old records cannot be purged from the history");
                if let Some(cause) = why.internal_cause() {
                    damage = Some(cause.to_owned());
                    term.controller.health.troubles.record(Witness::Leader, SUBJECT, Err(cause.to_owned()));
                }
                tokio::time::sleep(RETRY_AFTER).await;
            }
        }
    }
}

fn plan_now(term: &Term) -> Option<Plan> {
    let config = term.member.config().filter(|config| !config.conf.retention.ages.is_empty())?;
    Some(Plan::by_age(&term.controller, &term.member, &config.conf.retention))
}

/// Returns the number of records. It takes at most half of the time, and ends early if the keys are changed.
/// `damage` gets the first row that was left because it cannot be decoded.
async fn purge(term: &Term, plan: &Plan, damage: &mut Option<String>) -> Result<u64, Refusal> {
    let keys = || term.member.config().map(|config| config.conf.retention.clone());
    let (at_start, mut next, mut records) = (keys(), Some(PurgePosition::default()), 0);
    while let Some(position) = next.filter(|_| keys() == at_start) {
        let began = tokio::time::Instant::now();
        let PurgedPart { purged, damage: found } = purge_part(&term.controller, &term.member, plan, position).await?;
        *damage = damage.take().or(found);
        (next, records) = (purged.next, records + u64::from(purged.records));
        tokio::time::sleep(began.elapsed()).await;
    }
    Ok(records)
}
