//! How long jobs waited, in numbers.

use std::collections::BTreeMap;

use serde::Serialize;

use crate::run::{JobRun, Runs};
use crate::setting::Setting;
use crate::trace::{Trace, TraceJob};

/// A job that waits longer counts as starved, seconds.
const STARVED_S: u64 = 7 * 86_400;
/// Shorter jobs count as so long for the slowdown, seconds: the usual bound.
const SLOWDOWN_MIN_S: f64 = 10.0;

/// Waits of some jobs, in seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize)]
pub struct Waits {
    /// Jobs that started.
    pub jobs: usize,
    /// Mean.
    pub mean_s: f64,
    /// Median.
    pub median_s: u64,
    /// 95 of 100 jobs waited no longer.
    pub p95_s: u64,
    /// Longest.
    pub longest_s: u64,
    /// Mean of (wait + run time) / run time, where short jobs count as 10 s.
    pub slowdown: f64,
    /// Jobs that waited for more than a week, or never started.
    pub starved: usize,
}

/// The waits of a group of jobs, in each setting.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Group {
    /// "all", "partition", "account" or "cpus".
    pub kind: &'static str,
    /// Name of the partition or account, or a range of CPUs. Empty for all jobs.
    pub name: String,
    /// In the order of the settings.
    pub waits: Vec<Waits>,
}

/// One setting as a whole.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Figures {
    /// Its changes.
    pub setting: String,
    /// CPUs of the site.
    pub cpus: u64,
    /// The part of them that jobs used from the first submit to the last end, 0 to 1.
    pub used: f64,
    /// From the first submit to the last end, seconds.
    pub length_s: u64,
    /// Jobs that started before one that came earlier.
    pub backfilled: usize,
    /// Runs that preemption or a limit ended early.
    pub ended_early: usize,
    /// The number of refused jobs, by the text of the refusal.
    pub refused: BTreeMap<String, usize>,
    /// `None`: no rule says what nodes draw.
    pub power: Option<Power>,
}

/// Estimates from the rules of `muster power`, with idle nodes.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Power {
    /// From the first submit to the last end.
    pub energy_kwh: f64,
    /// The most at one time.
    pub peak_watts: u64,
}

/// The result of a simulation.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Report {
    /// Jobs of the trace.
    pub jobs: usize,
    /// Jobs that were left out of it.
    pub left_out: usize,
    /// Whether run times were used as time limits.
    pub lacks_limits: bool,
    /// In the order of the settings.
    pub settings: Vec<Figures>,
    /// All jobs, and then by partition, account and size.
    pub groups: Vec<Group>,
}

impl Report {
    /// `runs` are those of each setting, in the same order.
    pub fn new(trace: &Trace, settings: &[Setting], runs: &[Runs]) -> Self {
        let figures = settings.iter().zip(runs).map(|(setting, runs)| figures(setting, runs)).collect();
        let mut members: BTreeMap<(u8, String), Vec<usize>> = BTreeMap::new();
        for (at, job) in trace.jobs.iter().enumerate() {
            members.entry((0, String::new())).or_default().push(at);
            members.entry((1, job.partition.clone())).or_default().push(at);
            members.entry((2, job.account.clone())).or_default().push(at);
            members.entry((3, size(job))).or_default().push(at);
        }
        // A trace may not name partitions or accounts.
        members.retain(|(kind, name), _| *kind == 0 || !name.is_empty());
        let group = |((kind, name), jobs): ((u8, String), Vec<usize>)| Group {
            kind: ["all", "partition", "account", "cpus"][usize::from(kind)],
            name: name.trim_start().to_owned(),
            waits: runs.iter().map(|runs| waits(trace, &runs.jobs, &jobs)).collect(),
        };
        Self {
            jobs: trace.jobs.len(),
            left_out: trace.left_out,
            lacks_limits: trace.lacks_limits(),
            settings: figures,
            groups: members.into_iter().map(group).collect(),
        }
    }
}

/// "5-16": powers of four. Aligned, so that the order is right.
fn size(job: &TraceJob) -> String {
    let mut last = 1u64;
    while last < u64::from(job.cpus) {
        last *= 4;
    }
    let range = if last == 1 { "1".to_owned() } else { format!("{}-{last}", last / 4 + 1) };
    format!("{range:>24}")
}

fn figures(setting: &Setting, runs: &Runs) -> Figures {
    let ran = || runs.jobs.iter().flatten();
    let cpus = setting.cluster.state().inventory().total.cpus;
    let length_s = ran().map(|run| run.start_s + run.run_s).max().unwrap_or(0);
    // In whole numbers: the sum of no floats is -0.
    let work = ran().map(|run| u128::from(run.run_s) * u128::from(run.cpus)).sum::<u128>() as f64;
    Figures {
        setting: setting.name.clone(),
        cpus,
        used: work / (cpus as f64 * length_s as f64).max(1.0),
        length_s,
        backfilled: ran().filter(|run| run.backfill).count(),
        ended_early: runs.ended_early,
        refused: runs.refused.clone(),
        power: power(setting, runs, length_s),
    }
}

fn power(setting: &Setting, runs: &Runs, length_s: u64) -> Option<Power> {
    let idle_watts = setting.cluster.state().inventory().power.idle_watts();
    let joules = runs.job_joules as f64 + idle_watts as f64 * length_s as f64;
    let peak_watts = idle_watts + runs.peak_job_watts;
    (peak_watts != 0).then_some(Power { energy_kwh: joules / 3.6e6, peak_watts })
}

fn waits(trace: &Trace, runs: &[Option<JobRun>], jobs: &[usize]) -> Waits {
    let ran = jobs.iter().filter_map(|at| Some((&trace.jobs[*at], runs.get(*at)?.as_ref()?)));
    let (mut waits, mut slowdown) = (Vec::new(), 0.0);
    for (job, run) in ran {
        let (wait, length) = (run.start_s - job.submit_s, f64::from(job.run_s));
        slowdown += ((wait as f64 + length) / length.max(SLOWDOWN_MIN_S)).max(1.0);
        waits.push(wait);
    }
    waits.sort_unstable();
    let at = |part: usize| waits.get(waits.len() * part / 100).copied().unwrap_or(0);
    let count = waits.len().max(1) as f64;
    Waits {
        jobs: waits.len(),
        mean_s: waits.iter().sum::<u64>() as f64 / count,
        median_s: at(50),
        p95_s: at(95),
        longest_s: waits.last().copied().unwrap_or(0),
        slowdown: slowdown / count,
        starved: jobs.len() - waits.len() + waits.iter().filter(|wait| **wait > STARVED_S).count(),
    }
}
