//! Sends the changes of one HTTP request as one command, so that all are made or none.

use muster_fields::Problem;
use muster_fields::accounts::texts::Effects;
use muster_proto::durable::accounting_change::Change;
use muster_proto::durable::{AccountingChange, ChangeAccounting};
use muster_proto::wire::{reply, request};

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};

const FAILED: &str = "Unable to change accounting";

/// Returns how many accounts, users, associations, QOS and keys were changed.
pub(super) async fn commit(call: &RestCall, changes: Vec<Change>) -> Result<u32, Problem> {
    if changes.is_empty() {
        return Ok(0);
    }
    let asked = call.ask(request::Body::ChangeAccounting(command(changes)), FAILED).await?;
    if let reply::Body::Done(done) = asked { Ok(done.count) } else { Err(unexpected()) }
}

/// For an answer that names what was changed. As in sacctmgr, the names come from a plan, and changes without an effect
/// are not sent. An error of `answer` prevents the changes.
pub(super) async fn plan_and_commit(
    call: &RestCall,
    changes: Vec<Change>,
    answer: impl FnOnce(Effects) -> Result<Answer, Problem>,
) -> Result<Answer, Problem> {
    let effects = plan(call, changes.clone()).await?;
    if effects.all.is_empty() {
        return Ok(Answer::not_modified());
    }
    let answer = answer(effects)?;
    Ok(if commit(call, changes).await? == 0 { Answer::not_modified() } else { answer })
}

/// What the changes would do now.
pub(super) async fn plan(call: &RestCall, changes: Vec<Change>) -> Result<Effects, Problem> {
    let asked = call.ask(request::Body::PlanAccounting(command(changes)), FAILED).await?;
    let reply::Body::AccountingPlan(plan) = asked else { return Err(unexpected()) };
    Ok(Effects { cluster: call.controller.cluster().to_owned(), all: plan.effects })
}

/// An answer with one list of texts.
pub(super) fn texts(key: &'static str, texts: Vec<String>) -> Answer {
    Answer::new(move |out| out.key(key).list(&texts, |out, text| out.text(text)))
}

fn command(changes: Vec<Change>) -> ChangeAccounting {
    ChangeAccounting { changes: changes.into_iter().map(|it| AccountingChange { change: Some(it) }).collect() }
}
