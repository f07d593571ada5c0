//! One HTTP request from its headers to its answer.

use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::Response;
use muster_channel::{Holder, Peer, Share, Shares};
use muster_fields::Problem;
use muster_fields::json::{Document, Origin};
use muster_proto::wire::WebToken;
use tonic::service::Routes;

use super::answer::{Answer, MediaType, plain};
use super::body;
use super::call::{RestCall, problem_of};
use super::operations::{self, Found};
use crate::context::ControllerContext;
use crate::request::Refusal;
use crate::services::users::User;

/// Requests in progress, from their token until their answer is known, and the part of them that is for administrators.
const REQUESTS_MAX: usize = 256;
const REQUESTS_RESERVED: usize = 32;
/// Long answers that are being written. Each keeps its records.
const LONG_ANSWERS_MAX: usize = 32;
/// The bodies of these requests together, bytes.
const BODIES_BYTES_MAX: usize = 64 << 20;

struct RestServer {
    controller: Arc<ControllerContext>,
    requests: Shares,
    bodies: Shares,
    long_answers: Shares,
}

/// All paths of the API.
pub(crate) fn routes(controller: Arc<ControllerContext>) -> Routes {
    let (requests, bodies) = (Shares::new(REQUESTS_MAX, REQUESTS_RESERVED), Shares::new(BODIES_BYTES_MAX, 0));
    let long_answers = Shares::new(LONG_ANSWERS_MAX, LONG_ANSWERS_MAX / 4);
    Router::new()
        .fallback(handle)
        .with_state(Arc::new(RestServer { controller, requests, bodies, long_answers }))
        .into()
}

/// The work goes on if the client leaves, and keeps its places until it is done.
async fn handle(State(server): State<Arc<RestServer>>, request: Request) -> Response {
    let answer = tokio::spawn(respond(server, request)).await;
    answer.unwrap_or_else(|_| plain(StatusCode::SERVICE_UNAVAILABLE, "This controller is stopping."))
}

async fn respond(server: Arc<RestServer>, request: Request) -> Response {
    let Some(found) = operations::find(request.method(), request.uri().path()) else {
        return plain(StatusCode::NOT_FOUND, "Unable to find requested URL endpoint.");
    };
    let Some((token, peer)) = token_of(request.headers()).zip(request.extensions().get::<Peer>().cloned()) else {
        return plain(StatusCode::UNAUTHORIZED, "Authentication failure");
    };
    let Some(media_type) = MediaType::accepted(request.headers()) else {
        return plain(StatusCode::UNSUPPORTED_MEDIA_TYPE, "Answers are application/json or application/yaml.");
    };
    let mut document = server.document(&found, media_type, &peer);
    let (empty, runtime) = (found.operation.empty, server.controller.settings.listing_handle());
    let (answer, place) = match server.admit(&token, &peer).await {
        Err(refusal) => (Err(problem_of(refusal, "Authentication failure")), None),
        Ok((user, holder, _place)) => {
            let query =
                form_urlencoded::parse(request.uri().query().unwrap_or_default().as_bytes()).into_owned().collect();
            let (body, _room) = match body::read(request, &server.bodies, holder).await {
                Ok(body) => body,
                Err((status, why)) => return plain(status, why),
            };
            let group = user.groups.iter().find(|group| group.gid == user.gid).map(|group| group.name.clone());
            (document.origin.user, document.origin.group) = (user.name.clone(), group.unwrap_or_default());
            let (controller, warnings) = (server.controller.clone(), Default::default());
            let mut call = RestCall {
                controller,
                peer,
                token,
                uid: user.uid,
                user: user.name,
                version: found.version,
                name: found.name,
                query,
                body,
                warnings,
            };
            let answer = (found.operation.run)(&mut call).await;
            document.warnings = call.warnings.0;
            match answer {
                Ok(answer) if answer.is_long() => match server.long_answers.take(holder, 1) {
                    Some(place) => (Ok(answer), Some(place)),
                    None => (
                        Err(problem_of(Refusal::busy("too many long answers are not read yet"), "Unable to answer")),
                        None,
                    ),
                },
                answer => (answer, None),
            }
        }
    };
    let answer = answer.unwrap_or_else(|problem: Problem| Answer::failed(problem, empty));
    answer.into_response(document, media_type, &runtime, place)
}

impl RestServer {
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

/// `None`: there is no token, or more than one.
fn token_of(headers: &HeaderMap) -> Option<WebToken> {
    let texts = |name: &str| headers.get_all(name).into_iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
    let bearer = texts(header::AUTHORIZATION.as_str()).filter_map(|value| {
        let (scheme, token) = value.split_once(' ')?;
        scheme.eq_ignore_ascii_case("bearer").then(|| token.trim().to_owned())
    });
    let tokens: Vec<String> = texts("x-slurm-user-token").map(String::from).chain(bearer).collect();
    let [token] = tokens.try_into().ok()?;
    // A proxy may have added its name to one that the client has sent.
    let mut users = texts("x-slurm-user-name");
    let user = users.next().unwrap_or_default().into_owned();
    users.next().is_none().then_some(WebToken { token, user })
}
