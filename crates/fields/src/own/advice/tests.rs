//! The values of the advice, and when there is none. `cli/src/request/advice_tests/` follows generated advice.

use muster_dialect::state::{JobState, Reason};
use muster_proto::durable::{
    Allocation, JobKind, JobSpec, MemoryLimit, NodeAllocation, StepNode, StepProgress, StepRecord,
};

use super::{NextRun, advise};
use crate::own::testing::{add_step, ended};
use crate::records::Job;

/// `-c4 --mem-per-cpu=1000`, with one step.
fn run(state: JobState, cpu_s: u64, mem_mib: u64) -> Job {
    ended(state, |job| {
        job.spec.request.cpus_per_task = 4;
        job.spec.request.mem_per_cpu_mib = Some(1_000);
        job.info.names_memory = true;
        add_step(job, cpu_s, mem_mib);
        set_line(job, "srun work -c9");
    })
}

fn step(job: &mut Job) -> &mut StepRecord {
    job.info.steps[0].step.as_mut().unwrap()
}

fn progress(job: &mut Job) -> &mut StepProgress {
    step(job).progress.as_mut().unwrap()
}

fn set_line(job: &mut Job, line: &str) {
    step(job).spec.as_mut().unwrap().submit_line = line.to_owned();
}

/// On a node with 6,000 MiB, where a job may run for an hour.
fn grant(spec: JobSpec) -> Option<Allocation> {
    let cpus = spec.request.cpus_per_task;
    let mem_mib = spec.request.mem_per_cpu_mib.map_or(4_000, |mib| mib * u64::from(cpus));
    let nodes = vec![NodeAllocation { cpus, mem_mib, ..NodeAllocation::default() }];
    (mem_mib <= 6_000 && spec.timing.time_limit_s <= Some(3_600))
        .then_some(Allocation { nodes, ..Allocation::default() })
}

fn next(mut jobs: Vec<Job>) -> NextRun {
    jobs[0].info.advice = advise(&jobs, &grant);
    NextRun::of(&jobs)
}

fn after_completed(change: impl FnOnce(&mut Job)) -> String {
    let mut job = run(JobState::Completed, 400, 300);
    change(&mut job);
    next(vec![job]).options()
}

#[test]
fn fewer_cpus_come_with_enough_memory_and_time() {
    assert_eq!(after_completed(|_| {}), "--cpus-per-task=1 --mem-per-cpu=400M --time=00:25:00");
}

#[test]
fn sampled_memory_is_kept() {
    let sampled = after_completed(|job| progress(job).usage.job_memory = None);
    assert_eq!(sampled, "--cpus-per-task=1 --mem-per-cpu=4000M --time=00:25:00");
}

#[test]
fn amounts_that_a_step_may_name_are_kept() {
    for line in ["srun -c4 work", "srun --mem-per-cpu 900 work", "srun --label", ""] {
        assert_eq!(after_completed(|job| set_line(job, line)), "--time=00:15:00", "{line}");
    }
}

#[test]
fn amounts_that_a_step_has_not_inherited_are_kept() {
    for (cpus, mib, is_lowered) in [(4, 1_000, true), (2, 1_000, false), (4, 900, false)] {
        let options = after_completed(|job| {
            let spec = step(job).spec.as_mut().unwrap();
            spec.cpus_per_task = cpus;
            spec.mem_per_cpu_mib = Some(mib);
        });
        assert_eq!(options.contains("--mem-per-cpu=400M"), is_lowered, "{options}");
    }
}

#[test]
fn fewer_cpus_come_with_a_warning_if_a_step_of_the_script_had_more() {
    for (kind, cpus, warns) in [(JobKind::Batch, 4, true), (JobKind::Batch, 1, false), (JobKind::Run, 4, false)] {
        let mut job = run(JobState::Completed, 400, 300);
        job.spec.set_kind(kind);
        step(&mut job).spec.as_mut().unwrap().cpus_per_task = cpus;
        let advice = advise(&[job], &grant);
        assert_eq!(advice[0].option, "--cpus-per-task");
        assert_eq!(advice[0].why.contains("SRUN_CPUS_PER_TASK"), warns);
    }
}

#[test]
fn the_advice_for_an_array_fits_its_largest_task() {
    let tasks = vec![run(JobState::Completed, 400, 500), run(JobState::Completed, 2_300, 3_000)];
    assert_eq!(next(tasks).options(), "--time=00:15:00");
}

#[test]
fn less_is_not_advised_from_a_part_of_the_work() {
    for state in [JobState::Failed, JobState::Running, JobState::Cancelled, JobState::NodeFail] {
        assert_eq!(next(vec![run(JobState::Completed, 1, 1), run(state, 1, 1)]).options(), "", "{state:?}");
    }
    assert_eq!(after_completed(|job| job.row.restarts = 1), "");
    assert_eq!(after_completed(|job| progress(job).wait_status = 9), "");
}

#[test]
fn more_memory_is_advised_only_against_the_limit_of_the_job_and_up_to_the_node() {
    for (limit, expected) in
        [(MemoryLimit::Job, "--mem-per-cpu=1500M"), (MemoryLimit::Step, ""), (MemoryLimit::Node, "")]
    {
        let mut job = run(JobState::OutOfMemory, 1, 50);
        step(&mut job).nodes = vec![StepNode { mem_mib: 50, ..StepNode::default() }];
        progress(&mut job).usage.out_of_memory = true;
        progress(&mut job).usage.set_reached_limit(limit);
        assert_eq!(next(vec![job]).options(), expected);
    }
}

#[test]
fn a_job_with_the_longest_time_limit_is_told_so() {
    let mut job = run(JobState::Timeout, 1, 1);
    job.row.reason = Reason::TimeLimit.code().into();
    assert!(next(vec![job.clone()]).advice_notes.is_empty(), "a run that was shorter than its limit");
    job.info.run_ms = 3_600_000;
    let next = next(vec![job]);
    assert_eq!(next.options(), "");
    assert!(next.advice_notes[0].starts_with("It needs a longer time limit, but no larger request is possible"));
}

#[test]
fn steps_that_have_run_together_get_no_memory_to_inherit() {
    for (second_start_ms, is_advised) in [(1_000, false), (9_000, true)] {
        let options = after_completed(|job| {
            job.spec.request.mem_per_cpu_mib = None;
            progress(job).start_ms = second_start_ms;
            job.info.steps.push(job.info.steps[0].clone());
            progress(job).start_ms = 1_000;
            progress(job).end_ms = 9_000;
        });
        assert_eq!(options.contains("--mem="), is_advised, "{options}");
    }
}

#[test]
fn the_options_of_a_job_of_srun_are_those_of_the_job() {
    let mut job = run(JobState::OutOfMemory, 1, 50);
    job.spec.set_kind(JobKind::Run);
    set_line(&mut job, "srun -c4 --mem-per-cpu=1000 work");
    progress(&mut job).usage.out_of_memory = true;
    assert_eq!(next(vec![job]).options(), "--mem-per-cpu=1500M");
}
