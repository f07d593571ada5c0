//! Which controllers answer.

use std::time::Instant;

use futures::future::join_all;
use muster_fields::json::ControllerPing;
use muster_proto::wire::{Ping, request};

use super::{Reach, Site};

/// In the order of the configuration. All are asked at once, so the waits for those that do not answer do not add up.
pub(crate) async fn ping_controllers(site: &Site, reach: &Reach) -> Vec<ControllerPing> {
    join_all(site.controllers().into_iter().map(|(name, address)| ping(reach, name, address))).await
}

async fn ping(reach: &Reach, name: String, address: String) -> ControllerPing {
    let sent = Instant::now();
    let is_up = reach.client.call_one(&address, request::Body::Ping(Ping {})).await.is_ok();
    ControllerPing { name, is_up, latency_us: sent.elapsed().as_micros().try_into().unwrap_or(u64::MAX) }
}
