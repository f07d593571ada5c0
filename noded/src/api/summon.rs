//! A new leader calls this node, whose session may be with a host that has fallen silent.

use muster_channel::Peer;
use muster_channel::tls::Role;
use muster_proto::wire::{Signed, Summoned, Summons};
use tonic::Status;

use super::context::NodeApi;

impl NodeApi {
    pub(super) async fn summoned(&self, peer: &Peer, signed: Signed) -> Result<Summoned, Status> {
        let speaker = self.speaker(&signed).await?;
        let name = speaker.claim.sender.strip_prefix("replica:").filter(|_| self.is_admin(speaker.uid));
        let name = name.ok_or_else(|| Status::permission_denied("only a controller may call a node"))?;
        peer.check(Role::Replica, Some(name)).map_err(|why| Status::unauthenticated(why.to_string()))?;
        let (_, _open, summons): (_, _, Summons) = self.admit(peer, speaker, &signed)?;
        self.summons.send_replace(summons);
        Ok(Summoned {})
    }
}
