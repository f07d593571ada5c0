//! Slurm's lines in the log for the start and the end of each run. Sites grep for them, and parse them.
//!
//! Only the leader writes them, and only for what has happened since its duties began. So a replay of the log adds none.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use muster_dialect::hostlist;
use muster_dialect::state::JobState;
use muster_model::cluster::Event;
use muster_model::cluster::tables::job::Job;
use muster_proto::durable::{Attempt, EndCause, JobRow};
use tokio::time::{Instant, sleep};

use super::term::Term;
use super::wake::{Wake, WakeReason};
use crate::state::PART_RECORDS;

/// Pause between two walks over all jobs. A walk is needed after a burst of events, and to forget purged jobs.
const WALK_PAUSE: Duration = Duration::from_secs(5);
/// Without missed events, a walk is made so often.
const FORGET_EVERY: Duration = Duration::from_secs(600);
/// Changes that are applied in this time are read together.
const PAUSE: Duration = Duration::from_millis(20);

/// The newest events of a job that have their lines, in cluster time.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
struct Logged {
    placed_ms: u64,
    end_ms: u64,
    cancelled_ms: u64,
}

struct JobLog {
    term: Term,
    /// The cluster time of the last entry before the duties began.
    since_ms: u64,
    logged: HashMap<u64, Logged>,
}

/// Subscribes before it returns, so that it sees what the other duties do first.
pub(super) fn run(term: Term) -> impl Future<Output = ()> {
    let mut wake = Wake::new(term.member.local.replica.events(), WALK_PAUSE);
    let since_ms = term.member.local.read(|cluster| cluster.now_ms());
    let mut log = JobLog { term, since_ms, logged: HashMap::new() };
    async move {
        let (mut walked, mut has_missed) = (Instant::now(), false);
        loop {
            match wake.next(|event| matches!(event, Event::JobChanged { .. })).await {
                WakeReason::Events(events) => log.follow(&events),
                WakeReason::Missed => has_missed = true,
                WakeReason::Timeout => {}
            }
            if walked.elapsed() >= if has_missed { WALK_PAUSE } else { FORGET_EVERY } {
                log.walk().await;
                (walked, has_missed) = (Instant::now(), false);
            }
            sleep(PAUSE).await;
        }
    }
}

impl JobLog {
    fn follow(&mut self, events: &[Event]) {
        for part in events.chunks(PART_RECORDS) {
            let jobs: Vec<Arc<Job>> = self.term.member.local.read(|cluster| {
                let job_of = |event: &Event| match event {
                    Event::JobChanged { sluid, .. } => cluster.jobs.get(*sluid).cloned(),
                    _ => None,
                };
                part.iter().filter_map(job_of).collect()
            });
            for job in jobs {
                self.log(&job, self.logged.get(&job.sluid()).copied().unwrap_or_default());
            }
        }
    }

    async fn walk(&mut self) {
        let earlier = std::mem::take(&mut self.logged);
        let mut after = 0;
        loop {
            let local = &self.term.member.local;
            let jobs: Vec<Arc<Job>> = local.read(|it| it.jobs.after(after).take(PART_RECORDS).cloned().collect());
            let Some(last) = jobs.last() else { return };
            after = last.sluid();
            for job in jobs {
                self.log(&job, earlier.get(&job.sluid()).copied().unwrap_or_default());
            }
            tokio::task::yield_now().await;
        }
    }

    /// Writes the lines that the job lacks.
    fn log(&mut self, job: &Job, mut logged: Logged) {
        let since_ms = self.since_ms;
        let is_new = |time_ms: u64, logged_ms: u64| time_ms > since_ms.max(logged_ms);
        if let Some(attempt) = job.newest_attempt() {
            if is_new(attempt.placed_ms, logged.placed_ms) {
                self.log_start(&job.row, attempt);
                logged.placed_ms = attempt.placed_ms;
            }
            if is_new(attempt.end_ms, logged.end_ms) {
                log_end(&job.row, attempt);
                logged.end_ms = attempt.end_ms;
            }
        }
        if job.state() == JobState::Cancelled && job.row.cancelled_by_set && is_new(job.row.end_ms, logged.cancelled_ms)
        {
            let uid = job.row.cancelled_by;
            tracing::info!("_slurm_rpc_kill_job: REQUEST_KILL_JOB {} uid {uid}", id_of(&job.row));
            logged.cancelled_ms = job.row.end_ms;
        }
        if logged != Logged::default() {
            self.logged.insert(job.sluid(), logged);
        }
    }

    fn log_start(&self, row: &JobRow, attempt: &Attempt) {
        let Some(allocation) = &attempt.allocation else { return };
        let names: Vec<String> = self.term.member.local.read(|cluster| {
            let nodes = allocation.nodes.iter().filter_map(|part| cluster.nodes.get(part.node));
            nodes.map(|node| node.name().to_owned()).collect()
        });
        let (id, nodes, partition) = (id_of(row), hostlist::fold_sorted(&names), &allocation.partition);
        if row.backfilled {
            tracing::info!("sched/backfill: _start_job: Started {id} in {partition} on {nodes}");
        } else {
            let cpus: u32 = allocation.nodes.iter().map(|part| part.cpus).sum();
            tracing::info!("sched: Allocate {id} NodeList={nodes} #CPUs={cpus} Partition={partition}");
        }
    }
}

fn log_end(row: &JobRow, attempt: &Attempt) {
    let id = id_of(row);
    let waits_again = row.requeue_pending || row.state == JobState::Pending.code();
    match attempt.cause() {
        EndCause::Exited | EndCause::OutOfMemory | EndCause::LaunchFailed => {
            tracing::info!("_job_complete: {id} {}", outcome_of(attempt));
            tracing::info!("_job_complete: {id} done");
        }
        EndCause::Timeout | EndCause::Deadline => tracing::info!("Time limit exhausted for {id}"),
        EndCause::NodeFail if waits_again => {
            tracing::info!("requeue job {id} due to failure of node {}", attempt.failed_node);
        }
        EndCause::NodeFail => tracing::info!("Killing {id} on failed node {}", attempt.failed_node),
        EndCause::Preempted => {
            tracing::info!("preempted {id} has been {}", if waits_again { "requeued" } else { "killed" });
        }
        // The job's own state says who has cancelled it, also if it never ran.
        EndCause::None | EndCause::Cancelled | EndCause::Requeued => {}
    }
    if waits_again {
        tracing::info!("Requeuing {id}");
    }
}

fn outcome_of(attempt: &Attempt) -> String {
    match attempt.wait_status & 0x7f {
        _ if attempt.cause() == EndCause::OutOfMemory => "OOM failure".to_owned(),
        0 => format!("WEXITSTATUS {}", (attempt.wait_status >> 8) & 0xff),
        signal => format!("WTERMSIG {signal}"),
    }
}

/// `JobId=12`, `JobId=12_3(15)` for a task of an array, or `JobId=12+1(13)` for a component.
fn id_of(row: &JobRow) -> String {
    match row.array_task {
        Some(task) => format!("JobId={}_{task}({})", row.array_job_id, row.job_id),
        None if row.het_job_id != 0 => format!("JobId={}+{}({})", row.het_job_id, row.het_offset, row.job_id),
        None => format!("JobId={}", row.job_id),
    }
}
