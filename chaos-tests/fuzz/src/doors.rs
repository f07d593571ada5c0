//! Random messages from clients, nodes and controllers. They are decoded as in the daemons, and
//! applied to a state if possible.
//!
//! A run has several messages from one peer, each with its length before it. Credentials are not
//! tested here: the sender is fixed.

use muster_model::agent::{Agent, AgentOptions, Input};
use muster_model::cluster::{Cluster, Outcome, Row, Table};
use muster_proto::durable::{Batch, CreateStep, SubmitJob, command::Body};
use muster_proto::wire::{
    BroadcastChunk, FromNode, ListPids, OpenReplica, RaftFrame, Request, Signed, ToNode, ToTasks, from_node, report,
    request, to_node,
};
use prost::Message;

use crate::choices::Choices;
use crate::requests::job;
use crate::world::{USERS, World};

/// Messages of one run.
const MESSAGES_MAX: usize = 16;
/// A user without special rights.
const MALLORY: u32 = USERS[0].1;
/// Jobs of each user in the initial state. Some of them run.
const JOBS_OF_USER: usize = 3;

fn messages<M: Message + Default>(mut data: &[u8]) -> impl Iterator<Item = M> {
    std::iter::from_fn(move || M::decode_length_delimited(&mut data).ok()).take(MESSAGES_MAX)
}

fn inhabited() -> World {
    let mut world = World::new(0);
    for (name, uid) in USERS.repeat(JOBS_OF_USER) {
        let mut spec = job(&mut Choices(&[]));
        (spec.identity.uid, spec.identity.user_name) = (uid, name.to_owned());
        let submitted = world.client(uid, Body::SubmitJob(SubmitJob { spec: Some(spec), ..SubmitJob::default() }));
        assert!(matches!(submitted, Outcome::Done(_)), "{submitted:?}");
    }
    crate::planner::schedule(&mut world);
    world
}

/// Requests of a user to a controller.
pub(crate) fn client(data: &[u8]) {
    let _ = Signed::decode(data);
    let mut world = inhabited();
    for body in messages::<Request>(data).filter_map(|request| request.body).filter_map(command) {
        world.client(MALLORY, body);
        crate::planner::schedule(&mut world);
    }
    world.check_reload();
}

/// The command that a controller proposes for a request. Reads have none.
fn command(body: request::Body) -> Option<Body> {
    use request::Body as Asked;
    Some(match body {
        Asked::Submit(asked) => {
            let mut spec = asked.spec?;
            (spec.identity.uid, spec.identity.user_name) = (MALLORY, USERS[0].0.to_owned());
            let (script, environment) = (asked.script, asked.environment);
            Body::SubmitJob(SubmitJob {
                spec: Some(spec),
                script,
                environment,
                components: asked.components,
                filtered: None,
            })
        }
        Asked::MakeStep(asked) => {
            Body::CreateStep(CreateStep { sluid: asked.sluid, spec: asked.spec, ..CreateStep::default() })
        }
        Asked::UpdateJob(asked) => Body::UpdateJob(asked),
        Asked::CancelJobs(asked) => Body::CancelJobs(asked),
        Asked::RequeueJob(asked) => Body::RequeueJob(asked),
        Asked::EndAllocation(asked) => Body::EndAllocation(asked),
        Asked::UpdateStep(asked) => Body::UpdateStep(asked),
        Asked::SignalStep(asked) => Body::SignalStep(asked),
        Asked::UpdateNode(asked) => Body::UpdateNode(asked),
        Asked::UpdatePartition(asked) => Body::UpdatePartition(asked),
        Asked::ConfirmNodeDead(asked) => Body::ConfirmNodeDead(asked),
        Asked::SuspendJob(asked) => Body::SuspendJob(asked),
        Asked::NotifyJob(asked) => Body::NotifyJob(asked),
        Asked::RequestFence(asked) => Body::RequestFence(asked),
        Asked::CancelFence(asked) => Body::CancelFence(asked),
        Asked::PutReservation(asked) => Body::PutReservation(asked),
        Asked::DeleteReservation(asked) => Body::DeleteReservation(asked),
        Asked::ChangeAccounting(asked) => Body::ChangeAccounting(asked),
        _ => return None,
    })
}

/// Messages from a node to a controller, and from a controller to a node.
pub(crate) fn node(data: &[u8]) {
    let _ = (ListPids::decode(data), ToTasks::decode(data), BroadcastChunk::decode(data));
    let mut world = inhabited();
    for said in messages::<FromNode>(data) {
        if let Some(from_node::Body::Report(report)) = said.body {
            report.body.map(reported).map(|body| world.node(body));
        }
    }
    world.check_reload();
    obey(data);
}

fn reported(body: report::Body) -> Body {
    match body {
        report::Body::Prepared(held) => Body::RecordPrepared(held),
        report::Body::Refused(refused) => Body::RecordRefused(refused),
        report::Body::StepStarted(started) => Body::RecordStepStarted(started),
        report::Body::StepExit(exit) => Body::RecordStepExit(exit),
        report::Body::Released(released) => Body::RecordReleased(released),
        report::Body::Signalled(signalled) => Body::RecordSignalled(signalled),
    }
}

/// The node's agent, with random messages from a leader.
fn obey(data: &[u8]) {
    let options = AgentOptions { kill_wait_s: 30, prolog: true, epilog: true, has_freezer: false, names_proof: true };
    let (mut agent, _) = Agent::restore(options, "boot", Vec::new(), Vec::new(), 0);
    for (now_ms, said) in (0..).zip(messages::<ToNode>(data)) {
        let input = match said.body {
            Some(to_node::Body::Registered(registered)) => Input::Registered(Box::new(registered)),
            Some(to_node::Body::Order(order)) => Input::Order(order),
            Some(to_node::Body::Ack(ack)) => Input::Acked { seq: ack.seq },
            Some(to_node::Body::HeartbeatAck(ack)) => Input::HeartbeatAcked(ack),
            Some(to_node::Body::NewConfig(_) | to_node::Body::AskHostConfig(_) | to_node::Body::Knock(_)) => {
                Input::Tick
            }
            Some(to_node::Body::Challenge(_) | to_node::Body::CredentialNeeded(_)) => Input::Tick,
            Some(to_node::Body::Refused(_) | to_node::Body::Redirect(_) | to_node::Body::Drained(_)) | None => {
                Input::Tick
            }
        };
        agent.on(input, now_ms * 1_000);
    }
    let (again, _) = Agent::restore(options, "boot", agent.snapshot(), Vec::new(), 0);
    assert_eq!(again.snapshot().len(), agent.snapshot().len());
}

/// Messages of another replica: a log entry, and rows of a snapshot.
pub(crate) fn replica(data: &[u8]) {
    let _ = (OpenReplica::decode(data), RaftFrame::decode(data), Batch::decode(data));
    let mut choices = Choices(data);
    let mut cluster = Cluster::new();
    for _ in 0..MESSAGES_MAX {
        let table = choices.one_of(&Table::ALL);
        let key_bytes = usize::from(choices.below(33)).min(choices.0.len());
        let (key, rest) = choices.0.split_at(key_bytes);
        let value_bytes = rest.first().map_or(0, |length| usize::from(*length)).min(rest.len());
        let (value, rest) = rest.split_at(value_bytes);
        choices.0 = rest;
        if cluster.load(Row { table, key: key.to_vec(), value: Some(value.to_vec()) }).is_err() || choices.are_over() {
            break;
        }
    }
    let _ = cluster.loaded();
}
