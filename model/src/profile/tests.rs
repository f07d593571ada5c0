//! A job with two GPUs and one step, which is sampled each 10 s.

use std::collections::BTreeMap;

use muster_proto::durable::{Usage, measure::Kind};
use muster_proto::measures::of_task;

use super::*;
use crate::agent::{AttemptKey, StepKey};

const KEY: AttemptKey = AttemptKey { sluid: 7, attempt: 1 };
const START_MS: u64 = 5_000;
const PERIOD_MS: u64 = 10_000;

fn attempt() -> SampledAttempt {
    SampledAttempt { key: KEY, running_since_ms: START_MS, gpus: vec![0, 1], steps: [(0, vec![0, 1])].into() }
}

/// `cpu_ms`: `None` if the step does not answer.
fn sample(recorder: &mut Recorder, age_s: u64, cpu_ms: Option<u64>, percents: [Option<u32>; 2]) {
    let now_ms = START_MS + age_s * 1_000;
    assert!(recorder.is_due(&attempt(), now_ms, PERIOD_MS));
    let steps = BTreeMap::from_iter(cpu_ms.map(|cpu_ms| (0, TaskLoad { cpu_ms, resident_bytes: 300 << 20 })));
    let load = |percent| GpuLoad { percent, mem_mib: Some(1_000), capacity_mib: Some(80_000) };
    let gpus = (0..).zip(percents.map(load)).collect();
    recorder.add(&attempt(), &Sample { now_ms, period_ms: PERIOD_MS, steps: &steps, gpus: &gpus });
}

fn idle_s(recorder: &Recorder) -> u64 {
    recorder.idle_gpus(0).first().map_or(0, |it| it.quiet_ms / 1_000)
}

#[test]
fn processor_time_is_counted_once_through_a_silent_step_a_restart_and_the_end() {
    let mut recorder = Recorder::default();
    sample(&mut recorder, 10, Some(20_000), [Some(80), Some(0)]);
    sample(&mut recorder, 20, None, [Some(80), Some(0)]);
    let mut recorder = Recorder::of(recorder.stored());
    sample(&mut recorder, 30, Some(60_000), [Some(20), Some(0)]);
    let mut usage = Usage { measures: vec![of_task(Kind::CpuMs, 70_000, 0, 0)], ..Usage::default() };
    recorder.end_step(StepKey { attempt: KEY, step: 0 }, &mut usage, START_MS + 35_000);
    assert_eq!(
        usage.gpu_measures,
        [of_task(Kind::GpuPercent, 60, 0, 0), of_task(Kind::GpuMemoryBytes, 2_000 << 20, 0, 0)]
    );
    let profile = recorder.finish(KEY, "n1").unwrap();
    let total = profile.total();
    assert_eq!((total.measured_ms, total.cpu_ms, total.mem_mib), (35_000, 70_000, 300));
    assert_eq!((total.gpu_measured_ms, total.gpu_busy_ms), (60_000, 18_000));
    assert_eq!((profile.gpus, profile.idle_gpus, profile.gpu_capacity_mib), (2, 1, 80_000));
}

#[test]
fn a_gpu_without_a_counter_is_neither_measured_nor_idle() {
    let mut recorder = Recorder::default();
    sample(&mut recorder, 10, Some(0), [None, None]);
    let profile = recorder.profile(KEY, "n1").unwrap();
    assert_eq!((profile.gpus, profile.idle_gpus, profile.total().gpu_measured_ms), (0, 0, 0));
    assert_eq!(idle_s(&recorder), 0);
}

#[test]
fn work_an_unknown_load_and_a_gap_each_end_the_idle_time() {
    for (age_s, percents) in [(30, [Some(0), Some(1)]), (30, [Some(0), None]), (90, [Some(0), Some(0)])] {
        let mut recorder = Recorder::default();
        sample(&mut recorder, 10, Some(0), [Some(0), Some(0)]);
        sample(&mut recorder, 20, Some(0), [Some(0), Some(0)]);
        assert_eq!(idle_s(&recorder), 20);
        sample(&mut recorder, age_s, Some(0), percents);
        assert_eq!(idle_s(&recorder), 0, "{percents:?} after {age_s} s");
    }
}

#[test]
fn each_gpu_has_its_own_idle_time_and_an_old_or_unknown_load_is_not_reported() {
    let reported = |recorder: &Recorder, age_s: u64| {
        let attempts = recorder.gpu_activity(START_MS + age_s * 1_000, PERIOD_MS);
        attempts.into_iter().flat_map(|it| it.gpus).map(|gpu| (gpu.index, gpu.idle_ms)).collect::<Vec<_>>()
    };
    let mut recorder = Recorder::default();
    sample(&mut recorder, 10, Some(0), [Some(0), Some(0)]);
    let mut recorder = Recorder::of(recorder.stored());
    sample(&mut recorder, 20, Some(0), [Some(80), Some(0)]);
    assert_eq!(reported(&recorder, 25), [(0, None), (1, Some(10_000))]);
    assert_eq!(idle_s(&recorder), 0, "the rule that ends jobs sees work");
    assert!(reported(&recorder, 80).is_empty());
    sample(&mut recorder, 90, Some(0), [None, Some(0)]);
    assert_eq!(reported(&recorder, 90), [(1, Some(0))]);
}

#[test]
fn a_job_of_a_second_has_no_profile() {
    let mut recorder = Recorder::default();
    assert!(!recorder.is_due(&attempt(), START_MS + 1_000, PERIOD_MS));
    assert_eq!(recorder.finish(KEY, "n1"), None);
}

/// Whether the CPUs were idle, and which GPUs.
fn idle_parts_of(recorder: &Recorder) -> Option<(bool, Vec<u32>)> {
    recorder.profile(KEY, "n1")?.idle_nodes.pop().map(|node| (node.has_idle_cpus, node.gpus))
}

#[test]
fn a_gpu_whose_memory_changes_has_worked() {
    let mut recorder = Recorder::default();
    sample(&mut recorder, 10, Some(0), [Some(0), Some(0)]);
    assert_eq!(idle_parts_of(&recorder), Some((true, vec![0, 1])));
    let load = |mem_mib| GpuLoad { percent: Some(0), mem_mib: Some(mem_mib), capacity_mib: None };
    let gpus = BTreeMap::from([(0, load(29_000)), (1, load(1_000))]);
    let steps = BTreeMap::new();
    recorder.add(&attempt(), &Sample { now_ms: START_MS + 20_000, period_ms: PERIOD_MS, steps: &steps, gpus: &gpus });
    sample(&mut recorder, 30, Some(0), [Some(0), Some(0)]);
    assert_eq!(idle_parts_of(&recorder), Some((false, vec![1])));
}

#[test]
fn nothing_is_idle_that_was_unknown_for_most_of_the_time() {
    let mut recorder = Recorder::default();
    sample(&mut recorder, 10, Some(0), [Some(0), Some(0)]);
    sample(&mut recorder, 30, None, [None, None]);
    assert_eq!(idle_parts_of(&recorder), None);
}
