//! An authenticated HTTP request, and its way to the cluster.

use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use axum::http::HeaderMap;
use muster_channel::{Bearer, CallError, Client, ClientOptions, Peer, Question};
use muster_dialect::errno::{self, SlurmError};
use muster_fields::Problem;
use muster_fields::json::{Document, Selection, Version};
use muster_fields::records::PackedJobs;
use muster_fields::request::Warnings;
use muster_proto::durable::ReplicaRow;
use muster_proto::wire::{Signed, Watch, WebToken, reply, request};
use serde::de::DeserializeOwned;
use serde_json::Value as Json;

use super::forwarding::Connections;
use super::idempotency::IdempotencyKey;
use super::pieces;
use crate::api::{ApiServer, Messages};
use crate::context::ControllerContext;
use crate::request::{Caller, Refusal};

/// How long a request looks for a leader, as in slurmrestd.
const GIVE_UP: Duration = Duration::from_secs(10);

/// After this time without an answer, another controller is asked.
const ONE_TRY: Duration = Duration::from_secs(4);

/// The same for this controller, which notices by itself when it has lost the quorum, and for a leader that it hears.
/// Slow disks, slow filters and long listings need the time.
const OWN_TRY: Duration = Duration::from_secs(60);

/// Between two tries to open a watch.
const WATCH_PAUSE: Duration = Duration::from_millis(100);

pub(super) struct RestCall {
    pub(super) connections: Arc<Connections>,
    pub(super) controller: Arc<ControllerContext>,
    pub(super) peer: Peer,
    /// The host that its requests to the cluster name.
    pub(super) host: String,
    pub(super) token: WebToken,
    /// As its first request to this controller has authenticated it.
    pub(super) caller: OnceLock<Caller>,
    /// The user for whom it is made.
    pub(super) uid: u32,
    pub(super) user: String,
    pub(super) version: Version,
    /// The name or id in its path; empty: the path has none.
    pub(super) name: String,
    pub(super) query: Vec<(String, String)>,
    pub(super) selection: Option<Selection>,
    pub(super) headers: HeaderMap,
    pub(super) key: Option<IdempotencyKey>,
    pub(super) body: Json,
    /// What the answer will say about itself.
    pub(super) document: Document,
    pub(super) warnings: Warnings,
    /// It is dropped when the client has gone, or has the whole answer.
    pub(super) client_waits: Weak<()>,
}

impl RestCall {
    /// Asks this controller, and then the leader with the same request id. `failed`: the description of an error.
    pub(super) async fn ask(&self, body: request::Body, failed: &str) -> Result<reply::Body, Problem> {
        let client = self.client(ONE_TRY);
        // This controller would only name that leader, and would not wait for an election.
        let skips_own_try = matches!(body, request::Body::Submit(_)) && heard_leader(&self.controller).is_some();
        let mut question = match self.key.as_ref().and_then(|key| Some((key.next_id(&body)?, key.content_hash))) {
            Some((id, content_hash)) => client.keyed_question(body, id, content_hash),
            None => client.question(body),
        };
        let api = ApiServer::new(self.controller.clone());
        if skips_own_try {
            api.charge(self.uid).map_err(|refusal| problem_of(refusal, failed))?;
            return self.forward(client, question, failed).await;
        }
        let signed = client.first_try(&self.controller.client_address, &question).await;
        let signed = signed.map_err(|error| problem_of_call(error, failed))?;
        let page_rows = self.selection.as_ref().map(|selection| selection.limit);
        let here = tokio::time::timeout(OWN_TRY, api.call_here(&signed, &self.peer, page_rows, &self.caller)).await;
        match here.unwrap_or_else(|late| Err(Refusal::OutcomeUnknown(late.to_string()))) {
            Ok(body) => return body.ok_or_else(unexpected),
            Err(Refusal::Redirect(_)) => {}
            Err(Refusal::OutcomeUnknown(_)) => client.on_silence(&mut question),
            Err(refusal @ Refusal::Failed(_)) => return Err(problem_of(refusal, failed)),
        }
        // The leader may have changed meanwhile.
        self.forward(self.client(ONE_TRY), question, failed).await
    }

    async fn forward(&self, client: Client, question: Question, failed: &str) -> Result<reply::Body, Problem> {
        // A repeat would wait behind all other requests for the site's filters again.
        let controller = self.controller.clone();
        let client = client.waiting_while(move |address, waited| {
            waited < OWN_TRY && heard_leader(&controller).is_some_and(|leader| leader.client_address == address)
        });
        let client = self.connections.lend(self.uid, client);
        Box::pin(client.ask(question)).await.map_err(|error| problem_of_call(error, failed))
    }

    /// For a request with `packed`.
    pub(super) async fn ask_for_jobs(&self, body: request::Body, failed: &str) -> Result<PackedJobs, Problem> {
        let reply::Body::PackedJobs(list) = self.ask(body, failed).await? else { return Err(unexpected()) };
        PackedJobs::read(list, self.controller.cluster()).map_err(|_| unexpected())
    }

    /// The same caller, for the requests that are made while the answer is written.
    pub(super) fn for_later(&self) -> Self {
        Self {
            connections: self.connections.clone(),
            controller: self.controller.clone(),
            peer: self.peer.clone(),
            host: self.host.clone(),
            token: self.token.clone(),
            caller: self.caller.clone(),
            user: self.user.clone(),
            name: self.name.clone(),
            query: Vec::new(),
            selection: None,
            headers: HeaderMap::new(),
            key: None,
            body: Json::Null,
            document: self.document.clone(),
            warnings: Warnings::default(),
            client_waits: self.client_waits.clone(),
            ..*self
        }
    }

    /// Runs long work on a thread with the low priority of listings.
    pub(super) async fn in_background<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Result<T, Problem> {
        let result = pieces::in_background(&self.controller.settings.listing_handle(), || Ok(work())).await;
        result.map_err(|_| problem_of(Refusal::any_controller(), "This controller is stopping"))
    }

    /// Opens a watch at this controller. During an election it waits for the next leader.
    pub(super) async fn watch(&self, watch: Watch, sends_state: bool, failed: &str) -> Result<Messages, Problem> {
        let (signed, began) = (self.sign(request::Body::Watch(watch), failed).await?, tokio::time::Instant::now());
        loop {
            match ApiServer::new(self.controller.clone()).watch_here(&signed, &self.peer, sends_state).await {
                Err(Refusal::Redirect(_) | Refusal::OutcomeUnknown(_)) if began.elapsed() < ONE_TRY => {
                    tokio::time::sleep(WATCH_PAUSE).await
                }
                opened => return opened.map_err(|refusal| problem_of(refusal, failed)),
            }
        }
    }

    /// A request with the caller's token, for this controller only.
    pub(super) async fn sign(&self, body: request::Body, failed: &str) -> Result<Signed, Problem> {
        let client = self.client(ONE_TRY);
        let signed = client.first_try(&self.controller.client_address, &client.question(body)).await;
        signed.map_err(|error| problem_of_call(error, failed))
    }

    pub(super) fn header(&self, name: &str) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// A client with the caller's token, which asks the leader first.
    pub(super) fn client(&self, one_try: Duration) -> Client {
        let controller = &self.controller;
        let mut controllers = controller.settings.controllers.clone();
        controllers.push(controller.client_address.clone());
        if let Some(leader) = controller.other_leader() {
            controllers.retain(|address| *address != leader.client_address);
            controllers.insert(0, leader.client_address);
        }
        let options = ClientOptions {
            cluster: controller.cluster().to_owned(),
            controllers,
            host: self.host.clone(),
            program: "slurmrestd".to_owned(),
            one_try,
            give_up: GIVE_UP,
        };
        Client::new(controller.platform.clone(), Arc::new(Bearer::new(&self.token)), options)
    }

    /// The values of a parameter. A list is the parameter repeated, or has commas.
    pub(super) fn parameters<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.whole_parameters(key).flat_map(|value| value.split_terminator(','))
    }

    pub(super) fn whole_parameters<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.query.iter().filter(move |(name, _)| name.eq_ignore_ascii_case(key)).map(|(_, value)| value.as_str())
    }

    /// The body of an operation below `/muster`. No body is an empty object.
    pub(super) fn own_body<T: DeserializeOwned>(&mut self) -> Result<T, Problem> {
        let body = if self.body.is_null() { serde_json::json!({}) } else { self.body.take() };
        serde_json::from_value(body).map_err(|why| Problem::new(errno::ESLURM_DATA_CONV_FAILED, why.to_string(), "#/"))
    }

    /// A parameter that is true or false. Its name alone means true.
    pub(super) fn flag(&self, key: &str) -> Result<bool, Problem> {
        match self.whole_parameters(key).last().map(str::to_ascii_lowercase).as_deref() {
            None | Some("0" | "false" | "no" | "off") => Ok(false),
            Some("" | "1" | "true" | "yes" | "on") => Ok(true),
            Some(_) => Err(Problem::new(errno::ESLURM_DATA_CONV_FAILED, "Expected true or false", format!("#/{key}/"))),
        }
    }

    /// Whether `update_time` lies ahead. Changes have no time, so any earlier one gives the whole list.
    pub(super) fn is_unchanged(&self) -> Result<bool, Problem> {
        let Some(text) = self.parameters("update_time").last() else { return Ok(false) };
        let wrong =
            |_| Problem::new(errno::ESLURM_DATA_CONV_FAILED, "Expected seconds since the epoch", "#/update_time/");
        Ok(text.parse::<u64>().map_err(wrong)? > self.now_ms() / 1_000)
    }

    pub(super) fn now_ms(&self) -> u64 {
        self.controller.member().map_or_else(|| (self.controller.platform.wall_ms)(), |member| member.now_ms())
    }
}

/// The leader, if that is another controller whose heartbeats arrive. A leader whose workers hang stops leading.
fn heard_leader(controller: &ControllerContext) -> Option<ReplicaRow> {
    if controller.member()?.local.replica.is_leader_late() {
        return None;
    }
    controller.other_leader()
}

pub(super) fn problem_of(refusal: Refusal, failed: &str) -> Problem {
    let error = match refusal {
        Refusal::Failed(failure) => CallError::Refused(failure),
        Refusal::Redirect(_) => CallError::Unreachable,
        Refusal::OutcomeUnknown(_) => CallError::Unknown(GIVE_UP),
    };
    problem_of_call(error, failed)
}

/// A reason in Muster's own words is the `source`.
fn problem_of_call(error: CallError, failed: &str) -> Problem {
    match error {
        CallError::Refused(failure) => {
            Problem::new(SlurmError::new(failure.error), failed, failure.filter_message + &failure.message)
        }
        CallError::Unknown(_) => {
            Problem::new(errno::SLURMCTLD_COMMUNICATIONS_RECEIVE_ERROR, failed, "the request may have been carried out")
        }
        other => Problem::new(errno::SLURMCTLD_COMMUNICATIONS_CONNECTION_ERROR, failed, other.to_string()),
    }
}

/// The request does not say what it has to.
pub(super) fn invalid_query(description: impl Into<String>, source: &str) -> Problem {
    Problem::new(errno::ESLURM_REST_INVALID_QUERY, description, source)
}

/// A controller has answered with another kind of reply.
pub(super) fn unexpected() -> Problem {
    Problem::new(errno::SLURM_UNEXPECTED_MSG_ERROR, "The controller's answer cannot be read", "")
}
