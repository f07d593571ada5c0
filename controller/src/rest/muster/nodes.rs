//! Lists nodes and their faults, and fences and reboots nodes.

use muster_fields::Problem;
use muster_fields::own::{FENCE_WHY_BYTES_MAX, Fences, NodeFaults, NodeRows, fence_request};
use muster_fields::records::Node;
use muster_proto::durable::{CancelFence, ConfirmNodeDead, RebootNodes, reboot::Next};
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use muster_proto::wire::{FencePlanStep, ListFences, ListNodes, NodeList, PlanFence};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::change::change;
use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};
use crate::rest::query::wrong;

/// Fence operations and leases, as in `muster fence list`.
#[derive(Serialize, JsonSchema)]
pub(super) struct Fencing {
    #[serde(flatten)]
    fences: Fences,
    witnesses: Vec<Witnesses>,
}

/// A lost node whose jobs wait for the end of its lease.
#[derive(Serialize, JsonSchema)]
struct Witnesses {
    node: String,
    /// Host list: a majority of these nodes has to answer.
    witnesses: String,
}

/// How a node would be fenced.
#[derive(Serialize, JsonSchema)]
pub(super) struct FencePlan {
    /// Why the operation would not start now; null: it would.
    obstacle: Option<String>,
    steps: Vec<FenceStep>,
}

/// A device of fence.conf.
#[derive(Serialize, JsonSchema)]
struct FenceStep {
    level: u32,
    agent: String,
    /// Without the password.
    parameters: String,
    has_password: bool,
    timeout_s: u32,
    /// Whether the node is switched on again.
    power_on: bool,
    /// "on", "off", "unknown", or the agent's error.
    state: String,
}

/// The options of `muster fence`.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub(super) struct FenceOptions {
    /// The reason, for the history. 1,024 bytes at most.
    why: String,
    /// Ignore the guard against a storm of fence operations.
    force: bool,
}

/// The options of `scontrol reboot`.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Reboot {
    /// A host list, or ALL.
    nodes: String,
    /// Start no further jobs on these nodes before the reboot.
    #[serde(default)]
    asap: bool,
    next_state: Option<NextState>,
    #[serde(default)]
    reason: String,
}

/// The state of a node after its reboot.
#[derive(Deserialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
enum NextState {
    Resume,
    Down,
}

pub(super) async fn list(call: &mut RestCall) -> Result<Answer, Problem> {
    let nodes = named(call, true).await?.nodes.into_iter();
    let rows = move || nodes.map(|info| Node::new(info, &"".into())).collect::<NodeRows>();
    call.in_background(move || Answer::own(&rows())).await
}

pub(super) async fn faults(call: &mut RestCall) -> Result<Answer, Problem> {
    Ok(Answer::own(&NodeFaults::of(&named(call, false).await?)))
}

async fn named(call: &RestCall, with_gpus: bool) -> Result<NodeList, Problem> {
    let names = call.whole_parameters("nodes").last().unwrap_or_default().to_owned();
    let question = ListNodes { names, with_gpus, ..ListNodes::default() };
    match call.ask(Body::ListNodes(question), "Unable to query nodes").await? {
        Reply::Nodes(list) => Ok(list),
        _ => Err(unexpected()),
    }
}

/// The operator's word that a lost node is off.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Confirmation {
    /// How you know, for the audit.
    why: String,
}

pub(super) async fn confirm_dead(call: &mut RestCall) -> Result<Answer, Problem> {
    let Confirmation { why } = call.own_body()?;
    let request = ConfirmNodeDead { name: call.name.clone(), why: check_reason(&why)?.to_owned() };
    change(call, Body::ConfirmNodeDead(request), "Unable to confirm that the node is dead").await
}

pub(super) async fn fences(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = ListFences { history: call.flag("history")? };
    let asked = call.ask(Body::ListFences(question), "Unable to query fence operations").await?;
    let Reply::Fences(list) = asked else { return Err(unexpected()) };
    let fences = Fences::from(&list);
    let witnesses = list.witnesses.into_iter().map(|(node, witnesses)| Witnesses { node, witnesses }).collect();
    Ok(Answer::own(&Fencing { fences, witnesses }))
}

pub(super) async fn plan_fence(call: &mut RestCall) -> Result<Answer, Problem> {
    let question = PlanFence { name: call.name.clone(), force: call.flag("force")? };
    let asked = call.ask(Body::PlanFence(question), "Unable to plan the fence operation").await?;
    let Reply::FencePlan(plan) = asked else { return Err(unexpected()) };
    let step = |FencePlanStep { level, agent, parameters, password, timeout_s, power_on, state }| FenceStep {
        level,
        agent,
        parameters,
        has_password: password,
        timeout_s,
        power_on,
        state,
    };
    let obstacle = Some(plan.obstacle).filter(|why| !why.is_empty());
    Ok(Answer::own(&FencePlan { obstacle, steps: plan.steps.into_iter().map(step).collect() }))
}

pub(super) async fn fence(call: &mut RestCall) -> Result<Answer, Problem> {
    let FenceOptions { why, force } = call.own_body()?;
    let request = fence_request(&call.name, check_reason(&why)?, force);
    change(call, Body::RequestFence(request), "Unable to fence the node").await
}

pub(super) async fn cancel_fence(call: &mut RestCall) -> Result<Answer, Problem> {
    let why = check_reason(call.whole_parameters("why").last().unwrap_or_default())?.to_owned();
    let request = CancelFence { name: call.name.clone(), why };
    change(call, Body::CancelFence(request), "Unable to cancel the fence operation").await
}

pub(super) async fn reboot(call: &mut RestCall) -> Result<Answer, Problem> {
    let Reboot { nodes, asap, next_state, reason } = call.own_body()?;
    if nodes.is_empty() {
        return Err(wrong("nodes", "Expected a host list or ALL"));
    }
    let next = match next_state {
        None => Next::Unchanged,
        Some(NextState::Resume) => Next::Resume,
        Some(NextState::Down) => Next::Down,
    };
    let request = RebootNodes { names: nodes, asap, next: next.into(), reason };
    change(call, Body::RebootNodes(request), "Unable to reboot the nodes").await
}

fn check_reason(why: &str) -> Result<&str, Problem> {
    let too_long = || wrong("why", format!("Expected at most {FENCE_WHY_BYTES_MAX} bytes"));
    (why.len() <= FENCE_WHY_BYTES_MAX).then_some(why).ok_or_else(too_long)
}
