//! Runs `srun true` on each node. That tries scheduler, prolog, munge, certificates and the network, as a user does.

use std::io::IsTerminal;
use std::process::Stdio;
use std::time::Duration;

use futures::StreamExt;
use muster_proto::wire::{ListNodes, NodeInfo, reply, request};
use rustix::process::{Pid, Signal, kill_process};
use tokio::process::Command;
use tokio::time::{Instant, timeout};

use super::super::REPORTER;
use crate::connect::Reach;
use muster_fields::own::doctor::serves;
use muster_fields::own::doctor::{Advice, Check, Findings, Level};

const AT_ONCE: usize = 32;
/// How long a test job waits for its node. The node had room a moment ago.
const QUEUED: Duration = Duration::from_secs(15);
/// How long it may take from there.
const RUNNING: Duration = Duration::from_secs(15);
/// For srun to cancel its job.
const CANCELLED: Duration = Duration::from_secs(3);

enum Outcome {
    Ran,
    /// The node has no room, or is reserved.
    Busy,
    NoTime,
    Failed(String),
}

/// Ends after `wait`, and a few seconds for cancelling.
pub(super) async fn run(findings: &mut Findings, reach: &Reach, nodes: &[NodeInfo], wait: Duration) {
    let deadline = Instant::now() + wait;
    let named = nodes.iter().filter_map(|node| Some((&node.row.as_ref().filter(|row| serves(row))?.name, node)));
    let tried: Vec<_> = named.filter(|(_, node)| !node.partitions.is_empty()).collect();
    if std::io::stderr().is_terminal() {
        REPORTER.info(&format!("running test jobs on {} nodes, for {} s at most", tried.len(), wait.as_secs()));
    }
    let each = futures::stream::iter(tried)
        .map(|(name, node)| async move { (name, try_node(reach, name, node, deadline).await) });
    let mut outcomes = each.buffer_unordered(AT_ONCE);
    while let Some((name, outcome)) = outcomes.next().await {
        let (level, what, advice) = match &outcome {
            Outcome::Ran => (Level::Ok, "a test job has run", Advice::NONE),
            Outcome::Busy => (Level::Ok, "not tried, because it is busy or reserved", Advice::NONE),
            Outcome::NoTime => (Level::Warning, "not tried in time", Advice::WAIT_LONGER),
            Outcome::Failed(why) => (Level::Failed, &why[..], Advice::TRY_SRUN),
        };
        findings.add(Check::Jobs, level, name, what, advice);
    }
}

/// Whether the node has no room, or is reserved.
pub(super) fn is_busy(node: &NodeInfo) -> bool {
    let is_full =
        node.alloc_cpus >= node.cpus || (node.alloc_mem_mib > 0 && node.alloc_mem_mib >= node.real_memory_mib);
    is_full || !node.reservation.is_empty()
}

async fn try_node(reach: &Reach, name: &str, node: &NodeInfo, deadline: Instant) -> Outcome {
    // Only the jobs of --deep have the mark that forbids it.
    let may_preempt = reach.has_preemption && node.alloc_cpus > 0;
    if is_busy(node) || may_preempt {
        return Outcome::Busy;
    }
    let left = deadline.saturating_duration_since(Instant::now());
    if left.is_zero() {
        return Outcome::NoTime;
    }
    let child = match srun(name, node).spawn() {
        Ok(child) => child,
        Err(why) => return Outcome::Failed(format!("cannot start srun: {why}")),
    };
    let pid = child.id().and_then(|id| Pid::from_raw(id as i32));
    let mut ended = std::pin::pin!(child.wait_with_output());
    match timeout(left.min(QUEUED + RUNNING), &mut ended).await {
        Ok(Ok(output)) if output.status.success() => Outcome::Ran,
        Ok(Ok(output)) => failure(reach, name, &String::from_utf8_lossy(&output.stderr)).await,
        Ok(Err(why)) => Outcome::Failed(why.to_string()),
        Err(_) => {
            let _ = pid.map(|pid| kill_process(pid, Signal::TERM));
            let _ = timeout(CANCELLED, ended).await;
            if left < QUEUED + RUNNING { Outcome::NoTime } else { Outcome::Failed("a test job hangs".to_owned()) }
        }
    }
}

/// The caller's own job and defaults must not change the test.
fn srun(name: &str, node: &NodeInfo) -> Command {
    let is_kept = |key: &str| key == "SLURM_CONF" || !(key.starts_with("SLURM_") || key.starts_with("SRUN_"));
    let mut command = Command::new("/proc/self/exe");
    command.arg0("srun").env_clear().envs(std::env::vars_os().filter(|(key, _)| is_kept(&key.to_string_lossy())));
    command.args(["--job-name=muster-doctor", "--nodes=1", "--ntasks=1", "--time=1", "--chdir=/", "--mpi=none"]);
    command.arg(format!("--immediate={}", QUEUED.as_secs())).arg(format!("--nodelist={name}"));
    command.arg(format!("--partition={}", node.partitions.join(","))).arg("/bin/true");
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped()).kill_on_drop(true);
    command
}

async fn failure(reach: &Reach, name: &str, stderr: &str) -> Outcome {
    let errors = || stderr.lines().filter_map(|line| line.strip_prefix("srun: error: "));
    if !errors().any(|line| line.ends_with(&muster_dialect::errno::ESLURM_NODES_BUSY.text())) {
        return Outcome::Failed(errors().next().or(stderr.lines().last()).unwrap_or("srun has failed").to_owned());
    }
    // Other jobs may have come since the nodes were listed.
    let asked =
        reach.client.call(request::Body::ListNodes(ListNodes { names: name.to_owned(), ..ListNodes::default() }));
    let has_jobs = |node: &NodeInfo| node.running_jobs > 0;
    match timeout(CANCELLED, asked).await {
        Ok(Ok(reply::Body::Nodes(list))) if list.nodes.iter().any(has_jobs) => Outcome::Busy,
        _ => Outcome::Failed("it has no jobs, but a test job did not start".to_owned()),
    }
}
