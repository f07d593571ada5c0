//! `ThawAttempt`: confirms that an attempt which a node has frozen is still the current one
//! (docs/internals/failures.md#frozen-jobs).
//!
//! A lease proves the death only of a node that was lost before. So if this node's part is not lost, no proof is under
//! way, and the next one needs a whole new lease of silence.

use muster_proto::durable::{NodePhase, ThawAttempt};

use crate::cluster::command_result::{ReportResult, done, stale};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::node_is_over;
use crate::resources::UNLIMITED;

const MINUTE_MS: u64 = 60_000;

impl Cluster {
    pub(crate) fn thaw_attempt(&mut self, command: &ThawAttempt) -> ReportResult {
        let (_, _, part) = self.find_reported(command.sluid, command.attempt, command.node, command.epoch)?;
        if part.phase() == NodePhase::Lost || node_is_over(part) {
            return Err(stale("the attempt was given up on this node"));
        }
        self.credit_frozen_time(command.sluid, command.frozen_ms);
        Ok(done())
    }

    /// Extends the time limit of this run by whole minutes. A time that several nodes report counts once.
    fn credit_frozen_time(&mut self, sluid: u64, frozen_ms: u64) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let Some((attempt, limit_s)) = job.running_attempt().zip(job.time_limit_s()) else { return };
        let counted_from_ms = attempt.credited_until_ms.max(attempt.start_ms).max(attempt.resumed_ms);
        let from_ms = self.now_ms().saturating_sub(frozen_ms).max(counted_from_ms);
        // A node that reports later may have been frozen earlier.
        let credited_s = if attempt.asked_limit_s == 0 { 0 } else { limit_s.saturating_sub(attempt.asked_limit_s) };
        let running_ms = self.now_ms().saturating_sub(attempt.start_ms.max(attempt.resumed_ms));
        let uncredited_ms = frozen_ms.min(running_ms).saturating_sub(u64::from(credited_s) * 1_000);
        // If `--time-min` or a deadline has shortened the limit, it does not show what was credited.
        let lacking_ms = if limit_s < attempt.asked_limit_s { 0 } else { uncredited_ms };
        let new_ms = self.now_ms().saturating_sub(from_ms);
        let until_ms = from_ms + new_ms.next_multiple_of(MINUTE_MS);
        let credit_ms = new_ms.max(lacking_ms).div_ceil(MINUTE_MS).saturating_mul(MINUTE_MS);
        if credit_ms == 0 {
            return;
        }
        let extended_s = u32::try_from(u64::from(limit_s) + credit_ms / 1_000).unwrap_or(UNLIMITED);
        self.edit_job_and_spec(sluid, |row, spec| {
            let Some(attempt) = row.attempts.last_mut() else { return };
            attempt.credited_until_ms = until_ms;
            if attempt.asked_limit_s == 0 {
                attempt.asked_limit_s = limit_s;
            }
            spec.timing.time_limit_s = Some(extended_s);
        });
        self.events.push(Event::ScheduleAgain);
    }
}
