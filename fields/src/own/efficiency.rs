//! What jobs have used of what they were given, and what to request next time. `seff` and the web page both say this.

use muster_dialect::memory::print_mib;
use muster_dialect::state::JobState;
use muster_dialect::time::{UNLIMITED_S, long};
use muster_dialect::tres::GPU;
use muster_proto::durable::{Attempt, EndCause, MemoryLimit, Profile, StepProgress, measure::Kind};
use muster_proto::measures::cpu_ms;
use schemars::JsonSchema;
use serde::Serialize;

use super::idle_parts::IdleParts;
use super::measured::{is_cpu_time_complete, is_memory_lower_bound, used_mem_bytes};
use crate::records::Job;

/// A shorter run says too little about what a job needs.
const ADVICE_FROM_S: u64 = 5;
/// A smaller request is advised only if it saves so much memory on a node.
const SAVED_MIB_MIN: u64 = 200;
/// Advised time limits are multiples of this.
const TIME_STEP_S: u64 = 300;

/// The use of one job, or of all tasks of an array. `None` means not measured.
#[derive(Debug, Default)]
pub struct Efficiency {
    /// The longest run.
    pub elapsed_s: u64,
    /// CPUs times seconds, over the runs whose use is known.
    pub allocated_cpu_s: u64,
    /// User and system time of all steps.
    pub used_cpu_ms: Option<u64>,
    /// Whether tasks are missing from `used_cpu_ms`.
    pub is_cpu_lower_bound: bool,
    /// The peak of the largest run on all its nodes, without cached files.
    pub used_mem_bytes: Option<u64>,
    /// Whether a run may have needed more than `used_mem_bytes`.
    pub is_mem_lower_bound: bool,
    /// Whether GPUs are missing from `gpu_load`.
    pub has_unmeasured_gpus: bool,
    /// Empty for several runs.
    pub idle: IdleParts,
    /// The GPUs of one run.
    pub gpus: u64,
    /// The mean load of the GPUs that were measured, from 0 to 1.
    pub gpu_load: Option<f64>,
    /// The highest sample of one GPU, and the memory that it has.
    pub gpu_mem_mib: Option<(u64, u64)>,
    /// The most urgent comes first.
    pub advice: Vec<Advice>,
}

/// A change of the next submission.
#[derive(Debug, Serialize, JsonSchema)]
pub struct Advice {
    /// An option of sbatch, such as --mem.
    pub option: &'static str,
    /// Its value, as sbatch takes it.
    pub value: String,
    /// The same as a number: minutes, MiB or a count.
    pub amount: u64,
    /// One sentence.
    pub why: String,
}

impl Efficiency {
    /// Jobs that have not run are left out.
    pub fn of(jobs: &[Job]) -> Self {
        let runs: Vec<&Job> = jobs.iter().filter(|job| job.is_placed()).collect();
        let profiles = || runs.iter().filter_map(|job| profile(job));
        let gpu_measured_ms: u64 = profiles().map(|it| it.total().gpu_measured_ms).sum();
        let gpu_busy_ms: u64 = profiles().map(|it| it.total().gpu_busy_ms).sum();
        let with_memory = profiles().filter(|it| it.total().gpu_mem_mib.is_some());
        let only_profile = if runs.len() == 1 { profiles().next() } else { None };
        let measured = runs.iter().filter(|job| used_cpu_ms(job).is_some());
        let mut all = Self {
            elapsed_s: runs.iter().map(|job| job.info.run_ms / 1_000).max().unwrap_or(0),
            allocated_cpu_s: measured.map(|job| job.info.run_ms / 1_000 * u64::from(job.info.num_cpus)).sum(),
            used_cpu_ms: runs.iter().filter_map(|job| used_cpu_ms(job)).reduce(u64::saturating_add),
            used_mem_bytes: runs.iter().filter_map(|job| used_mem_bytes(job)).max(),
            is_cpu_lower_bound: !runs.iter().all(|job| is_cpu_time_complete(job)),
            is_mem_lower_bound: runs.iter().any(|job| is_memory_lower_bound(job)),
            has_unmeasured_gpus: runs.iter().any(|job| profile(job).map_or(0, |it| u64::from(it.gpus)) < gpus(job)),
            idle: only_profile.map(IdleParts::of).unwrap_or_default(),
            gpus: runs.first().map_or(0, |job| gpus(job)),
            gpu_load: (gpu_measured_ms != 0).then(|| gpu_busy_ms as f64 / gpu_measured_ms as f64),
            gpu_mem_mib: with_memory.map(|it| (it.peak_gpu_mem_mib, it.gpu_capacity_mib)).max(),
            advice: Vec::new(),
        };
        // The components of a heterogeneous job differ, so one request does not fit them all.
        let are_alike = jobs.len() == 1 || jobs.iter().all(|job| job.row.het_job_id == 0);
        if are_alike && jobs.iter().all(|job| job.status().base.is_finished()) {
            all.advice = advice(&runs);
        }
        all
    }
}

/// Less is advised only from runs that have completed: one that failed early has not shown what it needs.
fn advice(runs: &[&Job]) -> Vec<Advice> {
    let has_state = |job: &Job, state| job.status().base == state;
    let timed_out = runs.iter().find(|job| has_state(job, JobState::Timeout)).and_then(|job| more_time(job));
    let short_of_memory =
        runs.iter().find(|job| was_out_of_memory(job) && !was_node_out_of_memory(job)).and_then(|job| more_memory(job));
    let completed: Vec<&Job> = runs.iter().copied().filter(|job| has_state(job, JobState::Completed)).collect();
    let shows_needs = completed.iter().any(|job| job.info.run_ms / 1_000 >= ADVICE_FROM_S);
    let mut advice: Vec<Advice> = timed_out.into_iter().chain(short_of_memory).collect();
    let needs_more = !advice.is_empty() || runs.iter().any(|job| was_out_of_memory(job));
    advice.extend(fewer_gpus(runs));
    if shows_needs && !needs_more {
        advice.extend([fewer_cpus(&completed), less_memory(&completed), less_time(&completed)].into_iter().flatten());
    }
    advice
}

fn more_time(job: &Job) -> Option<Advice> {
    let limit_s = time_limit_s(job)?;
    Some(time(2 * limit_s, format!("It reached its time limit of {}.", long(limit_s))))
}

fn less_time(runs: &[&Job]) -> Option<Advice> {
    let longest_s = runs.iter().map(|job| job.info.run_ms / 1_000).max()?;
    let limit_s = time_limit_s(runs.first()?)?;
    let enough_s = with_margin(longest_s).next_multiple_of(TIME_STEP_S);
    let why = format!("It ran for {} of {}, and shorter jobs start sooner.", long(longest_s), long(limit_s));
    (2 * enough_s <= limit_s).then(|| time(enough_s, why))
}

fn time(seconds: u64, why: String) -> Advice {
    Advice { option: "--time", value: long(seconds), amount: seconds / 60, why }
}

fn more_memory(job: &Job) -> Option<Advice> {
    let limit_mib = node_mem_mib(job)?;
    let enough_mib = (2 * limit_mib).max(peak_node_mem_mib(job).map_or(0, with_margin));
    Some(memory(job, enough_mib, format!("It ran out of memory with {} on each node.", print_mib(limit_mib))))
}

fn less_memory(runs: &[&Job]) -> Option<Advice> {
    let job = runs.first()?;
    let limit_mib = node_mem_mib(job)?;
    let peak_mib = runs.iter().filter_map(|job| peak_node_mem_mib(job)).max()?;
    let enough_mib = with_margin(peak_mib).max(1).next_multiple_of(100);
    let why = format!("It used {} of {} on a node.", print_mib(peak_mib), print_mib(limit_mib));
    (2 * enough_mib <= limit_mib && limit_mib - enough_mib >= SAVED_MIB_MIN).then(|| memory(job, enough_mib, why))
}

/// In the form that the user has chosen.
fn memory(job: &Job, node_mib: u64, why: String) -> Advice {
    let node_cpus = u64::from((job.info.num_cpus / job.info.num_nodes.max(1)).max(1));
    let is_per_cpu = job.info.names_memory && job.spec.request.mem_per_cpu_mib.is_some();
    let (option, amount) =
        if is_per_cpu { ("--mem-per-cpu", node_mib.div_ceil(node_cpus)) } else { ("--mem", node_mib) };
    Advice { option, value: format!("{amount}M"), amount, why }
}

fn fewer_cpus(runs: &[&Job]) -> Option<Advice> {
    let busy = |job: &&Job| Some(used_cpu_ms(job)? as f64 / job.info.run_ms.max(1_000) as f64);
    let most_busy = runs.iter().filter_map(busy).reduce(f64::max)?;
    let job = runs.first()?;
    let needed = (most_busy * 1.25).ceil().max(1.0) as u64;
    let tasks = u64::from(job.info.num_tasks.max(1));
    let per_task = u64::from(job.spec.request.cpus_per_task.max(1));
    let (option, amount, before) =
        if per_task > 1 { ("--cpus-per-task", needed.div_ceil(tasks), per_task) } else { ("--ntasks", needed, tasks) };
    // The tasks of a job with GPUs often wait for them, and there is one for each GPU.
    let is_advisable = 2 * amount <= before && (per_task > 1 || gpus(job) == 0);
    let why = format!("On average it kept {most_busy:.1} of its {} CPUs busy.", job.info.num_cpus);
    is_advisable.then(|| Advice { option, value: amount.to_string(), amount, why })
}

/// Only if every GPU of every run was measured.
fn fewer_gpus(runs: &[&Job]) -> Option<Advice> {
    let has_shown = |job: &&&Job| job.info.run_ms / 1_000 >= ADVICE_FROM_S && job.status().base != JobState::Failed;
    let idle = |job: &&Job| profile(job).filter(|it| u64::from(it.gpus) == gpus(job)).map_or(0, |it| it.idle_gpus);
    let idle = u64::from(runs.iter().filter(has_shown).map(idle).min().filter(|idle| *idle != 0)?);
    let job = runs.first()?;
    let busy = gpus(job).saturating_sub(idle);
    let why = match busy {
        0 => "No GPU had any load. Leave the option out, or check that the program finds its GPUs.".to_owned(),
        _ => format!("{idle} of its {} GPUs had no load at any time.", gpus(job)),
    };
    let is_per_node = job.spec.request.tres_per_node.contains(GPU);
    let (option, amount) = if is_per_node {
        ("--gpus-per-node", busy.div_ceil(job.info.num_nodes.max(1).into()))
    } else {
        ("--gpus", busy)
    };
    Some(Advice { option, value: amount.to_string(), amount, why })
}

/// The next run may need more than this one.
fn with_margin(amount: u64) -> u64 {
    amount + amount.div_ceil(4)
}

fn time_limit_s(job: &Job) -> Option<u64> {
    (job.info.effective_time_limit_s != UNLIMITED_S).then_some(job.info.effective_time_limit_s.into())
}

/// `None`: memory is not counted.
fn node_mem_mib(job: &Job) -> Option<u64> {
    (job.info.mem_mib != 0).then(|| job.info.mem_mib / u64::from(job.info.num_nodes.max(1)))
}

fn was_out_of_memory(job: &Job) -> bool {
    job.status().base == JobState::OutOfMemory || steps(job).any(|(step, _)| step.cause() == EndCause::OutOfMemory)
}

/// More memory for the job does not help if its node had none left.
fn was_node_out_of_memory(job: &Job) -> bool {
    steps(job).map(|(step, _)| step.usage.reached_limit()).max() == Some(MemoryLimit::Node)
}

pub(super) fn profile(job: &Job) -> Option<&Profile> {
    attempt_of_run(job)?.profile.as_deref()
}

/// A job that waits again still has the attempt of its last run, which has a record of its own.
fn attempt_of_run(job: &Job) -> Option<&Attempt> {
    job.attempt().filter(|_| !job.is_pending() || job.is_requeued_run())
}

pub(super) fn gpus(job: &Job) -> u64 {
    let nodes = attempt_of_run(job).and_then(|it| it.allocation.as_ref()).into_iter().flat_map(|it| &it.nodes);
    nodes.flat_map(|node| &node.gres).filter(|gres| gres.name == GPU).map(|gres| gres.count).sum()
}

/// A node that has failed reports nothing.
pub(super) fn used_cpu_ms(job: &Job) -> Option<u64> {
    let measured = steps(job).filter(|(step, _)| !step.usage.measures.is_empty());
    measured.map(|(step, _)| cpu_ms(&step.usage)).reduce(u64::saturating_add)
}

/// The most memory that it has used on one node.
pub(super) fn peak_node_mem_mib(job: &Job) -> Option<u64> {
    let of_steps =
        steps(job).filter_map(|(step, nodes)| Some((resident_bytes(step)? / nodes.max(1)).div_ceil(1 << 20)));
    of_steps.chain(profile(job).map(|it| it.peak_node_mem_mib)).max()
}

fn resident_bytes(step: &StepProgress) -> Option<u64> {
    Some(step.usage.measures.iter().find(|it| it.kind() == Kind::ResidentBytes)?.total)
}

/// Each with the number of its nodes.
fn steps(job: &Job) -> impl Iterator<Item = (&StepProgress, u64)> {
    let records = job.info.steps.iter().filter_map(|info| info.step.as_ref());
    records.filter_map(|record| Some((record.progress.as_ref()?, record.nodes.len() as u64)))
}

#[cfg(test)]
mod tests {
    use muster_proto::durable::{Allocation, GresAllocation, NodeAllocation};

    use super::super::testing::{add_step, ended};
    use super::*;

    fn options(jobs: &[Job]) -> Vec<String> {
        Efficiency::of(jobs).advice.iter().map(|it| format!("{}={}", it.option, it.value)).collect()
    }

    fn run(state: JobState, cpu_s: u64, mem_mib: u64) -> Job {
        ended(state, |job| {
            job.spec.request.cpus_per_task = 4;
            add_step(job, cpu_s, mem_mib);
        })
    }

    #[test]
    fn a_job_that_asked_for_too_much_is_told_each_value() {
        assert_eq!(
            options(&[run(JobState::Completed, 400, 500)]),
            ["--cpus-per-task=1", "--mem=700M", "--time=00:15:00"]
        );
    }

    #[test]
    fn the_advice_for_an_array_fits_its_largest_task() {
        let tasks = [run(JobState::Completed, 400, 500), run(JobState::Completed, 2_300, 3_000)];
        assert_eq!(options(&tasks), ["--time=00:15:00"]);
    }

    #[test]
    fn a_job_that_failed_or_runs_is_not_told_to_ask_for_less() {
        for state in [JobState::Failed, JobState::Running, JobState::Cancelled] {
            assert_eq!(options(&[run(state, 1, 1)]), [""; 0], "{state:?}");
        }
    }

    #[test]
    fn fewer_gpus_are_advised_only_if_all_were_measured() {
        let with_gpus = |measured| {
            let mut job = run(JobState::Cancelled, 1, 1);
            let gres = vec![GresAllocation { name: GPU.to_owned(), count: 4, ..GresAllocation::default() }];
            let nodes = vec![NodeAllocation { gres, ..NodeAllocation::default() }];
            job.row.attempts[0].allocation = Some(Allocation { nodes, ..Allocation::default() });
            job.row.attempts[0].profile =
                Some(Box::new(Profile { gpus: measured, idle_gpus: 3, ..Profile::of_node() }));
            options(&[job])
        };
        assert_eq!(with_gpus(4), ["--gpus=1"]);
        assert_eq!(with_gpus(3), [""; 0]);
    }
}
