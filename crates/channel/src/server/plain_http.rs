//! Refusals of requests that are not gRPC. A status of gRPC is HTTP 200, which any other client takes for success.

use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, HeaderValue, Response, StatusCode, header};

/// Whether these are the headers of a request or an answer of gRPC.
pub(super) fn is_grpc(headers: &HeaderMap) -> bool {
    headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"))
}

/// Refuses a request that is not gRPC and has a header of gRPC, by which a lower layer would answer it with a status of gRPC.
///
/// tonic reads `grpc-timeout` before any layer can remove it. So this answer must be ready at once, before that time can pass.
pub(super) fn refuse_grpc_headers(headers: &HeaderMap, port_has_grpc: bool) -> Option<Response<Body>> {
    let mut response = if is_grpc(headers) {
        if port_has_grpc {
            return None;
        }
        refusal(StatusCode::UNSUPPORTED_MEDIA_TYPE, "this port serves the REST API, and no gRPC")
    } else if headers.contains_key("grpc-timeout") {
        refusal(StatusCode::BAD_REQUEST, "the header grpc-timeout is only for gRPC: remove it")
    } else {
        return None;
    };
    // The peer has not proved its user. HTTP/2 has no such header, and hyper leaves it out there.
    response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    Some(response)
}

/// An error in the form of the REST API.
pub(super) fn refusal(status: StatusCode, why: &str) -> Response<Body> {
    let error = serde_json::json!({ "description": why, "error": status.canonical_reason() });
    let document = serde_json::json!({ "errors": [error], "warnings": [] });
    let mut response = Response::new(Body::new(document.to_string()));
    *response.status_mut() = status;
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
    if status == StatusCode::TOO_MANY_REQUESTS {
        response.headers_mut().insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
    }
    response
}

/// Replaces the answer of a service of gRPC, which a request has reached by its path.
pub(super) fn without_grpc_status(response: Response<Body>) -> Response<Body> {
    if !is_grpc(response.headers()) {
        return response;
    }
    refusal(StatusCode::NOT_FOUND, "this port serves only gRPC at this path: the REST API has a port of its own")
}
