//! A watch that continues: if its controller disconnects, another one sends what comes after the last index.

use std::time::Duration;

use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::watched::Kind;
use muster_proto::wire::{Watch, Watched, request};
use tokio::time::{Instant, timeout};
use tonic::Streaming;

use super::dial::dial;
use super::outcome::CallError;
use super::refusals::is_about_credential;
use super::retries::Client;
use super::transport::{CONNECT, PAUSE_FIRST};
use crate::REPLY_BYTES_MAX;

/// A controller sends a message at least every ten seconds.
const SILENCE_MAX: Duration = Duration::from_secs(20);

/// A watch under way.
pub struct Watching {
    client: Client,
    request: Watch,
    stream: Option<Streaming<Watched>>,
    /// Number of the controller that is asked next.
    turn: usize,
    /// When the last message came, or the watch started.
    last_message: Instant,
    pause: Duration,
    /// Refusals of the credential since the last message.
    refusals: usize,
}

impl Client {
    /// Watches what `request` names.
    pub fn watch(&self, request: Watch) -> Watching {
        let (last_message, pause) = (Instant::now(), PAUSE_FIRST);
        Watching { client: self.clone(), request, stream: None, turn: 0, last_message, pause, refusals: 0 }
    }
}

impl Watching {
    /// The next message. The watch continues by itself, as long as a controller answers within `give_up`. A message may come twice, with the
    /// same content. `STATE_BEGINS` makes everything before it void.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn next(&mut self) -> Result<Watched, CallError> {
        loop {
            match self.one().await? {
                Some(watched) => return Ok(watched),
                None if self.last_message.elapsed() >= self.client.transport.options.give_up => {
                    return Err(CallError::Unreachable);
                }
                None => {
                    self.stream = None;
                    self.turn += 1;
                    let (turn, started) = (self.turn, self.last_message);
                    self.client.transport.back_off(&mut self.pause, turn, started).await;
                }
            }
        }
    }

    /// Everything up to this index was received. Another watch may start after it.
    pub fn index(&self) -> u64 {
        self.request.after_index
    }

    /// `None`: this controller sends nothing more.
    async fn one(&mut self) -> Result<Option<Watched>, CallError> {
        if self.stream.is_none() {
            self.stream = self.open().await?;
        }
        let Some(stream) = &mut self.stream else { return Ok(None) };
        let Ok(Ok(Some(watched))) = timeout(SILENCE_MAX, stream.message()).await else { return Ok(None) };
        match watched.failure {
            Some(failure) if failure.retry => {
                self.client.transport.hold_off(&failure).await;
                return Ok(None);
            }
            Some(failure) if is_about_credential(&failure) && self.refusals + 1 < self.client.controllers().len() => {
                self.refusals += 1;
                return Ok(None);
            }
            Some(failure) => return Err(CallError::Refused(failure)),
            None => {}
        }
        self.last_message = Instant::now();
        (self.pause, self.refusals) = (PAUSE_FIRST, 0);
        if watched.index != 0 {
            self.request.after_index = watched.index;
        }
        Ok(Some(watched).filter(|watched| watched.kind() != Kind::Resume))
    }

    async fn open(&self) -> Result<Option<Streaming<Watched>>, CallError> {
        let transport = &self.client.transport;
        let request = transport.encode(request::Body::Watch(self.request.clone()), |_| ());
        let address = transport.nth(self.turn, self.last_message);
        self.client.learn_name(&address).await;
        let signed = transport.sign(&address, &request).await?;
        let channel = dial(&transport.platform, &address, CONNECT);
        let mut grpc = ControllerClient::new(channel).max_decoding_message_size(REPLY_BYTES_MAX);
        let opened = timeout(transport.options.one_try, grpc.watch(signed)).await;
        let opened = opened.ok().and_then(Result::ok).map(tonic::Response::into_inner);
        if opened.is_none() {
            transport.names.forget(&address);
        }
        Ok(opened)
    }
}
