//! Compares the client's certificate with its credential: both have to name the same user.

use std::time::Duration;

use muster_channel::outside::Lane;
use muster_channel::{Peer, Speaker};
use nix::unistd::User;
use tonic::Status;

use crate::host::shortage;

/// How long a client waits for the name service. That is enough for a resolver to reach its last server.
const LOOK_UP_MAX: Duration = Duration::from_secs(30);

static USERS: Lane = Lane::new("name service", 16);

/// Refuses a connection without the certificate that this site asks for, and a certificate of another user.
pub(super) async fn check(peer: &Peer, speaker: &Speaker) -> Result<(), Status> {
    let shown = peer.check_client().map_err(|why| Status::unauthenticated(why.to_string()))?;
    let Some(name) = shown.map(str::to_owned) else { return Ok(()) };
    let uid = speaker.uid;
    let why = format!("the certificate is of user {name}, who is not uid {uid} here");
    let target = format!("user {name}");
    // May wait: it runs in the lane.
    match shortage::call(&USERS, &target, LOOK_UP_MAX, move || User::from_name(&name)).await {
        Ok(Ok(Some(user))) if user.uid.as_raw() == uid => Ok(()),
        Ok(_) => Err(Status::unauthenticated(why)),
        Err(e) => Err(Status::unavailable(format!("name service: {e}"))),
    }
}
