//! `muster_suspect_nodes`: drains a node on which every job fails at once. Such a node is always idle, so it would get the
//! whole queue.
//!
//! Users make mistakes too. So only a failure counts whose job does well on another node, and one user is never enough.
//! In a full cluster the jobs may not have run elsewhere yet. Then the node only pauses, so that they can.

use std::collections::BTreeSet;

use muster_dialect::conf::parameters::SUSPECT_NODES;
use muster_proto::durable::{Attempt, AutomaticRule, EndCause, FaultKind, QuickFailure, ResumeAfter, Suspicion};

use super::verdict::first_failed_node;
use crate::cluster::lifecycle::next_restart::run_ms;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, is_ending};

/// The beginning of the reason of the drain.
const FAILS_JOBS: &str = "Fails jobs";
/// The beginning of the reason of a pause.
pub(crate) const MAY_FAIL_JOBS: &str = "Fails jobs, perhaps";
/// The length of a pause. The records of the failed jobs usually last longer.
const PAUSE_S: u32 = 120;
/// A job that fails later has used the node, which so is not simply broken.
const QUICK_MS: u64 = 60_000;
/// Failures in a row that drain a node.
const FAILURES_MIN: usize = 4;
/// Users among them.
const USERS_MIN: usize = 2;
/// Failures in the row of a node: twice as many as are needed, because not all of them count.
const FAILURES_MAX: usize = 8;
/// A job does well elsewhere if it has run so many times as long as the one that failed, and at least `DOES_WELL_MS_MIN`.
const DOES_WELL_TIMES: u64 = 3;
const DOES_WELL_MS_MIN: u64 = 2_000;
/// Records of the user that are examined on each side of a failed job. It bounds the cost of a command.
const NEIGHBOURS_MAX: usize = 100;

/// What other jobs of the same user and name say about a failure, from the weakest to the strongest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Siblings {
    /// Nothing, or that they fail on other nodes too.
    Useless,
    /// None has run on another node, and some wait.
    Wait,
    DoWell,
}

impl Cluster {
    pub(super) fn suspects_nodes(&self) -> bool {
        self.config().is_some_and(|config| config.conf.has_word(&SUSPECT_NODES))
    }

    /// An attempt is over on all nodes. Its result counts for or against them.
    pub(crate) fn judge_nodes(&mut self, sluid: u64) {
        let Some(job) = self.jobs.get(sluid).filter(|job| self.suspects_nodes() && !job.is_external()).cloned() else {
            return;
        };
        if job.request().is_test {
            return;
        }
        let Some(attempt) = job.newest_attempt().filter(|attempt| attempt.start_ms != 0) else { return };
        let ran_ms = run_ms(attempt);
        if ran_ms >= QUICK_MS || has_completed(attempt) {
            for part in &attempt.nodes {
                self.forget_failures(part.node);
            }
        } else if attempt.cause() == EndCause::Exited
            && let Some(index) = first_failed_node(attempt)
        {
            self.count_failure(index, QuickFailure { sluid, ran_ms });
        }
    }

    fn failures_on(&self, index: u32) -> &[QuickFailure] {
        let record = self.nodes.get(index).and_then(|node| node.row.fault_record.as_ref());
        record.map_or(&[], |record| &record.quick_failures)
    }

    fn forget_failures(&mut self, index: u32) {
        if !self.failures_on(index).is_empty() {
            self.edit_node(index, |row| row.fault_record.get_or_insert_default().quick_failures.clear());
        }
    }

    fn count_failure(&mut self, index: u32, failure: QuickFailure) {
        if self.nodes.get(index).is_none_or(|node| !node.is_usable()) {
            return;
        }
        self.edit_node(index, |row| {
            let failures = &mut row.fault_record.get_or_insert_default().quick_failures;
            failures.push(failure);
            if failures.len() > FAILURES_MAX {
                failures.remove(0);
            }
        });
        if self.runs_a_job_well(index) {
            return;
        }
        if let Some(why) = self.evidence_against(index, Siblings::DoWell) {
            if !self.permit_drain(index, &why) {
                return;
            }
            self.forget_failures(index);
            self.note_fault(index, FaultKind::FailedJobs, &why);
            self.drain_by_itself(index, &format!("{FAILS_JOBS}: {why}"));
        } else if let Some(why) = self.evidence_against(index, Siblings::Wait)
            && self.permit_drain(index, &why)
        {
            let pause = ResumeAfter { since_ms: self.now_ms(), after_s: PAUSE_S };
            self.drain_by_itself(index, &format!("{MAY_FAIL_JOBS}: {why}"));
            self.edit_node(index, |row| row.resume_after = Some(pause));
        }
    }

    /// Whether a job on this node has outlasted the failures. It may only have started before the node broke, but it leaves a doubt.
    fn runs_a_job_well(&self, index: u32) -> bool {
        let longest_ms = self.failures_on(index).iter().map(|failure| failure.ran_ms).max().unwrap_or(0);
        let jobs = self.nodes.jobs_on(index).into_iter().filter_map(|sluid| self.jobs.get(sluid));
        let mut attempts = jobs.filter(|job| !job.request().is_test).filter_map(|job| job.running_attempt());
        attempts.any(|attempt| self.now_ms().saturating_sub(attempt.start_ms) >= does_well_after_ms(longest_ms))
    }

    fn permit_drain(&mut self, index: u32, why: &str) -> bool {
        let drained = self.nodes.iter().filter(|node| node.row.drain && node.row.drain_auto.starts_with(FAILS_JOBS));
        let name = self.nodes.get(index).map_or("", |node| node.name());
        let suspicion = Suspicion::of_node(AutomaticRule::SuspectNodes, name).among(drained.count() + 1);
        self.permit(Suspicion { detail: why.to_owned(), ..suspicion })
    }

    /// Returns the reason for a drain if enough failed jobs have evidence of the strength `least`.
    fn evidence_against(&self, index: u32, least: Siblings) -> Option<String> {
        let failures = self.failures_on(index);
        if failures.len() < FAILURES_MIN {
            return None;
        }
        let mut users = BTreeSet::new();
        let mut ids = Vec::new();
        let mut count = 0;
        for failure in failures {
            let Some(job) = self.jobs.get(failure.sluid) else { continue };
            if self.siblings_of(job, index, failure.ran_ms) >= least {
                users.insert(job.spec().identity.uid);
                ids.push(job.row.job_id.to_string());
                count += 1;
            }
        }
        // A job that restarts can fail here more than once.
        ids.dedup();
        let is_enough = count >= FAILURES_MIN && users.len() >= USERS_MIN;
        is_enough.then(|| format!("{} of {} users failed at once", ids.join(","), users.len()))
    }

    /// A job does well if it has completed on other nodes, or has run there for much longer than the one that failed.
    fn siblings_of(&self, failed: &Job, index: u32, failed_after_ms: u64) -> Siblings {
        let enough_ms = does_well_after_ms(failed_after_ms);
        let neighbours = self.jobs.of_user_around(failed.spec().identity.uid, failed.sluid(), NEIGHBOURS_MAX);
        let mut has_waiting = false;
        let mut fails_elsewhere = false;
        for other in neighbours.filter(|other| other.spec().name == failed.spec().name) {
            if !is_same_work(other, failed) {
                continue;
            }
            has_waiting |= other.is_startable();
            let Some(attempt) = other.newest_attempt().filter(|attempt| attempt.start_ms != 0) else { continue };
            let has_run_here = attempt.nodes.iter().any(|part| part.node == index);
            if has_run_here || first_failed_node(attempt) == Some(index) {
                continue;
            }
            let runs_well = !is_ending(attempt) && self.now_ms().saturating_sub(attempt.start_ms) >= enough_ms;
            if runs_well || has_completed(attempt) {
                return Siblings::DoWell;
            }
            fails_elsewhere |= attempt.cause() == EndCause::Exited;
        }
        if has_waiting && !fails_elsewhere { Siblings::Wait } else { Siblings::Useless }
    }
}

fn does_well_after_ms(failed_after_ms: u64) -> u64 {
    (DOES_WELL_TIMES * failed_after_ms).max(DOES_WELL_MS_MIN)
}

/// Whether two jobs run the same script or command, with the same arguments and in the same directory.
fn is_same_work(one: &Job, other: &Job) -> bool {
    let (one, other) = (one.spec(), other.spec());
    let is_known = one.script.is_some() || !one.exec.args.is_empty();
    is_known
        && one.script == other.script
        && one.exec.args == other.exec.args
        && one.exec.work_dir == other.exec.work_dir
}

fn has_completed(attempt: &Attempt) -> bool {
    attempt.cause() == EndCause::Exited && attempt.wait_status == 0
}
