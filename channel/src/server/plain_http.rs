//! Refusals of requests that are not gRPC. A status of gRPC is HTTP 200, which any other client takes for success.

use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, HeaderValue, Response, StatusCode, header};

/// Whether these are the headers of a request or an answer of gRPC.
pub(super) fn is_grpc(headers: &HeaderMap) -> bool {
    headers.get(header::CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"application/grpc"))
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
