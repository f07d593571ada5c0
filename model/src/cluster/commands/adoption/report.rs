//! `AdoptAttempts`: compares the journal of one node with the state.
//!
//! | the state has | the node has | result |
//! |---|---|---|
//! | the attempt, on this node | it | it continues, with its newer steps and time limit |
//! | the attempt, on this node | nothing | it ended after the snapshot, and its result is lost: held |
//! | no job, a waiting one, or an older attempt | an attempt | adopted; if that is impossible, the node ends it |
//! | a waiting job | a run that is over and forgotten | held; a crontab entry waits for its next time |
//! | the job, with its script | an attempt that it has killed with its lease | held |

use muster_proto::adoption::ADOPTED_AT_ONCE_MAX;
use muster_proto::durable::adoption_row::Outcome;
use muster_proto::durable::{AdoptAttempts, AdoptionRow, EndCause, NodeAttempt, NodePhase};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::lifecycle::lost_result::vanished;
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    pub(crate) fn adopt_attempts(&mut self, report: &AdoptAttempts) -> ReportResult {
        self.check_epoch(report.node, report.epoch)?;
        if self.nodes.get(report.node).is_none_or(|node| !node.row.unreported) {
            return Err(stale("the node has reported since the restore"));
        }
        for sluid in self.nodes.jobs_on(report.node) {
            self.end_if_vanished(sluid, report);
        }
        for found in report.attempts.iter().take(ADOPTED_AT_ONCE_MAX) {
            if let Err(why) = self.adopt_attempt(report.node, found) {
                self.note_adoption(AdoptionRow { why: why.to_owned(), ..row_of(found, Outcome::Refused) });
                self.hold_after_run(found.sluid, found.attempt);
                // The job may have been released since another node gave this run up, and still executes here (P3).
                if self.restore_holds_jobs() {
                    self.hold_after_restore(found.sluid);
                }
            }
        }
        for (sluid, attempt) in report.forgotten.iter().filter(|(sluid, _)| !report.kept.contains_key(sluid)) {
            self.hold_after_run(*sluid, *attempt);
        }
        self.hold_forgotten_tasks(report);
        if report.last {
            self.note_reported(report.node);
        }
        Ok(done())
    }

    fn end_if_vanished(&mut self, sluid: u64, report: &AdoptAttempts) {
        let Some((job, attempt)) = self.placed(sluid).filter(|(job, _)| !job.is_external()) else { return };
        let Some(part) = self.live_part(sluid, report.node).filter(|part| part.epoch == report.epoch) else { return };
        let newest = report.kept.get(&sluid).copied().unwrap_or(0);
        let has_run = newest > attempt.number || report.forgotten.get(&sluid).is_some_and(|it| *it >= attempt.number);
        // The order to prepare may never have been sent. Dispatch sends it.
        if newest == attempt.number || (part.phase() == NodePhase::Placed && !has_run) {
            return;
        }
        if attempt.cause() == EndCause::None {
            self.end_without_result(vanished(job, attempt));
        }
        self.set_phase(sluid, report.node, NodePhase::Released, "it ended after the snapshot");
    }
}

pub(super) fn row_of(found: &NodeAttempt, outcome: Outcome) -> AdoptionRow {
    AdoptionRow {
        sluid: found.sluid,
        attempt: found.attempt,
        job: found.job_text(),
        user: found.spec.as_ref().map(|spec| spec.identity.user_name.clone()).unwrap_or_default(),
        nodes: found.nodes.clone(),
        start_ms: found.start_ms,
        outcome: outcome.into(),
        why: String::new(),
    }
}
