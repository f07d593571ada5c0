//! `cargo xtask bench quality TRACE`: waits with Muster's scheduler, beside the schedulers of textbooks.
//!
//! The site has processors that are all alike, because those schedulers know nothing else. `made`, `made-narrow` or
//! `made-wide` instead of a trace means a year of made-up jobs.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context, Result, anyhow, ensure};
use muster_proto::durable::{ConfigFile, ConfigFiles};
use muster_simulate::{JobRun, Progress, Report, Runs, Setting, Trace, TraceJob, simulate};

/// What to run.
pub(crate) struct Quality {
    /// A trace in the Standard Workload Format.
    pub(crate) trace: PathBuf,
    /// Processors of the site.
    pub(crate) cpus: u32,
    /// Jobs come so many times faster than in the trace.
    pub(crate) speed: f64,
    /// The first so many jobs.
    pub(crate) jobs: usize,
    /// Time limits are the run times, and not those that users would give.
    pub(crate) exact: bool,
    /// If the trace has no time limits: users request up to so many times the run time.
    pub(crate) longer: u64,
    /// For Muster: `bf_job_part_count_reserve`.
    pub(crate) planned: u32,
    /// For Muster: `bf_shortest_first`.
    pub(crate) shortest: bool,
    /// Without the schedulers of textbooks.
    pub(crate) alone: bool,
}

/// The number of jobs before which no later one may delay: none, one, all.
const TEXTBOOK: [(&str, usize); 3] = [("FCFS", 0), ("EASY", 1), ("conservative", usize::MAX)];

/// Limits that users give, seconds.
const LIMITS: [u32; 12] = [300, 900, 1_800, 3_600, 7_200, 14_400, 28_800, 43_200, 86_400, 172_800, 345_600, 691_200];

pub(crate) fn run(asked: &Quality) -> Result<()> {
    let made_up = MADE.iter().find(|(name, _)| asked.trace.as_os_str() == *name);
    let mut trace = match made_up {
        Some((_, width)) => made(asked.cpus, *width),
        None => {
            let text = std::fs::read_to_string(&asked.trace).with_context(|| asked.trace.display().to_string())?;
            Trace::read(&text, &muster_channel::time_zone())?
        }
    };
    trace.jobs.retain(|job| job.cpus <= asked.cpus);
    trace.jobs.truncate(asked.jobs);
    for (at, job) in trace.jobs.iter_mut().enumerate() {
        job.submit_s = (job.submit_s as f64 / asked.speed) as u64;
        let wanted = u64::from(job.run_s) * (1 + at as u64 * 7 % asked.longer.max(1));
        let given = LIMITS.iter().copied().find(|limit| u64::from(*limit) >= wanted).unwrap_or(LIMITS[11]);
        job.limit_s = Some(if asked.exact { job.run_s } else { job.limit_s.unwrap_or(given).max(job.run_s) });
    }
    let conf = format!(
        "ClusterName=quality\nSlurmctldHost=c1\nSelectType=select/cons_tres\nSelectTypeParameters=CR_Core\n\
         SchedulerParameters=bf_max_job_test=500,bf_job_part_count_reserve={},bf_window=100000{}\nNodeName=n[1-{}] CPUs=1\n\
         PartitionName=p Nodes=ALL Default=YES MaxTime=INFINITE\n",
        asked.planned,
        if asked.shortest { ",bf_shortest_first" } else { "" },
        asked.cpus
    );
    let files = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text: conf }] };
    let setting = Setting::new(&files, "")?;
    println!(
        "{:<14} {:>9} {:>9} {:>9} {:>9} {:>9} {:>7}",
        "", "mean s", "median s", "95 % s", "most s", "slowdown", "used %"
    );
    for (name, ahead) in TEXTBOOK.into_iter().filter(|_| !asked.alone) {
        print(name, &trace, &setting, textbook(&trace, asked.cpus, ahead))?;
    }
    let (runs, took_ms) = super::sched::timed(|| simulate(&setting, &trace, &Progress::default()));
    ensure!(runs.jobs.iter().all(Option::is_some), "some jobs never started; refused: {:?}", runs.refused);
    print("Muster", &trace, &setting, runs.jobs)?;
    println!("{} jobs in {:.1} s of processor time", trace.jobs.len(), took_ms / 1e3);
    Ok(())
}

/// How many processors a job of a made-up year requests: of all, and two random numbers from 0 to 1.
type Width = fn(f64, f64, f64) -> f64;

const MADE: [(&str, Width); 3] = [
    // Half of the jobs need one processor, the others up to a third of all.
    ("made", |cpus, one, other| if one < 0.5 { 1.0 } else { (cpus / 3.0).powf((2.0 * one - 1.0) * other) }),
    // 1 to 4.
    ("made-narrow", |_, one, other| 1.0 + 4.0 * one * other),
    // A power of two, up to all: each is as frequent.
    ("made-wide", |cpus, one, _| (one * (cpus.log2().floor() + 1.0)).floor().exp2()),
];

/// 1,500 jobs a day for a year, which need 85 % of the site.
fn made(cpus: u32, width: Width) -> Trace {
    const JOBS: u64 = 547_500;
    const YEAR_S: f64 = 365.0 * 86_400.0;
    let mut random = 1u64;
    let mut next = || {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (random >> 33) as f64 / f64::from(1u32 << 31)
    };
    let mut jobs: Vec<TraceJob> = (0..JOBS)
        .map(|_| {
            let wide = width(f64::from(cpus), next(), next());
            // Seconds to days, most of them minutes to hours.
            let run = 30.0 * (next() + next() + next()).exp().powf(2.5);
            let submit_s = (next() * YEAR_S) as u64;
            TraceJob { submit_s, run_s: run as u32, cpus: wide as u32, ..TraceJob::default() }
        })
        .collect();
    let work: f64 = jobs.iter().map(|job| f64::from(job.run_s) * f64::from(job.cpus)).sum();
    let stretch = 0.85 * YEAR_S * f64::from(cpus) / work;
    jobs.iter_mut().for_each(|job| job.run_s = (f64::from(job.run_s) * stretch).max(1.0) as u32);
    jobs.sort_by_key(|job| job.submit_s);
    Trace { jobs, ..Trace::default() }
}

fn print(name: &str, trace: &Trace, setting: &Setting, runs: Vec<Option<JobRun>>) -> Result<()> {
    let report = Report::new(trace, std::slice::from_ref(setting), &[Runs { jobs: runs, ..Runs::default() }]);
    let waits = report.groups.first().and_then(|group| group.waits.first()).ok_or(anyhow!("no jobs"))?;
    println!(
        "{name:<14} {:>9.0} {:>9} {:>9} {:>9} {:>9.1} {:>7.1}",
        waits.mean_s,
        waits.median_s,
        waits.p95_s,
        waits.longest_s,
        waits.slowdown,
        report.settings[0].used * 100.0
    );
    Ok(())
}

/// Free processors from each time on.
struct Free(Vec<(u64, i64)>);

impl Free {
    /// `ends`: when running jobs reach their limits, and how many processors they have.
    fn new(now: u64, free: i64, ends: impl Iterator<Item = (u64, i64)>) -> Self {
        let mut later: BTreeMap<u64, i64> = BTreeMap::new();
        ends.for_each(|(at, cpus)| *later.entry(at.max(now + 1)).or_default() += cpus);
        let mut sum = free;
        let later = later.into_iter().map(|(at, cpus)| {
            sum += cpus;
            (at, sum)
        });
        Self(std::iter::once((now, free)).chain(later).collect())
    }

    fn earliest(&self, cpus: i64, length: u64) -> u64 {
        let mut since = None;
        for &(at, free) in &self.0 {
            match since {
                Some(since) if at >= since + length => break,
                _ if free < cpus => since = None,
                None => since = Some(at),
                Some(_) => {}
            }
        }
        since.unwrap_or(u64::MAX)
    }

    fn take(&mut self, from: u64, until: u64, cpus: i64) {
        for at in [from, until] {
            let place = self.0.partition_point(|(known, _)| *known < at);
            if self.0.get(place).is_none_or(|(known, _)| *known != at) {
                self.0.insert(place, (at, self.0[place - 1].1));
            }
        }
        self.0.iter_mut().filter(|(at, _)| (from..until).contains(at)).for_each(|(_, free)| *free -= cpus);
    }
}

/// Considers jobs in order of submission. Later jobs may not delay the first `ahead` waiting jobs. With 0, no job starts
/// before an earlier one.
fn textbook(trace: &Trace, cpus: u32, ahead: usize) -> Vec<Option<JobRun>> {
    let jobs = &trace.jobs;
    let mut runs = vec![None; jobs.len()];
    let (mut queue, mut next, mut free) = (Vec::<usize>::new(), 0, i64::from(cpus));
    // (end, job): time limit
    let mut running: BTreeMap<(u64, usize), u64> = BTreeMap::new();
    loop {
        let submit = jobs.get(next).map(|job| job.submit_s);
        let end = running.keys().next().map(|(at, _)| *at);
        let Some(now) = submit.into_iter().chain(end).min() else { return runs };
        while let Some((&(_, job), _)) = running.first_key_value().filter(|((at, _), _)| *at <= now) {
            running.pop_first();
            free += i64::from(jobs[job].cpus);
        }
        while jobs.get(next).is_some_and(|job| job.submit_s <= now) {
            queue.push(next);
            next += 1;
        }
        if queue.iter().all(|at| i64::from(jobs[*at].cpus) > free) {
            continue;
        }
        let ends = running.iter().map(|((_, job), limit)| (*limit, i64::from(jobs[*job].cpus)));
        let mut plan = Free::new(now, free, ends);
        let mut waiting = 0;
        queue.retain(|&at| {
            let (job, wanted) = (&jobs[at], i64::from(jobs[at].cpus));
            let length = u64::from(job.limit_s.unwrap_or(job.run_s));
            if free == 0 || (waiting > 0 && ahead == 0) || (waiting > ahead && wanted > free) {
                return true;
            }
            let start = plan.earliest(wanted, length);
            if start == now {
                plan.take(now, now + length, wanted);
                free -= wanted;
                running.insert((now + u64::from(job.run_s), at), now + length);
                runs[at] =
                    Some(JobRun { start_s: now, run_s: job.run_s.into(), cpus: job.cpus, backfill: waiting > 0 });
                return false;
            }
            if waiting < ahead {
                plan.take(start, start + length, wanted);
            }
            waiting += 1;
            true
        });
    }
}
