//! `BeginStageIn` and `FinishBufferCall`: the leader's part in the life of a burst buffer.

use muster_dialect::mail;
use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{BeginStageIn, Buffer, BufferPhase, EndCause, FinishBufferCall, HoldKind};

use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, ReportResult, done, stale};
use crate::cluster::duties::buffers::{STAGE_INS_MAX, take_space};
use crate::cluster::lifecycle::ending::Ending;
use crate::cluster::lifecycle::hold::hold_as;
use crate::cluster::tables::buffers::{BufferDuty, discard, enter};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::Job;
use crate::resources::array;

impl Cluster {
    pub(crate) fn begin_stage_in(&mut self, command: &BeginStageIn) -> CommandResult {
        let (mut free, mut budget) = (self.free_space(&command.pool_sizes), Budget::default());
        for sluid in command.sluids.iter().take(STAGE_INS_MAX) {
            let ready = self.jobs.get(*sluid).filter(|job| self.may_stage_in(job, self.now_ms()) && budget.take(job));
            let Some(job) = ready.filter(|job| take_space(&mut free, &self.needed_space(job))) else { continue };
            for component in Vec::from_iter(self.lacking_buffers(job).cloned()) {
                self.create_buffer(&component);
            }
        }
        Ok(done())
    }

    pub(crate) fn finish_buffer_call(&mut self, command: &FinishBufferCall) -> ReportResult {
        let job = self.jobs.get(command.sluid).filter(|job| job.buffer_duty() == Some(BufferDuty::Call));
        let job = job.filter(|job| job.row.buffer.as_ref().is_some_and(|buffer| buffer.call == command.call));
        let job = job.cloned().ok_or_else(|| stale("no such call"))?;
        match &command.error {
            Some(why) => self.fail_phase(&job, why, command),
            None if self.outgrows_pool(&job, command) => self.fail_phase(&job, "the pool has no space for it", command),
            None => self.pass_phase(&job, command),
        }
        self.events.push(Event::ScheduleAgain);
        Ok(done())
    }

    pub(super) fn edit_buffer(&mut self, sluid: u64, change: impl FnOnce(&mut Buffer)) {
        self.edit_job(sluid, |row| change(row.buffer.get_or_insert_default()));
    }

    fn create_buffer(&mut self, job: &Job) {
        let sluid =
            array::lowest(&job.row.pending_tasks).map_or(job.sluid(), |task| self.split_task(job.sluid(), task));
        let (size, created_ms) = (job.spec().burst_buffer.as_ref().map_or(0, |it| it.size), self.now_ms());
        self.edit_buffer(sluid, |buffer| {
            *buffer = Buffer { call: buffer.call, size, created_ms, ..Buffer::default() };
            enter(buffer, BufferPhase::Setup);
        });
        self.edit_job(sluid, |row| row.reason = Reason::BurstBufferStageIn.code().into());
    }

    fn outgrows_pool(&self, job: &Job, command: &FinishBufferCall) -> bool {
        let more = command.real_size.saturating_sub(job.row.buffer.as_ref().map_or(0, |buffer| buffer.size));
        let used = || self.jobs.used_space().get(job.spec().buffer_pool()).copied().unwrap_or(0);
        more != 0 && more > command.pool_size.saturating_sub(used())
    }

    fn pass_phase(&mut self, job: &Job, command: &FinishBufferCall) {
        let next = match job.row.buffer_phase() {
            BufferPhase::TestDataIn if job.spec().buffer_pool().is_empty() => BufferPhase::StagedIn,
            phase => BufferPhase::try_from(i32::from(phase) + 1).unwrap_or(BufferPhase::Complete),
        };
        self.edit_buffer(job.sluid(), |buffer| {
            buffer.size = buffer.size.max(command.real_size);
            if next == BufferPhase::PreRun {
                buffer.variables = command.variables.to_vec().into();
            }
            enter(buffer, next);
        });
        if next == BufferPhase::StagedIn && job.reason() == Reason::BurstBufferStageIn {
            self.edit_job(job.sluid(), |row| row.reason = Reason::Priority.code().into());
        }
        if next == BufferPhase::Teardown {
            self.send_mail(job.sluid(), mail::STAGE_OUT);
        }
    }

    /// A buffer whose staging has failed stays for an operator. A failed teardown is given up.
    fn fail_phase(&mut self, job: &Job, why: &str, command: &FinishBufferCall) {
        let (sluid, phase) = (job.sluid(), job.row.buffer_phase());
        let is_staging = phase.is_stage_in() || phase.is_stage_out();
        if is_staging && job.state() == JobState::Pending {
            self.edit_job(sluid, |row| hold_as(row, HoldKind::Admin));
        }
        self.edit_buffer(sluid, |buffer| {
            let (held, function) =
                (if is_staging { "JobHeldAdmin: " } else { "" }, phase.function().unwrap_or_default());
            buffer.failure = format!("burst_buffer/lua: {held}{function} failed: {why}");
            if phase == BufferPhase::Teardown {
                enter(buffer, BufferPhase::Complete);
            } else if is_staging && (command.tears_down || command.timed_out) {
                discard(buffer);
            }
        });
        if phase.is_pre_run() {
            let requeue = job.may_requeue();
            let cause = if requeue { EndCause::Requeued } else { EndCause::Cancelled };
            self.end_work(sluid, Ending { requeue, hold: requeue && command.timed_out, ..Ending::of(cause) });
        }
    }
}
