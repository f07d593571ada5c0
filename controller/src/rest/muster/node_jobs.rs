//! What holds nodes now, and what has happened to a node before.

use std::collections::BTreeMap;

use muster_dialect::{errno, hostlist};
use muster_fields::Problem;
use muster_fields::own::{self, Holder, IdleGpus, Maintenance};
use muster_fields::records::Job;
use muster_proto::durable::{NodeRow, Series, record_row::About};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{ListIdleGpus, ListJobs, ListNodes, ListRecords};
use schemars::JsonSchema;
use serde::Serialize;

use super::jobs::with_all;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::query::{account_names, number, wrong};

/// The period of a node's events without `since`.
const EVENTS_S: u64 = 30 * 86_400;

/// The jobs that hold resources of the nodes, as in `muster drain`.
#[derive(Serialize, JsonSchema)]
pub(super) struct Holders {
    /// Those that the caller may see.
    jobs: Vec<Holder>,
    /// The nodes that the host list names.
    nodes: Vec<NamedNode>,
}

/// A node, and why it is out of service.
#[derive(Serialize, JsonSchema)]
struct NamedNode {
    name: String,
    is_drained: bool,
    /// Empty: it has none.
    reason: String,
    reason_ms: u64,
}

/// The times in which a node was out of service, as in `sacctmgr list events`.
#[derive(Serialize, JsonSchema)]
pub(super) struct NodeEvents {
    /// The newest first.
    events: Vec<NodeEvent>,
}

/// One time out of service.
#[derive(Serialize, JsonSchema)]
struct NodeEvent {
    start_ms: u64,
    /// Null: it still lasts.
    end_ms: Option<u64>,
    /// DOWN, FAIL or DRAIN.
    state: &'static str,
    reason: String,
}

pub(super) async fn holders(call: &mut RestCall) -> Result<Answer, Problem> {
    let names = call.whole_parameters("nodes").last().map(str::trim).filter(|names| !names.is_empty());
    let mut names = names.ok_or_else(|| wrong("nodes", "Expected a host list"))?.to_owned();
    let mut wanted = Vec::new();
    if names.eq_ignore_ascii_case("ALL") {
        names.clear();
    } else {
        wanted = hostlist::parse(&names).map_err(|why| wrong("nodes", why.to_string()))?;
    }
    let Reply::Nodes(list) =
        call.ask(Body::ListNodes(ListNodes { names, ..ListNodes::default() }), "Unable to query nodes").await?
    else {
        return Err(unexpected());
    };
    let rows: BTreeMap<String, NodeRow> =
        list.nodes.into_iter().filter_map(|it| it.row).map(|it| (it.name.clone(), it)).collect();
    if let Some(name) = wanted.iter().find(|name| !rows.contains_key(*name)) {
        return Err(Problem::new(errno::ESLURM_INVALID_NODE_NAME, format!("There is no node {name}"), "#/nodes/"));
    }
    let by_index = rows.values().map(|row| (row.node, row.name.clone())).collect();
    let maintenance = number::<u32>(call, "maintenance_start")?.map(|start_s| Maintenance {
        // No reservation has this name.
        name: ",".to_owned(),
        start_ms: u64::from(start_s) * 1_000,
        nodes: rows.keys().cloned().collect(),
    });
    let named =
        |it: NodeRow| NamedNode { name: it.name, is_drained: it.drain, reason: it.reason, reason_ms: it.reason_ms };
    let nodes = rows.into_values().map(named).collect();
    let placed = ListJobs { only_placed: true, only_unfinished: true, ..ListJobs::default() };
    let question = ListJobs { packed: true, shares_parts: true, shares_records: true, ..placed };
    let jobs = call.ask_for_jobs(Body::ListJobs(question), "Unable to query jobs").await?;
    let is_wanted = move |job: &Job| maintenance.as_ref().is_none_or(|it| it.is_met_by(job));
    let find = move || with_all(&jobs, |jobs| own::holders(jobs.filter(&is_wanted), &by_index));
    let jobs = call.in_background(find).await??;
    Ok(Answer::own(&Holders { jobs, nodes }))
}

pub(super) async fn idle_gpus(call: &mut RestCall) -> Result<Answer, Problem> {
    let accounts = account_names(call);
    let node = call.whole_parameters("node").last().unwrap_or_default().to_owned();
    let question = Body::ListIdleGpus(ListIdleGpus { accounts, node });
    let Reply::IdleGpus(list) = call.ask(question, "Unable to tell which GPUs are idle").await? else {
        return Err(unexpected());
    };
    call.in_background(move || Answer::own(&IdleGpus::from(list))).await
}

pub(super) async fn events(call: &mut RestCall) -> Result<Answer, Problem> {
    let since_s = number::<u32>(call, "since")?.map_or((call.now_ms() / 1_000).saturating_sub(EVENTS_S), u64::from);
    let question = ListRecords { series: Series::NodeEvents.into(), start_ms: since_s * 1_000, end_ms: u64::MAX };
    let Reply::Records(list) = call.ask(Body::ListRecords(question), "Unable to query events").await? else {
        return Err(unexpected());
    };
    let mut events = Vec::new();
    for record in list.records.into_iter().rev() {
        if let Some(About::NodeEvent(event)) = record.about
            && event.node == call.name
        {
            let state = match () {
                () if event.down => "DOWN",
                () if event.fail => "FAIL",
                () => "DRAIN",
            };
            let end_ms = (record.end_ms != 0).then_some(record.end_ms);
            events.push(NodeEvent { start_ms: record.start_ms, end_ms, state, reason: event.reason });
        }
    }
    Ok(Answer::own(&NodeEvents { events }))
}
