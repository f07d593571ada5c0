//! The answer to a change.

use muster_fields::Problem;
use muster_proto::wire::reply::Body as Reply;
use muster_proto::wire::request::Body;
use schemars::JsonSchema;
use serde::Serialize;

use crate::rest::answer::Answer;
use crate::rest::call::{RestCall, unexpected};

/// A change was made.
#[derive(Serialize, JsonSchema)]
pub(super) struct Changed {
    /// What the cluster says about it. It may be empty.
    message: String,
}

pub(super) async fn change(call: &RestCall, body: Body, failed: &str) -> Result<Answer, Problem> {
    let Reply::Done(done) = call.ask(body, failed).await? else { return Err(unexpected()) };
    Ok(Answer::own(&Changed { message: done.message }))
}
