//! What hangs, is slow or keeps failing on this controller, and since when.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use muster_channel::outside::{Fault, Finding, SLOW_CALLS_MIN, SLOW_FROM, Trials};
use muster_proto::wire::Trouble;
use tokio::time::Instant;

use super::trial::is_failure;
use super::unknown_user::UnknownUser;
use crate::services::script::one_line;

/// A program may fail for one job. It is in trouble after so many failures without a success between them.
const RUNS_FAILED_MIN: u32 = 3;
/// A duty that has had no work for so long is no longer reported, because nothing could show that it works again.
const IDLE_MAX: Duration = Duration::from_secs(3_600);

/// Who has seen a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Witness {
    /// A duty of every controller.
    Controller,
    /// A duty of the leader.
    Leader,
}

/// See the module.
#[derive(Debug, Default)]
pub(crate) struct Troubles {
    pub(crate) trials: Trials,
    pub(crate) unknown_user: UnknownUser,
    /// The faults that duties have met. A subject is a key of the configuration, so there are few of them.
    of_duties: Mutex<BTreeMap<Duty, Faults>>,
}

#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Duty {
    witness: Witness,
    subject: &'static str,
    /// The server whose answers are timed. It is empty for the results of the duty, which thus come first.
    server: String,
}

/// The faults since the last success.
#[derive(Debug)]
struct Faults {
    newest: Fault,
    first: Instant,
    last: Instant,
    count: u32,
    count_min: u32,
}

impl Troubles {
    /// Records a result. One failure is enough for a trouble, and one success ends it.
    pub(crate) fn record(&self, witness: Witness, subject: &'static str, result: Result<(), String>) {
        self.add(Duty { witness, subject, server: String::new() }, fault_of(result), 1);
    }

    /// Records the result of a program that the leader has started.
    pub(crate) fn record_run(&self, subject: &'static str, result: Result<(), String>) {
        self.add(Duty { witness: Witness::Leader, subject, server: String::new() }, fault_of(result), RUNS_FAILED_MIN);
    }

    /// Records how long a server has taken to answer the leader.
    pub(crate) fn record_answer(&self, subject: &'static str, server: String, took: Duration) {
        let fault = if took >= SLOW_FROM { Some(Fault::IsSlow(took)) } else { None };
        self.add(Duty { witness: Witness::Leader, subject, server }, fault, SLOW_CALLS_MIN);
    }

    pub(super) fn forget_duties_of_leader(&self) {
        self.of_duties().retain(|duty, _| duty.witness != Witness::Leader);
    }

    /// Whether the last trial has found that the program of this key cannot be started.
    pub(crate) fn fails_trial(&self, subject: &'static str) -> bool {
        self.trials.findings_of_trials().iter().any(|finding| finding.subject == subject && is_failure(finding))
    }

    pub(crate) fn list(&self) -> Vec<Trouble> {
        self.findings().into_iter().map(Trouble::from).collect()
    }

    /// The fault of a duty is left out if a hang or a failure of its subject explains it.
    pub(super) fn findings(&self) -> Vec<Finding> {
        let mut found = self.trials.findings();
        for (duty, faults) in self.of_duties().iter() {
            let is_current = faults.count >= faults.count_min && faults.last.elapsed() < IDLE_MAX;
            let is_explained = found.iter().any(|it| it.subject == duty.subject && is_failure(it));
            if is_current && !is_explained {
                found.push(Finding {
                    subject: duty.subject,
                    target: duty.server.clone(),
                    fault: faults.newest.clone(),
                    lasted: faults.first.elapsed(),
                });
            }
        }
        found.extend(self.unknown_user.finding());
        found
    }

    fn add(&self, duty: Duty, fault: Option<Fault>, count_min: u32) {
        let mut all = self.of_duties();
        let earlier = all.remove(&duty);
        let Some(newest) = fault else { return };
        let now = Instant::now();
        let faults = Faults {
            newest,
            first: earlier.as_ref().map_or(now, |earlier| earlier.first),
            last: now,
            count: earlier.map_or(1, |earlier| earlier.count.saturating_add(1)),
            count_min,
        };
        all.insert(duty, faults);
    }

    fn of_duties(&self) -> MutexGuard<'_, BTreeMap<Duty, Faults>> {
        self.of_duties.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn fault_of(result: Result<(), String>) -> Option<Fault> {
    result.err().map(|why| Fault::Fails(one_line(why)))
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
