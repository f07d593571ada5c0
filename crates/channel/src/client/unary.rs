//! Sends a request with one message.

use http_body_util::{BodyExt, Full};
use muster_proto::wire::controller_client::ControllerClient;
use muster_proto::wire::{Reply, Signed};
use tonic::body::Body;
use tonic::codegen::http;
use tonic::transport::Channel;
use tonic::{Response, Status};
use tower::{BoxError, ServiceExt, service_fn};

use crate::{MESSAGE_BYTES_MAX, REPLY_BYTES_MAX};

/// tonic does not say that a message is the last one, so the end of the request would take a packet of its own.
pub(super) async fn call(channel: Channel, signed: Signed) -> Result<Response<Reply>, Status> {
    ControllerClient::new(service_fn(move |request| send_whole(channel.clone(), request)))
        .max_encoding_message_size(MESSAGE_BYTES_MAX)
        .max_decoding_message_size(REPLY_BYTES_MAX)
        .call(signed)
        .await
}

async fn send_whole(channel: Channel, request: http::Request<Body>) -> Result<http::Response<Body>, BoxError> {
    let (head, body) = request.into_parts();
    let whole = Body::new(Full::new(body.collect().await?.to_bytes()));
    Ok(channel.oneshot(http::Request::from_parts(head, whole)).await?)
}
