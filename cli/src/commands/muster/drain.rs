//! `muster drain NODES [--why TEXT] [--wait]`: drains nodes, and says which jobs still use them, and for how long.

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use std::time::Duration;

use muster_dialect::hostlist;
use muster_fields::records::{Job, Node};
use muster_proto::durable::{NodePhase, UpdateNode};
use muster_proto::wire::{ListJobs, ListNodes, reply, request};

use super::command_line::{Arguments, Subcommand, flag, valued};
use super::table::aligned;
use super::{REPORTER, print, told, with_site};
use crate::connect::{Reach, Refusal, block_on, local, unexpected};

pub(super) const SUBCOMMANDS: &[Subcommand] = &[Subcommand::new("drain", run)
    .about("NODES|ALL", "give nodes no new jobs, and show the jobs that they still have")
    .options(&[
        valued("why", "TEXT", "the reason that sinfo -R shows. Without it, the nodes keep their reason"),
        flag("wait", "wait until no job is left on the nodes"),
    ])];

/// The reason of nodes that have none, without `--why`.
const REASON_DEFAULT: &str = "muster drain";
/// Between two looks at the nodes.
const PAUSE: Duration = Duration::from_secs(2);

struct Wish<'a> {
    nodes: &'a str,
    why: Option<&'a str>,
    waits: bool,
}

fn run(arguments: &Arguments<'_>) -> u8 {
    let wish = Wish { nodes: arguments.operand(), why: arguments.value("why"), waits: arguments.has("wait") };
    if wish.nodes.is_empty() || wish.why.is_some_and(|why| why.trim().is_empty()) {
        return told("the nodes and the reason cannot be empty");
    }
    with_site(|_, reach| match block_on(drain(reach, &wish)) {
        Ok(code) => code,
        Err(refusal) => refusal.report(REPORTER, &format!("{}: {}", wish.nodes, refusal.text)),
    })
}

async fn drain(reach: &Reach, wish: &Wish<'_>) -> Result<u8, Refusal> {
    set_drain(reach, wish).await?;
    let mut known = None;
    loop {
        let nodes = list_nodes(reach, wish.nodes).await?;
        let resumed = names(nodes.iter().filter(|node| !node.row.drain));
        if !resumed.is_empty() {
            return Ok(told(&format!("{resumed}: the drain was ended by another command")));
        }
        // The listing of all jobs is costly, so it is asked for only if it may say something new.
        let running: u32 = nodes.iter().map(|node| node.info.running_jobs).sum();
        let before = known.replace(running);
        let shows_progress = before != known && std::io::stderr().is_terminal();
        if before.is_none() || running == 0 || shows_progress {
            let jobs = jobs_on(reach, &nodes).await?;
            if jobs.is_empty() {
                return Ok(print(&format!("{}: drained, no job is left\n", names(nodes.iter()))));
            } else if before.is_none() {
                print(&report(&names(nodes.iter()), &jobs));
            } else if shows_progress {
                REPORTER.bare(&summary(&jobs));
            }
        }
        if !wish.waits {
            return Ok(0);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// Without `--why`, nodes keep the reason that they have.
async fn set_drain(reach: &Reach, wish: &Wish<'_>) -> Result<(), Refusal> {
    let mut by_reason = BTreeMap::from([(wish.why.unwrap_or(REASON_DEFAULT).to_owned(), wish.nodes.to_owned())]);
    if wish.why.is_none() {
        let nodes = list_nodes(reach, wish.nodes).await?;
        let reason =
            |node: &Node| if node.row.reason.is_empty() { REASON_DEFAULT } else { &node.row.reason }.to_owned();
        let is_complete = is_all(wish.nodes) || hostlist::parse(wish.nodes).is_ok_and(|all| all.len() == nodes.len());
        // The cluster refuses a list with an unknown name.
        if is_complete {
            let of = |why: String| (why.clone(), names(nodes.iter().filter(|node| reason(node) == why)));
            by_reason = nodes.iter().map(reason).collect::<BTreeSet<_>>().into_iter().map(of).collect();
        }
    }
    for (reason, names) in by_reason {
        let update = UpdateNode { names, state: "DRAIN".to_owned(), reason: Some(reason), ..UpdateNode::default() };
        ask(reach, request::Body::UpdateNode(update)).await?;
    }
    Ok(())
}

fn is_all(nodes: &str) -> bool {
    nodes.eq_ignore_ascii_case("ALL")
}

async fn ask(reach: &Reach, body: request::Body) -> Result<reply::Body, Refusal> {
    reach.client.call(body).await.map_err(|error| Refusal::of(&error, "whether the nodes are drained"))
}

async fn list_nodes(reach: &Reach, nodes: &str) -> Result<Vec<Node>, Refusal> {
    let names = if is_all(nodes) { String::new() } else { nodes.to_owned() };
    let reply::Body::Nodes(list) = ask(reach, request::Body::ListNodes(ListNodes { names })).await? else {
        return Err(Refusal::of(&unexpected(), ""));
    };
    let cluster = reach.cluster.as_str().into();
    Ok(list.nodes.into_iter().map(|info| Node::new(info, &cluster)).collect())
}

fn names<'a>(nodes: impl Iterator<Item = &'a Node>) -> String {
    hostlist::fold(&nodes.map(|node| node.row.name.as_str()).collect::<Vec<_>>())
}

/// A job that has resources on the drained nodes.
struct Tenant {
    id: String,
    user: String,
    state: &'static str,
    /// Only the drained ones.
    nodes: String,
    /// Its time limit; `Err`: why no time is known.
    end_ms: Result<u64, &'static str>,
}

async fn jobs_on(reach: &Reach, nodes: &[Node]) -> Result<Vec<Tenant>, Refusal> {
    let by_index: BTreeMap<u32, &Node> = nodes.iter().map(|node| (node.row.node, node)).collect();
    let list = reach.client.jobs(ListJobs::default()).await?;
    let tenant = |job: &Job| {
        let parts = job.row.attempts.last()?.nodes.iter().filter(|part| by_index.contains_key(&part.node));
        let is_over = |phase| matches!(phase, NodePhase::Released | NodePhase::ProvenDead);
        let parts: Vec<_> = parts.filter(|part| !is_over(part.phase())).collect();
        let state = job.status().long();
        let end_ms = match () {
            () if parts.iter().any(|part| part.phase() == NodePhase::Lost) => Err("after proof: muster fence list"),
            () if state == "SUSPENDED" => Err("not known while suspended"),
            () if job.info.effective_time_limit_s == u32::MAX && !job.info.completing => Err("no time limit"),
            () => Ok(job.end_ms()),
        };
        let nodes = names(parts.iter().map(|part| by_index[&part.node]));
        let user = job.spec.identity.user_name.clone();
        (!parts.is_empty()).then(|| Tenant { id: job.id(), user, state, nodes, end_ms })
    };
    let mut jobs: Vec<Tenant> = Job::all(list.jobs, list.now_ms, &reach.cluster).iter().filter_map(tenant).collect();
    jobs.sort_by_key(|job| job.end_ms);
    Ok(jobs)
}

fn report(nodes: &str, jobs: &[Tenant]) -> String {
    let mut rows: Vec<Vec<String>> =
        vec![["JOBID", "USER", "STATE", "NODES", "ENDS AT THE LATEST"].map(String::from).into()];
    rows.extend(jobs.iter().map(|job| {
        let end = job.end_ms.map_or_else(str::to_owned, local);
        vec![job.id.clone(), job.user.clone(), job.state.to_owned(), job.nodes.clone(), end]
    }));
    format!("{nodes}: draining\n{}{}\n", aligned(&rows), summary(jobs))
}

fn summary(jobs: &[Tenant]) -> String {
    let users: BTreeSet<&str> = jobs.iter().map(|job| job.user.as_str()).collect();
    let count = |count: usize, word: &str| format!("{count} {word}{}", if count == 1 { "" } else { "s" });
    let end = match jobs.iter().map(|job| job.end_ms).max() {
        Some(Ok(end_ms)) => format!("the nodes are free at {} at the latest", local(end_ms)),
        _ => format!("no end is known for {}", count(jobs.iter().filter(|job| job.end_ms.is_err()).count(), "job")),
    };
    format!("{} of {} left; {end}", count(jobs.len(), "job"), count(users.len(), "user"))
}
