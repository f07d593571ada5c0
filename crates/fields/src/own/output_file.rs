//! The output file of a job's last run, and whether its text is still that of this run.

use muster_proto::wire::ListHistory;

use super::job_records::JobRecords;
use crate::records::Job;

/// The clock of a file server may differ from the cluster's, and a write may reach it late.
const TOLERANCE_MS: u64 = 2_000;
/// The jobs of a user among which another writer of an output file is looked for. It bounds that listing.
const WRITERS_MAX: u32 = 10_000;

/// The file that a run has opened.
pub struct OutputFile {
    pub run: Job,
    pub path: String,
}

impl OutputFile {
    /// For a job that waits again, it is the file of the run before. `None`: it is no batch job.
    pub fn of(records: &JobRecords, is_errors: bool) -> Option<Self> {
        let newest = records.first();
        let earlier = records.earlier.iter().rev().filter(|run| run.row.sluid == newest.row.sluid);
        let run = std::iter::once(newest).chain(earlier).find(|run| has_started(run)).unwrap_or(newest);
        let errors = if is_errors { run.error_path() } else { None };
        Some(Self { path: errors.or_else(|| run.output_path())?, run: run.clone() })
    }

    /// Asks for the user's jobs that may have written the file. `None`: its name has the job's id.
    pub fn question(&self, modified_ms: u64) -> Option<ListHistory> {
        let exec = &self.run.spec.exec;
        let is_unique = |name: &str| name.is_empty() || name.contains("%j") || name.contains("%A_%a");
        if is_unique(&exec.std_out) && is_unique(&exec.std_err) {
            return None;
        }
        let start_ms = if self.is_after_end(modified_ms) { modified_ms - TOLERANCE_MS } else { self.run.start_ms() };
        Some(ListHistory {
            users: vec![self.run.spec.identity.uid],
            start_ms,
            end_ms: modified_ms.saturating_add(TOLERANCE_MS),
            duplicates: true,
            max_rows: WRITERS_MAX,
            ..ListHistory::default()
        })
    }

    /// Why the text may not be that of the run. `others` is the answer to [`Self::question`].
    pub fn remark(&self, modified_ms: u64, others: impl Iterator<Item = Job>) -> Option<String> {
        if !has_started(&self.run) {
            return Some("This job has not started, so it has not written this text.".to_owned());
        }
        if let Some(other) = others.filter(|other| self.is_shared_with(other)).max_by_key(Job::start_ms) {
            return Some(format!("Job {} has opened a file of this name too. The text may be its output.", other.id()));
        }
        if self.is_after_end(modified_ms) {
            return Some("The file has changed since this job ended. The text may not be its output.".to_owned());
        }
        None
    }

    fn is_shared_with(&self, other: &Job) -> bool {
        let was_over_before = (1..=self.run.start_ms()).contains(&other.row.end_ms);
        let has_path = [other.output_path(), other.error_path()].iter().flatten().any(|path| *path == self.path);
        other.row.sluid != self.run.row.sluid && has_started(other) && !was_over_before && has_path
    }

    /// The steps of a cancelled job may write until they are killed.
    fn is_after_end(&self, modified_ms: u64) -> bool {
        let steps = self.run.info.steps.iter().filter_map(|info| info.step.as_ref()?.progress.as_ref());
        let end_ms = steps.map(|step| step.end_ms).fold(self.run.row.end_ms, u64::max);
        let is_over = self.run.row.end_ms != 0 && self.run.status().long() != "COMPLETING";
        is_over && modified_ms > end_ms + TOLERANCE_MS
    }
}

fn has_started(run: &Job) -> bool {
    let waits = run.is_pending() && !run.is_requeued_run();
    run.is_placed() && !waits && run.attempt().is_some_and(|attempt| attempt.start_ms != 0)
}

#[cfg(test)]
mod tests {
    use muster_dialect::state::JobState;

    use super::super::testing::{add_step, ended, records};
    use super::*;

    fn writer(id: u32, name: &str, end_ms: u64) -> Job {
        ended(JobState::Failed, |job| {
            job.row.job_id = id;
            job.row.sluid = id.into();
            job.row.end_ms = end_ms;
            job.spec.exec.std_out = name.to_owned();
        })
    }

    #[test]
    fn only_a_later_change_or_another_writer_gets_a_remark() {
        let mut job = writer(8, "log", 10_000);
        add_step(&mut job, 1, 1).end_ms = 40_000;
        let file = OutputFile::of(&records(vec![job.clone()]), false).unwrap();
        let innocent = [job, writer(7, "log", 900), writer(9, "other", 50_000)];
        assert_eq!(file.remark(40_000, innocent.clone().into_iter()), None);
        assert!(file.remark(50_000, innocent.into_iter()).unwrap().contains("has changed"));
        assert!(file.remark(40_000, [writer(9, "log", 0)].into_iter()).unwrap().starts_with("Job 9 "));
    }
}
