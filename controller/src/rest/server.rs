//! One HTTP request from its headers to its answer.

use std::sync::{Arc, Weak};
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::{Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderValue, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use http_body_util::BodyExt;
use muster_channel::{Holder, Peer, Share, Shares};
use muster_fields::Problem;
use muster_fields::json::{Document, Origin, Selection};
use muster_fields::request::Warnings;
use muster_proto::wire::WebToken;
use tokio::time::Instant;
use tonic::service::Routes;

use super::answer::{Answer, Content, plain};
use super::call::{RestCall, problem_of};
use super::credential::token_of;
use super::forwarding::Connections;
use super::idempotency::IdempotencyKey;
use super::negotiation::{MediaType, accepts_gzip};
use super::operation::Operation;
use super::operations::{self, Found};
use super::{body, events, origins, parameters, pieces, session};
use crate::context::ControllerContext;
use crate::request::Refusal;
use crate::services::users::User;
use crate::web;

/// Requests in progress, from their token until their answer is known, and the part of them that is for administrators.
const REQUESTS_MAX: usize = 256;
const REQUESTS_RESERVED: usize = 32;
/// Long answers that are being written. Each keeps its records.
const LONG_ANSWERS_MAX: usize = 32;
/// How long a list waits for one of these places.
const PLACE_WAIT_MAX: Duration = Duration::from_secs(10);
const PLACE_POLL: Duration = Duration::from_millis(10);
/// The bodies of these requests together, bytes.
const BODIES_BYTES_MAX: usize = 64 << 20;

struct RestServer {
    controller: Arc<ControllerContext>,
    connections: Arc<Connections>,
    requests: Shares,
    bodies: Shares,
    long_answers: Shares,
    health: crate::http::HealthPages,
}

/// How the answer to a request is written.
struct Output {
    operation: &'static Operation,
    document: Document,
    selection: Option<Selection>,
    media_type: MediaType,
    compresses: bool,
    holder: Holder,
    /// Among the long answers.
    place: Option<Share>,
}

/// All paths of the API and of the web page.
pub(crate) fn routes(controller: Arc<ControllerContext>) -> Routes {
    let (requests, bodies) = (Shares::new(REQUESTS_MAX, REQUESTS_RESERVED), Shares::new(BODIES_BYTES_MAX, 0));
    let long_answers = Shares::new(LONG_ANSWERS_MAX, LONG_ANSWERS_MAX / 4);
    let server = RestServer {
        controller,
        connections: Arc::default(),
        requests,
        bodies,
        long_answers,
        health: Default::default(),
    };
    Router::new().fallback(handle).with_state(Arc::new(server)).into()
}

async fn handle(State(server): State<Arc<RestServer>>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let permission = origins::permission(&server.controller, &head.headers);
    let client_waits = Arc::new(());
    let mut response = match operations::find(&head.method, head.uri.path()) {
        // The work keeps its places until it is done. If the client leaves, only a listing of the history ends early.
        Some(found) => muster_channel::spawn(server.respond(found, head, body, Arc::downgrade(&client_waits)))
            .await
            .unwrap_or_else(|_| plain(StatusCode::SERVICE_UNAVAILABLE, "This controller is stopping.")),
        None if head.method == Method::OPTIONS && !permission.is_empty() => StatusCode::NO_CONTENT.into_response(),
        None if let Some(page) = server.health.get(&server.controller, head.uri.path()).await => page,
        None => web::file(&server.controller, &head, accepts_gzip(&head.headers))
            .unwrap_or_else(|| plain(StatusCode::NOT_FOUND, "Unable to find requested URL endpoint.")),
    };
    let is_busy = response.status() == StatusCode::TOO_MANY_REQUESTS;
    let headers = response.headers_mut();
    headers.extend(permission);
    headers.extend(is_busy.then_some((header::RETRY_AFTER, HeaderValue::from_static("1"))));
    headers.insert(header::X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.entry(header::CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    response.map(|body| with_guard(body, client_waits))
}

/// The same body, which keeps `guard` until it is dropped.
fn with_guard(body: Body, guard: Arc<()>) -> Body {
    Body::new(body.map_err(move |error| {
        let _kept = &guard;
        error
    }))
}

/// Reads what all operations have in common, and runs this one.
async fn run(operation: &Operation, head: Parts, call: &mut RestCall) -> Result<Answer, Problem> {
    if let Some(list) = operation.list {
        call.selection = Selection::read(list, &call.query)?;
        let named = call.selection.iter().flat_map(|it| it.columns().chain(it.fields.paths()));
        operations::check_fields(operation, call.version, named)?;
    }
    if operation.changes() {
        call.key = IdempotencyKey::of(&head, &call.body)?;
    }
    call.headers = head.headers;
    (operation.run)(call).await
}

impl RestServer {
    async fn respond(self: Arc<Self>, found: Found, head: Parts, body: Body, client_waits: Weak<()>) -> Response {
        let (operation, token) = (found.operation, token_of(&head.headers, self.controller.cluster()));
        let Some((token, peer)) = token.zip(head.extensions.get::<Peer>().cloned()) else {
            return plain(StatusCode::UNAUTHORIZED, "Authentication failure");
        };
        if operation.changes() && origins::is_unasked(&head.method, &head.headers) {
            return plain(StatusCode::FORBIDDEN, "A change from a page of another origin needs X-Requested-With.");
        }
        let Some(media_type) = media_type(operation, &head) else {
            return plain(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Answers are application/json or application/yaml.");
        };
        let (document, compresses) = (self.document(&found, media_type, &peer), accepts_gzip(&head.headers));
        let output =
            Output { operation, document, selection: None, media_type, compresses, holder: peer.holder(), place: None };
        let token = session::redeem(&self.controller, operation, token);
        let (user, holder, _place) = match self.admit(&token, &peer).await {
            Ok(admitted) => admitted,
            Err(refusal) => return self.write(Err(problem_of(refusal, "Authentication failure")), output),
        };
        let (body, _room) = match body::read(&head.headers, body, &self.bodies, holder).await {
            Ok(body) => body,
            Err((status, why)) => return plain(status, why),
        };
        let mut warnings = Warnings::default();
        let query = match parameters::read(operation, head.uri.query().unwrap_or_default(), &body, &mut warnings) {
            Ok(query) => query,
            Err(why) => return plain(StatusCode::BAD_REQUEST, why),
        };
        let place = match self.place_for_list(&found, holder).await {
            Ok(place) => place,
            Err(problem) => return self.write(Err(problem), output),
        };
        let mut call = RestCall {
            connections: self.connections.clone(),
            controller: self.controller.clone(),
            host: peer.address.rsplit_once(':').map_or("", |(host, _)| host).to_owned(),
            peer,
            token,
            caller: Default::default(),
            uid: user.uid,
            user: user.name,
            version: found.version,
            name: found.name,
            query,
            selection: None,
            headers: Default::default(),
            key: None,
            body,
            document: output.document,
            warnings,
            client_waits,
        };
        let answer = run(operation, head, &mut call).await;
        (call.document.origin.user, call.document.warnings) = (call.user, call.warnings.0);
        self.write(answer, Output { document: call.document, selection: call.selection, holder, place, ..output })
    }

    fn write(&self, answer: Result<Answer, Problem>, mut output: Output) -> Response {
        let Answer { status, headers, content } =
            answer.unwrap_or_else(|problem| Answer::failed(problem, output.operation.empty));
        let response = match content {
            Content::Other(body) => return (status, headers, body).into_response(),
            Content::Text(text) if text.is_long => {
                let Some(place) = output.place.take().or_else(|| self.long_answers.take(output.holder, 1)) else {
                    return self.write(Err(no_place()), output);
                };
                pieces::streamed(self.controller.clone(), place, output.compresses, move |out| {
                    text.write(out, output.document, output.selection.as_ref())
                })
            }
            Content::Text(text) => {
                let mut bytes = Vec::new();
                if let Err(why) = text.write(&mut bytes, output.document, output.selection.as_ref()) {
                    return plain(StatusCode::INTERNAL_SERVER_ERROR, why.to_string());
                }
                Response::new(bytes.into())
            }
        };
        (status, headers, [(header::CONTENT_TYPE, output.media_type.0)], response).into_response()
    }

    /// A whole list waits for its place before it gets its records, because they are what takes memory.
    async fn place_for_list(&self, found: &Found, holder: Holder) -> Result<Option<Share>, Problem> {
        if found.operation.list.is_none() || !found.name.is_empty() {
            return Ok(None);
        }
        let began = Instant::now();
        while began.elapsed() < PLACE_WAIT_MAX {
            match self.long_answers.take(holder, 1) {
                None => tokio::time::sleep(PLACE_POLL).await,
                place => return Ok(place),
            }
        }
        Err(no_place())
    }

    /// No body is read before this.
    async fn admit(&self, token: &WebToken, peer: &Peer) -> Result<(User, Holder, Share), Refusal> {
        let auth = &self.controller.auth;
        let user = auth.authenticate_token(token, peer).await?;
        let holder = if auth.administrators.is_admin(user.uid) { Holder::Trusted } else { Holder::User(user.uid) };
        let place = self.requests.take(holder, 1).filter(|_| peer.proved(holder));
        let place =
            place.ok_or_else(|| Refusal::busy("too many requests of yours, or of all users, are in progress"))?;
        Ok((user, holder, place))
    }

    fn document(&self, found: &Found, media_type: MediaType, peer: &Peer) -> Document {
        let in_force = self.controller.member().and_then(|member| member.config());
        let config = in_force.as_ref().map_or(&self.controller.local_config, |config| &config.conf);
        Document {
            notation: media_type.notation(),
            version: found.version,
            origin: Origin { service: found.operation.service(), address: peer.address.clone(), ..Origin::default() },
            cluster: config.cluster_name.clone(),
            accounting: in_force.as_ref().is_some_and(|config| config.settings.accounting),
            tres: config.accounting_tres.iter().map(ToString::to_string).collect(),
            errors: Vec::new(),
            warnings: Vec::new(),
        }
    }
}

fn no_place() -> Problem {
    problem_of(Refusal::busy("too many long answers are not read yet"), "Unable to answer")
}

/// `None`: the client accepts no type of the answer.
fn media_type(operation: &Operation, head: &Parts) -> Option<MediaType> {
    match head.uri.path() {
        "/openapi.yaml" => MediaType::named("application/yaml"),
        // Its events and its errors are JSON.
        _ if operation.path == events::OPERATION.path => Some(MediaType::JSON),
        _ => MediaType::accepted(&head.headers),
    }
}
