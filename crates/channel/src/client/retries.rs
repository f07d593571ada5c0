//! Asks until there is an answer, following the leader from controller to controller.

use std::sync::Arc;
use std::time::Duration;

use muster_dialect::errno::SLURM_UNEXPECTED_MSG_ERROR;
use muster_proto::wire::{Age, Failure, Ping, Signed, reply, request};
use tokio::time::error::Elapsed;
use tokio::time::{Instant, timeout};

use super::last_controller::LastController;
use super::outcome::{CREDENTIAL_EXPIRED, CREDENTIAL_INVALID, CallError, Outcome, unable};
use super::refusals::{Next, Refusals};
use super::route::{Route, STALL};
use super::transport::{ClientOptions, Encoded, PAUSE_FIRST, Transport};
use super::unary;
use crate::credentials::Credentials;
use crate::names::Names;
use crate::platform::Platform;

/// A controller that could not be connected does not lead for so long, even if others still name it as leader.
const UNREACHABLE: Duration = Duration::from_secs(1);
/// How long to wait for another leader while the present one cannot check credentials. It steps down within ten seconds.
const UNABLE_MAX: Duration = Duration::from_secs(30);
/// Leaders that one request follows without a longer pause.
const LEADERS_NAMED_MAX: usize = 9;
/// Pause after a refused credential. An administrator has to act, and the controller logs each refusal.
const REFUSED_CREDENTIAL_PAUSE_MS: u32 = 5_000;
/// A large request on a slow link looks like a stall on every route. So each change of its route lengthens the patience by this factor.
const PATIENCE_FACTOR: u32 = 4;

/// Calls the cluster. Cheap to clone.
#[derive(Clone)]
pub struct Client {
    pub(super) transport: Transport,
    still_serves: Option<StillServes>,
    /// `None`: a refused credential ends the call.
    on_refused_credential: Option<RefusalListener>,
}

/// Whether the controller at this address is known to be at work, when a try has waited for so long.
type StillServes = Arc<dyn Fn(&str, Duration) -> bool + Send + Sync>;

/// Gets the message of a refusal.
type RefusalListener = Arc<dyn Fn(&str) + Send + Sync>;

/// A request on its way to an answer.
pub struct Question {
    encoded: Encoded,
    started: Instant,
    /// The first try that may have been carried out, by the monotonic clock and by the wall clock.
    unanswered: Option<(Instant, u64)>,
}

impl Question {
    fn new(encoded: Encoded) -> Self {
        Self { encoded, started: Instant::now(), unanswered: None }
    }

    /// Whether it was sent to a controller that did not answer.
    fn may_be_done(&self) -> bool {
        self.unanswered.is_some()
    }

    /// A try that began at this time got no answer.
    fn on_silence(&mut self, began: (Instant, u64)) {
        self.unanswered.get_or_insert(began);
    }

    /// The time since the first try that may have been carried out. The monotonic clock stands still while a host is
    /// suspended, so the wall clock counts if it says more. That can only cause a refusal, never a second execution.
    fn age_ms(&self, now: (Instant, u64)) -> u64 {
        let age_ms = |(at, wall_ms): (Instant, u64)| {
            u64::try_from((now.0 - at).as_millis()).unwrap_or(u64::MAX).max(now.1.saturating_sub(wall_ms))
        };
        self.unanswered.map_or(0, age_ms)
    }
}

impl Client {
    /// A client of the cluster that `options` describe.
    pub fn new(platform: Platform, credentials: Arc<dyn Credentials>, options: ClientOptions) -> Self {
        Self {
            transport: Transport::new(platform, credentials, options),
            still_serves: None,
            on_refused_credential: None,
        }
    }

    /// The same client with the names of controllers. A controller without a known name costs one more request.
    #[must_use]
    pub fn with_names(mut self, names: Names) -> Self {
        self.transport.names = names;
        self
    }

    /// The same client, which also tries the addresses of `current` when the known ones have failed for some seconds.
    #[must_use]
    pub fn following(mut self, current: super::CurrentControllers) -> Self {
        self.transport.current = Some(current);
        self
    }

    /// The same client for a command. It begins with the controller that gave this user the last answer on this host.
    ///
    /// Blocks: it reads a link in memory.
    #[must_use]
    pub fn remembering_controller(mut self) -> Self {
        self.transport.last = Some(Arc::new(LastController::of_user(self.controllers())));
        self
    }

    /// The same client, which uses and keeps the open connection of `other`.
    #[must_use]
    pub fn with_connection_of(mut self, other: &Self) -> Self {
        self.transport.warm = other.transport.warm.clone();
        self
    }

    /// The same client, which asks until it has an answer, however long that takes.
    #[must_use]
    pub fn without_giving_up(mut self) -> Self {
        Arc::make_mut(&mut self.transport.options).give_up = Duration::MAX;
        self
    }

    /// The same client, which asks again if its credential is refused, as during a change of the key. `listener` gets
    /// the message of each refusal.
    #[must_use]
    pub fn retrying_refused_credentials(mut self, listener: impl Fn(&str) + Send + Sync + 'static) -> Self {
        self.on_refused_credential = Some(Arc::new(listener));
        self
    }

    /// The same client for a caller that has other news of the controllers. A try whose time is over gets the same time again
    /// if `still_serves` says so of its address and of the time that it has waited.
    #[must_use]
    pub fn waiting_while(mut self, still_serves: impl Fn(&str, Duration) -> bool + Send + Sync + 'static) -> Self {
        self.still_serves = Some(Arc::new(still_serves));
        self
    }

    /// The controllers, as given.
    pub fn controllers(&self) -> &[String] {
        &self.transport.options.controllers
    }

    /// Makes a request and asks until there is an answer. Every repeat has the same id.
    ///
    /// # Errors
    /// See [`CallError`]. A refused request was not carried out.
    pub async fn call(&self, body: request::Body) -> Result<reply::Body, CallError> {
        self.ask(self.question(body)).await
    }

    /// A request with an id of its own.
    pub fn question(&self, body: request::Body) -> Question {
        Question::new(self.transport.encode(body, |_| ()))
    }

    /// A request whose id the user has chosen. Another one with the same id and hash is a repeat, whatever its body.
    pub fn keyed_question(&self, body: request::Body, id: [u8; 16], content_hash: [u8; 32]) -> Question {
        let encoded = self.transport.encode(body, |request| {
            (request.request_id, request.content_hash) = (id.to_vec().into(), content_hash.to_vec().into());
        });
        Question::new(Encoded { id, ..encoded })
    }

    /// The first try of `question`, for a controller in this process. If its outcome is unknown, call [`Client::on_silence`].
    ///
    /// # Errors
    /// No credential can be made.
    pub async fn first_try(&self, address: &str, question: &Question) -> Result<Signed, CallError> {
        Ok(Signed { age_ms: Some(0), ..self.transport.sign(address, &question.encoded).await? })
    }

    /// The first try of `question` may have been carried out.
    pub fn on_silence(&self, question: &mut Question) {
        let elapsed_ms = u64::try_from(question.started.elapsed().as_millis()).unwrap_or(u64::MAX);
        question.on_silence((question.started, self.transport.now().1.saturating_sub(elapsed_ms)));
    }

    /// Asks until there is an answer.
    ///
    /// # Errors
    /// See [`CallError`]. A refused request was not carried out.
    pub async fn ask(&self, question: Question) -> Result<reply::Body, CallError> {
        self.answer(question).await.map(|(body, _)| body)
    }

    /// Asks any controller for its own state, whether or not it reaches the others. The answer says how old it may be.
    ///
    /// # Errors
    /// See [`CallError`].
    pub async fn call_stale(&self, body: request::Body) -> Result<(reply::Body, Age), CallError> {
        let encoded = self.transport.encode(body, |request| request.stale = true);
        let (body, age) = self.answer(Question::new(encoded)).await?;
        // An answer that needs no state has no age.
        Ok((body, age.unwrap_or_default()))
    }

    async fn answer(&self, mut question: Question) -> Result<(reply::Body, Option<Age>), CallError> {
        let started = question.started;
        let (transport, give_up) = (&self.transport, self.transport.options.give_up);
        let mut pause = PAUSE_FIRST;
        // How long a route may stall before another one is tried.
        let mut patience = STALL;
        let mut times_named = 0;
        let mut next = transport.warm_route().map(|route| route.address);
        let mut busy: Option<Failure> = None;
        let mut named: Vec<String> = Vec::new();
        let mut unreachable = None;
        let mut refusals = Refusals::default();
        for turn in 0usize.. {
            let preferred = next.take().unwrap_or_else(|| transport.nth(turn, started));
            let began = transport.now();
            let mut has_moved = false;
            let (address, outcome) = match transport.connect(&preferred, times_named, refusals.refusers()).await {
                Some(route) => tokio::select! {
                    biased;
                    outcome = self.try_once(&route, &question) => {
                        let outcome = match (outcome, &self.on_refused_credential) {
                            // A change of the key restarts munged, so a caller that already waits goes on waiting.
                            (Err(CallError::Credential(error)), Some(listener)) if turn > 0 => {
                                self.pause_for_credentials(listener, &error.to_string()).await;
                                continue;
                            }
                            (outcome, _) => outcome?,
                        };
                        if route.relay.is_none() {
                            transport.on_direct_outcome(&route.address, &outcome);
                        }
                        (route.address.clone(), outcome)
                    }
                    Some(leader) = Box::pin(transport.bypass(&route, patience)) => {
                        next = Some(leader);
                        has_moved = true;
                        (route.address.clone(), Outcome::Silent)
                    }
                },
                None => (preferred.clone(), Outcome::NotSent),
            };
            times_named = match &outcome {
                Outcome::Redirect(leader) if *leader == preferred => times_named + 1,
                Outcome::Redirect(leader) if !leader.is_empty() => 1,
                Outcome::Busy(_) => 1,
                _ => u32::from(has_moved),
            };
            // The way to another leader is no change of the route. It may lack large packets too, and must be left as soon.
            if has_moved && next.as_ref() == Some(&address) {
                patience = patience.saturating_mul(PATIENCE_FACTOR);
            }
            if matches!(outcome, Outcome::Silent) {
                question.on_silence(began);
            }
            let outcome = match refusals.after(&preferred, &address, &outcome, self.controllers()) {
                Next::AsUsual => outcome,
                Next::AskAtOnce(other) => {
                    next = Some(other);
                    continue;
                }
                Next::GiveUp(_) if question.may_be_done() && !refusals.are_majority_of(self.controllers()) => {
                    Outcome::Silent
                }
                Next::GiveUp(failure) => {
                    refusals = Refusals::default();
                    Outcome::Answer(reply::Body::Failure(failure), None)
                }
            };
            match outcome.or_redirect(|| !question.may_be_done() && self.is_hopeless(started))? {
                // A controller of an older release does not know the request, but a newer one may have carried it out.
                Outcome::Answer(reply::Body::Failure(failure), _)
                    if failure.error == SLURM_UNEXPECTED_MSG_ERROR.code
                        && question.encoded.has_fallback
                        && question.may_be_done() => {}
                Outcome::Answer(reply::Body::Failure(failure), _) => match &self.on_refused_credential {
                    Some(listener) if matches!(failure.error, CREDENTIAL_INVALID | CREDENTIAL_EXPIRED) => {
                        self.pause_for_credentials(listener, &failure.message).await;
                    }
                    _ => return Err(CallError::Refused(failure)),
                },
                Outcome::Answer(body, age) => return Ok((body, age)),
                Outcome::Redirect(leader)
                    if !leader.is_empty()
                        && !is_unreachable(&unreachable, &leader)
                        && (leader != address || is_new(&named, &leader)) =>
                {
                    // A leader that was not named before is asked soon. Controllers with old knowledge may name each other in a circle, so
                    // there is always a pause.
                    if is_new(&named, &leader) {
                        named.push(leader.clone());
                        pause = PAUSE_FIRST;
                    }
                    next = Some(leader);
                    if started.elapsed() < give_up {
                        transport.back_off(&mut pause, turn, started).await;
                        continue;
                    }
                }
                Outcome::NotSent => unreachable = Some((address, Instant::now())),
                Outcome::Redirect(_) | Outcome::Renamed(_) | Outcome::Unable(_) | Outcome::Silent => {}
                Outcome::Busy(failure) => {
                    transport.hold_off(&failure).await;
                    busy = Some(failure);
                    next = Some(address);
                }
            }
            if started.elapsed() >= give_up {
                return Err(match busy {
                    _ if question.may_be_done() => CallError::Unknown(give_up),
                    Some(failure) => CallError::Refused(failure),
                    None => CallError::Unreachable,
                });
            }
            transport.back_off(&mut pause, turn, started).await;
        }
        unreachable!("the loop ends by returning")
    }

    async fn pause_for_credentials(&self, listener: &RefusalListener, why: &str) {
        listener(why);
        self.transport.hold_off(&Failure { retry_after_ms: REFUSED_CREDENTIAL_PAUSE_MS, ..Failure::default() }).await;
    }

    /// Whether no other controller will replace a leader that cannot check credentials.
    fn is_hopeless(&self, started: Instant) -> bool {
        self.controllers().len() == 1 || started.elapsed() >= UNABLE_MAX
    }

    /// Asks the controller at `address`, once and without a relay, about its own state.
    ///
    /// # Errors
    /// [`CallError::Unreachable`] if it does not answer within one try. [`CallError::Refused`] also if it cannot check credentials.
    pub async fn call_one(&self, address: &str, body: request::Body) -> Result<reply::Body, CallError> {
        let encoded = self.transport.encode(body, |request| request.local = true);
        let question = Question::new(encoded);
        match self.try_once(&self.transport.direct(address), &question).await? {
            Outcome::Answer(reply::Body::Failure(failure), _) => Err(CallError::Refused(failure)),
            Outcome::Answer(body, _) => Ok(body),
            Outcome::Unable(hint) => Err(unable(hint)),
            _ => Err(CallError::Unreachable),
        }
    }

    /// Pings `address` if its controller's name is unknown: the first message of a stream has to contain that name. A failure is ignored
    /// here, because opening the stream then reports it.
    pub(super) async fn learn_name(&self, address: &str) {
        if !self.transport.names.knows(address) {
            let _ = self.call_one(address, request::Body::Ping(Ping {})).await;
        }
    }

    async fn try_once(&self, route: &Route, question: &Question) -> Result<Outcome, CallError> {
        let outcome = match self.send(route, question).await? {
            Outcome::Renamed(name) if self.transport.names.learn(&route.address, &name) => {
                self.send(route, question).await?
            }
            outcome => outcome,
        };
        if matches!(outcome, Outcome::NotSent | Outcome::Silent) {
            self.transport.drop_connection(route);
        }
        Ok(outcome)
    }

    async fn send(&self, route: &Route, question: &Question) -> Result<Outcome, CallError> {
        let (transport, address) = (&self.transport, route.address.as_str());
        let mut signed = transport.sign(address, &question.encoded).await?;
        signed.age_ms = Some(question.age_ms(transport.now()));
        let answer = self.within_try(address, Box::pin(unary::call(route.channel.clone(), signed))).await;
        match answer {
            Err(_) => Ok(Outcome::Silent),
            Ok(Err(status)) => Outcome::of_status(&status),
            Ok(Ok(reply)) => {
                transport.keep(route.clone());
                Ok(Outcome::of(reply.into_inner(), &transport.names))
            }
        }
    }

    async fn within_try<T>(&self, address: &str, mut call: impl Future<Output = T> + Unpin) -> Result<T, Elapsed> {
        let began = Instant::now();
        loop {
            let answer = timeout(self.transport.options.one_try, &mut call).await;
            if answer.is_ok() || !self.still_serves.as_ref().is_some_and(|it| it(address, began.elapsed())) {
                return answer;
            }
        }
    }
}

/// Whether this leader was not named before. A controller may be elected while it is asked, and then names itself.
fn is_new(named: &[String], leader: &str) -> bool {
    named.len() < LEADERS_NAMED_MAX && named.iter().all(|known| known != leader)
}

fn is_unreachable(last: &Option<(String, Instant)>, address: &str) -> bool {
    last.as_ref().is_some_and(|(known, at)| known == address && at.elapsed() < UNREACHABLE)
}
