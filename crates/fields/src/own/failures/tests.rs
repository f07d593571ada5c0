//! Each job here has four CPUs on one node. The period is from hour 100 to hour 200.

use bytes::Bytes;
use muster_dialect::state::JobState;
use muster_proto::durable::{ClusterEvent, FaultKind, Interruption, NodeEvent, RecordRow, Recovery, record_row::About};
use muster_proto::wire::RecordList;

use super::*;
use crate::own::testing::ended;
use crate::own::{AccountTree, ReportScope};
use crate::records::{Job, RunSink};

const HOUR: u64 = 3_600_000;

fn sums(jobs: Vec<Job>) -> FailureSums {
    let scope = ReportScope { tree: AccountTree::default(), named: Vec::new(), period_ms: 100 * HOUR..200 * HOUR };
    let mut sums = FailureSums::new(scope);
    for job in jobs {
        sums.add(job, Bytes::new());
    }
    sums
}

/// A run that a fault ends in this hour, and the next run. The four parts take 1, 2, 3 and 4 hours.
fn interrupted(kind: FaultKind, hour: u64) -> [Job; 2] {
    let [began_ms, ended_ms, over_ms, placed_ms, resumed_ms] = [0, 1, 3, 6, 10].map(|more| (hour - 1 + more) * HOUR);
    let node = "n1".to_owned();
    let over = Interruption {
        kind: kind.into(),
        node,
        attempt: 1,
        node_count: 1,
        began_ms,
        ended_ms,
        over_ms,
        ..Interruption::default()
    };
    let first = ended(JobState::NodeFail, |job| job.row.attempts[0].interruption = Some(Box::new(over.clone())));
    let next = ended(JobState::Completed, |job| {
        job.row.restarts = 1;
        job.row.attempts[0].number = 2;
        let last = Some(Interruption { placed_ms, resumed_ms, ..over });
        job.row.recovery = Some(Box::new(Recovery { last, ..Recovery::default() }));
    });
    [first, next]
}

#[test]
fn the_parts_of_a_standstill_count_in_the_period_in_which_the_run_has_ended() {
    let jobs = [99, 199, 200].map(|hour| interrupted(FaultKind::Silence, hour));
    let report = sums(jobs.concat()).finish(false);
    let row = &report.causes[0].interrupted;
    let hours = StandstillHours { total: 40.0, to_notice: 4.0, to_end: 8.0, waiting: 12.0, to_start: 16.0 };
    assert_eq!((row.runs, row.restarted_runs, row.cpu_hours), (1, Some(1), Some(hours)));
    assert!(!report.has_gpus);
}

#[test]
fn the_worst_cause_is_first_and_a_failed_script_blames_no_node() {
    let [not_restarted, _] = interrupted(FaultKind::Down, 150);
    let mut jobs = [FaultKind::Failing, FaultKind::Exit].map(|kind| interrupted(kind, 150)).concat();
    jobs.push(not_restarted);
    let report = sums(jobs).finish(false);
    let figures = |it: &InterruptedRuns| (it.runs, it.restarted_runs.unwrap(), it.cpu_hours.unwrap().total);
    let causes: Vec<_> = report.causes.iter().map(|it| (it.cause, figures(&it.interrupted))).collect();
    assert_eq!(causes, [("exit", (1, 1, 40.0)), ("failing", (1, 1, 36.0)), ("down", (1, 0, 12.0))]);
    assert_eq!(figures(&report.nodes[0].interrupted), (2, 1, 48.0));
}

#[test]
fn the_record_of_a_job_that_waits_again_is_no_second_run() {
    let [first, _] = interrupted(FaultKind::Down, 150);
    let mut waiting = first.clone();
    waiting.row.state = JobState::Pending.code();
    waiting.row.restarts = 1;
    assert_eq!(sums(vec![first, waiting]).finish(false).causes[0].interrupted.runs, 1);
}

#[test]
fn what_is_not_stored_is_unknown() {
    let old = ended(JobState::NodeFail, |job| {
        job.row.end_ms = 150 * HOUR;
        job.row.attempts[0].failed_node = "n1".to_owned();
    });
    let report = sums(vec![old]).finish(false);
    let (cause, node) = (&report.causes[0], &report.nodes[0]);
    assert_eq!((cause.cause, cause.interrupted.runs, cause.interrupted.restarted_runs), ("unknown", 1, None));
    assert_eq!((node.interrupted.cpu_hours, node.out_of_service_hours), (None, None));
}

#[test]
fn a_node_is_out_of_service_for_the_part_of_its_events_in_the_period() {
    let record = |start: u64, end: u64, about| RecordRow {
        start_ms: start * HOUR,
        end_ms: end * HOUR,
        about: Some(about),
        ..RecordRow::default()
    };
    let out = |reason: &str| {
        About::NodeEvent(NodeEvent { node: "n2".to_owned(), reason: reason.to_owned(), ..NodeEvent::default() })
    };
    let cluster = About::ClusterEvent(ClusterEvent { tres: "cpu=8,gres/gpu=4".to_owned(), ..ClusterEvent::default() });
    let mut sums = sums(Vec::new());
    let records = vec![record(1, 0, cluster), record(90, 110, out("fan")), record(170, 0, out("Xid 79"))];
    sums.add_events(&RecordList { records, now_ms: 175 * HOUR, kept_since_ms: 0 });
    let report = sums.finish(false);
    let node = &report.nodes[0];
    assert_eq!(
        (node.out_of_service_hours, node.last_reason.as_deref(), node.interrupted.runs),
        (Some(15.0), Some("Xid 79"), 0)
    );
    assert_eq!((report.has_gpus, report.events_since_ms), (true, Some(100 * HOUR)));
}

#[test]
fn purged_events_are_unknown() {
    for (purged_until, known_since) in [(150, Some(150 * HOUR)), (250, None)] {
        let mut sums = sums(interrupted(FaultKind::Down, 120).into());
        let records =
            vec![RecordRow { about: Some(About::ClusterEvent(ClusterEvent::default())), ..RecordRow::default() }];
        sums.add_events(&RecordList { records, now_ms: 300 * HOUR, kept_since_ms: purged_until * HOUR });
        let report = sums.finish(false);
        assert_eq!(report.events_since_ms, known_since);
        assert_eq!(report.nodes[0].out_of_service_hours.is_some(), known_since.is_some());
    }
}
