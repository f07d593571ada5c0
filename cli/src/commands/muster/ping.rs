//! Asks each controller of slurm.conf directly, and prints its answer. No leader is needed.

use std::time::Duration;

use muster_channel::CallError;
pub(super) use muster_fields::own::{Answer, ControllerAnswer};
use muster_proto::wire::{Ping, reply, request};

use crate::connect::{Reach, Site};

/// An operator waits no longer than this for a leader; then each controller is asked for what it knows itself.
pub(super) const PATIENCE: Duration = Duration::from_secs(3);

pub(super) async fn ping(site: &Site, reach: &Reach) -> Vec<ControllerAnswer> {
    let asked = site.controllers().into_iter().map(|(name, address)| async move {
        let answer = reach.client.call_one(&address, request::Body::Ping(Ping {}));
        let answer = match tokio::time::timeout(PATIENCE, answer).await {
            Ok(Ok(reply::Body::Pong(pong))) => Answer::Pong(pong),
            Ok(Err(CallError::Refused(failure))) => Answer::Refused(failure.message),
            Ok(Err(CallError::Credential(why))) => Answer::NotAsked(why.to_string()),
            _ => Answer::None,
        };
        (name, address, answer)
    });
    futures::future::join_all(asked).await
}
