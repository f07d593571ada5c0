//! A larger request after a job has reached its limit of time or memory: twice as much, or the most that can start.

use muster_dialect::memory::print_mib;
use muster_dialect::state::{JobState, Reason};
use muster_dialect::time::long;
use muster_proto::durable::MemoryLimit;
use muster_proto::wire::Advice;

use super::memory::MemoryUnit;
use super::steps::{MEMORY_OPTIONS, given_options, srun_steps};
use super::trial::{Trial, note, time, with_margin};
use crate::early_end;
use crate::own::measured::{Shortage, node_memory, shortage};
use crate::own::why_ended::reached_own_limit;
use crate::records::Job;

pub(super) fn advise(runs: &[&Job], trial: &Trial<'_>) -> Vec<Advice> {
    let mut advice = Vec::new();
    let timed_out = runs.iter().filter(|job| has_timed_out(job));
    if let Some(limit_s) = timed_out.map(|job| job.info.effective_time_limit_s).max() {
        advice = more_time(limit_s.into(), trial);
    }
    // More for the job does not help against the limit of a step or a node.
    let short = runs.iter().filter_map(|job| Some((*job, shortage(job).filter(|it| it.limit == MemoryLimit::Job)?)));
    if let Some((job, shortage)) = short.max_by_key(|(job, _)| (job.info.mem_mib, peak_mib(job))) {
        let memory = more_memory(job, shortage, &advice, trial);
        advice.push(memory);
    }
    let mut timeouts = runs.iter().filter(|job| job.status().base == JobState::Timeout);
    if let Some(cause) = timeouts.find_map(|job| early_end::sentences(job.attempt()?)) {
        advice.push(note(cause));
    }
    advice
}

fn has_timed_out(job: &Job) -> bool {
    reached_own_limit(job) && job.row.reason == u32::from(Reason::TimeLimit.code())
}

fn more_time(limit_s: u64, trial: &Trial<'_>) -> Vec<Advice> {
    let changes = |minutes, why: &str| {
        let mut changes = vec![time("--time", minutes, why)];
        if trial.asked.timing.time_min_s != 0 {
            changes.push(time("--time-min", minutes, "Otherwise it may get less time."));
        }
        changes
    };
    let had = limit_s.div_ceil(60);
    match largest(had, 2 * had, |minutes| trial.grant(&changes(minutes, "")).is_some()) {
        Some(minutes) => {
            changes(minutes, &format!("It reached its time limit of {}.{}", long(limit_s), at_most(minutes, 2 * had)))
        }
        None => vec![impossible("a longer time limit", trial)],
    }
}

fn more_memory(job: &Job, shortage: Shortage, earlier: &[Advice], trial: &Trial<'_>) -> Advice {
    let step = shortage.step.and_then(|id| srun_steps(job).find(|step| step.step_id == id.0));
    let given = step.and_then(|step| given_options(job, step)).unwrap_or_default();
    if let Some(name) = given.into_iter().find(|it| MEMORY_OPTIONS.contains(it)) {
        return note(format!("Its srun has a --{name} of its own. Raise that together with the memory of the job."));
    }
    let unit = MemoryUnit::of(job);
    let had = match unit {
        MemoryUnit::Node => shortage.job_mib,
        MemoryUnit::Cpu => trial.asked.request.mem_per_cpu_mib.or(job.spec.request.mem_per_cpu_mib).unwrap_or(0),
        MemoryUnit::Gpu => job.spec.request.mem_per_gres_mib,
    };
    // Where samples enforce the limit, a job may have used much more than it had.
    let used = had.saturating_mul(peak_mib(job)) / shortage.job_mib.max(1);
    let wanted = had.saturating_mul(2).max(with_margin(used));
    let grant = |mib| trial.grant(&[earlier, &[unit.advice(mib, "")]].concat());
    // The script gains nothing from memory on further nodes.
    let fits = |mib| grant(mib).is_some_and(|it| step.is_some() || it.nodes <= u64::from(job.info.num_nodes));
    let is_more = |mib: &u64| unit == MemoryUnit::Node || grant(*mib).is_some_and(|it| it.mem_mib > job.info.mem_mib);
    let Some(mib) = largest(had.max(used), wanted, fits).filter(is_more) else {
        return impossible("more memory", trial);
    };
    let why = format!("It ran out of memory with {} on a node.{}", print_mib(shortage.job_mib), at_most(mib, wanted));
    unit.advice(mib, &why)
}

fn peak_mib(job: &Job) -> u64 {
    node_memory(job).map_or(0, |peak| peak.mib)
}

/// The largest amount that fits, above `too_little` and up to `wanted`.
fn largest(too_little: u64, wanted: u64, fits: impl Fn(u64) -> bool) -> Option<u64> {
    if wanted > too_little && fits(wanted) {
        return Some(wanted);
    }
    let mut best = too_little;
    let mut too_much = wanted;
    while too_much.saturating_sub(best) > 1 {
        let middle = best.midpoint(too_much);
        if fits(middle) {
            best = middle;
        } else {
            too_much = middle;
        }
    }
    (best > too_little).then_some(best)
}

fn at_most(amount: u64, wanted: u64) -> &'static str {
    if amount < wanted { " No larger request is possible with its other options." } else { "" }
}

fn impossible(what: &str, trial: &Trial<'_>) -> Advice {
    if trial.grant(&[]).is_none() {
        return note(format!("It needs {what}, but even its old request would not start now."));
    }
    note(format!(
        "It needs {what}, but no larger request is possible with its other options. \
         Try another partition or QOS, or divide the work."
    ))
}
