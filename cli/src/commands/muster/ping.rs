//! Asks each controller of slurm.conf directly, and prints its answer. No leader is needed.

use std::time::Duration;

use muster_channel::{CallError, Net, Tcp, look_up};
use muster_fields::own::links;
pub(super) use muster_fields::own::{Answer, ControllerAnswer};
use muster_proto::wire::{Ping, reply, request};
use tokio::time::timeout;

use crate::connect::{Reach, Site};

/// An operator waits no longer than this for a leader; then each controller is asked for what it knows itself.
pub(super) const PATIENCE: Duration = Duration::from_secs(3);
/// A host that runs accepts a connection within this time, even if the controller on it hangs.
const ACCEPT: Duration = Duration::from_millis(200);

pub(super) async fn ping(site: &Site, reach: &Reach) -> Vec<ControllerAnswer> {
    let asked = site.controllers().into_iter().map(|(name, address)| async move {
        let answer = ping_one(reach, &address).await;
        (name, address, answer)
    });
    futures::future::join_all(asked).await
}

/// As [`ping`], and tells the controllers that are down from those that only this host does not reach.
pub(super) async fn ping_with_links(site: &Site, reach: &Reach) -> Vec<ControllerAnswer> {
    let mut pinged = ping(site, reach).await;
    for _ in 0..links::ASK_AGAIN_MAX {
        if !links::seem_broken(&pinged) {
            break;
        }
        tokio::time::sleep(links::ASK_AGAIN_PAUSE).await;
        let answering = pinged.iter_mut().filter(|(_, _, answer)| answer.pong().is_some());
        let asked = answering.map(|(_, address, answer)| async move { *answer = ping_one(reach, address).await });
        futures::future::join_all(asked).await;
    }
    links::mark_unreached(&mut pinged, "This host");
    pinged
}

async fn ping_one(reach: &Reach, address: &str) -> Answer {
    if let Err(why) = look_up(address).await {
        return Answer::Unresolved(why.to_string());
    }
    let answer = reach.client.call_one(address, request::Body::Ping(Ping {}));
    match timeout(PATIENCE, answer).await {
        Ok(Ok(reply::Body::Pong(pong))) => Answer::Pong(pong),
        Ok(Err(CallError::Refused(failure))) => Answer::Refused(failure.message),
        Ok(Err(CallError::Credential(why))) => Answer::NotAsked(why.to_string()),
        Err(_) if accepts_connections(address).await => Answer::Hung,
        _ => Answer::None,
    }
}

async fn accepts_connections(address: &str) -> bool {
    matches!(timeout(ACCEPT, Tcp.connect(address)).await, Ok(Ok(_)))
}
