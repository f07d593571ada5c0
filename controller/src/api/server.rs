//! The front end for gRPC: authenticates a request, has it served, and encodes the answer.

use std::sync::{Arc, OnceLock};

use muster_channel::Peer;
use muster_proto::wire::{NotLeader, Reply, Request, Signed, reply, request};
use prost::Message;
use tokio::time::Instant;
use tonic::{Response, Status};

use super::call::{ApiReply, too_many_unread};
use super::serve::ApiRequest;
use super::state_check::require_current_state;
use crate::context::ControllerContext;
use crate::request::{Caller, Refusal, is_continuation, only_reads};
use crate::services::add_one;

/// Serves requests.
pub(crate) struct ApiServer {
    pub(super) controller: Arc<ControllerContext>,
}

impl ApiServer {
    pub(crate) fn new(controller: Arc<ControllerContext>) -> Self {
        Self { controller }
    }

    pub(crate) async fn call(&self, signed: Signed, peer: &Peer) -> Result<Response<Reply>, Status> {
        let result = self.answer(&signed, peer).await.and_then(|reply| match reply {
            ApiReply::Own(body, age) => Ok(Response::new(Reply { body: Some(body), age })),
            ApiReply::Shared(listing) => {
                // `ListingService` sends the listing instead of this empty reply.
                let mut response = Response::new(Reply::default());
                let listing = listing.send_to(peer).ok_or_else(|| too_many_unread(&self.controller))?;
                response.extensions_mut().insert(listing);
                Ok(response)
            }
        });
        result.or_else(|refusal| refusal.into_reply().map(Response::new))
    }

    /// For a front end in this process. `page_rows`: see [`Caller::page_rows`]. `known` keeps the caller between the requests
    /// that the front end makes for one of its own.
    pub(crate) async fn call_here(
        &self,
        signed: &Signed,
        peer: &Peer,
        page_rows: Option<usize>,
        known: &OnceLock<Caller>,
    ) -> Result<Option<reply::Body>, Refusal> {
        let (caller, request) = match continuation(signed, known) {
            Some(continued) => continued,
            None => self.identify(signed, peer).await?,
        };
        known.get_or_init(|| caller.clone());
        Ok(match Box::pin(self.serve(Caller { page_rows, ..caller }, request)).await? {
            ApiReply::Own(body, _) => Some(body),
            ApiReply::Shared(listing) => {
                let decoding = self.controller.settings.listing_handle().spawn(async move { listing.decode().body });
                decoding.await.map_err(|_| Refusal::any_controller())?
            }
        })
    }

    async fn answer(&self, signed: &Signed, peer: &Peer) -> Result<ApiReply, Refusal> {
        let (caller, request) = self.identify(signed, peer).await?;
        self.serve(caller, request).await
    }

    /// For streams. They are admitted like any request, and then have limits of their own.
    pub(super) async fn authenticate(&self, signed: &Signed, peer: &Peer) -> Result<(Caller, request::Body), Refusal> {
        let (mut caller, request) = self.identify(signed, peer).await?;
        let _place = self.enter(&mut caller, &request).await?;
        require_current_state(&self.controller, &request.body).await?;
        Ok((caller, request.body))
    }

    /// Until the caller is authenticated, the request takes a place of its address.
    async fn identify(&self, signed: &Signed, peer: &Peer) -> Result<(Caller, ApiRequest), Refusal> {
        let (limits, arrived) = (&self.controller.limits, Instant::now());
        let (reads, bytes) = (only_reads(&signed.request), signed.encoded_len());
        let place_of_address = self.place(limits.enter(peer.holder(), reads, bytes))?;
        let turn = if reads { limits.check_reader().await } else { None };
        let authenticated = self.controller.auth.authenticate(signed, peer).await;
        let (caller, body) = authenticated.map_err(|refusal| self.add_leader(refusal))?;
        drop((turn, place_of_address));
        if !peer.proved(caller.holder()) {
            add_one(&self.controller.counters.refused_busy);
            return Err(Refusal::busy("you have too many connections to this controller"));
        }
        if let Some(relay) = peer.relay() {
            self.controller.counters.add_relayed(relay);
        }
        Ok((caller, ApiRequest { body, only_reads: reads, bytes, arrived }))
    }

    /// If this controller cannot authenticate the caller, its refusal also names the leader.
    fn add_leader(&self, refusal: Refusal) -> Refusal {
        match refusal {
            Refusal::Redirect(hint) if !hint.why.is_empty() => {
                let leads = self.controller.member().is_some_and(|member| member.leads());
                let leader = self.controller.other_leader().unwrap_or_default();
                let (leader_address, leader_name) = (leader.client_address, leader.name);
                Refusal::Redirect(NotLeader { leader_address, leader_name, leads, ..hint })
            }
            other => other,
        }
    }
}

/// A listing that has begun goes on with its caller, also if the token has expired meanwhile.
fn continuation(signed: &Signed, known: &OnceLock<Caller>) -> Option<(Caller, ApiRequest)> {
    let caller = known.get()?;
    let body = Request::decode(&signed.request[..]).ok()?.body.filter(is_continuation)?;
    Some((caller.clone(), ApiRequest { body, only_reads: true, bytes: signed.encoded_len(), arrived: Instant::now() }))
}
