//! This node as a witness: it vouches for another node while it has no leader itself
//! (docs/internals/failures.md#witnesses).

use muster_channel::tls::Role;
use muster_channel::{Peer, seal};
use muster_proto::wire::{AskWitness, Claim, Signed};
use tonic::Status;

use super::context::NodeApi;

impl NodeApi {
    /// The answer has a credential too: any user could listen on this port while the daemon is down.
    pub(super) async fn vouch_for(&self, peer: &Peer, signed: Signed) -> Result<Signed, Status> {
        let (speaker, _open, ask): (_, _, AskWitness) = self.open(peer, &signed).await?;
        let name = speaker.claim.sender.strip_prefix("node:").filter(|_| self.is_admin(speaker.uid));
        let name = name.ok_or_else(|| Status::permission_denied("only a node daemon may ask a witness"))?;
        peer.check(Role::Node, Some(name)).map_err(|why| Status::unauthenticated(why.to_string()))?;
        let vouches = self.agent().vouch(ask.lease_ms, (self.settings.boot_clock_ms)());
        if !vouches {
            return Err(Status::failed_precondition("it has a leader"));
        }
        let Claim { cluster, request_id, audience, sender, .. } = speaker.claim;
        let claim = Claim { cluster, request_id, audience: sender, sender: audience, ..Claim::default() };
        seal(&self.credentials, Vec::new(), claim).await.map_err(|why| Status::unavailable(why.to_string()))
    }
}
