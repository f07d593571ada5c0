//! The steps of a job. Its script keeps their options, so a smaller job could be too small for them.

use muster_dialect::options::parse;
use muster_dialect::step::StepId;
use muster_proto::durable::measure::Kind;
use muster_proto::durable::{JobKind, StepProgress, StepSpec};
use muster_proto::measures::cpu_ms;

use crate::records::Job;
use crate::request::SRUN;

/// The options of srun that count on an amount of the job.
pub(super) const MEMORY_OPTIONS: &[&str] = &["mem", "mem-per-cpu", "mem-per-gpu"];
const CPU_OPTIONS: &[&str] = &["cpus-per-task", "cpus-per-gpu", "cpu-bind", "mem-per-cpu", "mincpus", "tres-per-task"];
const GPU_OPTIONS: &[&str] = &[
    "gres",
    "gpus",
    "gpus-per-node",
    "gpus-per-socket",
    "gpus-per-task",
    "gpu-bind",
    "cpus-per-gpu",
    "mem-per-gpu",
    "ntasks-per-gpu",
    "ntasks-per-tres",
    "tres-bind",
    "tres-per-task",
];

/// The resources for which a step has an amount of its own, or may have one.
#[derive(Default)]
pub(super) struct FixedBySteps {
    pub(super) cpus: bool,
    pub(super) memory: bool,
    pub(super) gpus: bool,
}

impl FixedBySteps {
    pub(super) fn of(runs: &[&Job]) -> Self {
        let mut fixed = Self::default();
        for job in runs {
            for step in srun_steps(job) {
                let given = given_options(job, step);
                let has = |names: &[&str]| given.as_ref().is_none_or(|it| it.iter().any(|name| names.contains(name)));
                let has_more_tasks = step.ntasks > job.info.num_tasks;
                fixed.cpus |= has(CPU_OPTIONS) || has_own_cpus(job, step) || has_more_tasks;
                fixed.memory |= has(MEMORY_OPTIONS) || has_own_memory(job, step);
                fixed.gpus |= has(GPU_OPTIONS) || has_more_tasks;
            }
        }
        fixed
    }
}

/// A variable such as `SRUN_CPUS_PER_TASK` shows only in an amount that the step cannot have inherited.
fn has_own_cpus(job: &Job, step: &StepSpec) -> bool {
    (2..job.spec.request.cpus_per_task).contains(&step.cpus_per_task)
}

fn has_own_memory(job: &Job, step: &StepSpec) -> bool {
    let is_less = |own: Option<u64>, of_job: Option<u64>| own > Some(0) && own < of_job;
    let request = &job.spec.request;
    is_less(step.mem_per_node_mib, request.mem_per_node_mib) || is_less(step.mem_per_cpu_mib, request.mem_per_cpu_mib)
}

/// The options on srun's command line, because a step's request also has those that it inherits. An amount of 0 asks
/// for none of its own. `None`: not known, because the stored line is cut or has lost its quotes.
pub(super) fn given_options(job: &Job, step: &StepSpec) -> Option<Vec<&'static str>> {
    let words: Vec<String> = step.submit_line.split(' ').skip(1).map(str::to_owned).collect();
    let parsed = parse(&SRUN, &words).ok()?;
    let program = parsed.operands.first()?;
    if step.name.contains(' ') || (parsed.last("comment").is_some() && !program.ends_with(&step.name)) {
        return None;
    }
    let mut given: Vec<&'static str> =
        parsed.options.iter().filter(|it| it.value.as_deref() != Some("0")).map(|it| it.means()).collect();
    // The advice for a job of srun changes this line itself.
    if job.spec.kind() == JobKind::Run && step.step_id == 0 {
        given.retain(|name| !MEMORY_OPTIONS.contains(name) && *name != "cpus-per-task");
    }
    Some(given)
}

pub(super) fn srun_steps(job: &Job) -> impl Iterator<Item = &StepSpec> {
    steps(job).map(|(spec, _)| spec).filter(|spec| StepId(spec.step_id).is_normal())
}

pub(super) fn has_failed_step(job: &Job) -> bool {
    steps(job).any(|(spec, progress)| StepId(spec.step_id).is_normal() && progress.wait_status != 0)
}

/// Each step inherits all of a job's `--mem`. Steps that have run together without one would then wait for each other.
pub(super) fn has_shared_memory(job: &Job) -> bool {
    let of_srun = || steps(job).filter(|(spec, _)| StepId(spec.step_id).is_normal()).map(|(_, progress)| progress);
    let have_overlapped = of_srun().zip(of_srun().skip(1)).any(|(one, next)| next.start_ms < one.end_ms);
    have_overlapped && job.spec.request.mem_per_node_mib.unwrap_or(0) == 0
}

/// The CPU time of the busiest task of each step, added up.
pub(super) fn task_cpu_ms(job: &Job) -> u64 {
    let busiest = |(_, step): (&StepSpec, &StepProgress)| {
        let all_ms = cpu_ms(&step.usage);
        let of_tasks = step.usage.measures.iter().find(|it| it.kind() == Kind::CpuMs);
        of_tasks.map_or(all_ms, |it| it.max.max(all_ms / u64::from(it.tasks.max(1))))
    };
    steps(job).map(busiest).fold(0, u64::saturating_add)
}

fn steps(job: &Job) -> impl Iterator<Item = (&StepSpec, &StepProgress)> {
    let records = job.info.steps.iter().filter_map(|info| info.step.as_ref());
    records.filter_map(|record| record.spec.as_ref().zip(record.progress.as_ref()))
}
