//! `PutCrontab`: replaces a user's crontab and its jobs.

use muster_dialect::cron::{ENTRIES_MAX, TEXT_BYTES_MAX};
use muster_dialect::errno;
use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{CronEntry, CronJob, CrontabRow, JobKind, JobSpec, Origin, PutCrontab};

use crate::cluster::command_result::{CommandResult, Refusal, done, is_admin};
use crate::cluster::tables::cluster::Cluster;

impl Cluster {
    /// Waiting jobs of the old crontab are cancelled. Running ones go on, and are not repeated.
    pub(crate) fn put_crontab(&mut self, origin: &Origin, command: &PutCrontab) -> CommandResult {
        let PutCrontab { user, text, jobs } = command;
        if *user != origin.uid && !is_admin(origin) {
            return Err(errno::ESLURM_ACCESS_DENIED.into());
        }
        // Schedules are parts of the text.
        let schedules: usize = jobs.iter().flat_map(|job| &job.entry).map(|entry| entry.schedule.len()).sum();
        if text.len() > TEXT_BYTES_MAX || jobs.len() > ENTRIES_MAX || schedules > text.len() {
            return Err(errno::ESLURM_PATHNAME_TOO_LONG.into());
        }
        let old = self.crontabs.get(*user).map(|row| row.entries.clone()).unwrap_or_default();
        // The jobs that will be cancelled do not count for the limits of submitted jobs.
        let old_jobs = old.iter().filter_map(|entry| self.jobs.get(entry.sluid));
        let waiting = old_jobs.filter(|job| job.state() == JobState::Pending && job.live_attempt().is_none());
        let counted: Vec<_> = waiting.map(|job| self.counted(job)).collect();
        counted.iter().for_each(|job| self.recount(job.clone(), None));
        let submitted = self.submit_entries(origin, *user, jobs);
        counted.into_iter().for_each(|job| self.recount(None, job));
        let entries = submitted?;
        self.crontabs.put(CrontabRow { user: *user, text: text.clone(), entries }, &mut self.changed);
        old.iter().for_each(|entry| self.cancel_pending(entry.sluid, Some(origin.uid), Reason::None));
        Ok(done())
    }

    /// Submits all or none.
    fn submit_entries(&mut self, origin: &Origin, user: u32, jobs: &[CronJob]) -> Result<Vec<CronEntry>, Refusal> {
        let mut entries: Vec<CronEntry> = Vec::new();
        for job in jobs {
            let entry = self.submit_entry(origin, user, job);
            entries.push(entry.inspect_err(|_| entries.iter().for_each(|entry| self.take_back(entry.sluid)))?);
        }
        Ok(entries)
    }

    fn submit_entry(&mut self, origin: &Origin, user: u32, job: &CronJob) -> Result<CronEntry, Refusal> {
        let (entry, submit) = job.entry.as_ref().zip(job.job.as_ref()).ok_or(errno::SLURM_UNEXPECTED_MSG_ERROR)?;
        let repeats = |spec: &JobSpec| {
            spec.cron && spec.identity.uid == user && spec.kind() == JobKind::Batch && spec.array.is_none()
        };
        // A dependency is dropped once it is met, so it holds for the first run only. Runs of one entry never overlap.
        let answer = if submit.spec.as_ref().is_some_and(repeats) {
            self.submit_job(origin, submit)
        } else {
            Err(errno::ESLURM_NOT_SUPPORTED.into())
        };
        let line = u64::from(entry.last_line) + 1;
        let answer = answer
            .map_err(|why| Refusal::new(why.error, format!("the job of line {line} is refused\n{}", why.message)))?;
        Ok(CronEntry { sluid: answer.sluid, over: false, is_held: false, ..entry.clone() })
    }

    /// Removes a job that this command has submitted.
    fn take_back(&mut self, sluid: u64) {
        self.forget_job(sluid);
        self.counters().submitted -= 1;
    }
}
