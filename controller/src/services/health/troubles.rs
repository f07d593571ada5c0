//! What hangs or keeps failing on this controller, and since when.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_channel::outside::hangs;
use muster_proto::wire::Trouble;
use tokio::time::Instant;

use crate::services::script::one_line;

/// A program may fail for one job. It is in trouble after so many failures without a success between them.
const RUNS_FAILED_MIN: u32 = 3;
/// A duty that has had no work for so long is no longer reported, because nothing could show that it works again.
const IDLE_MAX: Duration = Duration::from_secs(3_600);

/// Who has seen a failure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Witness {
    /// The regular trial of the site's programs and scripts.
    Trial,
    /// A duty of every controller.
    Controller,
    /// A duty of the leader.
    Leader,
}

/// See the module. A subject is a key of the configuration, so there are few of them.
#[derive(Debug, Default)]
pub(crate) struct Troubles(Mutex<BTreeMap<(Witness, &'static str), Failures>>);

/// The failures since the last success.
#[derive(Debug)]
struct Failures {
    why: String,
    first: Instant,
    last: Instant,
    count: u32,
    count_min: u32,
}

impl Troubles {
    /// Records a result. One failure is enough for a trouble, and one success ends it.
    pub(crate) fn record(&self, witness: Witness, subject: &'static str, result: Result<(), String>) {
        self.add(witness, subject, result, 1);
    }

    /// Records the result of a program that the leader has started.
    pub(crate) fn record_run(&self, subject: &'static str, result: Result<(), String>) {
        self.add(Witness::Leader, subject, result, RUNS_FAILED_MIN);
    }

    /// Forgets the failures that `witness` has seen, except for the subjects that `keeps` accepts.
    pub(super) fn retain(&self, witness: Witness, keeps: impl Fn(&str) -> bool) {
        self.failures().retain(|(seen_by, subject), _| *seen_by != witness || keeps(subject));
    }

    /// Whether the last trial has found that the program of this key cannot be started.
    pub(crate) fn fails_trial(&self, subject: &'static str) -> bool {
        self.failures().contains_key(&(Witness::Trial, subject))
    }

    /// One trouble for each subject that fails, and one for each path or host that hangs.
    pub(crate) fn list(&self) -> Vec<Trouble> {
        let mut list: Vec<Trouble> = hangs().into_iter().map(Trouble::from).collect();
        for ((_, subject), failures) in self.failures().iter() {
            let is_current = failures.count >= failures.count_min && failures.last.elapsed() < IDLE_MAX;
            if is_current && !list.iter().any(|trouble| trouble.subject == *subject) {
                list.push(Trouble {
                    subject: (*subject).to_owned(),
                    why: failures.why.clone(),
                    lasted_s: failures.first.elapsed().as_secs(),
                    is_hang: false,
                });
            }
        }
        list
    }

    fn add(&self, witness: Witness, subject: &'static str, result: Result<(), String>, count_min: u32) {
        let mut all = self.failures();
        let earlier = all.remove(&(witness, subject));
        let Err(why) = result else { return };
        let now = Instant::now();
        let failures = Failures {
            why: one_line(why),
            first: earlier.as_ref().map_or(now, |earlier| earlier.first),
            last: now,
            count: earlier.map_or(1, |earlier| earlier.count.saturating_add(1)),
            count_min,
        };
        all.insert((witness, subject), failures);
    }

    fn failures(&self) -> MutexGuard<'_, BTreeMap<(Witness, &'static str), Failures>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failing(troubles: &Troubles) -> Vec<(String, u64)> {
        troubles.list().into_iter().filter(|it| !it.is_hang).map(|it| (it.subject, it.lasted_s)).collect()
    }

    #[tokio::test(start_paused = true)]
    async fn a_program_is_in_trouble_from_its_third_failure_until_it_succeeds() {
        let troubles = Troubles::default();
        for _ in 0..RUNS_FAILED_MIN {
            assert!(failing(&troubles).is_empty());
            troubles.record_run("EpilogSlurmctld", Err("exit status: 1".to_owned()));
            tokio::time::advance(Duration::from_secs(10)).await;
        }
        assert_eq!(failing(&troubles), [("EpilogSlurmctld".to_owned(), 30)]);
        troubles.record_run("EpilogSlurmctld", Ok(()));
        assert!(failing(&troubles).is_empty());
    }
}
