//! The burst buffer of a job is part of its record, and follows each change of it
//! (docs/internals/extensions.md#burst-buffers).

use std::collections::BTreeMap;
use std::sync::Arc;

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{Buffer, BufferPhase};

use crate::cluster::tables::job::{Job, is_ending};
use crate::cluster::tables::jobs::JobTable;
use crate::policy::BufferWait;

/// Amounts by the name of their pool.
pub type PoolSpace = BTreeMap<String, u64>;

/// What the leader has to do for a job with a burst buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BufferDuty {
    /// The job has no buffer yet.
    FindSpace,
    /// Call the function of its phase.
    Call,
    /// The buffer waits for its job, or for an operator.
    Keep,
}

impl JobTable {
    /// By sluid.
    pub fn with_buffer_duty(&self, duty: BufferDuty) -> impl Iterator<Item = &Arc<Job>> {
        self.index.buffers.range((duty, 0)..=(duty, u64::MAX)).filter_map(|(_, sluid)| self.rows.get(sluid))
    }

    /// The buffers that exist.
    pub fn buffers(&self) -> impl Iterator<Item = (&Arc<Job>, &Buffer)> {
        let jobs = self.with_buffer_duty(BufferDuty::Call).chain(self.with_buffer_duty(BufferDuty::Keep));
        jobs.filter_map(|job| Some((job, job.row.buffer.as_deref()?)))
    }

    /// What they take.
    pub fn used_space(&self) -> PoolSpace {
        sum_by_pool(self.buffers().map(|(job, buffer)| (job.spec().buffer_pool(), buffer.size)))
    }
}

impl Job {
    /// The reason that listings show because of its buffer.
    pub fn buffer_reason(&self) -> Option<&str> {
        let awaits_next = || !self.row.has_buffer() && self.reason() == Reason::BurstBufferResources;
        let buffer = self.row.buffer.as_deref().filter(|_| !awaits_next())?;
        let failure = Some(buffer.failure.as_str()).filter(|it| !it.is_empty());
        failure.or(buffer.phase().is_stage_out().then_some("burst_buffer/lua: Stage-out in progress"))
    }

    pub(crate) fn buffer_duty(&self) -> Option<BufferDuty> {
        self.spec().burst_buffer.as_ref()?;
        let Some(buffer) = self.row.buffer.as_ref().filter(|_| self.row.has_buffer()) else {
            return (self.is_startable() && !self.is_held()).then_some(BufferDuty::FindSpace);
        };
        let may_call = buffer.failure.is_empty() || buffer.phase() == BufferPhase::Teardown;
        Some(if may_call && buffer.phase().function().is_some() { BufferDuty::Call } else { BufferDuty::Keep })
    }

    pub(crate) fn buffer_wait(&self) -> BufferWait {
        match self.row.buffer_phase() {
            phase if self.spec().burst_buffer.is_none() || phase == BufferPhase::StagedIn => BufferWait::None,
            phase if phase.is_stage_in() => BufferWait::StageIn,
            _ => BufferWait::Space,
        }
    }

    /// The transitions that the job causes. Those after a function are in `FinishBufferCall`.
    pub(super) fn follow_with_buffer(&mut self) {
        self.note_start_in_buffer();
        let (has_nodes, is_finished) = (self.live_attempt().is_some(), self.state().is_finished());
        let is_placed = self.live_attempt().is_some_and(|it| !is_ending(it));
        let may_start = self.state() == JobState::Pending && !self.is_held();
        let Some(buffer) = self.row.buffer.as_deref_mut() else { return };
        let (phase, is_released) = (buffer.phase(), may_start && !buffer.failure.is_empty());
        if is_released && (phase.is_stage_in() || phase.is_stage_out()) {
            buffer.failure.clear();
        }
        let has_run = phase == BufferPhase::Running && !has_nodes;
        match phase {
            BufferPhase::StagedIn if is_placed => enter(buffer, BufferPhase::Paths),
            BufferPhase::StagedIn if is_finished => discard(buffer),
            _ if phase.is_stage_in() && (is_finished || is_released) => discard(buffer),
            _ if phase.is_pre_run() && !is_placed => discard(buffer),
            _ if buffer.hurry && (has_run || phase.is_stage_out()) => discard(buffer),
            _ if has_run || (phase.is_stage_out() && is_released) => enter(buffer, BufferPhase::PostRun),
            _ => {}
        }
    }

    /// A run that is adopted after a restore has its buffer, whatever the snapshot says.
    fn note_start_in_buffer(&mut self) {
        let started = self.shown_attempt().filter(|it| it.start_ms != 0);
        let Some((attempt, created_ms)) = started.map(|it| (it.number, it.start_ms)) else { return };
        let size = self.spec().burst_buffer.as_ref().map_or(0, |request| request.size);
        let buffer = self.row.buffer.get_or_insert_default();
        if std::mem::replace(&mut buffer.attempt, attempt) != attempt && buffer.phase() != BufferPhase::Running {
            **buffer = Buffer { call: buffer.call, size, created_ms, attempt, ..Buffer::default() };
            enter(buffer, BufferPhase::Running);
        }
    }
}

pub(crate) fn enter(buffer: &mut Buffer, phase: BufferPhase) {
    buffer.set_phase(phase);
    buffer.call += 1;
}

/// Tears it down without a stage-out.
pub(crate) fn discard(buffer: &mut Buffer) {
    buffer.hurry = true;
    enter(buffer, BufferPhase::Teardown);
}

pub(crate) fn sum_by_pool<'a>(sizes: impl Iterator<Item = (&'a str, u64)>) -> PoolSpace {
    let mut sums = PoolSpace::new();
    for (pool, size) in sizes.filter(|(_, size)| *size != 0) {
        let sum = sums.entry(pool.to_owned()).or_default();
        *sum = sum.saturating_add(size);
    }
    sums
}
