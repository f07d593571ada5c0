//! A connection inside two streams of gRPC messages. Both ends of a relay have one.
//!
//! Closing travels like data: when `stream` is dropped, `outgoing` ends, and then the other end's `stream` reads its end.

use std::pin::Pin;
use std::task::{Context, Poll};

use bytes::BytesMut;
use futures::stream::{self, Stream, StreamExt};
use muster_proto::wire::RelayFrame;
use muster_proto::wire::relay_frame::Body;
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, ReadHalf, WriteHalf};
use tonic::Streaming;

use super::net::BoxStream;

/// Data of one frame, bytes: one record of TLS.
const DATA_BYTES_MAX: usize = 16 * 1024;
/// Largest message of the relay services, bytes.
pub const RELAY_MESSAGE_BYTES_MAX: usize = 2 * DATA_BYTES_MAX;

/// See the module.
pub struct Tunnel {
    /// The connection.
    pub stream: BoxStream,
    /// What is written to the connection.
    pub outgoing: RelayFrames,
    /// Takes what the connection reads.
    pub incoming: Inlet,
}

/// Frames to send. With a boxed stream as the argument of a call, the compiler could not prove that the future is Send.
pub struct RelayFrames(stream::BoxStream<'static, RelayFrame>);

/// See [`Tunnel::incoming`].
pub struct Inlet(WriteHalf<DuplexStream>);

impl Tunnel {
    /// Nothing passes until both `outgoing` and `incoming` are connected.
    pub fn open() -> Self {
        let (near, far) = tokio::io::duplex(DATA_BYTES_MAX);
        let (written, to_read) = tokio::io::split(far);
        let outgoing = RelayFrames::new(stream::unfold(written, next_frame));
        Self { stream: Box::new(near), outgoing, incoming: Inlet(to_read) }
    }
}

async fn next_frame(mut written: ReadHalf<DuplexStream>) -> Option<(RelayFrame, ReadHalf<DuplexStream>)> {
    let mut data = BytesMut::with_capacity(DATA_BYTES_MAX);
    match written.read_buf(&mut data).await {
        Ok(0) | Err(_) => None,
        Ok(_) => Some((RelayFrame { body: Some(Body::Data(data.freeze())) }, written)),
    }
}

impl Inlet {
    /// Passes the data of `frames` on in a task, until they or the connection end.
    pub fn read_from(mut self, mut frames: Streaming<RelayFrame>) {
        crate::tasks::spawn(async move {
            while let Ok(Some(frame)) = frames.message().await {
                if let Some(Body::Data(data)) = frame.body
                    && self.0.write_all(&data).await.is_err()
                {
                    return;
                }
            }
            // It cannot fail in memory.
            let _ = self.0.shutdown().await;
        });
    }
}

impl RelayFrames {
    /// These frames.
    pub fn new(frames: impl Stream<Item = RelayFrame> + Send + 'static) -> Self {
        Self(frames.boxed())
    }

    /// The same frames after `first`.
    #[must_use]
    pub fn after(self, first: Body) -> Self {
        Self::new(stream::iter([RelayFrame { body: Some(first) }]).chain(self))
    }
}

impl Stream for RelayFrames {
    type Item = RelayFrame;

    fn poll_next(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<RelayFrame>> {
        self.0.poll_next_unpin(cx)
    }
}
