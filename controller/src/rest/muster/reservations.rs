//! Deletes a reservation of any name. A browser cannot send a path that ends with `.` or `..`.

use muster_fields::Problem;
use muster_proto::durable::DeleteReservation;
use muster_proto::wire::request::Body;
use schemars::JsonSchema;
use serde::Deserialize;

use super::change::change;
use crate::rest::answer::Answer;
use crate::rest::call::RestCall;

/// One reservation.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Named {
    name: String,
}

pub(super) async fn delete(call: &mut RestCall) -> Result<Answer, Problem> {
    let Named { name } = call.own_body()?;
    let request = DeleteReservation { name, groups: Vec::new() };
    change(call, Body::DeleteReservation(request), "Unable to delete the reservation").await
}
