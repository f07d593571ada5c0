//! A job as the listings see it: the messages taken apart, and what follows from several of their fields.

use std::borrow::Cow;
use std::sync::Arc;

use muster_dialect::signal;
use muster_dialect::state::{JobFlags, JobState, JobStatus, Reason};
use muster_dialect::time::{TimeLimit, UNLIMITED_S};
use muster_proto::durable::{Attempt, HoldKind, JobRow, JobSpec};
use muster_proto::wire::JobInfo;

use crate::field::Record;
use crate::value::Value;

/// A job with all parts of its record; those that did not come are empty.
#[derive(Debug, Clone, Default)]
pub struct Job {
    /// Without its row.
    pub info: JobInfo,
    /// Without its spec.
    pub row: JobRow,
    pub spec: Box<JobSpec>,
    /// The cluster's clock.
    pub now_ms: u64,
    pub cluster: Arc<str>,
    /// `--expand-patterns`
    pub expands_patterns: bool,
    /// What accounting keeps of its script, if that was asked for.
    pub stored_script: String,
}

impl Record for Job {
    /// `None`: jobs never have a value in this version.
    type Take = Option<fn(&Job) -> Value<'_>>;

    fn value(&self, take: Self::Take) -> Value<'_> {
        take.map_or(Value::Absent, |take| take(self))
    }
}

impl Job {
    pub fn new(mut info: JobInfo, now_ms: u64, cluster: &Arc<str>) -> Self {
        let mut row = info.row.take().unwrap_or_default();
        let spec = row.spec.take().unwrap_or_default();
        Self {
            info,
            row,
            spec,
            now_ms,
            cluster: cluster.clone(),
            expands_patterns: false,
            stored_script: String::new(),
        }
    }

    /// The message from which [`Job::new`] makes it.
    pub fn into_info(self) -> JobInfo {
        JobInfo { row: Some(JobRow { spec: Some(self.spec), ..self.row }), ..self.info }
    }

    /// The jobs in an answer.
    pub fn all(jobs: Vec<JobInfo>, now_ms: u64, cluster: &str) -> Vec<Self> {
        let cluster = Arc::from(cluster);
        jobs.into_iter().map(|info| Self::new(info, now_ms, &cluster)).collect()
    }

    /// A pending job once for each partition that it waits in.
    pub fn by_partition(&self) -> impl Iterator<Item = Self> {
        self.info.effective_partition.split(',').map(|name| {
            let mut job = self.clone();
            name.clone_into(&mut job.info.effective_partition);
            job
        })
    }

    /// `12`, `12_3`, `12_[3-5%2]`, `12+1`.
    pub fn id(&self) -> String {
        let row = &self.row;
        match (row.array_job_id, row.array_task) {
            (0, _) if row.het_job_id != 0 => format!("{}+{}", row.het_job_id, row.het_offset),
            (0, _) => row.job_id.to_string(),
            (array, Some(task)) => format!("{array}_{task}"),
            (array, None) => format!("{array}_{}", self.info.array_pending),
        }
    }

    /// Sorted by id, with an array's own record before its tasks.
    pub fn order(&self) -> u64 {
        let task = self.row.array_task.map_or(0, |task| u64::from(task) + 1);
        u64::from(self.array_id()) << 32 | task
    }

    /// Job id of the array, or of the job itself.
    pub(crate) fn array_id(&self) -> u32 {
        if self.row.array_job_id == 0 { self.row.job_id } else { self.row.array_job_id }
    }

    /// The state that users see.
    pub fn status(&self) -> JobStatus {
        let base = JobState::from_code(self.row.state & 0xff).unwrap_or(JobState::Pending);
        let waits_for_none = self.row.reason == u32::from(Reason::ReservationDeleted.code())
            && self.row.hold() != HoldKind::None
            && base == JobState::Pending;
        let flags = [
            (self.info.completing, JobFlags::COMPLETING),
            (self.info.configuring, JobFlags::CONFIGURING),
            (self.row.buffer_phase().is_stage_out() && base.is_finished(), JobFlags::STAGE_OUT),
            (waits_for_none, JobFlags::RESV_DEL_HOLD),
            (self.row.special_exit && base == JobState::Pending, JobFlags::SPECIAL_EXIT),
            (self.row.requeue_hold && base == JobState::Pending, JobFlags::REQUEUE_HOLD),
            (self.row.expediting && base == JobState::Pending && !self.row.requeue_pending, JobFlags::EXPEDITING),
        ];
        let flags = flags.into_iter().filter(|(is_so, _)| *is_so).fold(JobFlags::NONE, |all, (_, flag)| all | flag);
        JobStatus::new(base, flags)
    }

    /// Empty if it asks for no burst buffer.
    pub(crate) fn buffer_state(&self) -> &'static str {
        match (&self.spec.burst_buffer, &self.row.buffer) {
            (None, _) => "",
            (_, None) if !self.status().base.is_finished() => "pending",
            _ => self.row.buffer_phase().state(),
        }
    }

    /// When it could start at the earliest; 0: not known. As in Slurm, a job that is held at its requeue has its begin time.
    pub(crate) fn eligible_ms(&self) -> u64 {
        let begin_ms = self.spec.timing.begin_ms;
        let is_requeued = self.row.restarts != 0 && begin_ms >= self.row.submit_ms;
        if self.row.eligible_ms == 0 && is_requeued { begin_ms } else { self.row.eligible_ms }
    }

    /// Whether the limit of its array holds it back. Slurm does not count such a task as eligible.
    pub fn waits_for_tasks(&self) -> bool {
        self.row.reason == u32::from(Reason::JobArrayTaskLimit.code())
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.status().base == JobState::Pending
    }

    /// The base state, then the flag that users see in its place.
    pub fn states(&self) -> Vec<&'static str> {
        let mut states = vec![self.status().base.long(), self.status().long()];
        states.dedup();
        states
    }

    /// `Resources`, or the longer text that goes with it.
    pub fn reason(&self) -> Cow<'_, str> {
        self.reason_detail().unwrap_or_else(|| self.reason_word().into())
    }

    pub(crate) fn reason_word(&self) -> &'static str {
        let own = u16::try_from(self.row.reason).ok().and_then(Reason::from_code).map_or("None", Reason::text);
        if self.deadly_signal().is_some() { "RaisedSignal" } else { own }
    }

    pub(crate) fn reason_detail(&self) -> Option<Cow<'_, str>> {
        let signal = self.deadly_signal().filter(|_| !self.row.buffer_phase().is_stage_out());
        let raised = signal.map(|number| format!("RaisedSignal:{number}({})", signal::describe(number)));
        raised.map(Cow::from).or_else(|| Some(Cow::from(&self.row.reason_detail)).filter(|text| !text.is_empty()))
    }

    /// The signal by which the job has failed.
    fn deadly_signal(&self) -> Option<u8> {
        let has_failed = self.row.reason == u32::from(Reason::NonZeroExitCode.code());
        Some((self.row.exit_status & 0x7f) as u8).filter(|number| has_failed && *number != 0)
    }

    /// All reservations that it names, as in listings while the job exists. Without any, the one that attracted it.
    pub fn reservations(&self) -> &str {
        let named = Some(self.spec.policy.reservation.as_str()).filter(|names| !names.is_empty());
        named.unwrap_or_else(|| self.used_reservation().unwrap_or_default())
    }

    /// For accounting: the one in which it runs or ran. Before that, the first one that it names.
    pub(crate) fn reservation(&self) -> &str {
        let first = self.spec.policy.reservation.split(',').next().unwrap_or_default();
        self.used_reservation().unwrap_or(first)
    }

    pub(super) fn used_reservation(&self) -> Option<&str> {
        let attempt = self.shown_attempt()?;
        Some(attempt.allocation.as_ref()?.reservation.as_str()).filter(|name| !name.is_empty())
    }

    pub(crate) fn attempt(&self) -> Option<&Attempt> {
        self.row.attempts.last()
    }

    /// The run that a job is in or was in.
    pub(crate) fn shown_attempt(&self) -> Option<&Attempt> {
        self.attempt().filter(|_| !self.is_pending())
    }

    /// Whether it has nodes, or had them when it ended.
    pub(crate) fn is_placed(&self) -> bool {
        !self.info.nodes.is_empty()
    }

    /// When it began or is expected to; 0: not known.
    pub(crate) fn start_ms(&self) -> u64 {
        match self.attempt() {
            Some(attempt) if has_begun(&self.row) && (self.row.requeue_pending || !self.is_pending()) => {
                // A run that ended before it began took no time.
                if attempt.start_ms == 0 { attempt.placed_ms.max(self.row.end_ms) } else { attempt.start_ms }
            }
            _ if self.row.reason == u32::from(Reason::BeginTime.code()) && self.row.estimated_start_ms == 0 => {
                self.row.eligible_ms
            }
            _ if self.is_pending() && self.row.estimated_start_ms == 0 && self.spec.timing.begin_ms > self.now_ms => {
                self.spec.timing.begin_ms
            }
            _ => self.row.estimated_start_ms,
        }
    }

    /// When it ended or must end; 0: not known.
    pub fn end_ms(&self) -> u64 {
        match (self.row.end_ms, self.info.effective_time_limit_s) {
            (0, limit_s) if self.is_pending() && limit_s != UNLIMITED_S && self.start_ms() != 0 => {
                self.start_ms() + u64::from(limit_s) * 1_000
            }
            (0, _) => self.info.end_estimate_ms,
            (end_ms, _) => end_ms,
        }
    }

    /// Until its limit.
    pub(crate) fn time_left(&self) -> Value<'static> {
        match self.info.effective_time_limit_s {
            UNLIMITED_S => Value::Limit(TimeLimit::Unlimited),
            limit => Value::Seconds(i64::from(limit) - i64::try_from(self.info.run_ms / 1000).unwrap_or(i64::MAX)),
        }
    }
}

/// Whether the run that the record is of has begun: a requeued job keeps its last attempt until the next.
pub fn has_begun(row: &JobRow) -> bool {
    row.attempts.last().is_some_and(|attempt| attempt.number > row.restarts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_requeued_run_keeps_its_start_and_one_that_had_not_begun_has_none() {
        let job = |state: JobState, restarts, requeue_pending| {
            let attempts = vec![Attempt { number: 1, start_ms: 5_000, end_ms: 9_000, ..Attempt::default() }];
            let row = JobRow { state: state.code(), restarts, requeue_pending, attempts, ..JobRow::default() };
            Job { row, ..Job::default() }
        };
        assert_eq!(job(JobState::Pending, 0, true).start_ms(), 5_000);
        assert_eq!(job(JobState::Pending, 1, false).start_ms(), 0);
        assert!(!has_begun(&job(JobState::Cancelled, 1, false).row));
    }
}
