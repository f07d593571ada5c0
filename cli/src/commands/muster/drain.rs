//! `muster drain NODES [--why TEXT] [--wait]`: drains nodes, and says which jobs still use them, and for how long.

use std::collections::{BTreeMap, BTreeSet};
use std::io::IsTerminal;
use std::time::Duration;

use muster_dialect::hostlist;
use muster_fields::own::{Holder, WaitsFor, holders};
use muster_fields::records::{Job, Node};
use muster_proto::durable::UpdateNode;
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
    if wish.why.is_some_and(|why| why.trim().is_empty()) {
        return told("the reason cannot be empty");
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
    let reply::Body::Nodes(list) =
        ask(reach, request::Body::ListNodes(ListNodes { names, ..ListNodes::default() })).await?
    else {
        return Err(Refusal::of(&unexpected(), ""));
    };
    let cluster = reach.cluster.as_str().into();
    Ok(list.nodes.into_iter().map(|info| Node::new(info, &cluster)).collect())
}

fn names<'a>(nodes: impl Iterator<Item = &'a Node>) -> String {
    hostlist::fold(&nodes.map(|node| node.row.name.as_str()).collect::<Vec<_>>())
}

async fn jobs_on(reach: &Reach, nodes: &[Node]) -> Result<Vec<Holder>, Refusal> {
    let by_index = nodes.iter().map(|node| (node.row.node, node.row.name.clone())).collect();
    let list = reach.client.jobs(ListJobs { only_placed: true, only_unfinished: true, ..ListJobs::default() }).await?;
    Ok(holders(Job::all(list.jobs, list.now_ms, &reach.cluster).into_iter(), &by_index))
}

fn report(nodes: &str, jobs: &[Holder]) -> String {
    let mut rows: Vec<Vec<String>> =
        vec![["JOBID", "USER", "STATE", "NODES", "ENDS AT THE LATEST"].map(String::from).into()];
    rows.extend(jobs.iter().map(|job| {
        let end = match (job.end_ms, job.waits_for) {
            (Some(end_ms), _) => local(end_ms),
            (None, WaitsFor::Proof) => "after proof: muster fence list".to_owned(),
            (None, WaitsFor::Resume) => "not known while suspended".to_owned(),
            (None, _) => "no time limit".to_owned(),
        };
        vec![job.id.clone(), job.user.clone(), job.state.to_owned(), job.nodes.clone(), end]
    }));
    format!("{nodes}: draining\n{}{}\n", aligned(&rows), summary(jobs))
}

fn summary(jobs: &[Holder]) -> String {
    let users: BTreeSet<&str> = jobs.iter().map(|job| job.user.as_str()).collect();
    let count = |count: usize, word: &str| format!("{count} {word}{}", if count == 1 { "" } else { "s" });
    let end = match jobs.last().and_then(|job| job.end_ms) {
        Some(end_ms) => format!("the nodes are free at {} at the latest", local(end_ms)),
        None => format!("no end is known for {}", count(jobs.iter().filter(|job| job.end_ms.is_none()).count(), "job")),
    };
    format!("{} of {} left; {end}", count(jobs.len(), "job"), count(users.len(), "user"))
}
