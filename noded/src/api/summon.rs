//! A new leader calls this node, whose session may be with a host that has fallen silent.

use std::time::Duration;

use muster_channel::Peer;
use muster_channel::tls::Role;
use muster_proto::wire::{Signed, Summoned, Summons};
use tonic::Status;

use super::context::NodeApi;

/// A node follows a call of another generation only after so long without a leader. That is longer than an election or a
/// restart of this daemon takes, and as long as a silent session lasts.
const LEADERLESS_MIN: Duration = Duration::from_secs(20);

impl NodeApi {
    pub(super) async fn summoned(&self, peer: &Peer, signed: Signed) -> Result<Summoned, Status> {
        let speaker = self.speaker(&signed).await?;
        let name = speaker.claim.sender.strip_prefix("replica:").filter(|_| self.is_admin(speaker.uid));
        let name = name.ok_or_else(|| Status::permission_denied("only a controller may call a node"))?;
        peer.check(Role::Replica, Some(name)).map_err(|why| Status::unauthenticated(why.to_string()))?;
        let (_, _open, summons): (_, _, Summons) = self.admit(peer, speaker, &signed)?;
        let newest = self.agent().newest().clone();
        let generation = summons.fencing_token.as_ref().map_or(0, |token| token.generation);
        let is_other_generation = !newest.cluster_id.is_empty() && generation != newest.generation;
        let has_other_leader = is_other_generation && self.leader_heard.borrow().elapsed() < LEADERLESS_MIN;
        // A node without a session asks its own controllers anyway, and one with a session ignores other generations.
        let controllers = self.settings.controllers_in_force();
        let is_own_controller = summons.leader.as_ref().is_some_and(|it| controllers.contains(&it.leader_address));
        if !has_other_leader || is_own_controller {
            self.summons.send_replace(summons);
        }
        Ok(Summoned { newest: Some(newest), has_other_leader })
    }
}
