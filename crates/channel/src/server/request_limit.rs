//! Counts requests from their first byte until their answer is sent, for each connection and each user.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt};
use http_body::{Frame, SizeHint};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};

use super::plain_http::{is_grpc, refusal, refuse_grpc_headers, without_grpc_status};
use crate::connections::connection::UnderWay;
use crate::connections::refusal::TOO_MANY_REQUESTS;
use crate::connections::shares::Holder;
use crate::peers::peer::Peer;

/// Counts the requests of a service.
#[derive(Clone)]
pub(super) struct LimitedRequests<S> {
    pub(super) inner: S,
    pub(super) port_has_grpc: bool,
}

impl<S> Service<http::Request<Body>> for LimitedRequests<S>
where
    S: Service<http::Request<Body>, Response = http::Response<Body>> + Clone + Send + 'static,
    S::Future: Send + 'static,
    S::Error: Send + 'static,
{
    type Response = http::Response<Body>;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<Self::Response, S::Error>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        if let Some(refused) = refuse_grpc_headers(request.headers(), self.port_has_grpc) {
            return std::future::ready(Ok(refused)).boxed();
        }
        let connection = request.extensions().get::<Peer>().and_then(Peer::connection).cloned();
        let speaks_grpc = is_grpc(request.headers());
        let is_http_1 = request.version() < http::Version::HTTP_2;
        // The service that was found ready goes with the request.
        let next = self.inner.clone();
        let mut inner = std::mem::replace(&mut self.inner, next);
        async move {
            let under_way = match &connection {
                None => None,
                Some(connection) if speaks_grpc => Some(connection.begin()),
                Some(connection) => {
                    // Its credential is in its headers, so the time until the proof is the server's.
                    connection.has_request();
                    Some(connection.begin_in_turn().await)
                }
            };
            let mut response = match under_way {
                Some(None) if speaks_grpc => Status::unavailable(TOO_MANY_REQUESTS).into_http(),
                Some(None) => refusal(http::StatusCode::TOO_MANY_REQUESTS, TOO_MANY_REQUESTS),
                _ if speaks_grpc => inner.call(request).await?,
                _ => without_grpc_status(inner.call(request).await?),
            };
            // Monitoring is not authenticated. Such a connection closes after one response.
            if is_http_1 && connection.is_none_or(|connection| matches!(connection.holder(), Holder::Address(_))) {
                response.headers_mut().insert(http::header::CONNECTION, http::HeaderValue::from_static("close"));
            }
            Ok(response.map(|body| Body::new(AnswerBody { body, _under_way: under_way.flatten() })))
        }
        .boxed()
    }
}

/// The body of an answer. The request is under way until this is dropped.
struct AnswerBody {
    body: Body,
    _under_way: Option<UnderWay>,
}

impl http_body::Body for AnswerBody {
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        Pin::new(&mut self.body).poll_frame(cx)
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::Arc;

    use futures::future::join_all;
    use http::StatusCode;

    use super::*;
    use crate::connections::connection::{Connection, ConnectionLimits};

    /// Answers 204 as soon as the connection is proven. Its path `/grpc` is a method of gRPC.
    #[derive(Clone)]
    struct AfterProof(Arc<Connection>);

    impl Service<http::Request<Body>> for AfterProof {
        type Response = http::Response<Body>;
        type Error = Infallible;
        type Future = BoxFuture<'static, Result<Self::Response, Infallible>>;

        fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
            Poll::Ready(Ok(()))
        }

        fn call(&mut self, request: http::Request<Body>) -> Self::Future {
            let connection = self.0.clone();
            Box::pin(async move {
                if request.uri().path() == "/grpc" {
                    return Ok(Status::unimplemented("").into_http());
                }
                tokio::time::sleep(std::time::Duration::from_secs(1)).await;
                assert!(connection.proved(Holder::User(7)));
                Ok(http::Response::builder().status(StatusCode::NO_CONTENT).body(Body::empty()).unwrap())
            })
        }
    }

    fn connection() -> Arc<Connection> {
        ConnectionLimits::new(100).open("10.0.0.1:1").unwrap()
    }

    async fn status(connection: &Arc<Connection>, path: &str) -> StatusCode {
        let peer = Peer::plain("10.0.0.1:1".to_owned()).on(connection.clone());
        let request = http::Request::get(path).extension(peer).body(Body::empty()).unwrap();
        LimitedRequests { inner: AfterProof(connection.clone()), port_has_grpc: true }
            .call(request)
            .await
            .unwrap()
            .status()
    }

    #[tokio::test(start_paused = true)]
    async fn requests_of_a_new_connection_wait_for_its_proof() {
        let connection = connection();
        let statuses = join_all((0..100).map(|_| status(&connection, "/"))).await;
        assert_eq!(statuses, [StatusCode::NO_CONTENT; 100]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_refusal_of_plain_http_is_never_200() {
        let connection = connection();
        assert_eq!(status(&connection, "/grpc").await, StatusCode::NOT_FOUND);
        assert!(connection.proved(Holder::User(7)));
        let _share: Vec<_> = std::iter::from_fn(|| connection.begin()).collect();
        assert_eq!(status(&connection, "/").await, StatusCode::TOO_MANY_REQUESTS);
    }
}
