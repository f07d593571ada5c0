//! Crontabs: gives the job of an entry the time of its next run. A duty of its own, because the name service may be slow.

use std::collections::BTreeMap;
use std::time::Duration;

use muster_model::cluster::RECORDS_AT_ONCE_MAX;
use muster_proto::durable::{CronEntry, Identity, RepeatCronJobs, command::Body};
use tokio::time::Instant;

use super::term::Term;
use crate::services::next_cron_ms;
use crate::services::users::GroupRules;

/// A name service that is down or starts may say that it does not know a user. After so long the user is gone.
const GONE_AFTER: Duration = Duration::from_secs(24 * 3600);

pub(super) async fn run(term: Term) {
    let mut absences = Absences::default();
    loop {
        tokio::time::sleep(term.controller.settings.timers.look_again).await;
        let users: Vec<u32> = term.member.local.read(|cluster| {
            cluster.crontabs.due_users().filter(|uid| cluster.due_cron_entries(*uid).next().is_some()).collect()
        });
        absences.0.retain(|uid, _| users.binary_search(uid).is_ok());
        for uid in users {
            let Some(command) = cron_jobs(&term, uid, &mut absences).await else { continue };
            // The next round derives again what is due.
            let _ = term.member.proposer.propose_as_leader(command).await;
        }
    }
}

/// `None`: nothing is due, or the name service has to be asked again.
async fn cron_jobs(term: &Term, uid: u32, absences: &mut Absences) -> Option<Body> {
    let users = &*term.controller.users;
    let user = users.by_uid(uid).await.ok()?;
    let due: Vec<CronEntry> =
        term.member.local.read(|cluster| cluster.due_cron_entries(uid).take(RECORDS_AT_ONCE_MAX).cloned().collect());
    let identity = match user {
        Some(user) => {
            absences.0.remove(&uid);
            let rules = term.member.local.read(|cluster| {
                GroupRules::of(cluster, due.iter().filter_map(|entry| Some(cluster.jobs.get(entry.sluid)?.spec())))
            });
            rules.identity(users, &user, user.gid).await.ok()?
        }
        // Apply disables the entries of a user without a name.
        None => absences.is_gone(uid, Instant::now()).then(Identity::default)?,
    };
    let now_ms = term.member.now_ms();
    let begin_ms = due.iter().map(|entry| (entry.sluid, next_cron_ms(&entry.schedule, now_ms).unwrap_or(0))).collect();
    (!due.is_empty()).then_some(Body::RepeatCronJobs(RepeatCronJobs { begin_ms, identity }))
}

/// Since when the name service has not known these users. A new leader counts from the beginning.
#[derive(Default)]
struct Absences(BTreeMap<u32, Instant>);

impl Absences {
    /// Notes that the user is unknown now.
    fn is_gone(&mut self, uid: u32, now: Instant) -> bool {
        let since = *self.0.entry(uid).or_insert_with(|| {
            tracing::warn!(uid, "the name service does not know the user of a crontab: its entries pause");
            now
        });
        let is_gone = now - since >= GONE_AFTER;
        if is_gone {
            tracing::warn!(uid, "the user of a crontab has been unknown for a day: its due entries are disabled");
        }
        is_gone
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_is_gone_after_a_day_of_absence() {
        let (mut absences, start) = (Absences::default(), Instant::now());
        assert!(!absences.is_gone(7, start) && !absences.is_gone(7, start + GONE_AFTER / 2));
        assert!(absences.is_gone(7, start + GONE_AFTER) && !absences.is_gone(8, start + GONE_AFTER));
    }
}
