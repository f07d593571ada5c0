//! A smaller request after runs that have completed.
//!
//! The amounts depend on each other: GPUs may bring CPUs, both may bring memory, memory may bring CPUs, and fewer CPUs
//! take longer. So each candidate is judged by what the cluster would grant it.

use muster_dialect::memory::print_mib;
use muster_dialect::state::JobState;
use muster_dialect::time::{UNLIMITED_S, long};
use muster_proto::durable::JobKind;
use muster_proto::wire::Advice;

use super::gpus::UnusedGpus;
use super::memory::{MemoryUnit, has_fixed_layout};
use super::steps::{FixedBySteps, has_failed_step, has_shared_memory, srun_steps, task_cpu_ms};
use super::trial::{Grant, Trial, note, time, with_margin};
use crate::own::efficiency::used_cpu_ms;
use crate::own::measured::{is_cpu_time_complete, node_memory, shortage};
use crate::records::Job;

/// A shorter run says too little about what a job needs.
const ADVICE_FROM_MS: u64 = 5_000;
/// Less memory is advised only if it saves so much on a node.
const SAVED_MIB_MIN: u64 = 200;
/// Advised time limits are multiples of this.
const TIME_STEP_S: u64 = 300;
const CPUS_PER_TASK: &str = "--cpus-per-task";

/// What the runs have shown.
struct Needs<'a> {
    runs: &'a [&'a Job],
    /// The first run. All have the same request.
    job: &'a Job,
    trial: &'a Trial<'a>,
    /// What the old request would get.
    before: Grant,
    fixed: FixedBySteps,
    /// The CPUs that are enough for a task. `None`: not known.
    task_cpus: Option<u64>,
}

/// False if the use of the run is only a lower bound: it or a step has ended early, or an earlier run did part of the work.
pub(super) fn has_shown_its_needs(job: &Job) -> bool {
    let is_whole = job.status().base == JobState::Completed && job.row.restarts == 0;
    is_whole && !has_failed_step(job) && shortage(job).is_none()
}

/// `runs` is not empty.
pub(super) fn advise(runs: &[&Job], trial: &Trial<'_>) -> Vec<Advice> {
    if runs.iter().all(|job| job.info.run_ms < ADVICE_FROM_MS) {
        return Vec::new();
    }
    let Some(before) = trial.grant(&[]) else { return Vec::new() };
    let needs = Needs { runs, job: runs[0], trial, before, fixed: FixedBySteps::of(runs), task_cpus: task_cpus(runs) };
    let unused = UnusedGpus::of(runs);
    let gpus = Vec::from_iter(unused.as_ref().and_then(|unused| needs.fewer_gpus(unused)));
    let cpus = Vec::from_iter(needs.fewer_cpus());
    // Smaller tasks could move together, and would then share the memory and the GPUs of one node.
    let could_move = runs.iter().any(|job| job.info.num_nodes > 1 && !has_fixed_layout(job));
    let mut candidates =
        if could_move { Vec::new() } else { vec![[&gpus[..], &cpus[..]].concat(), gpus.clone(), cpus] };
    candidates.push(Vec::new());
    let whole = candidates.into_iter().find_map(|changes| needs.with_time(needs.with_memory(changes)?));
    let mut advice = whole.or_else(|| needs.with_time(Vec::new())).unwrap_or_default();
    if !gpus.iter().any(|it| advice.contains(it)) {
        advice.extend(unused.map(|unused| note(unused.sentence())));
    }
    if !advice.iter().any(|it| it.option == CPUS_PER_TASK) && needs.has_idle_cpus() {
        advice.push(note(needs.cpu_sentence()));
    }
    advice
}

fn task_cpus(runs: &[&Job]) -> Option<u64> {
    if runs.iter().any(|job| used_cpu_ms(job).is_none() || !is_cpu_time_complete(job)) {
        return None;
    }
    runs.iter().map(|job| with_margin(task_cpu_ms(job)).div_ceil(job.info.run_ms.max(1_000)).max(1)).max()
}

impl Needs<'_> {
    fn fewer_gpus(&self, unused: &UnusedGpus) -> Option<Advice> {
        // A site may keep no records of steps.
        if self.fixed.gpus || self.job.info.steps.is_empty() {
            return None;
        }
        let advice = unused.advice(&self.trial.asked)?;
        let grant = self.trial.grant(std::slice::from_ref(&advice))?;
        (grant.gpus < self.before.gpus).then_some(advice)
    }

    /// Never fewer tasks: they would do other work, and `mpirun -np` would fail.
    fn fewer_cpus(&self) -> Option<Advice> {
        let amount = self.task_cpus?;
        if 2 * amount > u64::from(self.trial.asked.request.cpus_per_task) || self.trial.has_tres_on_line() {
            return None;
        }
        let mut why = self.cpu_sentence();
        // A step's record does not tell an inherited amount from the same amount in a variable.
        if self.job.spec.kind() == JobKind::Batch
            && srun_steps(self.job).any(|step| u64::from(step.cpus_per_task) > amount)
        {
            why += " If the script sets SRUN_CPUS_PER_TASK to a number, change that too.";
        }
        Some(Advice { option: CPUS_PER_TASK.to_owned(), value: amount.to_string(), amount, why })
    }

    /// Adds less memory, or the memory that the changes would take away.
    fn with_memory(&self, mut changes: Vec<Advice>) -> Option<Vec<Advice>> {
        let grant = self.trial.grant(&changes)?;
        let unit = self.runs.iter().map(|job| MemoryUnit::of(job)).find(|unit| *unit != MemoryUnit::Node);
        let unit = unit.unwrap_or(MemoryUnit::Node);
        if unit == MemoryUnit::Node && self.runs.iter().any(|job| has_shared_memory(job)) {
            return Some(changes);
        }
        let units = |job: &Job| self.units(unit, job, &changes, grant).max(1);
        let same_mib = self.runs.iter().map(|job| job.info.mem_mib.div_ceil(units(job))).max()?;
        let is_fixed = self.fixed.memory || (unit != MemoryUnit::Node && (self.fixed.cpus || self.fixed.gpus));
        let enough = self.runs.iter().map(|job| unit.enough_mib(job, units(job)).unwrap_or(same_mib));
        let mib = if is_fixed { same_mib } else { enough.max()?.min(same_mib) };
        let saved_mib = (same_mib - mib) * units(self.job) / u64::from(self.job.info.num_nodes.max(1));
        let is_saving = 2 * mib <= same_mib && saved_mib >= SAVED_MIB_MIN;
        let would_lose = !changes.is_empty() && grant.mem_mib < self.job.info.mem_mib;
        if !is_saving && !would_lose {
            return Some(changes);
        }
        let meant_mib = mib * units(self.job);
        if mib < same_mib {
            changes.push(unit.advice(mib, &self.memory_sentence()?));
        } else {
            changes.push(unit.advice(mib, "With this it keeps the memory that it had."));
        }
        // With `--cpus-per-gpu`, `MaxMemPerCPU` lowers the value and adds no CPUs.
        (self.trial.grant(&changes)?.mem_mib >= meant_mib).then_some(changes)
    }

    /// The nodes, CPUs or GPUs that the changed job gets at least.
    fn units(&self, unit: MemoryUnit, job: &Job, changes: &[Advice], grant: Grant) -> u64 {
        let request = &self.trial.asked.request;
        let advised = changes.iter().find(|it| it.option == CPUS_PER_TASK).map(|it| it.amount);
        let task_cpus = advised.unwrap_or(request.cpus_per_task.max(1).into());
        match (unit, job.spec.request.options().cpus_per_gpu) {
            (MemoryUnit::Node, _) => job.info.num_nodes.into(),
            (MemoryUnit::Gpu, _) => grant.gpus,
            (MemoryUnit::Cpu, 0) => grant.cpus.min(task_cpus * u64::from(job.info.num_tasks)),
            (MemoryUnit::Cpu, cpus_per_gpu) => grant.cpus.min(grant.gpus * u64::from(cpus_per_gpu)),
        }
    }

    /// Adds a shorter time limit. `None`: the changes save nothing, move tasks, or leave too few CPUs for the old limit.
    fn with_time(&self, mut changes: Vec<Advice>) -> Option<Vec<Advice>> {
        let grant = self.trial.grant(&changes)?;
        let has_fewer_cpus = grant.cpus < self.before.cpus;
        // A value for each CPU is rounded up.
        let has_grown = grant.cpus > self.before.cpus || grant.mem_mib > self.before.mem_mib + grant.cpus;
        let is_in_vain = !has_fewer_cpus && changes.iter().any(|it| it.option == CPUS_PER_TASK);
        if has_grown || is_in_vain || grant.nodes != self.before.nodes {
            return None;
        }
        let timing = &self.trial.asked.timing;
        let longest_s = self.runs.iter().map(|job| job.info.run_ms / 1_000).max()?;
        let delay_s = if has_fewer_cpus { self.delay_s(grant)? } else { 0 };
        // A job stops its work when it gets the signal of `--signal`.
        let warning_s = timing.warn.as_ref().map_or(0, |warn| warn.seconds_before);
        let needed_s = with_margin(longest_s + delay_s) + u64::from(warning_s);
        let limit_s = self.runs.iter().map(|job| u64::from(job.info.effective_time_limit_s)).min()?;
        if has_fewer_cpus && needed_s > limit_s {
            return None;
        }
        let enough_s = needed_s.max(timing.time_min_s.into()).next_multiple_of(TIME_STEP_S);
        if limit_s != u64::from(UNLIMITED_S) && 2 * enough_s <= limit_s {
            let why = format!("It ran for {} of {}, and shorter jobs start sooner.", long(longest_s), long(limit_s));
            changes.push(time("--time", enough_s / 60, &why));
            self.trial.grant(&changes)?;
        }
        Some(changes)
    }

    /// How much longer a run takes at most with fewer CPUs: it may have done all its work in one burst on all of them.
    /// `None`: they may be too few.
    fn delay_s(&self, grant: Grant) -> Option<u64> {
        let cpus = self.task_cpus?;
        if self.fixed.cpus || grant.cpus < cpus * u64::from(self.job.info.num_tasks) {
            return None;
        }
        self.runs.iter().map(|job| task_cpu_ms(job).div_ceil(cpus * 1_000)).max()
    }

    /// The tasks of a job with GPUs often wait for them.
    fn has_idle_cpus(&self) -> bool {
        let enough = (self.busy_cpus() * 1.25).ceil().max(1.0);
        let asked = u64::from(self.trial.asked.request.cpus_per_task.max(1)) * u64::from(self.job.info.num_tasks);
        self.task_cpus.is_some() && self.before.gpus == 0 && 2.0 * enough <= asked as f64
    }

    fn busy_cpus(&self) -> f64 {
        let busy = |job: &&Job| used_cpu_ms(job).unwrap_or(0) as f64 / job.info.run_ms.max(1_000) as f64;
        self.runs.iter().map(busy).fold(0.0, f64::max)
    }

    fn cpu_sentence(&self) -> String {
        format!("On average it kept {:.1} of its {} CPUs busy.", self.busy_cpus(), self.job.info.num_cpus)
    }

    fn memory_sentence(&self) -> Option<String> {
        let peak = self.runs.iter().filter_map(|job| node_memory(job)).max_by_key(|peak| peak.mib)?;
        let had_mib = self.job.info.mem_mib / u64::from(self.job.info.num_nodes.max(1));
        Some(format!("It used {peak} of {} on a node.", print_mib(had_mib)))
    }
}
