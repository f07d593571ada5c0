//! Which controllers answer.

use std::time::Instant;

use muster_fields::json::ControllerPing;
use muster_proto::wire::{Ping, request};

use super::{Reach, Site};

/// In the order of the configuration.
pub(crate) async fn ping_controllers(site: &Site, reach: &Reach) -> Vec<ControllerPing> {
    let mut answers = Vec::new();
    for (name, address) in site.controllers() {
        let sent = Instant::now();
        let is_up = reach.client.call_one(&address, request::Body::Ping(Ping {})).await.is_ok();
        answers.push(ControllerPing {
            name,
            is_up,
            latency_us: sent.elapsed().as_micros().try_into().unwrap_or(u64::MAX),
        });
    }
    answers
}
