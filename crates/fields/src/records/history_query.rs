//! Which past jobs `sacct` and the REST API list.

use std::collections::BTreeSet;

use bytes::Bytes;
use jiff::tz::TimeZone;
use muster_dialect::date;
use muster_dialect::jobid::JobSpec;
use muster_proto::durable::JobTarget;
use muster_proto::wire::ListHistory;

use super::history::Run;
use super::history_filter::{RunFilter, is_listed_by_time, period_ms};
use super::history_pages::RunSink;
use super::job::Job;
use crate::request::target;

/// The runs that are wanted. Options are those of sacct.
#[derive(Default)]
pub struct RunQuery {
    pub jobs: Vec<JobSpec>,
    /// Empty: all users.
    pub users: Vec<u32>,
    pub accounts: Vec<String>,
    pub partitions: Vec<String>,
    pub names: Vec<String>,
    pub filter: RunFilter,
    /// ms; 0: open.
    pub start_ms: u64,
    pub end_ms: u64,
    /// `-T`: times outside of the period are shown as its limits.
    pub is_truncated: bool,
    /// Jobs and steps that still run have the present time as their end.
    pub ends_now: bool,
    /// `-X`: no steps.
    pub allocations: bool,
    /// With `allocations`: nothing is shown that the steps of a job add up to.
    pub needs_no_steps: bool,
    /// `-D`: earlier runs of requeued jobs too, and older jobs with the same id.
    pub duplicates: bool,
    /// A question by time also lists the jobs that were never eligible, which sacct shows only by their id.
    pub with_ineligible: bool,
    /// `--whole-hetjob`. With `false` an id means only one component; with `true` any component means all.
    pub whole_het_jobs: Option<bool>,
}

/// The ids of the heterogeneous jobs in an answer.
#[derive(Default)]
pub struct HetJobIds(BTreeSet<u32>);

impl RunSink for HetJobIds {
    fn add(&mut self, job: Job, _: Bytes) {
        if job.row.het_job_id != 0 {
            self.0.insert(job.row.het_job_id);
        }
    }
}

impl RunQuery {
    /// Without a start: today's jobs; with ids all of them; with states those of now.
    pub fn in_period(self, start_ms: Option<u64>, end_ms: Option<u64>, now_ms: u64, zone: &TimeZone) -> Self {
        let by_state = !self.filter.states.is_empty();
        // sacct(1), DEFAULT TIME WINDOW: states with a start alone are those of that second.
        let end_ms = end_ms.or(start_ms.filter(|_| by_state).map(|start| start.saturating_add(999))).unwrap_or(0);
        let start_ms = match start_ms {
            Some(start_ms) => start_ms,
            None if !self.jobs.is_empty() => 0,
            None if by_state => now_ms,
            None => past_ms("00:00", now_ms, zone).unwrap_or(0),
        };
        Self { start_ms, end_ms, ..self }
    }

    pub fn question(&self) -> ListHistory {
        // With accounting, names of accounts are in lower case. Without it, they are as the job gave them.
        let mut accounts: Vec<String> =
            self.accounts.iter().flat_map(|name| [name.to_lowercase(), name.clone()]).collect();
        accounts.dedup();
        ListHistory {
            in_detail: false,
            with_advice: false,
            without_steps: self.allocations && self.needs_no_steps,
            targets: self.jobs.iter().map(target).collect(),
            users: self.users.clone(),
            accounts,
            partitions: self.partitions.clone(),
            start_ms: self.start_ms,
            end_ms: self.end_ms,
            states: Vec::new(),
            names: self.names.clone(),
            max_rows: 0,
            duplicates: self.duplicates,
            by_size: true,
            only_eligible: self.jobs.is_empty() && self.filter.states.is_empty() && !self.with_ineligible,
            packed: false,
            page: None,
            conditions: self.filter.conditions(),
        }
    }

    /// The question that finds the heterogeneous jobs whose other components are wanted too. `None`: none are.
    pub fn het_question(&self) -> Option<ListHistory> {
        if self.whole_het_jobs != Some(true) || self.jobs.is_empty() {
            return None;
        }
        Some(ListHistory { without_steps: true, conditions: None, ..self.question() })
    }

    /// [`Self::question`] with all components of these jobs.
    pub fn question_with(&self, het_jobs: HetJobIds) -> ListHistory {
        let mut question = self.question();
        question.targets.extend(het_jobs.0.into_iter().map(|job_id| JobTarget { job_id, ..JobTarget::default() }));
        question
    }

    /// Whether a job of the answer is listed.
    pub fn takes(&self, job: &Job) -> bool {
        let period_ms = period_ms(self.start_ms, self.end_ms);
        let names_it = |id: &JobSpec| id.job.saturating_add(id.het.unwrap_or(0)) == job.row.job_id;
        let is_wanted = match self.jobs.is_empty() {
            true => self.with_ineligible || is_listed_by_time(job, &period_ms, !self.filter.states.is_empty()),
            false => self.whole_het_jobs != Some(false) || job.row.het_job_id == 0 || self.jobs.iter().any(names_it),
        };
        is_wanted && self.filter.takes(job, &period_ms)
    }

    /// Cuts the times of the job to the period, if that is wanted.
    pub fn truncate(&self, job: &mut Job) {
        if self.is_truncated {
            job.truncate(self.start_ms, self.end_ms);
        }
        if self.ends_now && job.row.end_ms == 0 && job.run_start_ms() != 0 {
            let steps = job.info.steps.iter_mut().filter_map(|info| info.step.as_mut()?.progress.as_mut());
            steps.filter(|step| step.start_ms != 0 && step.end_ms == 0).for_each(|step| step.end_ms = job.now_ms);
            job.row.end_ms = job.now_ms;
        }
    }

    /// Whether only some steps are wanted, as in `12.0`.
    pub fn names_steps(&self) -> bool {
        self.jobs.iter().any(|id| id.step.is_some())
    }

    /// The job's own line and those of its steps, as far as they are wanted.
    pub fn lines(&self, job: Job) -> Vec<Run> {
        let asked: Vec<u32> = self.jobs.iter().filter_map(|id| id.step).map(|step| step.0).collect();
        let is_shown = |step| !self.allocations && (asked.is_empty() || asked.contains(&step));
        Run::lines(job, asked.is_empty(), is_shown)
    }
}

/// A time in one of sacct's forms, as seen at `now_ms`.
pub fn past_ms(text: &str, now_ms: u64, zone: &TimeZone) -> Option<u64> {
    let seconds = date::parse_period(text, (now_ms / 1_000).cast_signed(), zone).ok()?;
    Some(u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000))
}
