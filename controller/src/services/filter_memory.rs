//! What a leader remembers for the submit filters. Another leader begins without it.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use futures::future::{BoxFuture, Shared};
use muster_fields::script::JobDescription;
use muster_proto::durable::SubmitJob;
use muster_proto::wire::Failure;
use prost::Message;
use tokio::time::Instant;

/// Results of the filters that are kept for a repeat of their request.
const VERDICTS_MAX: usize = 1_024;
/// Submissions that are kept for `muster filter test`.
const SUBMISSIONS_MAX: usize = 1_000;
/// These submissions together, with scripts and environments.
const SUBMISSIONS_BYTES_MAX: usize = 16 << 20;
/// Different warnings about a script that are not logged again.
const WARNINGS_MAX: usize = 1_000;
const THROTTLE_PERIOD: Duration = Duration::from_secs(3_600);

/// What the filters have made of one request.
#[derive(Clone, Debug, Default)]
pub(crate) struct Verdict {
    /// The components of a new job, or one change.
    pub(crate) parts: Vec<JobDescription>,
    /// This and the next: only if a filter has changed it.
    pub(crate) script: Option<Bytes>,
    pub(crate) environment: Option<Bytes>,
    /// Lines for the user.
    pub(crate) message: String,
    pub(crate) refusal: Option<Failure>,
    /// For the author of the script.
    pub(crate) warnings: BTreeSet<String>,
}

/// The caller's uid, the id and the hash of a request, and the number of a job in it.
pub(crate) type VerdictKey = (u32, Bytes, Bytes, usize);
/// `None`: this controller is stopping.
pub(crate) type PendingVerdict = Shared<BoxFuture<'static, Option<Verdict>>>;

#[derive(Default)]
pub(crate) struct FilterMemory {
    /// With their keys, oldest first.
    verdicts: Mutex<(BTreeMap<VerdictKey, PendingVerdict>, VecDeque<VerdictKey>)>,
    /// Their bytes, and each with its sender's uid.
    submissions: Mutex<(usize, VecDeque<(u32, SubmitJob)>)>,
    /// By uid: when the user's hour began, and the jobs in it.
    throttle: Mutex<BTreeMap<u32, (Instant, u64)>>,
    warnings: Mutex<BTreeSet<String>>,
}

impl FilterMemory {
    pub(crate) fn verdict(&self, key: &VerdictKey) -> Option<PendingVerdict> {
        locked(&self.verdicts).0.get(key).cloned()
    }

    /// Calls `begin` unless the key has a verdict already.
    pub(crate) fn verdict_or(&self, key: VerdictKey, begin: impl FnOnce() -> PendingVerdict) -> PendingVerdict {
        let (verdicts, order) = &mut *locked(&self.verdicts);
        if !verdicts.contains_key(&key) {
            order.push_back(key.clone());
            order.drain(..order.len().saturating_sub(VERDICTS_MAX)).for_each(|oldest| drop(verdicts.remove(&oldest)));
        }
        verdicts.entry(key).or_insert_with(begin).clone()
    }

    pub(crate) fn add_submission(&self, uid: u32, job: &SubmitJob) {
        let (bytes, all) = &mut *locked(&self.submissions);
        *bytes += job.encoded_len();
        all.push_back((uid, job.clone()));
        while *bytes > SUBMISSIONS_BYTES_MAX || all.len() > SUBMISSIONS_MAX {
            *bytes -= all.pop_front().map_or(0, |(_, oldest)| oldest.encoded_len());
        }
    }

    /// The newest first.
    pub(crate) fn submissions(&self, count: usize) -> Vec<(u32, SubmitJob)> {
        locked(&self.submissions).1.iter().rev().take(count).cloned().collect()
    }

    /// Counts a job, and returns how many the user has submitted in this hour.
    pub(crate) fn count_job(&self, uid: u32) -> u64 {
        let (mut users, now) = (locked(&self.throttle), Instant::now());
        let hour = users.entry(uid).or_insert((now, 0));
        *hour = if now - hour.0 < THROTTLE_PERIOD { (hour.0, hour.1 + 1) } else { (now, 1) };
        hour.1
    }

    pub(crate) fn is_new_warning(&self, text: &str) -> bool {
        let mut known = locked(&self.warnings);
        if known.len() == WARNINGS_MAX {
            known.clear();
        }
        known.insert(text.to_owned())
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
