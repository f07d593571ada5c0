//! Golden bytes of the journal's records: a new version must read what an older one wrote. These lines stay forever.

use muster_proto::durable::{StepExit, StepNode, WitnessSet};
use muster_proto::golden::{Sample, breaches};
use muster_proto::wire;

use super::row::{ForgottenRow, RegistrationRow};
use super::{AttemptRow, EndingRow, Phase, Record, ReportRow, StepRow, record::Body};

const GOLDEN: &str = include_str!("golden.tsv");

fn exit() -> StepExit {
    StepExit { wait_status: 256, end_ms: 5, error: "e".into(), drain_reason: "d".into(), ..StepExit::default() }
}

fn step() -> StepRow {
    StepRow {
        step: 3,
        started: true,
        exit: Some(exit()),
        launched_ms: 4,
        time_limit_s: 60,
        timed_out: true,
        kill_at_ms: 6,
        ..StepRow::default()
    }
}

fn report() -> ReportRow {
    ReportRow { report: Some(Box::new(wire::Report { seq: 8, body: None })), acked: true }
}

fn attempt() -> AttemptRow {
    AttemptRow {
        sluid: 7,
        attempt: 2,
        phase: Phase::Released as i32,
        prepare: Some(Box::new(wire::PrepareAttempt { time_limit_s: 60, ..wire::PrepareAttempt::default() })),
        steps: vec![step()],
        ending: Some(EndingRow { cause: 1, kill_wait_s: 30, at_once: false }),
        time_limit_s: 60,
        running_since_ms: 4,
        warned: true,
        timed_out: true,
        drain_reason: "d".into(),
        reports: vec![report()],
        done: vec![0, 1],
        unproven: true,
        grace_s: 5,
        suspended_since_ms: None,
    }
}

fn leased() -> AttemptRow {
    let steps = vec![StepRow { step: 3, leased: true, ..StepRow::default() }];
    let ending = Some(EndingRow { cause: 1, kill_wait_s: 30, at_once: true });
    AttemptRow { sluid: 7, attempt: 2, phase: 5, steps, ending, ..AttemptRow::default() }
}

fn records() -> Vec<Sample> {
    let fencing_token = wire::FencingToken { cluster_id: vec![1; 2].into(), generation: 2, term: 3, log_index: 0 };
    let record = |name, body| Sample::alternative(name, &Record { next_seq: 9, body: Some(body), log_index: 0 });
    vec![
        record("Authority", Body::FencingToken(fencing_token)),
        record("Registration", Body::Registration(RegistrationRow { node: 4, epoch: 5, lease_ms: 0 })),
        record("Attempt", Body::Attempt(Box::new(attempt()))),
        record("Forgotten", Body::Forgotten(ForgottenRow { sluid: 7, attempt: 2, task: None })),
        record("Boot", Body::Boot("b".into())),
        record("Witnesses", Body::Witnesses(WitnessSet { version: 2, witnesses: Vec::new() })),
        record("leased_registration", Body::Registration(RegistrationRow { node: 4, epoch: 5, lease_ms: 1_000 })),
        record("leased_attempt", Body::Attempt(Box::new(leased()))),
        Sample::alternative("log_index", &Record { next_seq: 9, body: None, log_index: 7 }),
    ]
}

fn rows() -> Vec<Sample> {
    let place = StepNode { node: 4, tasks: 2, ..StepNode::default() };
    vec![
        Sample::of(&RegistrationRow { node: 4, epoch: 5, lease_ms: 1_000 }),
        Sample::of(&ForgottenRow { sluid: 7, attempt: 2, task: None }),
        Sample::alternative(
            "task",
            &ForgottenRow {
                sluid: 7,
                attempt: 2,
                task: Some(muster_proto::durable::ArrayTask { array_job_id: 5, task: 3 }),
            },
        ),
        Sample::of(&AttemptRow { suspended_since_ms: Some(9), ..attempt() }),
        Sample::of(&StepRow { leased: true, ..step() }),
        Sample::alternative("named_step", &StepRow { name: "n".into(), place: Some(place), ..StepRow::default() }),
        Sample::of(&exit()),
        Sample::of(&EndingRow { cause: 1, kill_wait_s: 30, at_once: true }),
        Sample::of(&report()),
    ]
}

#[test]
fn bytes_of_every_version_are_read_and_written_as_they_were() {
    let samples: Vec<Sample> = records().into_iter().chain(rows()).collect();
    let breaches = breaches(GOLDEN, &samples);
    assert!(breaches.is_empty(), "docs/internals/checklists.md says what to do:\n{}", breaches.join("\n"));
}

#[test]
fn numbers_of_phases_stay() {
    let phases = [
        Phase::Prologue,
        Phase::Prepared,
        Phase::Ending,
        Phase::Emptying,
        Phase::Epilogue,
        Phase::Released,
        Phase::Refused,
    ];
    assert_eq!(phases.map(|phase| phase as i32), [0, 1, 2, 3, 4, 5, 6]);
}
