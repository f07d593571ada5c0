//! Which past jobs `sacct` and the REST API list, and in which order.

use jiff::tz::TimeZone;
use muster_dialect::date;
use muster_dialect::jobid::JobSpec;
use muster_proto::durable::JobTarget;
use muster_proto::wire::ListHistory;
use prost::DecodeError;

use super::history::Run;
use super::history_filter::{RunFilter, was_eligible};
use super::job::Job;
use super::packed::PackedJobs;
use super::reused_ids::{Submission, keep_newest_of_each_id};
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
    /// Filters that the request does not have.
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
    /// `--whole-hetjob`. With `false` an id means only one component; with `true` any component means all.
    pub whole_het_jobs: Option<bool>,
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
            only_eligible: self.jobs.is_empty() && self.filter.states.is_empty(),
            packed: false,
        }
    }

    /// The question for all components of the heterogeneous jobs in the first answer, if they are wanted.
    pub fn wider_question(&self, het_job_ids: impl Iterator<Item = u32>) -> Option<ListHistory> {
        let mut question = (self.whole_het_jobs == Some(true) && !self.jobs.is_empty()).then(|| self.question())?;
        let firsts = het_job_ids.filter(|id| *id != 0);
        question.targets.extend(firsts.map(|job_id| JobTarget { job_id, ..JobTarget::default() }));
        Some(question)
    }

    /// Whether a job of the answer is listed.
    pub fn takes(&self, job: &Job) -> bool {
        let period_ms = self.start_ms..=if self.end_ms == 0 { u64::MAX } else { self.end_ms };
        let names_it = |id: &JobSpec| id.job.saturating_add(id.het.unwrap_or(0)) == job.row.job_id;
        let is_wanted = match self.jobs.is_empty() {
            // A question by state also finds a job that was cancelled before it became eligible.
            true => {
                was_eligible(job, &period_ms) || (!self.filter.states.is_empty() && job.status().base.is_finished())
            }
            false => self.whole_het_jobs != Some(false) || job.row.het_job_id == 0 || self.jobs.iter().any(names_it),
        };
        is_wanted && self.filter.takes(job, &period_ms)
    }

    /// Without `-D`, leaves only the newest job with each id among those that [`Self::takes`].
    pub fn drop_duplicates<T>(&self, jobs: &mut Vec<T>, submission_of: impl Fn(&T) -> Submission) {
        if !self.duplicates {
            keep_newest_of_each_id(jobs, submission_of);
        }
    }

    /// The encoded `JobInfo` of each job that is listed, in the order of the listing. The answer is one of `ListHistory`,
    /// whose jobs do not refer to each other.
    pub fn encoded_in_order<'a>(&self, packed: &'a PackedJobs) -> Result<Vec<&'a [u8]>, DecodeError> {
        let mut failure = None;
        let taken = packed.jobs(&mut failure).enumerate().filter(|(_, job)| self.takes(job));
        let mut places: Vec<_> = taken.map(|(at, job)| (place(&job), at, Submission::of(&job))).collect();
        self.drop_duplicates(&mut places, |(_, _, submission)| *submission);
        places.sort_unstable();
        failure.map_or_else(|| places.into_iter().map(|(_, at, _)| packed.row(at)).collect(), Err)
    }

    /// Cuts the times of the jobs to the period if that is wanted, and sorts the jobs.
    pub fn arrange(&self, jobs: &mut [Job]) {
        jobs.iter_mut().for_each(|job| self.truncate(job));
        jobs.sort_by_key(place);
    }

    pub(super) fn truncate(&self, job: &mut Job) {
        if self.is_truncated {
            job.truncate(self.start_ms, self.end_ms);
        }
        if self.ends_now && job.row.end_ms == 0 && job.run_start_ms() != 0 {
            let steps = job.info.steps.iter_mut().filter_map(|info| info.step.as_mut()?.progress.as_mut());
            steps.filter(|step| step.start_ms != 0 && step.end_ms == 0).for_each(|step| step.end_ms = job.now_ms);
            job.row.end_ms = job.now_ms;
        }
    }

    pub fn lines(&self, jobs: Vec<Job>) -> Vec<Run> {
        let asked: Vec<u32> = self.jobs.iter().filter_map(|id| id.step).map(|step| step.0).collect();
        let is_shown = |step| !self.allocations && (asked.is_empty() || asked.contains(&step));
        jobs.into_iter().flat_map(|job| Run::lines(job, asked.is_empty(), is_shown)).collect()
    }
}

/// As they were submitted; tasks of an array together, and those that still wait last.
pub(super) fn place(job: &Job) -> (u64, u64, u64) {
    let is_rest = job.row.array_job_id != 0 && job.row.array_task.is_none();
    (job.row.submit_ms, job.order() | if is_rest { u32::MAX.into() } else { 0 }, job.row.sluid)
}

/// A time in one of sacct's forms, as seen at `now_ms`.
pub fn past_ms(text: &str, now_ms: u64, zone: &TimeZone) -> Option<u64> {
    let seconds = date::parse_past(text, (now_ms / 1_000).cast_signed(), zone).ok()?;
    Some(u64::try_from(seconds).unwrap_or(0).saturating_mul(1_000))
}
