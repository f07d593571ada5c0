//! `SetTimeBack`: corrects cluster time after wrong clocks (docs/internals/recovery.md#cluster-time).
//!
//! A time that the cluster has recorded and that lies in the future afterwards moves back by as much. So running jobs
//! keep their elapsed time. Times that users have named stay.

use muster_dialect::errno;
use muster_proto::durable::{Answer, JobRow, NodeRow, Origin, SetTimeBack, TimeCorrections, command::Body};

use crate::accounting::local_day;
use crate::cluster::budget::Budget;
use crate::cluster::command_result::{CommandResult, Refusal, done};
use crate::cluster::tables::changes::Event;
use crate::cluster::tables::cluster::Cluster;

/// Moves the times that are later than `now_ms`.
#[derive(Clone, Copy)]
struct Shift {
    now_ms: u64,
    by_ms: u64,
}

impl Shift {
    /// Moves times that belong together, and keeps their order.
    fn apply<'a>(self, times: impl IntoIterator<Item = &'a mut u64>) {
        let (future, past): (Vec<&mut u64>, Vec<&mut u64>) = times.into_iter().partition(|ms| **ms > self.now_ms);
        // 0 means that something has not happened.
        let moved = |ms: u64| ms.saturating_sub(self.by_ms).max(1);
        let Some(first_ms) = future.iter().map(|ms| moved(**ms)).min() else { return };
        future.into_iter().for_each(|ms| *ms = moved(*ms));
        past.into_iter().for_each(|ms| *ms = first_ms.min(*ms));
    }
}

impl Cluster {
    /// Returns in `version` how far, ms.
    pub(crate) fn set_time_back(&mut self, command: &SetTimeBack) -> CommandResult {
        let shift = Shift { now_ms: command.to_ms, by_ms: self.now_ms().saturating_sub(command.to_ms) };
        if shift.by_ms == 0 || shift.now_ms == 0 {
            return Ok(done());
        }
        if self.period_to_close().is_some() {
            let why = "hours of usage are being closed: try again in a minute";
            return Err(Refusal::new(errno::ESLURM_TRANSITION_STATE_NO_UPDATE, why));
        }
        let rest = SetTimeBack { by_ms: shift.by_ms, ..*command };
        self.store_work(&Origin { admin: true, ..Origin::default() }, Body::SetTimeBack(rest), 0)?;
        self.meta.cluster_ms = shift.now_ms;
        self.reopen_periods(shift);
        self.shift_site(shift);
        // At once, for their time limits and charges.
        let running: Vec<u64> = self.jobs.active().map(|job| job.sluid()).collect();
        running.into_iter().for_each(|sluid| self.shift_job(sluid, shift));
        self.forget_inventory();
        self.recent.forget();
        self.events.push(Event::ScheduleAgain);
        Ok(Answer { version: shift.by_ms, ..done() })
    }

    /// Continues with the jobs behind the sluid `cursor`.
    pub(crate) fn shift_jobs(&mut self, origin: &Origin, command: &SetTimeBack, cursor: u64) -> CommandResult {
        let (shift, mut budget) = (Shift { now_ms: self.now_ms(), by_ms: command.by_ms }, Budget::default());
        let sluids: Vec<u64> =
            self.jobs.after(cursor).take_while(|job| budget.take(job)).map(|it| it.sluid()).collect();
        if let Some(last) = sluids.last() {
            self.store_work(origin, Body::SetTimeBack(*command), *last)?;
            self.events.push(Event::ScheduleAgain);
        }
        sluids.into_iter().for_each(|sluid| self.shift_job(sluid, shift));
        Ok(done())
    }

    fn reopen_periods(&mut self, shift: Shift) {
        let (meta, before) = (self.meta.clone(), self.meta.time_corrections.unwrap_or_default());
        self.meta.imports += 1;
        self.meta.time_corrections = Some(TimeCorrections {
            count: before.count + 1,
            usage_ms: before.usage_ms.max(meta.usage_ms),
            report_day: before.report_day.max(meta.report_day),
            import: self.meta.imports,
        });
        shift.apply([&mut self.meta.usage_ms]);
        self.meta.report_day = meta.report_day.min(local_day(self.meta.usage_ms / 1_000, meta.utc_offset_s));
        self.meta.closing_day = meta.closing_day.min(self.meta.report_day);
    }

    fn shift_site(&mut self, shift: Shift) {
        for index in self.nodes.iter().filter(|node| !node.is_deleted()).map(|node| node.index()).collect::<Vec<_>>() {
            self.edit_node(index, |row| shift_node(row, shift));
        }
        for fence in self.fences.iter().map(|row| row.fence).collect::<Vec<_>>() {
            self.fences.edit(fence, &mut self.changed, |it| {
                let times = [&mut it.requested_ms, &mut it.started_ms, &mut it.called_ms, &mut it.next_ms];
                // Each by itself: no wait for an agent may get shorter.
                times.into_iter().chain([&mut it.off_ms, &mut it.ended_ms]).for_each(|ms| shift.apply([ms]));
            });
        }
        for mut row in self.replicas.iter().cloned().collect::<Vec<_>>() {
            shift.apply(row.repair.iter_mut().map(|repair| &mut repair.began_ms));
            self.set_replica(row);
        }
        if self.automation.len() != 0 {
            self.edit_automation(|row| {
                shift.apply([&mut row.changed_ms]);
                shift.apply(row.decisions.iter_mut().map(|decision| &mut decision.at_ms));
            });
        }
        for id in self.triggers.iter().map(|row| row.id).collect::<Vec<_>>() {
            self.triggers.edit(&id, &mut self.changed, |row| shift.apply([&mut row.event_ms, &mut row.fired_ms]));
        }
        let new_tokens = self.join_tokens.iter().filter(|row| row.created_ms > shift.now_ms);
        for id in new_tokens.map(|row| row.id.clone()).collect::<Vec<_>>() {
            self.join_tokens
                .edit(&id, &mut self.changed, |row| shift.apply([&mut row.created_ms, &mut row.expires_ms]));
        }
    }

    fn shift_job(&mut self, sluid: u64, shift: Shift) {
        let Some(job) = self.jobs.get(sluid) else { return };
        let steps: Vec<u32> = job.steps().live().map(|step| step.id()).collect();
        let ended_ms = job.newest_attempt().map_or(0, |attempt| attempt.end_ms);
        let begin_ms = job.spec().timing.begin_ms;
        let is_requeue_delay = ended_ms > shift.now_ms
            && begin_ms <= ended_ms.saturating_add(2 * self.requeue_delay_ms())
            && !job.spec().cron;
        let keeps_eligible = job.row.eligible_ms == begin_ms && !is_requeue_delay;
        self.edit_job_and_spec(sluid, |row, spec| {
            shift_row(row, keeps_eligible, shift);
            if is_requeue_delay {
                shift.apply([&mut spec.timing.begin_ms]);
            }
        });
        steps.into_iter().for_each(|step| self.edit_step(sluid, step, |step, _| shift.apply([&mut step.start_ms])));
    }
}

fn shift_node(row: &mut NodeRow, shift: Shift) {
    let power = row.power.iter_mut().flat_map(|it| [&mut it.suspended_ms, &mut it.resumed_ms, &mut it.awake_ms]);
    shift.apply(power);
    shift.apply(row.feature_state.iter_mut().map(|it| &mut it.since_ms));
    shift.apply(row.fault_record.iter_mut().flat_map(|it| &mut it.launch_pauses).map(|it| &mut it.until_ms));
    shift.apply(row.silence.iter_mut().flat_map(|it| [&mut it.since_ms, &mut it.until_ms]));
    shift.apply(row.resume_after.iter_mut().map(|it| &mut it.since_ms));
    [&mut row.reason_ms, &mut row.last_busy_ms, &mut row.registered_ms].into_iter().for_each(|ms| shift.apply([ms]));
}

fn shift_row(row: &mut JobRow, keeps_eligible: bool, shift: Shift) {
    row.estimated_start_ms = 0;
    let mut times = vec![&mut row.submit_ms, &mut row.accrue_ms, &mut row.last_sched_ms, &mut row.end_ms];
    times.extend((!keeps_eligible).then_some(&mut row.eligible_ms));
    times.extend(row.run_values.iter_mut().flat_map(|values| &mut values.end).map(|end| &mut end.accrue_ms));
    for it in &mut row.attempts {
        times.extend((it.preempted_ms > shift.now_ms).then_some(&mut it.preempt_end_ms));
        if it.end_ms > shift.now_ms {
            times.push(&mut it.epilog_until_ms);
        }
        times.extend([&mut it.placed_ms, &mut it.start_ms, &mut it.end_ms, &mut it.preempted_ms]);
        times.extend([&mut it.suspended_since_ms, &mut it.resumed_ms, &mut it.resized_ms, &mut it.stop_signal_ms]);
        times.push(&mut it.charged_until_ms);
        times.extend(it.earlier_sizes.iter_mut().map(|size| &mut size.end_ms));
        times.extend(it.pauses.iter_mut().flat_map(|pause| [&mut pause.from_ms, &mut pause.until_ms]));
        times.extend(it.nodes.iter_mut().map(|part| &mut part.since_ms));
    }
    shift.apply(times);
}
