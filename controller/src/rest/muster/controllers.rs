//! The status of the controllers, and the hand-over of leadership.

use std::time::Duration;

use futures::future::join_all;
use muster_channel::{CallError, Client};
use muster_fields::Problem;
use muster_fields::own::{self, ControllerAnswer, NO_LEADER, Status, links};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{DurationStat, ListReplicas, Ping, ReplicaList, Stats, TransferLeader};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::change;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::query::wrong;
use crate::rest::slurm::{PING_MAX, controllers};

/// After this time without a leader, the status has only what each controller knows itself.
const LEADER_WAIT_MAX: Duration = Duration::from_secs(3);

/// The controllers, as in `muster status`.
#[derive(Serialize, JsonSchema)]
pub(super) struct Controllers {
    #[serde(flatten)]
    status: Status,
    /// Sentences for the operator, such as how many controllers may fail.
    remarks: Vec<String>,
    /// For each controller that responds.
    timings: Vec<Timings>,
    /// The last 32 that the answering controller has seen since its start, the newest first.
    leader_changes: Vec<LeaderChange>,
}

/// The times of one controller since its start.
#[derive(Serialize, JsonSchema)]
struct Timings {
    name: String,
    /// Syncs of the log to disk.
    syncs: Durations,
    /// Groups of log entries that it has applied.
    applies: Durations,
}

/// How often something was done, and how long it took.
#[derive(Serialize, JsonSchema)]
struct Durations {
    count: u64,
    total_us: u64,
    max_us: u64,
}

/// A failover or a hand-over.
#[derive(Serialize, JsonSchema)]
struct LeaderChange {
    time_ms: u64,
    term: u64,
    leader: String,
    /// Null: this is the first leader that the answering controller has seen.
    previous: Option<String>,
}

/// The next leader.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct HandOver {
    /// The name of a controller. It is required, so that a repeat does not move leadership again.
    to: String,
}

pub(super) async fn status(call: &mut RestCall) -> Result<Answer, Problem> {
    let (list, pongs) = futures::join!(replicas(call), ping_with_links(call));
    let list = list?;
    let status = Status::new(call.controller.cluster(), list.as_ref(), &pongs);
    let mut remarks: Vec<String> = status.remarks.iter().map(|remark| remark.text.clone()).collect();
    if list.is_none() {
        remarks.push(NO_LEADER.to_owned());
    }
    let client = call.client(PING_MAX);
    let answering = pongs.iter().filter(|(_, _, answer)| answer.pong().is_some());
    let timings = join_all(answering.map(|(_, address, _)| timings(&client, address))).await;
    let timings = timings.into_iter().flatten().collect();
    Ok(Answer::own(&Controllers { status, remarks, timings, leader_changes: leader_changes(call) }))
}

pub(super) async fn hand_over(call: &mut RestCall) -> Result<Answer, Problem> {
    let HandOver { to } = call.own_body()?;
    if to.is_empty() {
        return Err(wrong("to", "Expected the name of a controller"));
    }
    change(call, Body::TransferLeader(TransferLeader { to }), "Unable to hand over leadership").await
}

/// `None`: no leader answers.
pub(super) async fn replicas(call: &RestCall) -> Result<Option<ReplicaList>, Problem> {
    let asked = call.ask(Body::ListReplicas(ListReplicas {}), "Unable to query the controllers");
    match tokio::time::timeout(LEADER_WAIT_MAX, asked).await.ok().transpose()? {
        Some(Reply::Replicas(list)) => Ok(Some(list)),
        Some(_) => Err(unexpected()),
        None => Ok(None),
    }
}

/// The answer of each controller. It tells those that are down from those that only this one does not reach.
pub(super) async fn ping_with_links(call: &RestCall) -> Vec<ControllerAnswer> {
    let client = &call.client(PING_MAX);
    let asked = controllers(call).into_iter().map(|(name, address)| async move {
        let answer = ping(client, &address).await;
        (name, address, answer)
    });
    let mut pinged = join_all(asked).await;
    for _ in 0..links::ASK_AGAIN_MAX {
        if !links::seem_broken(&pinged) {
            break;
        }
        tokio::time::sleep(links::ASK_AGAIN_PAUSE).await;
        let mut asked = Vec::new();
        for (_, address, answer) in &mut pinged {
            if answer.pong().is_some() {
                asked.push(async move { *answer = ping(client, address).await });
            }
        }
        join_all(asked).await;
    }
    links::mark_unreached(&mut pinged, &format!("Controller {}", call.controller.name()));
    pinged
}

async fn ping(client: &Client, address: &str) -> own::Answer {
    match client.call_one(address, Body::Ping(Ping {})).await {
        Ok(Reply::Pong(pong)) => own::Answer::Pong(pong),
        Err(CallError::Refused(failure)) => own::Answer::Refused(failure.message),
        _ => own::Answer::None,
    }
}

async fn timings(client: &Client, address: &str) -> Option<Timings> {
    let Ok(Reply::Stats(stats)) = client.call_one(address, Body::Stats(Stats::default())).await else { return None };
    let durations = |DurationStat { count, total_us, max_us }| Durations { count, total_us, max_us };
    Some(Timings { syncs: durations(stats.syncs?), applies: durations(stats.applies?), name: stats.name })
}

fn leader_changes(call: &RestCall) -> Vec<LeaderChange> {
    let Some(member) = call.controller.member() else { return Vec::new() };
    let changes = call.controller.counters.leaders().into_iter().map(|it| LeaderChange {
        time_ms: it.time_ms,
        term: it.term,
        leader: member.name_of(it.replica),
        previous: it.previous.map(|replica| member.name_of(replica)),
    });
    changes.collect()
}
