//! Sends the runs that sacct prints in batches. At most one batch is in memory.

use muster_proto::durable::{Import, ImportedRun, StepRecord};
use muster_proto::import::IMPORTED_HOURS_MAX;
use prost::Message;

use super::recent::RecentJobs;
use super::records::{Field, Record};
use super::run::run;
use super::source::Source;
use super::step::step;
use super::summary::Summary;
use super::target::Target;
use super::windows::{self, Reading};

/// Runs in one request. Other commands wait while it is applied.
const BATCH_RUNS_MAX: usize = 500;
/// Its bytes, and so those of one run with its steps. A command of the log has less than 1 MiB.
const BATCH_BYTES_MAX: usize = 900 * 1024;

/// Runs that the old site has, and those of them that the cluster had not.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct RunCounts {
    pub(super) read: u64,
    pub(super) new: u64,
}

struct Batch<'a> {
    target: &'a Target<'a>,
    runs: Vec<ImportedRun>,
    bytes: usize,
    hours: u64,
    counts: RunCounts,
    /// The run whose steps are being read, with its bytes.
    open: Option<(ImportedRun, usize)>,
}

/// The cluster notes how far the import has come, so that one that was interrupted continues there.
pub(super) fn import(
    source: &Source,
    target: &Target,
    since_s: u64,
    recent: &mut RecentJobs,
    summary: &mut Summary,
) -> Result<RunCounts, String> {
    let mut batch = Batch { target, runs: Vec::new(), bytes: 0, hours: 0, counts: RunCounts::default(), open: None };
    windows::read(source, since_s, &mut |reading| match reading {
        Reading::Record(record) => {
            recent.count(record);
            batch.take(record, summary)
        }
        // Only now is it certain that sacct did not break off within the steps of the last run.
        Reading::Complete(until_s) => batch.close_run().and_then(|()| batch.send(until_s)),
    })?;
    Ok(batch.counts)
}

impl Batch<'_> {
    /// Steps follow their job.
    fn take(&mut self, record: &Record, summary: &mut Summary) -> Result<(), String> {
        let name = record.get(Field::JobID);
        let Some((job_id, step_id)) = record.get(Field::JobIDRaw).split_once('.') else {
            self.close_run()?;
            let fitting = run(record, summary).and_then(|run| match run.encoded_len() {
                bytes if bytes < BATCH_BYTES_MAX => Ok((run, bytes)),
                _ => Err("jobs whose record is too large"),
            });
            self.open = fitting.map_err(|why| summary.leave_out(why, name)).ok();
            return Ok(());
        };
        let Some((run, bytes)) = self.open.as_mut().filter(|(run, _)| job_id.parse() == Ok(run.job_id)) else {
            return Ok(());
        };
        match step(record, step_id, run.end_s, summary) {
            None => summary.leave_out("steps with an id that Muster does not have", name),
            Some(step) if *bytes + framed_len(&step) > BATCH_BYTES_MAX => {
                summary.leave_out("steps after the first thousands of their job", name);
            }
            Some(step) => {
                *bytes += framed_len(&step);
                run.steps.push(step);
            }
        }
        Ok(())
    }

    fn close_run(&mut self) -> Result<(), String> {
        let Some((mut run, bytes)) = self.open.take() else { return Ok(()) };
        let id = |step: &StepRecord| step.spec.as_ref().map(|spec| spec.step_id);
        run.steps.sort_by_key(id);
        run.steps.dedup_by_key(|step| id(step));
        let is_full = self.runs.len() == BATCH_RUNS_MAX || self.bytes + bytes > BATCH_BYTES_MAX;
        if is_full || self.hours + run.hours() > IMPORTED_HOURS_MAX {
            self.send(0)?;
        }
        (self.bytes, self.hours) = (self.bytes + bytes, self.hours + run.hours());
        self.runs.push(run);
        Ok(())
    }

    fn send(&mut self, history_until_s: u64) -> Result<(), String> {
        let runs = std::mem::take(&mut self.runs);
        (self.bytes, self.hours) = (0, 0);
        self.counts.read += runs.len() as u64;
        self.counts.new += u64::from(self.target.send(Import { runs, history_until_s, ..Import::default() })?.count);
        Ok(())
    }
}

/// With its tag and its length.
fn framed_len(step: &StepRecord) -> usize {
    step.encoded_len() + 5
}
