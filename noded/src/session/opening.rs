//! Opens a session: from the connection to the leader's answer.

use std::time::Duration;

use muster_channel::{MESSAGE_BYTES_MAX, NODE_MESSAGE_BYTES_MAX, Route, WAIT_MS_HEADER};
use muster_proto::wire::node_sessions_client::NodeSessionsClient;
use muster_proto::wire::{FromNode, Registered, SessionRedirect, SessionRefused, ToNode, from_node, to_node};
use tokio::sync::mpsc;
use tokio::time::{Instant, timeout, timeout_at};
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use super::hello::Introduction;
use super::routing::Routing;

/// Longest wait for a credential, and for the answer to a Hello.
pub(super) const HELLO_MAX: Duration = Duration::from_secs(40);
/// Messages that wait for the leader. Beyond it the session is closed, and the next one repeats everything.
pub(super) const UP_WAITING_MAX: usize = 4_096;

/// Why there is no session.
pub(super) enum SessionEnd {
    /// It was open.
    Closed,
    /// Another controller leads. Its address is empty if it is not known.
    Redirected(String),
    /// The leader at this address has called.
    Summoned(String),
    /// This other route to the same controller works better.
    Rerouted(Route),
    /// The connection has failed.
    Unreachable(String),
    /// Connected, but the Hello was not answered.
    Silent,
    Failed(String),
    Refused(SessionRefused),
    /// The node agent has ended.
    AgentGone,
}

pub(super) struct OpenSession {
    pub(super) registered: Box<Registered>,
    pub(super) up: mpsc::Sender<FromNode>,
    pub(super) down: Streaming<ToNode>,
}

/// What the last leader said about the next session.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct NextSession {
    /// Also false while a registration of this node may still reach the log.
    may_resume: bool,
    /// The node waits for a random part of this time.
    pub(super) spread_ms: u32,
}

impl Introduction {
    /// `patience`: the wait for an answer, unless the controller asks for more.
    pub(super) async fn open(
        &self,
        route: &Route,
        routing: &Routing,
        patience: Duration,
        next: &mut NextSession,
    ) -> Result<OpenSession, SessionEnd> {
        let address = route.address.as_str();
        let mut client = NodeSessionsClient::new(route.channel.clone())
            .max_encoding_message_size(MESSAGE_BYTES_MAX)
            .max_decoding_message_size(NODE_MESSAGE_BYTES_MAX);
        let (up, frames) = mpsc::channel(UP_WAITING_MAX);
        // Only a registration tells the state that the reports which follow are late.
        let mut resumption = if next.may_resume && !self.has_news() { Some(self.resumption().await) } else { None };
        match &resumption {
            Some(hello) => send(&up, from_node::Body::Resume(hello.clone())).await?,
            None => self.register(address, &up, next).await?,
        }
        let began = Instant::now();
        let answer =
            timeout(patience, client.open(ReceiverStream::new(frames))).await.map_err(|_| SessionEnd::Silent)?;
        let answer = answer.map_err(|status| SessionEnd::Unreachable(status.message().to_owned()))?;
        let asked_ms = answer.metadata().get(WAIT_MS_HEADER).and_then(|value| value.to_str().ok()?.parse().ok());
        let asked = Duration::from_millis(asked_ms.unwrap_or(0)).min(HELLO_MAX);
        routing.on_wait_asked(asked);
        let until = began + asked.max(patience);
        let mut down = answer.into_inner();
        loop {
            let message = timeout_at(until, down.message()).await.map_err(|_| SessionEnd::Silent)?;
            let message = message.map_err(|status| SessionEnd::Unreachable(status.message().to_owned()))?;
            match (message.ok_or_else(|| failed(&"the session was closed"))?.body, &resumption) {
                (Some(to_node::Body::Challenge(challenge)), Some(hello)) => {
                    send(&up, from_node::Body::ResumeProof(self.resume_key.prove(&challenge, hello).into())).await?;
                }
                (Some(to_node::Body::CredentialNeeded(_)), Some(_)) => {
                    resumption = None;
                    self.register(address, &up, next).await?;
                }
                (Some(to_node::Body::Registered(registered)), _) => {
                    *next = NextSession { may_resume: registered.may_resume, spread_ms: registered.spread_ms };
                    // The name service may fail together with this leader.
                    for controller in &self.settings.controllers_in_force() {
                        self.platform.net.look_up_ahead(controller);
                    }
                    return Ok(OpenSession { registered: Box::new(registered), up, down });
                }
                (Some(to_node::Body::Redirect(redirect)), _) => return Err(self.redirected(address, redirect)),
                (Some(to_node::Body::Refused(refused)), _) => {
                    // After a restore the controllers may be of an older release.
                    next.may_resume &= !refused.r#final;
                    return Err(if refused.r#final { SessionEnd::Refused(refused) } else { failed(&refused.why) });
                }
                _ => return Err(failed(&"the answer to the Hello is of an unknown kind")),
            }
        }
    }

    async fn register(
        &self,
        address: &str,
        up: &mpsc::Sender<FromNode>,
        next: &mut NextSession,
    ) -> Result<(), SessionEnd> {
        let hello = timeout(HELLO_MAX, self.hello(address)).await.map_err(|_| failed(&"no credential was made"))?;
        let hello = hello.map_err(|why| failed(&why))?;
        next.may_resume = false;
        send(up, hello).await
    }

    /// A name without an address is that of the controller that was asked: it wants its name in the credential.
    fn redirected(&self, asked: &str, redirect: SessionRedirect) -> SessionEnd {
        let SessionRedirect { leader_address, leader_name } = redirect;
        let is_named = !leader_name.is_empty();
        let address = if is_named && leader_address.is_empty() { asked.to_owned() } else { leader_address };
        if is_named {
            self.settings.names.learn(&address, &leader_name);
        }
        SessionEnd::Redirected(address)
    }
}

async fn send(up: &mpsc::Sender<FromNode>, body: from_node::Body) -> Result<(), SessionEnd> {
    up.send(FromNode { body: Some(body) }).await.map_err(|_| failed(&"the session was closed"))
}

fn failed(why: &dyn std::fmt::Display) -> SessionEnd {
    SessionEnd::Failed(why.to_string())
}
