//! `sbatch --wait`: the command ends when the job does, and as it does.

use std::collections::BTreeSet;

use muster_dialect::exit_code::ExitCode;
use muster_dialect::state::JobState;
use muster_fields::records::has_begun;
use muster_proto::durable::{JobRow, JobTarget};
use muster_proto::wire::{ListHistory, Submitted, WaitJob, reply, request, wait_job};

use crate::connect::{Client, Refusal, Reporter, refusal};

/// How long one question may wait for the end, ms.
const PATIENCE_MS: u32 = 30_000;

/// Waits, through changes of leader and lost connections. The exit code is the job's; an array's is its worst task's.
pub(crate) async fn for_end(client: &Client, submitted: &Submitted, reporter: Reporter) -> u8 {
    let job_id = submitted.job_id;
    match ended_records(client, submitted).await.map(|rows| rows.iter().map(code).max()) {
        Ok(Some(code)) => code,
        Ok(None) => {
            reporter.error(&format!("Job {job_id} is not known any more: how it ended cannot be told"));
            refusal::failed()
        }
        Err(refusal) => refusal.report(reporter, &format!("Unable to wait for job {job_id}: {}", refusal.text)),
    }
}

/// The record of a job, or those of all tasks of an array, when they have ended.
async fn ended_records(client: &Client, submitted: &Submitted) -> Result<Vec<JobRow>, Refusal> {
    if let Some(row) = end_of(client, submitted.sluid).await?.filter(|row| row.array_job_id == 0) {
        return Ok(vec![row]);
    }
    // The first record of an array becomes its last task, and others may still run. The history also has the records
    // that have left the memory.
    let target = JobTarget { job_id: submitted.job_id, ..JobTarget::default() };
    let mut gone = BTreeSet::new();
    loop {
        let list = client.history(ListHistory { targets: vec![target.clone()], ..ListHistory::default() }).await?;
        // An older job may have had the same id.
        let is_ours = |row: &JobRow| {
            row.sluid == submitted.sluid || (row.sluid > submitted.sluid && row.array_job_id == submitted.job_id)
        };
        let rows: Vec<JobRow> = list.jobs.into_iter().filter_map(|job| job.row).filter(is_ours).collect();
        let live: Vec<u64> =
            rows.iter().filter(|row| !has_ended(row) && !gone.contains(&row.sluid)).map(|row| row.sluid).collect();
        if live.is_empty() {
            return Ok(rows);
        }
        for sluid in live {
            if end_of(client, sluid).await?.is_none() {
                gone.insert(sluid);
            }
        }
    }
}

/// Waits for the end of one record. `None`: it has left the memory of the controllers.
async fn end_of(client: &Client, sluid: u64) -> Result<Option<JobRow>, Refusal> {
    let wait = WaitJob { sluid, until: wait_job::Until::Ended.into(), patience_ms: PATIENCE_MS, ..WaitJob::default() };
    loop {
        match client.call(request::Body::WaitJob(wait)).await {
            Ok(reply::Body::JobNow(now)) if now.reached || !now.known => return Ok(now.job.and_then(|job| job.row)),
            Ok(_) => {}
            Err(error) => return Err(Refusal::of(&error, "how the job ended")),
        }
    }
}

fn has_ended(row: &JobRow) -> bool {
    JobState::from_code(row.state & 0xff).is_some_and(JobState::is_finished)
}

/// The job's exit code, or 1 if a signal ended it. A job that was cancelled while it ran may be
/// reported before the end of its script.
fn code(row: &JobRow) -> u8 {
    let exit = ExitCode::from_wait_status(row.exit_status.cast_signed());
    let ended_by_itself = [JobState::Completed, JobState::Failed].iter().any(|state| row.state & 0xff == state.code());
    let cut_short = has_begun(row) && !ended_by_itself;
    match (exit.signal, exit.code) {
        (0, 0) => u8::from(cut_short),
        (0, code) => code,
        _ => 1,
    }
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::Attempt;

    use super::*;

    #[test]
    fn what_a_signal_ended_or_was_cut_short_is_no_success() {
        let told = |state: JobState, exit_status, ran: bool| {
            let attempts = if ran { vec![Attempt { number: 1, ..Attempt::default() }] } else { Vec::new() };
            code(&JobRow { state: state.code(), exit_status, attempts, ..JobRow::default() })
        };
        assert_eq!([told(JobState::Completed, 0, true), told(JobState::Failed, 5 << 8, true)], [0, 5]);
        assert_eq!([told(JobState::Failed, 9, true), told(JobState::Cancelled, 15, true)], [1, 1]);
        assert_eq!([told(JobState::Cancelled, 0, true), told(JobState::Timeout, 0, true)], [1, 1]);
        assert_eq!(told(JobState::Cancelled, 0, false), 0);
    }
}
