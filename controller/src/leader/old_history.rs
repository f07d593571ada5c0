//! Purges the history by the `Purge…After` keys. A new leader looks once at all that may be too old.

use std::time::Duration;

use muster_proto::wire::PurgePosition;

use super::term::Term;
use crate::purge::{Plan, purge_part};
use crate::request::Refusal;

/// Between two looks at the keys and the calendar.
const LOOK_EVERY: Duration = Duration::from_secs(2);
/// After a failure, such as a full disk for the archive.
const RETRY_AFTER: Duration = Duration::from_secs(60);

pub(super) async fn run(term: Term) {
    let mut done = Plan::default();
    loop {
        tokio::time::sleep(LOOK_EVERY).await;
        let Some(plan) = plan_now(&term) else {
            done = Plan::default();
            continue;
        };
        if plan == done {
            continue;
        }
        match purge(&term, &plan).await {
            Ok(0) => done = plan,
            Ok(records) => {
                tracing::info!(records, "old records were purged from the history");
                done = plan;
            }
            Err(why) => {
                tracing::error!(?why, "old records cannot be purged from the history");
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
async fn purge(term: &Term, plan: &Plan) -> Result<u64, Refusal> {
    let keys = || term.member.config().map(|config| config.conf.retention.clone());
    let (at_start, mut next, mut records) = (keys(), Some(PurgePosition::default()), 0);
    while let Some(position) = next.filter(|_| keys() == at_start) {
        let began = tokio::time::Instant::now();
        let purged = purge_part(&term.controller, &term.member, plan, position).await?;
        (next, records) = (purged.next, records + u64::from(purged.records));
        tokio::time::sleep(began.elapsed()).await;
    }
    Ok(records)
}
