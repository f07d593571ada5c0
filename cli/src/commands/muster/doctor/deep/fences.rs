//! Has each controller ask the fence devices for the state of the power. Nothing is switched.

use futures::{StreamExt, stream};
use muster_fields::own::doctor::Check;
use muster_proto::wire::{ListFences, NodeInfo, PlanFence, reply, request};

use super::super::super::UNEXPECTED_ANSWER;
use super::super::verdict::Verdict::{self, Failed, NotTried, Passed};
use super::trial::{Trial, ask, name_of, text_of};

/// Few, because nodes can share a device that accepts only a few sessions.
const NODES_AT_ONCE: usize = 4;

pub(super) async fn check(trial: &Trial<'_>, nodes: &[&NodeInfo]) {
    // One controller after the other, for the same reason.
    for (controller, address) in &trial.site.controllers() {
        if trial.reach.client.call_one(address, request::Body::Ping(Default::default())).await.is_err() {
            trial.note(Check::Fencing, controller, &NotTried("this controller does not answer".into()));
            continue;
        }
        let names = stream::iter(nodes.iter().copied().map(name_of));
        let asked = names.map(|name| async move { (name, ask_devices(trial, controller, address, name).await) });
        for (name, mut verdict) in asked.buffer_unordered(NODES_AT_ONCE).collect::<Vec<_>>().await {
            // A shared device may have been busy with another node.
            if matches!(verdict, Failed(_)) {
                verdict = ask_devices(trial, controller, address, name).await;
            }
            trial.note(Check::Fencing, name, &verdict);
        }
    }
}

/// A test must not take a session of a device from a real fence operation, or the lead from its controller.
pub(super) async fn require_no_fence(trial: &Trial<'_>) -> Result<(), Verdict> {
    match ask(trial.reach, request::Body::ListFences(ListFences::default())).await.map_err(NotTried)? {
        reply::Body::Fences(list) if list.fences.is_empty() => Ok(()),
        _ => Err(NotTried("a fence operation is open".into())),
    }
}

async fn ask_devices(trial: &Trial<'_>, controller: &str, address: &str, name: &str) -> Verdict {
    if trial.config.fence.levels(name).is_empty() {
        return NotTried("fence.conf has no device for it".into());
    }
    if let Err(verdict) = require_no_fence(trial).await {
        return verdict;
    }
    let question = request::Body::PlanFence(PlanFence { name: name.to_owned(), force: false });
    let plan = match trial.reach.client.call_one(address, question).await {
        Ok(reply::Body::FencePlan(plan)) => plan,
        Ok(_) => return Failed(UNEXPECTED_ANSWER.into()),
        Err(error) => return NotTried(format!("{controller} cannot be asked: {}", text_of(&error))),
    };
    match plan.steps.iter().find(|step| !["on", "off"].contains(&step.state.as_str())) {
        Some(step) => {
            Failed(format!("{controller} has asked its fence device of level {}: {}", step.level, step.state))
        }
        None => Passed(format!("its fence devices tell {controller} the state of the power")),
    }
}
