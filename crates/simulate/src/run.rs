//! Runs a trace through the scheduler.

use std::collections::{BTreeMap, BTreeSet};
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use muster_model::cluster::{Job, Outcome};
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::command::Body;

use crate::cluster::VirtualCluster;
use crate::setting::Setting;
use crate::submission::Submitters;
use crate::trace::Trace;

/// How often timers are checked between events, seconds.
const TICK_S: u64 = 30;
/// If nothing has run for so long, seconds, the waiting jobs do not start before the next submit.
const IDLE_S: u64 = 3_600;

/// What became of the jobs of a trace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Runs {
    /// The last run of each job, in the order of the trace; `None`: it never started.
    pub jobs: Vec<Option<JobRun>>,
    /// The number of refused jobs, by the text of the refusal.
    pub refused: BTreeMap<String, usize>,
    /// Runs that preemption or a limit ended early.
    pub ended_early: usize,
    /// The energy that jobs added to the idle nodes, by the rules of `muster power`.
    pub job_joules: u64,
    /// The most that they added at one time.
    pub peak_job_watts: u64,
}

/// How a job ran.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JobRun {
    /// Seconds since the first submit.
    pub start_s: u64,
    /// How long it worked, seconds.
    pub run_s: u64,
    /// CPUs that it had.
    pub cpus: u32,
    /// Whether it started before a job that came earlier.
    pub backfill: bool,
}

/// Counts the jobs that were submitted, or the faults that have begun, in all settings.
#[derive(Debug, Default)]
pub struct Progress(AtomicUsize);

impl Progress {
    /// Jobs so far.
    pub fn jobs(&self) -> usize {
        self.0.load(Ordering::Relaxed)
    }

    pub(crate) fn add_one(&self) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }
}

/// Runs all settings, as many at once as there are processors. For each: see [`simulate`].
pub fn simulate_all(settings: &[Setting], trace: &Trace, progress: &Progress) -> Vec<Runs> {
    let workers = thread::available_parallelism().map_or(1, usize::from).min(settings.len());
    let next = AtomicUsize::new(0);
    let work = || {
        let mut done = Vec::new();
        loop {
            let at = next.fetch_add(1, Ordering::Relaxed);
            let Some(setting) = settings.get(at) else { return done };
            done.push((at, simulate(setting, trace, progress)));
        }
    };
    let done: BTreeMap<usize, Runs> = thread::scope(|scope| {
        let workers: Vec<_> = (0..workers).map(|_| scope.spawn(work)).collect();
        workers.into_iter().flat_map(|worker| worker.join().unwrap_or_else(|panic| resume_unwind(panic))).collect()
    });
    done.into_values().collect()
}

/// Submits each job of the trace at its time, and ends it when it has run for as long as it did in the trace.
pub fn simulate(setting: &Setting, trace: &Trace, progress: &Progress) -> Runs {
    let mut simulation = Simulation::new(setting.cluster.clone(), trace);
    let mut coming = trace.jobs.iter().enumerate().peekable();
    while let Some(now_s) = coming.peek().map(|(_, job)| job.submit_s).into_iter().chain(simulation.next_s()).min() {
        let mut has_news = simulation.pass_until(now_s);
        while let Some((at, _)) = coming.next_if(|(_, job)| job.submit_s <= now_s) {
            simulation.submit(at);
            progress.add_one();
            has_news = true;
        }
        while has_news {
            has_news = simulation.schedule();
        }
    }
    simulation.runs
}

/// Times are seconds since the first submit.
struct Simulation<'a> {
    trace: &'a Trace,
    cluster: VirtualCluster,
    standing: Standing,
    limits: Limits,
    submitters: Submitters,
    /// Cluster time of the first submit.
    begin_ms: u64,
    now_s: u64,
    /// When a job last ran.
    busy_s: u64,
    /// Jobs that are not over, by sluid.
    live: BTreeMap<u64, LiveJob>,
    /// When the scripts of running jobs end: (time, sluid).
    ends: BTreeSet<(u64, u64)>,
    runs: Runs,
}

struct LiveJob {
    /// Its index in the trace.
    at: usize,
    /// Its time in `ends`; `None`: it waits, or is suspended.
    end_s: Option<u64>,
}

impl<'a> Simulation<'a> {
    fn new(cluster: VirtualCluster, trace: &'a Trace) -> Self {
        let limits = cluster.state().config().map_or_else(Limits::default, |config| Limits::of(config));
        Self {
            standing: Standing::default(),
            // The report needs no estimated starts and no pending reasons.
            limits: Limits { estimates: false, max_waiting_jobs: 0, ..limits },
            submitters: Submitters::default(),
            begin_ms: cluster.now_ms,
            now_s: 0,
            busy_s: 0,
            live: BTreeMap::new(),
            ends: BTreeSet::new(),
            runs: Runs { jobs: vec![None; trace.jobs.len()], ..Runs::default() },
            trace,
            cluster,
        }
    }

    /// When something may happen without a submit.
    fn next_s(&self) -> Option<u64> {
        let may_start = self.live.len() > self.ends.len() && self.now_s < self.busy_s + IDLE_S;
        let tick_s = may_start.then_some(self.now_s + TICK_S);
        [self.ends.first().map(|(at, _)| *at), tick_s, self.budget_end_s()].into_iter().flatten().min()
    }

    fn budget_end_s(&self) -> Option<u64> {
        let state = self.cluster.state();
        Some(u64::from(state.inventory().power.next_end_s(state.now_s())?) - self.begin_ms / 1_000)
    }

    fn count_energy(&mut self, seconds: u64) {
        let watts = self.cluster.state().watts_in_use().map_or(0, |it| it.total);
        self.runs.job_joules = self.runs.job_joules.saturating_add(watts.saturating_mul(seconds));
        self.runs.peak_job_watts = self.runs.peak_job_watts.max(watts);
    }

    /// Returns whether other jobs may start now.
    fn pass_until(&mut self, now_s: u64) -> bool {
        self.count_energy(now_s.saturating_sub(self.now_s));
        (self.now_s, self.cluster.now_ms) = (now_s, self.begin_ms + now_s * 1_000);
        if !self.ends.is_empty() {
            self.busy_s = now_s;
        }
        let mut has_news = self.standing.is_due(self.cluster.now_ms);
        while let Some((_, sluid)) = self.ends.first().copied().filter(|(at, _)| *at <= now_s) {
            self.ends.pop_first();
            self.live.remove(&sluid);
            self.cluster.end(sluid, 0);
            has_news = true;
        }
        has_news |= self.cluster.run_timers();
        self.run_nodes();
        has_news
    }

    fn submit(&mut self, at: usize) {
        let spec = self.submitters.spec(&self.trace.jobs[at], &self.cluster.state().inventory());
        self.busy_s = self.now_s;
        match self.cluster.submit(spec) {
            Ok(sluid) => drop(self.live.insert(sluid, LiveJob { at, end_s: None })),
            Err(why) => *self.runs.refused.entry(why).or_default() += 1,
        }
    }

    /// One scheduling cycle. Returns whether another one may start more jobs at once.
    fn schedule(&mut self) -> bool {
        self.standing.catch_up(self.cluster.state(), self.cluster.now_ms);
        self.standing.leave_out_refused();
        if self.standing.has_nothing_to_do() {
            return false;
        }
        let plan = self.standing.plan(&self.limits);
        let has_more = plan.placements.len() >= self.limits.max_placements || !plan.preempts.is_empty();
        if let Some(Outcome::Planned { refused, .. }) = self.cluster.apply(vec![Body::CommitPlan(plan)]).pop() {
            self.standing.note_refused(refused);
        }
        self.run_nodes() && has_more
    }

    /// Returns whether any job has changed.
    fn run_nodes(&mut self) -> bool {
        let changed = self.cluster.run_nodes();
        for sluid in &changed {
            if let Some(job) = self.cluster.state().jobs.get(*sluid).cloned() {
                self.follow(&job);
            }
        }
        !changed.is_empty()
    }

    /// Notes that a job started, was suspended or resumed, or was ended early.
    fn follow(&mut self, job: &Job) {
        let Some(live) = self.live.get_mut(&job.sluid()) else { return };
        let expected_s = live.end_s.take();
        expected_s.iter().for_each(|end_s| _ = self.ends.remove(&(*end_s, job.sluid())));
        let (traced, run) = (&self.trace.jobs[live.at], &mut self.runs.jobs[live.at]);
        if let Some(attempt) = job.live_attempt() {
            let start_s = (attempt.placed_ms - self.begin_ms) / 1_000;
            let run_s = u64::from(traced.run_s.min(traced.limit_s.unwrap_or(u32::MAX)).max(1));
            let cpus = attempt.allocation.iter().flat_map(|it| &it.nodes).map(|part| part.cpus).sum();
            *run = Some(JobRun { start_s, run_s, cpus, backfill: job.row.backfilled });
            live.end_s = (attempt.suspended_since_ms == 0).then_some(start_s + run_s + attempt.suspended_ms / 1_000);
            self.ends.extend(live.end_s.map(|end_s| (end_s, job.sluid())));
        } else if let (Some(run), Some(end_s)) = (run, expected_s) {
            run.run_s = run.run_s.saturating_sub(end_s - self.now_s);
            self.runs.ended_early += 1;
        }
        if job.is_over() {
            self.live.remove(&job.sluid());
        }
    }
}
