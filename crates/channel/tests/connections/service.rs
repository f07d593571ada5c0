//! A controller for tests of clients. A function answers its only method, `Call`. The tests of `cli` use this file too.

use std::convert::Infallible;
use std::sync::Arc;
use std::task::{Context, Poll};

use muster_proto::wire::{Reply, Request, Signed, reply};
use prost::Message;
use tonic::body::Body;
use tonic::codegen::{BoxFuture, Service, http};
use tonic::server::{Grpc, NamedService, UnaryService};
use tonic::service::Routes;
use tonic::{Response, Status};
use tonic_prost::ProstCodec;

/// The generated server would have to implement all methods.
#[derive(Clone)]
struct CallService(Arc<dyn Fn(Request) -> BoxFuture<reply::Body, Status> + Send + Sync>);

/// Routes for a server whose requests `answer` answers.
pub(crate) fn routes(answer: impl Fn(Request) -> BoxFuture<reply::Body, Status> + Send + Sync + 'static) -> Routes {
    Routes::new(CallService(Arc::new(answer)))
}

impl NamedService for CallService {
    const NAME: &'static str = "muster.wire.Controller";
}

impl Service<http::Request<Body>> for CallService {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<Self::Response, Self::Error>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Self::Error>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let service = self.clone();
        Box::pin(async move { Ok(Grpc::new(ProstCodec::default()).unary(service, request).await) })
    }
}

impl UnaryService<Signed> for CallService {
    type Response = Reply;
    type Future = BoxFuture<Response<Reply>, Status>;

    fn call(&mut self, signed: tonic::Request<Signed>) -> Self::Future {
        let request = Request::decode(&signed.into_inner().request[..]).expect("a request of the contract");
        let answer = (self.0)(request);
        Box::pin(async move { Ok(Response::new(Reply { body: Some(answer.await?), age: None })) })
    }
}
