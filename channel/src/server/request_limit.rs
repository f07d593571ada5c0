//! Counts requests from their first byte until their answer is sent, for each connection and each user.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::Bytes;
use futures::future::{BoxFuture, FutureExt, ready};
use http_body::{Frame, SizeHint};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};

use crate::connections::connection::UnderWay;
use crate::connections::refusal::TOO_MANY_REQUESTS;
use crate::connections::shares::Holder;
use crate::peers::peer::Peer;

/// Counts the requests of a service.
#[derive(Clone)]
pub(super) struct LimitedRequests<S>(pub(super) S);

impl<S> Service<http::Request<Body>> for LimitedRequests<S>
where
    S: Service<http::Request<Body>, Response = http::Response<Body>>,
    S::Future: Send + 'static,
    S::Error: Send + 'static,
{
    type Response = http::Response<Body>;
    type Error = S::Error;
    type Future = BoxFuture<'static, Result<Self::Response, S::Error>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.0.poll_ready(cx)
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let connection = request.extensions().get::<Peer>().and_then(Peer::connection).cloned();
        let under_way = connection.as_ref().map(|connection| connection.begin());
        if matches!(under_way, Some(None)) {
            return ready(Ok(Status::unavailable(TOO_MANY_REQUESTS).into_http())).boxed();
        }
        let is_http_1 = request.version() < http::Version::HTTP_2;
        let answering = self.0.call(request);
        async move {
            let mut response = answering.await?;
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
