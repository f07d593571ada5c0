//! The first tries of a command that has nothing else to do: on this thread, without a runtime. If there is no plain answer, the command
//! goes on with [`Client::ask`], which repeats the same request.
//!
//! May wait: only commands call it.

use std::time::{Duration, Instant};

use futures::FutureExt;
use muster_proto::wire::{Signed, reply};

use super::blocking_call::{CallResult, call};
use super::blocking_stream::BlockingStream;
use super::outcome::{CallError, Outcome};
use super::race::Race;
use super::retries::{Client, PATIENCE_FACTOR, Question};
use super::route::STALL;
use crate::network::Blocking;

/// After this time without an answer the request is repeated. The usual stack needs as long to notice that its peer is gone.
const ANSWER_MAX: Duration = Duration::from_secs(10);

impl Client {
    /// Asks each controller at most once, and the leader that one of them names. Returns `None` if there is no plain answer, if a handshake
    /// fails, if the name service is slow, if making a credential would block, or if the leader needs a relay: then [`Client::ask`] goes on.
    ///
    /// # Errors
    /// See [`CallError`]. A refused request was not carried out.
    pub fn ask_at_once(&self, question: &mut Question) -> Result<Option<reply::Body>, CallError> {
        let way = self.transport.platform.net.blocking().filter(|_| !self.transport.credentials.blocks());
        let Some(way) = way else { return Ok(None) };
        if self.transport.warm_route().is_some_and(|route| route.relay.is_some()) {
            return Ok(None);
        }
        let mut next = None;
        let mut unreached: Vec<String> = Vec::new();
        for turn in 0..=self.controllers().len() {
            let times_named = u32::from(next.is_some());
            let preferred = next.take().unwrap_or_else(|| self.transport.nth(turn));
            let Ok(connected) = self.transport.race(&preferred, times_named).run_blocking() else { break };
            if connected.as_ref().is_none_or(|(address, _)| *address != preferred) {
                unreached.push(preferred.clone());
            }
            let Some((address, stream)) = connected else { continue };
            let Ok(stream) = BlockingStream::open(stream, &way) else {
                // The usual stack reports the cause, or finds another route.
                question.leader = Some(preferred.clone()).filter(|_| times_named != 0);
                break;
            };
            let began = Instant::now();
            let outcome = self.try_blocking(address, stream, &way, question)?;
            self.transport.on_direct_outcome(address, &outcome);
            match outcome.or_redirect(|| false)? {
                Outcome::Answer(reply::Body::Failure(failure), _) => return Err(CallError::Refused(failure)),
                Outcome::Answer(body, _) => return Ok(Some(body)),
                Outcome::Redirect(leader) if unreached.contains(&leader) => {
                    question.leader = Some(leader);
                    break;
                }
                Outcome::Redirect(leader) if !leader.is_empty() && leader != address => next = Some(leader),
                // The others may stall too, so they are tried side by side.
                Outcome::Silent if began.elapsed() >= STALL => {
                    question.leader = Some(address.to_owned());
                    question.patience = STALL / PATIENCE_FACTOR;
                    break;
                }
                // The next controller gets the same request, which the cluster carries out only once.
                Outcome::Silent => unreached.push(address.to_owned()),
                Outcome::Redirect(_) | Outcome::Renamed(_) | Outcome::Unable(_) | Outcome::NotSent => {}
                Outcome::Busy(_) => break,
            }
        }
        Ok(None)
    }

    fn try_blocking(
        &self,
        address: &str,
        stream: BlockingStream,
        way: &Blocking,
        question: &mut Question,
    ) -> Result<Outcome, CallError> {
        match self.send_blocking(address, stream, question)? {
            Outcome::Renamed(name) if self.transport.names.learn(address, &name) => {
                let again = Race { preferred: address, all: &[], times_named: 0 }.run_blocking();
                let Ok(Some((_, stream))) = again else { return Ok(Outcome::NotSent) };
                let Ok(stream) = BlockingStream::open(stream, way) else { return Ok(Outcome::NotSent) };
                self.send_blocking(address, stream, question)
            }
            outcome => Ok(outcome),
        }
    }

    fn send_blocking(
        &self,
        address: &str,
        stream: BlockingStream,
        question: &mut Question,
    ) -> Result<Outcome, CallError> {
        // Credentials that do not block are ready at the first poll.
        let signing = self.transport.sign(address, &question.encoded);
        let Some(signed) = signing.now_or_never() else { return Ok(Outcome::NotSent) };
        let began = self.transport.now();
        let signed = Signed { age_ms: Some(question.age_ms(began)), ..signed? };
        Ok(match call(stream, &signed, ANSWER_MAX.min(self.transport.options.one_try)) {
            CallResult::Answer(reply) => Outcome::of(reply, &self.transport.names),
            CallResult::NotSent => Outcome::NotSent,
            CallResult::Silent => {
                question.on_silence(began);
                Outcome::Silent
            }
        })
    }
}
