//! The inner jobs after COMMAND has ended: whether any can still run, and what is said about them.

use std::path::Path;
use std::time::{Duration, Instant};

use jiff::Timestamp;
use jiff::civil::DateTime;

use super::super::REPORTER;
use super::super::dev::processes::Processes;
use crate::connect::zone;

const LISTING: [&str; 4] = ["squeue", "-h", "-o", "%i %T %r %j"];
const START_TIMES: [&str; 4] = ["squeue", "-h", "-o", "%i %T %r %S"];
/// A job with one of these reasons starts without any help.
const PASSING_REASONS: [&str; 2] = ["None", "Cleaning"];
/// Jobs cannot start if they have waited so long in an idle cluster.
const STUCK_AFTER: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(300);
/// Failed listings in a row that end the cluster. One may fail when a controller ends.
const FAILURES_MAX: u32 = 3;
/// Unfinished jobs that are printed. The file has all.
const LISTED_JOBS_MAX: usize = 50;
const COLUMNS: &str = "JobID%20,JobName%30,State%20,ExitCode,Start,Elapsed,AllocCPUS,MaxRSS,NodeList%30";

pub(super) struct Queue {
    listing: String,
    changed: Instant,
    failures: u32,
}

impl Queue {
    pub(super) fn new() -> Self {
        Self { listing: String::new(), changed: Instant::now(), failures: 0 }
    }

    /// The time until the next listing. It grows with the queue, so that listings do not slow down the controller.
    pub(super) fn pause(&self) -> Duration {
        POLL_INTERVAL + Duration::from_millis(self.listing.lines().count() as u64)
    }

    /// Lists the jobs again, and returns whether none of them can still run.
    pub(super) async fn is_finished(
        &mut self,
        processes: &mut Processes,
        time_left: Option<Duration>,
    ) -> Result<bool, String> {
        let listing = match processes.run(&START_TIMES).await {
            Ok(listing) => listing,
            Err(why) => {
                self.failures += 1;
                return if self.failures < FAILURES_MAX { Ok(false) } else { Err(why) };
            }
        };
        self.failures = 0;
        if listing.lines().map(without_start).ne(self.listing.lines().map(without_start)) {
            self.changed = Instant::now();
        }
        self.listing = listing;
        if self.changed.elapsed() <= STUCK_AFTER {
            return Ok(self.listing.is_empty());
        }
        Ok(self.listing.lines().all(|line| is_blocked(line, time_left)))
    }
}

/// Prints and cancels the unfinished jobs, and writes the table of all jobs, if there are any.
pub(super) async fn close(processes: &mut Processes, table: &Path) -> Result<(), String> {
    let unfinished = processes.run(&LISTING).await?;
    if !unfinished.is_empty() {
        let listed: Vec<&str> = unfinished.lines().take(LISTED_JOBS_MAX).collect();
        let title = format!("unfinished jobs are cancelled, and {} lists all of them:", table.display());
        REPORTER.error(&format!("{title}\n{}", listed.join("\n")));
        processes.run(&["scancel", "--me"]).await?;
    }
    let mut text = processes.run(&["sacct", "--starttime=2000-01-01", "--format", COLUMNS]).await?;
    if !unfinished.is_empty() {
        // sacct leaves out the jobs that were never eligible.
        text += &format!("\nUnfinished, and cancelled at the end:\n{unfinished}");
    }
    let has_jobs = text.lines().count() > 2;
    if has_jobs {
        super::table::write(table, &text);
    }
    processes.wait_for(&LISTING, str::is_empty).await
}

/// An estimated start moves even if nothing happens.
fn without_start(line: &str) -> &str {
    line.rsplit_once(' ').map_or(line, |(rest, _)| rest)
}

fn time_until(local_time: &str) -> Option<Duration> {
    let at = local_time.parse::<DateTime>().ok()?.to_zoned_datetime(zone()).ok()?;
    Duration::try_from(at.timestamp().duration_since(Timestamp::now())).ok()
}

fn is_blocked(line: &str, time_left: Option<Duration>) -> bool {
    match line.split(' ').collect::<Vec<_>>()[..] {
        [_, "PENDING", "BeginTime", start] => time_until(start).zip(time_left).is_some_and(|(wait, left)| wait > left),
        [_, "PENDING", reason, ..] => !PASSING_REASONS.contains(&reason),
        [_, "REQUEUE_HOLD" | "SPECIAL_EXIT" | "SUSPENDED", ..] => true,
        _ => false,
    }
}
