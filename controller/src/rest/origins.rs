//! Requests that a browser makes for a page of another origin. Only the page of another controller may make them.

use axum::http::{HeaderMap, HeaderValue, Method, header};

use crate::context::{ControllerContext, web_addresses};

const ALLOWED_HEADERS: &str = "authorization, content-type, idempotency-key, last-event-id, x-requested-with";

/// The headers of CORS for the answer. There are none unless the request comes from a controller's page. They do not allow cookies.
pub(super) fn permission(controller: &ControllerContext, request: &HeaderMap) -> HeaderMap {
    let is_known = |origin: &&HeaderValue| web_addresses(controller).iter().any(|it| **origin == it.origin());
    let Some(origin) = request.get(header::ORIGIN).filter(is_known) else { return HeaderMap::new() };
    HeaderMap::from_iter([
        (header::ACCESS_CONTROL_ALLOW_ORIGIN, origin.clone()),
        (header::ACCESS_CONTROL_ALLOW_METHODS, HeaderValue::from_static("GET, POST, DELETE")),
        (header::ACCESS_CONTROL_ALLOW_HEADERS, HeaderValue::from_static(ALLOWED_HEADERS)),
        (header::ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("retry-after")),
        (header::ACCESS_CONTROL_MAX_AGE, HeaderValue::from_static("600")),
    ])
}

/// A browser sends this header to another origin only with that origin's permission.
pub(super) fn is_from_script(request: &HeaderMap) -> bool {
    request.contains_key("x-requested-with")
}

/// Whether a page of another origin has made this change without asking for permission, as a form or an image can. A proxy for
/// single sign-on adds the user's token to such a request too.
pub(super) fn is_unasked(method: &Method, request: &HeaderMap) -> bool {
    let text = |name: &str| request.get(name).and_then(|value| value.to_str().ok());
    let is_foreign = match text("sec-fetch-site") {
        Some(site) => matches!(site, "cross-site" | "same-site"),
        // Browsers send that header only over HTTPS.
        None => text("origin").is_some_and(|origin| origin.split_once("://").map(|(_, host)| host) != text("host")),
    };
    let has_typed_body = text("content-type").and_then(super::negotiation::MediaType::named).is_some();
    is_foreign && !(is_from_script(request) || has_typed_body || method == Method::DELETE)
}
