//! The groups with which jobs start. A job stores those of its submit, but its user may join or leave a group while it waits. So the
//! leader asks the name service again every `GroupUpdateTime`. No order waits for that.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_dialect::conf::Config;
use muster_model::cluster::Cluster;
use muster_proto::durable::Identity;
use muster_proto::wire::order;
use tokio::time::Instant;

use super::order::Draft;
use super::term::Term;
use crate::services::users::GroupRules;

/// By uid: the last answer of the name service, and the cluster's time when it was asked. Without one, a job keeps its stored groups.
#[derive(Default)]
pub(super) struct CurrentGroups(Mutex<BTreeMap<u32, (u64, Identity)>>);

impl CurrentGroups {
    pub(super) async fn update_loop(&self, term: &Term) {
        let mut updated: Option<Instant> = None;
        loop {
            match term.member.config().and_then(|config| interval(&config.conf)) {
                None => self.answers().clear(),
                Some(interval) if updated.is_none_or(|at| at.elapsed() >= interval) => {
                    self.update(term).await;
                    updated = Some(Instant::now());
                }
                Some(_) => {}
            }
            tokio::time::sleep(term.controller.settings.timers.look_again).await;
        }
    }

    /// Puts the groups into an order to prepare, if they are newer than the job. The node gives them to all steps of the run.
    pub(super) fn put_into(&self, draft: &mut Draft, cluster: &Cluster) {
        let order::Body::PrepareAttempt(prepare) = &mut draft.body else { return };
        let (Some(spec), Some(job)) = (prepare.spec.as_mut(), cluster.jobs.get(draft.sluid)) else { return };
        let answers = self.answers();
        let Some((asked_ms, now)) = answers.get(&spec.identity.uid) else { return };
        // A requeue sets the time of the submit anew, and leaves the groups.
        let submitted_ms = job.row.attempts.iter().map(|attempt| attempt.placed_ms).fold(job.row.submit_ms, u64::min);
        if *asked_ms > submitted_ms && now.groups != spec.identity.groups {
            spec.identity.groups.clone_from(&now.groups);
            spec.identity.group_names.clone_from(&now.group_names);
        }
    }

    async fn update(&self, term: &Term) {
        let uids: Vec<u32> = term.member.local.read(|cluster| cluster.jobs.users().collect());
        self.answers().retain(|uid, _| uids.binary_search(uid).is_ok());
        let rules = term.member.local.read(|cluster| GroupRules::of(cluster, []));
        let users = &*term.controller.users;
        for uid in uids {
            let asked_ms = term.member.now_ms();
            users.forget(uid);
            let Ok(Some(user)) = users.by_uid(uid).await else { continue };
            if let Ok(identity) = rules.identity(users, &user, user.gid).await {
                self.answers().insert(uid, (asked_ms, identity));
            }
        }
    }

    fn answers(&self) -> MutexGuard<'_, BTreeMap<u32, (u64, Identity)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// `None`: the site wants no updates, or its clients name groups that the controllers' name service may lack.
fn interval(config: &Config) -> Option<Duration> {
    let seconds = config.group_update_s();
    (seconds != 0 && !config.has_client_identities()).then(|| Duration::from_secs(seconds))
}
