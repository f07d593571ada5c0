//! Adds up the report as `muster_lost_node_seconds_total` counts.
//!
//! An interrupted run has the times until it was over, and the next run has those until it began. Each adds its own
//! parts, so nothing is kept for a run, and the order of the runs does not matter.

use std::collections::BTreeMap;

use bytes::Bytes;
use muster_dialect::state::JobState;
use muster_proto::durable::{FaultKind, Interruption, RecordRow, Series, record_row::About};
use muster_proto::wire::{ListHistory, ListRecords, RecordList};

use super::report::{CauseRow, Failures, InterruptedRuns, NodeRow, StandstillHours};
use crate::interruption::KINDS;
use crate::own::efficiency::{gpus, gpus_in, is_imported};
use crate::own::report_scope::ReportScope;
use crate::own::waste::MS_IN_HOUR;
use crate::records::{Job, RunSink, has_begun};

const UNKNOWN_CAUSE: &str = "unknown";

/// Takes the runs and the events, and gives the [`Failures`].
pub struct FailureSums {
    scope: ReportScope,
    causes: BTreeMap<&'static str, Sum>,
    nodes: BTreeMap<String, NodeSum>,
    has_gpus: bool,
    events_since_ms: Option<u64>,
    events_kept_since_ms: u64,
}

#[derive(Clone, Copy, Default)]
struct Sum {
    runs: u64,
    runs_without_times: u64,
    restarted_runs: u64,
    /// The four parts of [`StandstillHours`].
    gpu_ms: [u64; 4],
    cpu_ms: [u64; 4],
}

#[derive(Default)]
struct NodeSum {
    interrupted: Sum,
    out_of_service_ms: u64,
    last_reason: Option<String>,
}

impl FailureSums {
    pub fn new(scope: ReportScope) -> Self {
        Self {
            scope,
            causes: BTreeMap::new(),
            nodes: BTreeMap::new(),
            has_gpus: false,
            events_since_ms: None,
            events_kept_since_ms: 0,
        }
    }

    /// The question for the runs.
    pub fn question(&self) -> ListHistory {
        ListHistory { without_steps: true, ..self.scope.question() }
    }

    /// The questions for [`FailureSums::add_events`]. A caller who is refused one of them adds no events.
    pub fn event_questions(&self) -> [ListRecords; 2] {
        let (start_ms, end_ms) = (self.scope.period_ms.start, self.scope.period_ms.end);
        [Series::ClusterEvents, Series::NodeEvents].map(|series| ListRecords {
            series: series.into(),
            start_ms,
            end_ms,
        })
    }

    /// A cluster has an event of its own for as long as it stores those of its nodes.
    pub fn add_events(&mut self, list: &RecordList) {
        self.events_kept_since_ms = self.events_kept_since_ms.max(list.kept_since_ms);
        for record in &list.records {
            match &record.about {
                Some(About::ClusterEvent(event)) => {
                    self.has_gpus |= gpus_in(&event.tres) != 0;
                    self.events_since_ms.get_or_insert(record.start_ms.max(self.scope.period_ms.start));
                }
                Some(About::NodeEvent(event)) => {
                    let in_period_ms = self.time_in_period_ms(record, list.now_ms);
                    let node = self.nodes.entry(event.node.clone()).or_default();
                    node.out_of_service_ms += in_period_ms;
                    if !event.reason.is_empty() {
                        node.last_reason = Some(event.reason.clone());
                    }
                }
                _ => {}
            }
        }
    }

    /// `hides_jobs` says whether `PrivateData` has left out runs.
    pub fn finish(self, hides_jobs: bool) -> Failures {
        let events_since_ms = self.events_since_ms.map(|since_ms| since_ms.max(self.events_kept_since_ms));
        let events_since_ms = events_since_ms.filter(|since_ms| *since_ms < self.scope.period_ms.end);
        let mut causes = Vec::from_iter(self.causes);
        causes.sort_by_key(|(_, sum)| std::cmp::Reverse(sum.badness()));
        let mut nodes = Vec::from_iter(self.nodes);
        nodes.sort_by_key(|(_, node)| std::cmp::Reverse((node.interrupted.badness(), node.out_of_service_ms)));
        let node_row = |(name, node): (String, NodeSum)| NodeRow {
            name,
            interrupted: node.interrupted.finish(),
            out_of_service_hours: events_since_ms.map(|_| node.out_of_service_ms as f64 / MS_IN_HOUR),
            last_reason: node.last_reason,
        };
        Failures {
            since_ms: self.scope.period_ms.start,
            until_ms: self.scope.period_ms.end,
            has_gpus: self.has_gpus,
            covers_all_users: !hides_jobs,
            events_since_ms,
            causes: causes.into_iter().map(|(cause, sum)| CauseRow { cause, interrupted: sum.finish() }).collect(),
            nodes: nodes.into_iter().map(node_row).collect(),
        }
    }

    fn time_in_period_ms(&self, record: &RecordRow, now_ms: u64) -> u64 {
        let end_ms = if record.end_ms == 0 { now_ms } else { record.end_ms };
        end_ms.min(self.scope.period_ms.end).saturating_sub(record.start_ms.max(self.scope.period_ms.start))
    }

    /// The job's own run was interrupted. If it is not over on all nodes yet, it counts until now.
    fn add_end(&mut self, job: &Job, interruption: &Interruption) {
        let Interruption { began_ms, ended_ms, over_ms, .. } = *interruption;
        // A job that moves off a failing node computes until its work is ended.
        let since_ms = if interruption.kind() == FaultKind::Failing { ended_ms } else { began_ms };
        let over_ms = if over_ms == 0 { job.now_ms } else { over_ms };
        let parts = [ended_ms.saturating_sub(since_ms), over_ms.saturating_sub(ended_ms.max(since_ms)), 0, 0];
        self.count(interruption, Sum { runs: 1, ..Sum::of(job, interruption, parts) });
    }

    /// The job's run follows an interrupted one.
    fn add_restart(&mut self, job: &Job, interruption: &Interruption) {
        let Interruption { over_ms, placed_ms, resumed_ms, .. } = *interruption;
        let parts = [0, 0, placed_ms.saturating_sub(over_ms), resumed_ms.saturating_sub(placed_ms)];
        self.count(interruption, Sum { restarted_runs: 1, ..Sum::of(job, interruption, parts) });
    }

    fn count(&mut self, interruption: &Interruption, sum: Sum) {
        if interruption.ended_ms == 0 || !self.scope.period_ms.contains(&interruption.ended_ms) {
            return;
        }
        let (cause, node) = cause_and_node(interruption);
        self.add_to_rows(cause, node, sum);
    }

    /// `node` is empty if no node is known to be at fault.
    fn add_to_rows(&mut self, cause: &'static str, node: &str, sum: Sum) {
        self.causes.entry(cause).or_default().add(sum);
        if !node.is_empty() {
            self.nodes.entry(node.to_owned()).or_default().interrupted.add(sum);
        }
    }
}

impl RunSink for FailureSums {
    fn add(&mut self, job: Job, _: Bytes) {
        // A job that waits again, or was cancelled then, still has the attempt of its last run.
        let Some(attempt) = job.attempt().filter(|_| has_begun(&job.row)) else { return };
        if !self.scope.has_account_of(&job) {
            return;
        }
        self.has_gpus |= gpus(&job) != 0;
        let last = job.row.recovery.as_ref().and_then(|recovery| recovery.last.as_ref());
        if let Some(last) = last.filter(|last| last.attempt + 1 == attempt.number) {
            self.add_restart(&job, last);
        }
        if let Some(interruption) = &attempt.interruption {
            self.add_end(&job, interruption);
        } else if is_unexplained_failure(&job) && self.scope.period_ms.contains(&job.row.end_ms) {
            let sum = Sum { runs: 1, runs_without_times: 1, ..Sum::default() };
            self.add_to_rows(UNKNOWN_CAUSE, &attempt.failed_node, sum);
        }
    }
}

/// The rows of the report in which this run counts: its cause, and its node if one was at fault.
pub(in crate::own) fn fault_of(job: &Job) -> Option<(&'static str, &str)> {
    let attempt = job.attempt().filter(|_| has_begun(&job.row))?;
    match &attempt.interruption {
        Some(interruption) => Some(cause_and_node(interruption)),
        None if is_unexplained_failure(job) => Some((UNKNOWN_CAUSE, &attempt.failed_node)),
        None => None,
    }
}

fn cause_and_node(interruption: &Interruption) -> (&'static str, &str) {
    let name = KINDS.iter().find(|(kind, _)| *kind == interruption.kind()).map(|(_, name)| *name);
    let node = if interruption.is_fault_of_node() { interruption.node.as_str() } else { "" };
    (name.unwrap_or(UNKNOWN_CAUSE), node)
}

/// Of a heterogeneous job, only the component with the failed node has the interruption, and counts.
fn is_unexplained_failure(job: &Job) -> bool {
    job.status().base == JobState::NodeFail && (job.row.het_job_id == 0 || is_imported(job))
}

impl Sum {
    /// The next run may have another number of nodes. What stood still is the size of the interrupted one.
    fn of(job: &Job, interruption: &Interruption, parts_ms: [u64; 4]) -> Self {
        let (stood_still, nodes) = (u64::from(interruption.node_count), u64::from(job.info.num_nodes.max(1)));
        let times = |count: u64| parts_ms.map(|ms| ms.saturating_mul(count * stood_still / nodes));
        Self { gpu_ms: times(gpus(job)), cpu_ms: times(job.info.num_cpus.into()), ..Self::default() }
    }

    fn add(&mut self, other: Self) {
        self.runs += other.runs;
        self.runs_without_times += other.runs_without_times;
        self.restarted_runs += other.restarted_runs;
        for part in 0..self.gpu_ms.len() {
            self.gpu_ms[part] = self.gpu_ms[part].saturating_add(other.gpu_ms[part]);
            self.cpu_ms[part] = self.cpu_ms[part].saturating_add(other.cpu_ms[part]);
        }
    }

    fn badness(&self) -> [u64; 3] {
        [total(self.gpu_ms), total(self.cpu_ms), self.runs]
    }

    fn finish(self) -> InterruptedRuns {
        let Self { runs, runs_without_times, .. } = self;
        if runs != 0 && runs == runs_without_times {
            return InterruptedRuns { runs, runs_without_times, ..InterruptedRuns::default() };
        }
        InterruptedRuns {
            runs,
            runs_without_times,
            restarted_runs: Some(self.restarted_runs),
            gpu_hours: Some(hours(self.gpu_ms)),
            cpu_hours: Some(hours(self.cpu_ms)),
        }
    }
}

fn total(parts_ms: [u64; 4]) -> u64 {
    parts_ms.into_iter().fold(0, u64::saturating_add)
}

fn hours(parts_ms: [u64; 4]) -> StandstillHours {
    let [to_notice, to_end, waiting, to_start] = parts_ms.map(|ms| ms as f64 / MS_IN_HOUR);
    StandstillHours { total: total(parts_ms) as f64 / MS_IN_HOUR, to_notice, to_end, waiting, to_start }
}
