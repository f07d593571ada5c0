//! Golden bytes of all messages between node daemon and supervisors. An upgraded daemon works with supervisors of the previous
//! version, so a line stays for as long as a step may live.

use muster_proto::durable::{StepExit, Usage};
use muster_proto::golden::{Sample, breaches};
use muster_proto::wire::{
    AttachStep, FromTasks, Input, LaunchStep, PidInfo, PrepareAttempt, TaskStarted, ToTasks, from_tasks, to_tasks,
};

use super::messages::{End, FromStep, Launch, Pids, Signal, ToStep, from_step, to_step};

const GOLDEN: &str = include_str!("golden.tsv");

fn launch() -> Launch {
    Launch {
        sluid: 7,
        attempt: 2,
        step: 3,
        order: Some(Box::new(LaunchStep { step_position: 10, ..LaunchStep::default() })),
        prepare: Some(Box::new(PrepareAttempt { time_limit_s: 60, ..PrepareAttempt::default() })),
        node_name: "n1".into(),
        spool: "/s".into(),
        slurm_conf: "/c".into(),
        task_prolog: "/p".into(),
        task_epilog: "/e".into(),
        attach_wait_ms: 11,
        resume_wait_ms: 12,
        unkillable_s: 13,
        host_name: "h".into(),
        mark: "m".into(),
        lease_until_ms: 16,
        sample_s: 20,
    }
}

fn exit() -> StepExit {
    let usage = Usage::default();
    let (error, drain_reason) = ("e".into(), "d".into());
    StepExit {
        wait_status: 256,
        end_ms: 5,
        error,
        usage,
        timed_out: true,
        empty: true,
        void: true,
        drain_reason,
        killed_ms: 9,
    }
}

fn pids() -> Pids {
    Pids { pids: vec![PidInfo { pid: 41, ..PidInfo::default() }] }
}

fn to_step() -> Vec<Sample> {
    use to_step::Body;
    let signal = Signal { signal: 10, batch_only: true };
    let end = End { cause: 1, kill_wait_s: 30, whole: true, at_once: true };
    let attach = AttachStep { resume_after: 5, ..AttachStep::default() };
    let tasks = ToTasks { body: Some(to_tasks::Body::Input(Input { seq: 9, ..Input::default() })) };
    let sample = |name, body| Sample::alternative(name, &ToStep { body: Some(body) });
    vec![
        Sample::of(&signal),
        Sample::of(&end),
        sample("Watch", Body::Watch(true)),
        sample("Signal", Body::Signal(signal)),
        sample("End", Body::End(end)),
        sample("Kill", Body::Kill(true)),
        sample("Suspend", Body::Suspend(true)),
        sample("Attach", Body::Attach(attach)),
        sample("Tasks", Body::Tasks(tasks)),
        sample("ListPids", Body::ListPids(true)),
    ]
}

fn from_step() -> Vec<Sample> {
    use from_step::Body;
    let started = from_tasks::Body::TaskStarted(TaskStarted { task: 1 });
    let tasks = FromTasks { seq: 9, body: Some(started), input_taken: 4 };
    let sample = |name, body| Sample::alternative(name, &FromStep { body: Some(body) });
    vec![
        sample("Started", Body::Started(true)),
        sample("Exited", Body::Exited(exit())),
        sample("Tasks", Body::Tasks(tasks)),
        sample("Pids", Body::Pids(pids())),
    ]
}

#[test]
fn messages_of_every_version_are_read_and_written() {
    let mut samples = vec![Sample::of(&launch()), Sample::of(&exit()), Sample::of(&pids())];
    samples.extend(to_step().into_iter().chain(from_step()));
    let breaches = breaches(GOLDEN, &samples);
    assert!(breaches.is_empty(), "docs/checklists.md says what to do:\n{}", breaches.join("\n"));
}
