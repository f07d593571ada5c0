//! Decides which records are rows of a page, and encodes them with their steps.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::Arc;

use muster_fields::records::{self, RunFilter, is_listed_by_time, period_ms};
use muster_model::cluster::{Job, Table, history_key_prefix};
use muster_proto::durable::{JobRow, StepRecord};
use muster_proto::wire::{JobInfo, LaterRun, ListHistory, StepInfo};

use super::amendments::Amendments;
use super::encoding::add_job;
use super::past_steps::PastSteps;
use super::wanted::is_wanted;
use crate::context::ReplicaContext;
use crate::listing::ListedRow;
use crate::purge::Disk;
use crate::request::{Refusal, Visibility, decode_row};
use crate::views::context::DisplayContext;
use crate::views::imported::{past_step, with_imported};
use crate::views::job::info;
use crate::views::withheld::step_record;

/// A page ends with the run that reaches this size: about 3,000 jobs without their steps. A request costs little beside that.
const PAGE_BYTES_MAX: usize = 2 << 20;

/// The field `jobs` of a `JobList`.
pub(crate) struct EncodedRows(pub(super) Vec<u8>);

/// The rows of a page so far.
pub(super) struct PageRows<'a> {
    member: &'a ReplicaContext,
    context: &'a DisplayContext,
    visibility: &'a Visibility,
    request: &'a ListHistory,
    filter: Option<RunFilter>,
    lists_queue: bool,
    keeps_steps: bool,
    encoded: Vec<u8>,
    count: u32,
    later_runs: Vec<LaterRun>,
}

/// What a few hundred records need of the state, so that it is read once for all of them.
pub(super) struct Batch<'a> {
    /// The records of the same jobs in the queue.
    queued: BTreeMap<u64, Arc<Job>>,
    steps: PastSteps<'a>,
    amendments: Amendments<'a>,
}

impl<'a> PageRows<'a> {
    pub(super) fn new(
        member: &'a ReplicaContext,
        context: &'a DisplayContext,
        visibility: &'a Visibility,
        request: &'a ListHistory,
    ) -> Self {
        let enforced = member.local.read(|cluster| cluster.enforced());
        Self {
            member,
            context,
            visibility,
            request,
            filter: request.conditions.clone().map(|conditions| RunFilter::of(*conditions)),
            lists_queue: request.in_detail || !enforced.no_jobs,
            keeps_steps: !enforced.no_steps,
            encoded: Vec::new(),
            count: 0,
            later_runs: Vec::new(),
        }
    }

    pub(super) fn filter(&self) -> Option<&RunFilter> {
        self.filter.as_ref()
    }

    pub(super) fn lists_queue(&self) -> bool {
        self.lists_queue
    }

    pub(super) fn count(&self) -> u32 {
        self.count
    }

    pub(super) fn is_full(&self) -> bool {
        let has_all_rows = self.request.page.is_some() && (1..=self.count).contains(&self.request.max_rows);
        has_all_rows || self.encoded.len() >= PAGE_BYTES_MAX
    }

    pub(super) fn finish(self) -> (EncodedRows, Vec<LaterRun>) {
        (EncodedRows(self.encoded), self.later_runs)
    }

    pub(super) fn begin_batch<'j>(&self, jobs: impl Iterator<Item = &'j Job>) -> Result<Batch<'a>, Refusal> {
        let sluids: Vec<u64> = jobs.map(Job::sluid).collect();
        let wants_steps = !self.request.without_steps && !sluids.is_empty();
        let (queued, with_steps_in_memory) = self.member.local.read(|cluster| {
            let queued = sluids.iter().filter_map(|sluid| Some((*sluid, cluster.jobs.get(*sluid)?.clone()))).collect();
            (queued, if wants_steps { cluster.past_steps.sluids() } else { None })
        });
        Ok(Batch {
            queued,
            steps: PastSteps::new(self.member, with_steps_in_memory),
            amendments: Amendments::of(Disk(self.member), span(&sluids))?,
        })
    }

    /// The same for rows of the history.
    pub(super) fn begin_past_batch(&self, found: &[(Vec<u8>, Job)]) -> Result<Batch<'a>, Refusal> {
        let jobs = found.iter().map(|(_, job)| job);
        let mut batch = self.begin_batch(jobs.clone())?;
        if !self.request.without_steps {
            batch.steps.read_ahead(jobs.filter(|job| self.is_wanted(job)))?;
        }
        Ok(batch)
    }

    /// A record of the queue.
    pub(super) fn add_queued(&mut self, job: &Job, batch: &Batch<'_>) -> Result<(), Refusal> {
        let mut job = job.as_billed();
        if !self.is_wanted(&job) {
            return Ok(());
        }
        job.row.association = self.association(&job)?;
        self.add(&job, batch)
    }

    /// A row of the history.
    pub(super) fn add_past(&mut self, job: &Job, batch: &Batch<'_>) -> Result<(), Refusal> {
        let queued = batch.queued.get(&job.sluid());
        // The record in the queue has the newest steps. The reader drops it if the pages of the queue have had it.
        if let Some(queued) = queued.filter(|it| self.lists_queue && it.run() == job.run()) {
            let listed = queued.clone().into_listed();
            if self.is_wanted(&listed.as_billed()) {
                return self.add_queued(&listed, batch);
            }
        }
        if !self.is_wanted(job) {
            return Ok(());
        }
        self.add(job, batch)
    }

    fn is_wanted(&self, job: &Job) -> bool {
        is_wanted(self.request, job) && self.visibility.shows(job)
    }

    /// A command of 0.6.0 drops only the earlier runs that a page names. So a page names each later run that it will list.
    fn name_later_run(&mut self, info: &JobInfo) {
        let Some(row) = info.row.as_ref().filter(|row| row.restarts != 0 && !self.request.duplicates) else { return };
        let job = records::Job::new(info.clone(), self.context.now_ms, &Arc::default());
        let period_ms = period_ms(self.request.start_ms, self.request.end_ms);
        let is_by_state = self.filter.as_ref().is_some_and(|filter| !filter.states.is_empty());
        if !self.request.targets.is_empty() || is_listed_by_time(&job, &period_ms, is_by_state) {
            self.later_runs.push(LaterRun { sluid: row.sluid, restarts: row.restarts });
        }
    }

    /// The association may have been deleted since the run ended.
    fn association(&self, job: &Job) -> Result<u32, Refusal> {
        if job.row.end_ms != 0 {
            let stored = Disk(self.member).rows_of(Table::History, &history_key_prefix(&job.row), 1)?;
            if let Some((key, value)) = stored.first() {
                return Ok(decode_row::<JobRow>(Table::History, key, value)?.association);
            }
        }
        Ok(job.association(&self.context.accounting))
    }

    fn add(&mut self, job: &Job, batch: &Batch<'_>) -> Result<(), Refusal> {
        let amended = batch.amendments.amended(job)?;
        let shown = amended.as_ref().unwrap_or(job);
        if self.request.by_size && job.size_count() > 1 {
            self.add_sizes(shown, self.steps(job, batch)?);
            return Ok(());
        }
        let Some(info) = self.if_taken(with_imported(info(self.context, shown))) else { return Ok(()) };
        self.add_row(info, shown, self.step_infos(shown, self.steps(job, batch)?));
        Ok(())
    }

    /// Each size is a record of its own for the filters. As in Slurm, it has the steps that began in its time.
    fn add_sizes(&mut self, job: &Job, steps: Vec<StepRecord>) {
        let mut steps_by_size = vec![Vec::new(); job.size_count()];
        let Some(attempt) = job.shown_attempt() else { return };
        for mut step in steps {
            let progress = step.progress.get_or_insert_default();
            // A step may outlast its size, whose record has only its own suspensions.
            progress.suspended_at_end_ms.get_or_insert(attempt.suspended_until(self.context.now_ms));
            let began_ms = if progress.start_ms == 0 { u64::MAX } else { progress.start_ms };
            steps_by_size[attempt.earlier_sizes.partition_point(|size| size.end_ms <= began_ms)].push(step);
        }
        for (number, steps) in steps_by_size.into_iter().enumerate() {
            let size = job.at_size(number);
            if !self.is_wanted(&size) {
                continue;
            }
            let Some(mut info) = self.if_taken(info(self.context, &size)) else { continue };
            // A job that gives its nodes back one by one would take the square of their number.
            info.details.clear();
            for attempt in info.row.iter_mut().flat_map(|row| &mut row.attempts) {
                attempt.allocation.get_or_insert_default().nodes.clear();
            }
            self.add_row(info, &size, self.step_infos(job, steps));
        }
    }

    fn add_row(&mut self, mut info: JobInfo, job: &Job, steps: Vec<StepInfo>) {
        self.name_later_run(&info);
        info.steps = steps;
        let attempt = info.row.as_mut().and_then(|row| row.attempts.last_mut());
        if let Some((attempt, stored)) = attempt.zip(job.newest_attempt()) {
            attempt.pauses.clone_from(&stored.pauses);
            if self.request.in_detail {
                attempt.profile.clone_from(&stored.profile);
            }
        }
        add_job(info, &mut self.encoded);
        self.count += 1;
    }

    fn step_infos(&self, job: &Job, steps: Vec<StepRecord>) -> Vec<StepInfo> {
        steps.into_iter().map(|step| past_step(self.context, job, step_record(step))).collect()
    }

    fn if_taken(&self, info: JobInfo) -> Option<JobInfo> {
        let Some(filter) = &self.filter else { return Some(info) };
        let job = records::Job::new(info, self.context.now_ms, &Arc::default());
        let is_taken = filter.takes(&job, &period_ms(self.request.start_ms, self.request.end_ms));
        if is_taken { Some(job.into_info()) } else { None }
    }

    fn steps(&self, job: &Job, batch: &Batch<'_>) -> Result<Vec<StepRecord>, Refusal> {
        if self.request.without_steps {
            return Ok(Vec::new());
        }
        let living = if self.keeps_steps { job.step_records() } else { Vec::new() };
        if living.is_empty() { batch.steps.of_run(job) } else { batch.steps.with_older(job, living) }
    }
}

impl ListedRow for EncodedRows {
    fn add_to(&self, bytes: &mut Vec<u8>) {
        bytes.extend_from_slice(&self.0);
    }
}

fn span(sluids: &[u64]) -> Option<RangeInclusive<u64>> {
    Some(*sluids.iter().min()?..=*sluids.iter().max()?)
}
