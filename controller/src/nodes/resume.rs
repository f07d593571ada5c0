//! A node that the state knows as it is opens a session without munge and without a log entry
//! (docs/internals/nodes.md#sessions).

use std::sync::Arc;

use bytes::Bytes;
use muster_channel::{Peer, ResumeKey};
use muster_proto::wire::{Hello, Registered};
use prost::Message;

use super::answer::{RegisteredNode, welcome};
use super::belonging::{check_generation, check_order, check_peer, check_state, is_name_proven};
use crate::context::{ControllerContext, ReplicaContext};
use crate::services::add_one;

/// What a node has sent, and was asked to sign.
pub(super) struct Resumption {
    pub(super) hello: Bytes,
    pub(super) challenge: [u8; 16],
    pub(super) proof: Bytes,
}

impl Resumption {
    /// `None`: the node has to register. If it is refused, it learns the reason then.
    pub(super) async fn accept(
        self,
        controller: &ControllerContext,
        member: &Arc<ReplicaContext>,
        peer: &Peer,
        term: u64,
    ) -> Option<(RegisteredNode, Registered)> {
        let hello = Hello::decode(&self.hello[..]).ok()?;
        let registration = hello.registration.as_ref()?;
        let key =
            member.local.read(|cluster| Some(cluster.nodes.by_name(&registration.name)?.row.resume_key.clone()))?;
        if !ResumeKey::is_proof(&key, &self.proof, &self.challenge, &self.hello)
            || !member.confirm_term(term).await
            || !member.local.read(|cluster| cluster.is_registered_as(registration))
        {
            return None;
        }
        check_peer(controller, peer, &hello).ok()?;
        is_name_proven(controller, member, peer, &registration.name).ok()?;
        check_generation(member, &hello).ok()?;
        check_state(controller, member, &hello, term).await.ok()?;
        check_order(member, &hello).ok()?;
        add_one(&controller.counters.resumed_sessions);
        welcome(controller, member, &hello, term)
    }
}
