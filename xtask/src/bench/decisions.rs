//! `cargo xtask bench decisions`: the processor time of an automatic decision, and of a start with an IMEX channel.
//!
//! The cluster exists only in memory. It has 10,000 nodes, which 2,000 jobs with `--auto-resume` fill.

use std::hint::black_box;

use anyhow::{Context, Error, Result, ensure};
use muster_model::cluster::{Outcome, Stall, Stalls};
use muster_model::sched::{Limits, Standing};
use muster_proto::durable::{AutomaticRule, ConfigFile, ConfigFiles, JobSpec, Request, Suspicion, command::Body};
use muster_simulate::VirtualCluster;

use super::sched::timed;
use super::{accounts, median};

const NODES: u32 = 10_000;
const JOB_NODES: u32 = 5;
/// Each figure is the median of so many.
const ROUNDS: usize = 101;

pub(crate) fn run() -> Result<()> {
    let (_, plain_ms) = filled("")?;
    let (cluster, imex_ms) = filled("SwitchType=switch/nvidia_imex\n")?;
    println!("| with {NODES} nodes | µs |\n|---|---|");
    println!("| apply of a start in the nearly full cluster | {:.0} |", plain_ms * 1e3);
    println!("| the same with an IMEX channel | {:.0} |", imex_ms * 1e3);

    let (state, now_ms) = (cluster.state(), cluster.now_ms);
    let job = state.jobs.active().next().context("no job runs")?;
    let stalls: Stalls = state.jobs.active().map(|_| Stall::since(600_000)).collect();
    let measure = |what: &str, suspicion: &dyn Fn() -> Suspicion| {
        let times = (0..ROUNDS).map(|_| timed(|| black_box(state.decide(suspicion(), now_ms))).1);
        println!("| decision: {what} | {:.0} |", median(times.collect()) * 1e3);
    };
    measure("early loss, when all nodes are silent", &|| {
        let silent = state.nodes.iter().filter(|node| state.expects_heartbeats(node, now_ms));
        Suspicion::of_node(AutomaticRule::EarlyLoss, "n1").among(silent.count())
    });
    measure("drain after a prolog", &|| Suspicion::of_job(AutomaticRule::PrologEpilog, job.sluid()));
    measure("move", &|| job.move_suspicion(state.count_failing_nodes(now_ms)));
    measure("hang, when all jobs have stalled", &|| {
        Suspicion::of_job(AutomaticRule::Hang, job.sluid()).among(stalls.count_alike(Stall::since(600_000), 600_000))
    });
    Ok(())
}

/// Starts the jobs one by one. Returns the cluster, and the median time of apply for the last starts, ms.
fn filled(lines: &str) -> Result<(VirtualCluster, f64)> {
    let text = format!(
        "ClusterName=bench\nSlurmctldHost=c1\nSlurmctldParameters=enable_expedited_requeue\n{lines}\
         NodeName=n[1-{NODES}] CPUs=1\nPartitionName=p Nodes=ALL Default=YES\n"
    );
    let files = ConfigFiles { files: vec![ConfigFile { path: "slurm.conf".into(), text }] };
    let mut cluster = VirtualCluster::new(&files).map_err(Error::msg)?;
    let request = Request { min_nodes: JOB_NODES, ntasks: JOB_NODES, cpus_per_task: 1, ..Request::default() };
    let spec = accounts::of_user(JobSpec { request, auto_resume: true, ..JobSpec::default() }, 0);
    let mut standing = Standing::default();
    let mut times = Vec::new();
    for _ in 0..NODES / JOB_NODES {
        cluster.submit(spec.clone()).map_err(Error::msg)?;
        standing.catch_up(cluster.state(), cluster.now_ms);
        let plan = Body::CommitPlan(standing.plan(&Limits::default()));
        let (outcomes, took_ms) = timed(|| cluster.apply(vec![plan]));
        ensure!(matches!(outcomes[..], [Outcome::Planned { accepted: 1, .. }]), "a job has not started: {outcomes:?}");
        times.push(took_ms);
        cluster.run_nodes();
    }
    Ok((cluster, median(times.split_off(times.len() - ROUNDS))))
}
