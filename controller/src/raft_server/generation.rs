//! Tells a controller of an older generation that the cluster was recovered or restored without it.

use muster_channel::tls::Role;
use muster_channel::{Peer, seal};
use muster_proto::wire::{Claim, OpenReplica, Signed};
use prost::Message;

use crate::context::ControllerContext;
use crate::raft_peers::frame;

/// This controller's generation with a credential, if `signed` comes from an older one. The caller stops for good when
/// it reads that, so it must know that no user has answered. The statement is no secret, and stays true.
pub(super) async fn prove_newer(controller: &ControllerContext, signed: &Signed, peer: &Peer) -> Option<Signed> {
    peer.check(Role::Replica, None).ok()?;
    let (member, caller) = (controller.member()?, OpenReplica::decode(&signed.request[..]).ok()?);
    let own = &member.local.identity;
    if caller.cluster_id[..] != own.cluster_id || caller.generation >= own.generation {
        return None;
    }
    let claim = Claim {
        cluster: controller.cluster().to_owned(),
        cluster_id: caller.cluster_id.clone(),
        request_id: controller.platform.random.id().to_vec().into(),
        audience: frame::audience(caller.from),
        sender: frame::audience(own.replica),
        ..Claim::default()
    };
    let statement = OpenReplica { cluster_id: caller.cluster_id, generation: own.generation, ..OpenReplica::default() };
    seal(&controller.credentials, statement.encode_to_vec(), claim).await.ok()
}
