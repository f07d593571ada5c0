//! `cargo xtask bench sched`: the cost of scheduling cycles on large clusters, which exist only in memory.
//!
//! Most nodes are busy, and many jobs wait. Then a job ends, or a new one is submitted. All times are processor time of
//! the thread, so other work on the machine changes them little.

mod workload;

use std::process::Command;
use std::sync::Arc;

use anyhow::{Error, Result, bail, ensure};
use muster_model::cluster::{Job, Outcome};
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::{CommitPlan, UpdateJob, UpdateNode, UpdatePartition, command::Body};
use muster_simulate::VirtualCluster;
use rustix::time::{ClockId, clock_gettime};

/// One row of the table: a cluster and its queue.
pub(crate) struct Sched {
    pub(crate) nodes: u32,
    /// Kinds of hardware among them.
    pub(crate) node_types: u32,
    /// Percent of the nodes that are busy before the first cycle.
    pub(crate) busy: u32,
    /// Waiting jobs.
    pub(crate) jobs: u32,
    /// Different requests among them.
    pub(crate) kinds: u32,
    pub(crate) mix: Mix,
    /// Whether the nodes are in a block topology.
    pub(crate) blocks: bool,
    /// Events that are measured.
    pub(crate) events: usize,
}

/// What is special about the waiting jobs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mix {
    Usual,
    /// Every tenth one is an array.
    Arrays,
    /// All request 1 to 1,000 whole nodes.
    Wide,
    /// They belong to many accounts with limits and fair share.
    Accounts,
    /// Those that are submitted later may preempt all others.
    Preempt,
    /// Two jobs may have each core.
    Shared,
}

/// The options of each row.
const TABLE: [&str; 22] = [
    "--nodes 100 --jobs 1000",
    "--nodes 1000 --jobs 1000 --kinds 1",
    "--nodes 1000 --jobs 1000",
    "--nodes 1000 --types 30 --jobs 10000",
    "--nodes 1000 --jobs 100000 --kinds 100000",
    "--nodes 10000 --types 30 --jobs 10000",
    "--nodes 10000 --types 10000 --jobs 10000",
    "--nodes 10000 --types 30 --jobs 10000 --blocks",
    "--nodes 10000 --types 30 --jobs 100000 --busy 70",
    "--nodes 10000 --types 30 --jobs 100000",
    "--nodes 10000 --types 30 --jobs 100000 --blocks",
    "--nodes 10000 --types 30 --jobs 100000 --busy 99",
    "--nodes 10000 --types 30 --jobs 100000 --arrays",
    "--nodes 10000 --jobs 100000 --kinds 1",
    "--nodes 10000 --jobs 10000 --wide",
    "--nodes 10000 --jobs 10000 --wide --blocks",
    "--nodes 10000 --types 30 --jobs 100000 --kinds 100000",
    "--nodes 50000 --types 30 --jobs 10000",
    "--nodes 10000 --types 30 --jobs 1000000",
    "--nodes 10000 --types 30 --jobs 1000000 --kinds 1000000",
    "--nodes 10000 --types 30 --jobs 1000000 --kinds 100000 --accounts",
    "--nodes 100000 --types 30 --jobs 1000000",
];

const HEAD: &str = "| nodes, types, waiting, requests, busy % | submit, µs | first reading | holds the state | apply \
    | after an end (longest) | after a submit | with estimates | after new features | after a change of the partition \
    | why | MiB |\n|---|---|---|---|---|---|---|---|---|---|---|---|";

/// Durations in ms.
#[derive(Clone, Copy, Debug)]
struct Cycle {
    /// Reading the state, during which no command is applied.
    read: f64,
    apply: f64,
    /// Reading, planning and applying.
    all: f64,
    started: usize,
}

/// Prints all rows. Each has a process of its own, so that its memory can be measured.
pub(crate) fn run_table() -> Result<()> {
    println!("{HEAD}");
    for options in TABLE {
        let row = Command::new(std::env::current_exe()?).args(["bench", "sched"]).args(options.split(' ')).output()?;
        ensure!(row.status.success(), "{options}: {}", String::from_utf8_lossy(&row.stderr));
        println!("{}", String::from_utf8_lossy(&row.stdout).lines().last().unwrap_or_default());
    }
    Ok(())
}

/// Prints one row, with medians in ms.
pub(crate) fn run(size: &Sched) -> Result<()> {
    ensure!(size.nodes >= size.node_types.max(20), "at least 20 nodes, and one of each type");
    ensure!(size.node_types.min(size.kinds).min(size.jobs) > 0 && size.events > 0, "no number may be 0");
    let mut site = Scheduled { cluster: size.cluster()?, standing: Standing::default() };
    let running = size.fill(&mut site.cluster)?;
    site.cluster.encodes_rows = true;
    let (accepted, submits) =
        timed(|| (0..size.jobs).try_for_each(|at| site.cluster.submit(size.waiting(at)).map(drop)));
    accepted.map_err(Error::msg)?;
    let first_reading = site.settle()?;
    let ended = running.iter().step_by(running.len().div_ceil(size.events).max(1)).map(|sluid| {
        site.cluster.end(*sluid, 0);
        site.cycle(false)
    });
    let ended = ended.collect::<Result<Vec<_>>>()?;
    let submitted = (0..size.events as u32).map(|number| {
        site.cluster.submit(size.small(number)).map_err(Error::msg)?;
        site.cycle(false)
    });
    let submitted = submitted.collect::<Result<Vec<_>>>()?;
    let estimated = (0..3).map(|_| site.cycle(true)).collect::<Result<Vec<_>>>()?;
    let of_features = site.cycles_after(|number| {
        let features = Some(format!("image{number}"));
        Body::UpdateNode(UpdateNode { names: "t0n0".into(), features, ..UpdateNode::default() })
    })?;
    let of_partition = site.cycles_after(|number| {
        let keys = [("MaxTime".to_owned(), format!("{}-0", 10 + number))].into();
        Body::UpdatePartition(UpdatePartition { name: "p".into(), keys, ..UpdatePartition::default() })
    })?;
    let why = site.why_ms();
    let median = |cycles: &[Cycle], part: fn(&Cycle) -> f64| super::median(cycles.iter().map(part).collect());
    println!(
        "{HEAD}\n| {} | {:.0} | {first_reading:.0} | {:.2} | {:.2} | {:.1} ({:.1}) | {:.2} | {:.0} | {:.0} | {:.0} | {why:.0} | {:.0} |",
        size.title(),
        submits * 1e3 / f64::from(size.jobs),
        median(&ended, |cycle| cycle.read),
        median(&ended, |cycle| cycle.apply),
        median(&ended, |cycle| cycle.all),
        ended.iter().map(|cycle| cycle.all).fold(0.0, f64::max),
        median(&submitted, |cycle| cycle.all),
        median(&estimated, |cycle| cycle.all),
        median(&of_features, |cycle| cycle.all),
        median(&of_partition, |cycle| cycle.all),
        resident_mib(),
    );
    Ok(())
}

impl Sched {
    fn title(&self) -> String {
        let Self { nodes, node_types, jobs, kinds, busy, mix, .. } = self;
        let mix = if *mix == Mix::Usual { String::new() } else { format!(", {mix:?}").to_lowercase() };
        format!("{nodes}, {node_types}, {jobs}, {kinds}, {busy}{mix}{}", if self.blocks { ", blocks" } else { "" })
    }
}

/// A cluster with its scheduler.
struct Scheduled {
    cluster: VirtualCluster,
    standing: Standing,
}

impl Scheduled {
    /// Reads the state as a new leader does, and starts all jobs that can start. Returns the time of the reading.
    fn settle(&mut self) -> Result<f64> {
        self.cluster.run_nodes();
        self.cluster.now_ms += 60_000;
        self.cluster.run_timers();
        let ((), took) = timed(|| self.standing = Standing::of(self.cluster.state()));
        while self.cycle(false)?.started > 0 {}
        Ok(took)
    }

    /// Three changes by an administrator, each with the cycle that follows it.
    fn cycles_after(&mut self, change: impl Fn(u32) -> Body) -> Result<Vec<Cycle>> {
        let cycle = |number| {
            self.cluster.request(change(number)).map_err(Error::msg)?;
            self.cycle(false)
        };
        (0..3).map(cycle).collect()
    }

    /// The median time of `muster why` for some of the waiting jobs.
    fn why_ms(&mut self) -> f64 {
        let (state, standing) = (self.cluster.state(), &mut self.standing);
        let time = |job: &Arc<Job>| {
            standing.catch_up(state, 0);
            let class_after = |update: &UpdateJob| state.class_after_update(job, update);
            timed(|| standing.why(job, &state.readiness(job), &Limits::default(), &class_after)).1
        };
        super::median(state.jobs.startable().take(5).map(time).collect())
    }

    fn cycle(&mut self, estimates: bool) -> Result<Cycle> {
        let Self { cluster, standing } = self;
        cluster.run_nodes();
        cluster.now_ms += 100;
        let (update, read) = timed(|| standing.look(cluster.state(), cluster.now_ms));
        let (plan, planning) = timed(|| {
            standing.follow(update);
            standing.catch_up(cluster.state(), cluster.now_ms);
            standing.plan(&Limits { estimates, ..Limits::default() })
        });
        let started = plan.placements.len();
        let (outcome, apply) = timed(|| commit(cluster, plan));
        outcome.map(|()| Cycle { read, apply, all: read + planning + apply, started })
    }
}

fn commit(cluster: &mut VirtualCluster, plan: CommitPlan) -> Result<()> {
    match cluster.apply(vec![Body::CommitPlan(plan)]).pop() {
        Some(Outcome::Planned { refused, .. }) if refused.is_empty() => Ok(()),
        other => bail!("a plan was refused: {other:?}"),
    }
}

/// The result, and the processor time in ms.
pub(super) fn timed<T>(work: impl FnOnce() -> T) -> (T, f64) {
    let now = || {
        let time = clock_gettime(ClockId::ThreadCPUTime);
        time.tv_sec as f64 * 1e3 + time.tv_nsec as f64 / 1e6
    };
    let begun = now();
    (work(), now() - begun)
}

fn resident_mib() -> f64 {
    let statm = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
    statm.split(' ').nth(1).and_then(|pages| pages.parse::<f64>().ok()).unwrap_or(0.0) / 256.0
}
