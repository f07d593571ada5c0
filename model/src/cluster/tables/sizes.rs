//! What a run had at each time: its earlier sizes, its suspensions, and the account under which it ran.
//!
//! A run stays one row, also in the history. Accounting shows a record for each of its sizes, as Slurm does, and those
//! records are made here.

use std::ops::Range;

use muster_dialect::state::JobState;
use muster_proto::durable::{Allocation, Attempt, BilledAs, EarlierSize, JobRow, JobSpec, NodeAllocation, Pause};

use crate::accounting::hour_start;
use crate::cluster::feature::Feature;
use crate::cluster::tables::cluster::Cluster;
use crate::cluster::tables::job::{Job, allocations, is_ending};

/// Suspensions of a run that are stored one by one. Gang scheduling makes one each minute, so further ones share an
/// entry for each hour. Periods of whole hours stay exact.
const SINGLE_PAUSES_MAX: usize = 100;
/// Entries for the suspensions of a run, about 20 KB: three weeks of gang scheduling. The last one takes all further ones.
const PAUSES_MAX: usize = 1_000;

impl Cluster {
    /// Keeps the present size of a run, and gives it to the completion feed. Call this before its resources change.
    pub(crate) fn end_size(&mut self, sluid: u64) {
        if !self.has(Feature::SizesOfRuns) {
            return;
        }
        let Some(job) = self.jobs.get(sluid) else { return };
        let Some(attempt) = job.live_attempt() else { return };
        let shares = attempt.allocation.as_ref().map_or(&[][..], |allocation| &allocation.nodes);
        let size = EarlierSize {
            end_ms: self.now_ms(),
            nodes: shares.len() as u32,
            mem_mib: shares.iter().map(|share| share.mem_mib).sum(),
            licenses: job.request().licenses.clone(),
            billing: attempt.billing,
            request: job.row.run_values.as_ref().map(|values| values.request.clone()).unwrap_or_default(),
        };
        let number = attempt.earlier_sizes.len();
        self.edit_attempt(sluid, |attempt| attempt.earlier_sizes.push(size));
        if self.has_feed()
            && let Some(job) = self.jobs.get(sluid)
        {
            let mut record = job.at_size(number).whole_row();
            record.association = job.association(&self.accounting);
            (record.priority, record.priority_fixed) = (job.priority(&self.priorities(), self.now_ms()), true);
            self.add_to_feed(record);
        }
    }

    /// Keeps the times of a suspension. Call this before the run resumes or ends.
    pub(crate) fn end_pause(&mut self, sluid: u64, until_ms: u64) {
        let attempt = self.jobs.get(sluid).and_then(|job| job.live_attempt());
        let is_paused = attempt.is_some_and(|attempt| attempt.start_ms != 0 && attempt.suspended_since_ms != 0);
        if is_paused && self.has(Feature::SizesOfRuns) {
            let utc_offset_s = self.meta.utc_offset_s;
            self.edit_attempt(sluid, |attempt| add_pause(attempt, until_ms, utc_offset_s));
        }
    }

    /// A requeued job can be updated while its last run still ends. Call this before: that run is billed as it ran.
    pub(crate) fn keep_billing_of_ended_run(&mut self, job: &Job) {
        if !self.has(Feature::SizesOfRuns) || !job.live_attempt().is_some_and(is_ending) {
            return;
        }
        let policy = &job.spec().policy;
        let billed_as = BilledAs {
            account: policy.account.clone(),
            qos: policy.qos.clone(),
            partitions: policy.partitions.clone(),
            wckey: policy.wckey.clone(),
            licenses: job.request().licenses.clone(),
        };
        self.edit_attempt(job.sluid(), |attempt| {
            attempt.billed_as.get_or_insert_with(|| Box::new(billed_as));
        });
    }
}

impl Job {
    /// The record of its run for accounting, without the updates that were meant for the next run.
    pub fn as_billed(&self) -> Self {
        let Some(billed_as) = self.shown_attempt().and_then(|attempt| attempt.billed_as.clone()) else {
            return self.clone();
        };
        let BilledAs { account, qos, partitions, wckey, licenses } = *billed_as;
        let mut spec = self.spec().clone();
        spec.policy.account = account;
        spec.policy.qos = qos;
        spec.policy.partitions = partitions;
        spec.policy.wckey = wckey;
        spec.request.licenses = licenses;
        self.with(self.row.clone(), spec)
    }

    /// How many sizes its run has had; at least one.
    pub fn size_count(&self) -> usize {
        1 + self.shown_attempt().map_or(0, |attempt| attempt.earlier_sizes.len())
    }

    /// The record of one size of its run, from 0. As in Slurm, a later size is submitted and starts when the one before ends.
    pub fn at_size(&self, number: usize) -> Self {
        let Some(whole) = self.shown_attempt().filter(|attempt| !attempt.earlier_sizes.is_empty()) else {
            return self.clone();
        };
        let (mut row, mut spec) = (self.row.clone(), self.spec().clone());
        let start_ms = whole.earlier_sizes[..number].last().map_or(whole.start_ms, |before| before.end_ms);
        let mut attempt = match whole.earlier_sizes.get(number) {
            Some(size) => {
                show_as_resized(&mut row, size);
                spec.request.licenses.clone_from(&size.licenses);
                earlier_attempt(whole, size)
            }
            None => Attempt { earlier_sizes: Vec::new(), ..whole.clone() },
        };
        if number != 0 {
            (row.submit_ms, row.eligible_ms, attempt.placed_ms) = (start_ms, start_ms, start_ms);
        }
        attempt.size_number = number as u32;
        attempt.start_ms = start_ms;
        let end_ms = if attempt.end_ms == 0 { u64::MAX } else { attempt.end_ms };
        keep_suspensions(&mut attempt, whole, start_ms..end_ms);
        row.attempts = vec![attempt];
        self.with(row, spec)
    }

    fn with(&self, row: JobRow, spec: JobSpec) -> Self {
        let job = Self::of(JobRow { spec: Some(Box::new(spec)), ..row }).expect("it has a spec");
        Self { steps: self.steps.clone(), ..job }
    }
}

/// How the run ends is a matter of its last size.
fn show_as_resized(row: &mut JobRow, size: &EarlierSize) {
    row.state = JobState::Running.code();
    row.end_ms = size.end_ms;
    (row.reason, row.exit_status, row.derived_exit, row.cancelled_by) = (0, 0, 0, 0);
    (row.requeue_pending, row.cancelled_by_set) = (false, false);
    row.reason_detail.clear();
    row.buffer = None;
    if let Some(values) = &mut row.run_values {
        values.request.clone_from(&size.request);
    }
}

fn earlier_attempt(whole: &Attempt, size: &EarlierSize) -> Attempt {
    let mut nodes: Vec<NodeAllocation> =
        allocations(whole).take(size.nodes as usize).map(|(_, share)| share.clone()).collect();
    nodes.sort_unstable_by_key(|share| share.node);
    // Only the sum of its memory is known, and only that is shown.
    let mut mem_mib = size.mem_mib;
    for share in &mut nodes {
        share.mem_mib = std::mem::take(&mut mem_mib);
    }
    Attempt {
        number: whole.number,
        batch_node: whole.script_node(),
        node_names: whole.node_names.clone(),
        name_at_start: whole.name_at_start.clone(),
        allocation: Some(Allocation { nodes, ..whole.allocation.clone().unwrap_or_default() }),
        reservation: whole.reservation,
        placed_ms: whole.placed_ms,
        end_ms: size.end_ms,
        billing: size.billing,
        is_resized: true,
        ..Attempt::default()
    }
}

/// Gives the attempt of one size the suspensions that the whole run had in that time.
fn keep_suspensions(attempt: &mut Attempt, whole: &Attempt, time_ms: Range<u64>) {
    attempt.pauses = whole.ended_pauses().to_vec();
    let since_ms = whole.suspended_since_ms;
    attempt.suspended_since_ms = 0;
    if since_ms != 0 && attempt.is_resized {
        attempt.pauses.push(Pause { from_ms: since_ms, until_ms: time_ms.end, running_s: 0 });
    }
    attempt.pauses.retain(|pause| pause.from_ms < time_ms.end && pause.until_ms > time_ms.start);
    attempt.suspended_ms = 0;
    attempt.suspended_ms = attempt.suspended_s(time_ms.clone()) * 1_000;
    if since_ms != 0 && !attempt.is_resized {
        attempt.suspended_since_ms = since_ms.max(time_ms.start);
    }
}

fn add_pause(attempt: &mut Attempt, until_ms: u64, utc_offset_s: i32) {
    let from_ms = attempt.suspended_since_ms;
    let until_ms = until_ms.max(from_ms);
    let mut pauses = attempt.ended_pauses().to_vec();
    let hour = |ms: u64| hour_start(ms / 1_000, utc_offset_s);
    let shares_last = pauses.last().is_some_and(|last| {
        let is_of_same_hour_and_size = hour(last.from_ms) == hour(until_ms) && last.from_ms >= attempt.resized_ms;
        pauses.len() >= PAUSES_MAX || (pauses.len() >= SINGLE_PAUSES_MAX && is_of_same_hour_and_size)
    });
    match pauses.last_mut() {
        Some(last) if shares_last => {
            last.running_s += (from_ms / 1_000).saturating_sub(last.until_ms / 1_000);
            last.until_ms = until_ms;
        }
        _ => pauses.push(Pause { from_ms, until_ms, running_s: 0 }),
    }
    attempt.pauses = pauses;
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR_MS: u64 = 3_600_000;

    #[test]
    fn weeks_of_gang_scheduling_take_bounded_room_and_whole_hours_stay_exact() {
        let mut attempt = Attempt { start_ms: HOUR_MS, ..Attempt::default() };
        for minute in 60..60 * 2_000 {
            attempt.suspended_since_ms = minute * 60_000 + 45_000;
            add_pause(&mut attempt, minute * 60_000 + 65_000, 0);
        }
        attempt.suspended_since_ms = 0;
        assert_eq!(attempt.pauses.len(), PAUSES_MAX);
        for hour in 2..400 {
            assert_eq!(attempt.suspended_s(hour * HOUR_MS..(hour + 1) * HOUR_MS), 1_200, "hour {hour}");
        }
        assert_eq!(attempt.suspended_s(0..u64::MAX), 1_999 * 1_200);
    }
}
