//! One authenticated request, and the forms of its answer.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use futures::future::BoxFuture;
use muster_proto::wire::{Age, Done, reply};
use muster_raft_store::Role;

use crate::context::{AdminHosts, ControllerContext, ReplicaContext};
use crate::listing::EncodedListing;
use crate::request::{Caller, Refusal};
use crate::services::add_one;

pub(super) type ApiResult = Result<reply::Body, Refusal>;

/// The answer to a request.
#[derive(Debug)]
pub(super) enum ApiReply {
    /// For this request only.
    Own(reply::Body, Option<Age>),
    /// A listing that several requests share.
    Shared(EncodedListing),
}

impl From<reply::Body> for ApiReply {
    fn from(body: reply::Body) -> Self {
        Self::Own(body, None)
    }
}

/// An authenticated request to a member of the cluster. Each family of requests adds its methods in a file of its own.
pub(super) struct Call<'a> {
    pub(super) controller: &'a Arc<ControllerContext>,
    pub(super) member: &'a Arc<ReplicaContext>,
    pub(super) caller: &'a Caller,
    /// Its command was proposed, so apply writes its entry of the audit.
    pub(super) proposed: AtomicBool,
}

impl Call<'_> {
    /// Refuses the request if another controller leads, and names it.
    pub(super) fn require_leader(&self) -> Result<(), Refusal> {
        // If the quorum is late, the proposal waits for it.
        if self.member.local.leadership().role == Role::Leader {
            return Ok(());
        }
        Err(self.redirect())
    }

    /// For a request that reads the state before it proposes. A new leader may not have applied all that was acknowledged.
    pub(super) async fn require_current_leader(&self) -> Result<(), Refusal> {
        self.require_leader()?;
        let term = self.member.local.leadership().term;
        if self.member.current_term.load(Ordering::Relaxed) != term {
            self.read_index().await?;
            self.member.current_term.store(term, Ordering::Relaxed);
        }
        Ok(())
    }

    /// See [`read_index`].
    pub(super) async fn read_index(&self) -> Result<u64, Refusal> {
        read_index(self.member).await
    }

    /// For what would make root of one node root of the cluster.
    pub(super) fn require_admin_host(&self) -> Result<(), Refusal> {
        AdminHosts::of(self.controller, self.member).require(self.caller)
    }

    /// To the leader, if it is known.
    pub(super) fn redirect(&self) -> Refusal {
        self.controller.other_leader().map_or_else(Refusal::any_controller, |row| Refusal::redirect_to(&row))
    }
}

/// Waits for `work`, which needs a quorum. `None`: this controller is cut off, so its client should ask another one.
pub(super) async fn unless_cut_off<T>(member: &ReplicaContext, work: BoxFuture<'_, T>) -> Option<T> {
    tokio::select! {
        biased;
        result = work => Some(result),
        () = member.local.replica.until_cut_off() => None,
    }
}

/// Waits until the state has all that was acknowledged. Returns its index.
pub(super) async fn read_index(member: &ReplicaContext) -> Result<u64, Refusal> {
    let index = unless_cut_off(member, Box::pin(member.local.replica.read_index())).await;
    Ok(index.ok_or_else(Refusal::any_controller)??)
}

pub(super) fn too_many_unread(controller: &ControllerContext) -> Refusal {
    add_one(&controller.counters.refused_busy);
    Refusal::busy("you have too many unread answers of this controller")
}

pub(super) fn done(message: String, count: u32, version: u64) -> reply::Body {
    reply::Body::Done(Done { count, message, version, errors: Vec::new() })
}
