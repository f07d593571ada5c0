//! Limits the memory for incomplete messages, over all connections of a server.
//!
//! Each connection has a limit of its own, but there may be tens of thousands of them. An incomplete message counts with its full length
//! from its header to its last byte, because that much memory is reserved. A message that arrives at once is not counted.

use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll};
use std::time::Duration;

use bytes::{Buf, Bytes};
use http_body::Frame;
use tokio::time::{Instant, Sleep, sleep};
use tonic::Status;
use tonic::body::Body;
use tonic::codegen::{Service, http};

use super::plain_http::is_grpc;
use crate::MESSAGE_BYTES_MAX;
use crate::connections::connection::Connection;
use crate::connections::refusal::{STALLED, TOO_MANY_PARTIAL};
use crate::connections::shares::{Holder, Share, Shares};
use crate::peers::peer::Peer;

/// All incomplete messages of a server, bytes: 64 of the largest. Each holder gets a share.
const PARTIAL_BYTES_MAX: usize = 64 * MESSAGE_BYTES_MAX;
/// Larger messages leave a quarter of that to smaller ones, such as the requests of most commands.
const LARGE_BYTES: usize = 64 * 1024;
/// While more than a quarter is taken, a message without a new byte for so long is refused.
const STALLED_AFTER: Duration = Duration::from_secs(10);
/// Between two warnings.
const WARN_AGAIN: Duration = Duration::from_secs(60);
/// Compression flag and length, before each message.
const HEADER_BYTES: usize = 5;

/// The limit of one server. Cheap to clone.
#[derive(Clone)]
pub(super) struct PartialMessageLimit {
    bytes_max: usize,
    large: Shares,
    small: Shares,
    warned: Arc<Mutex<Option<Instant>>>,
}

impl PartialMessageLimit {
    /// With the usual size.
    pub(super) fn of_server() -> Self {
        Self::new(PARTIAL_BYTES_MAX)
    }

    fn new(bytes_max: usize) -> Self {
        // A quarter of each is reserved.
        let [large, small] = [bytes_max / 4 * 3, bytes_max / 4].map(|bytes| Shares::new(bytes, bytes / 4));
        Self { bytes_max, large, small, warned: Arc::default() }
    }

    fn take(&self, holder: Holder, bytes: usize) -> Result<Share, Status> {
        // A larger message is refused when it is read.
        let shares = if bytes > LARGE_BYTES { &self.large } else { &self.small };
        shares.take(holder, bytes.min(MESSAGE_BYTES_MAX)).ok_or_else(|| self.refuse(TOO_MANY_PARTIAL))
    }

    fn is_tight(&self) -> bool {
        self.in_use() > self.bytes_max / 4
    }

    fn in_use(&self) -> usize {
        self.large.in_use() + self.small.in_use()
    }

    fn refuse(&self, why: &str) -> Status {
        let mut warned = self.warned.lock().unwrap_or_else(PoisonError::into_inner);
        if warned.is_none_or(|when| when.elapsed() >= WARN_AGAIN) {
            *warned = Some(Instant::now());
            tracing::warn!(bytes = self.bytes_max, "too many incomplete messages: refusing more");
        }
        Status::unavailable(why)
    }
}

/// Counts the incomplete messages of a service.
#[derive(Clone)]
pub(super) struct LimitedMessages<S> {
    pub(super) inner: S,
    pub(super) limit: PartialMessageLimit,
}

impl<S: Service<http::Request<Body>>> Service<http::Request<Body>> for LimitedMessages<S> {
    type Response = S::Response;
    type Error = S::Error;
    type Future = S::Future;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), S::Error>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, request: http::Request<Body>) -> S::Future {
        // The REST API limits the bodies of other requests.
        let is_grpc = is_grpc(request.headers());
        let limit = self.limit.clone();
        let connection = request.extensions().get::<Peer>().and_then(Peer::connection).cloned();
        match connection.filter(|_| is_grpc) {
            Some(connection) => {
                self.inner.call(request.map(|body| Body::new(CountedBody::new(body, limit, connection))))
            }
            None => self.inner.call(request),
        }
    }
}

/// The body of a request: messages, each after its header.
struct CountedBody<B> {
    body: B,
    limit: PartialMessageLimit,
    /// It learns of the first complete message.
    connection: Arc<Connection>,
    has_message: bool,
    /// The received part of the next header.
    header: [u8; HEADER_BYTES],
    header_has: usize,
    /// Bytes that the message still lacks.
    lacks: usize,
    taken: Option<Share>,
    stalled: Option<Pin<Box<Sleep>>>,
}

impl<B> CountedBody<B> {
    fn new(body: B, limit: PartialMessageLimit, connection: Arc<Connection>) -> Self {
        let header = [0; HEADER_BYTES];
        Self {
            body,
            limit,
            connection,
            header,
            header_has: 0,
            lacks: 0,
            taken: None,
            stalled: None,
            has_message: false,
        }
    }

    fn count(&mut self, mut data: &[u8]) -> Result<(), Status> {
        self.stalled = None;
        while !data.is_empty() {
            if self.lacks == 0 {
                let more = data.len().min(HEADER_BYTES - self.header_has);
                self.header[self.header_has..self.header_has + more].copy_from_slice(&data[..more]);
                self.header_has += more;
                data.advance(more);
                if self.header_has < HEADER_BYTES {
                    return Ok(());
                }
                let [_, length @ ..] = self.header;
                self.lacks = u32::from_be_bytes(length) as usize;
                if data.len() < self.lacks {
                    self.taken = Some(self.limit.take(self.connection.holder(), self.lacks)?);
                }
            }
            let more = data.len().min(self.lacks);
            self.lacks -= more;
            data.advance(more);
            if self.lacks == 0 {
                (self.header_has, self.taken) = (0, None);
                if !std::mem::replace(&mut self.has_message, true) {
                    self.connection.has_request();
                }
            }
        }
        Ok(())
    }

    /// Nothing was received. Returns an error if the message has stalled and others need the room.
    fn wait(&mut self, cx: &mut Context<'_>) -> Poll<Status> {
        if self.taken.is_none() {
            return Poll::Pending;
        }
        loop {
            let stalled = self.stalled.get_or_insert_with(|| Box::pin(sleep(STALLED_AFTER)));
            std::task::ready!(stalled.as_mut().poll(cx));
            if self.limit.is_tight() {
                return Poll::Ready(self.limit.refuse(STALLED));
            }
            self.stalled = None;
        }
    }
}

impl<B> http_body::Body for CountedBody<B>
where
    B: http_body::Body<Data = Bytes, Error = Status> + Unpin,
{
    type Data = Bytes;
    type Error = Status;

    fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
        let frame = match Pin::new(&mut self.body).poll_frame(cx) {
            Poll::Pending => return self.wait(cx).map(|why| Some(Err(why))),
            Poll::Ready(frame) => frame,
        };
        let counted = match frame.as_ref().and_then(|frame| frame.as_ref().ok()).and_then(Frame::data_ref) {
            Some(data) => {
                let data = data.clone();
                self.count(&data)
            }
            None => Ok(()),
        };
        Poll::Ready(match counted {
            Ok(()) => frame,
            Err(why) => Some(Err(why)),
        })
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }
}

#[cfg(test)]
mod tests {
    use std::future::poll_fn;
    use std::task::Waker;

    use http_body::Body as _;
    use tokio::sync::mpsc;

    use super::*;
    use crate::connections::connection::ConnectionLimits;
    use crate::connections::refusal::is_refused;

    const LIMIT: usize = 1_600_000;

    /// A body that the test sends piece by piece.
    struct TestBody(mpsc::UnboundedReceiver<Vec<u8>>);

    impl http_body::Body for TestBody {
        type Data = Bytes;
        type Error = Status;

        fn poll_frame(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Status>>> {
            self.0.poll_recv(cx).map(|data| data.map(|data| Ok(Frame::data(data.into()))))
        }
    }

    struct Request {
        sender: mpsc::UnboundedSender<Vec<u8>>,
        body: Pin<Box<CountedBody<TestBody>>>,
    }

    impl Request {
        fn new(limit: &PartialMessageLimit, host: u8) -> Self {
            let (sender, receiver) = mpsc::unbounded_channel();
            let connection = ConnectionLimits::new(100).open(&format!("10.0.0.{host}:1")).unwrap();
            Self { sender, body: Box::pin(CountedBody::new(TestBody(receiver), limit.clone(), connection)) }
        }

        /// The server reads `data`, or refuses the message.
        fn sends(&mut self, data: Vec<u8>) -> Result<(), String> {
            self.sender.send(data).unwrap();
            match self.body.as_mut().poll_frame(&mut Context::from_waker(Waker::noop())) {
                Poll::Ready(Some(Ok(_))) => Ok(()),
                Poll::Ready(Some(Err(status))) if is_refused(&status) => Err(status.message().to_owned()),
                other => panic!("{other:?}"),
            }
        }
    }

    /// Header and the first `has` bytes of a message of `length`.
    fn begin(length: usize, has: usize) -> Vec<u8> {
        let mut data = vec![0];
        data.extend_from_slice(&u32::try_from(length).unwrap().to_be_bytes());
        data.resize(HEADER_BYTES + has, 7);
        data
    }

    #[tokio::test]
    async fn one_sender_cannot_take_the_room_of_others_and_of_small_messages() {
        // Of what is not reserved, one alone can have half: 450,000 bytes of large ones.
        let limit = PartialMessageLimit::new(LIMIT);
        let mut partial: Vec<Request> = (0..4).map(|_| Request::new(&limit, 1)).collect();
        partial.iter_mut().for_each(|request| request.sends(begin(100_000, 1)).unwrap());
        assert_eq!(Request::new(&limit, 1).sends(begin(100_000, 0)), Err(TOO_MANY_PARTIAL.to_owned()));
        Request::new(&limit, 1).sends(begin(60_000, 10)).unwrap();
        Request::new(&limit, 2).sends(begin(100_000, 10)).unwrap();
        partial.remove(0).sends(vec![7; 99_999]).unwrap();
        Request::new(&limit, 1).sends(begin(100_000, 0)).unwrap();
    }

    #[tokio::test]
    async fn complete_and_dropped_messages_take_no_room() {
        let limit = PartialMessageLimit::new(LIMIT);
        let mut request = Request::new(&limit, 1);
        let two = [begin(100_000, 100_000), begin(9, 9), begin(50_000, 0)[..3].to_vec()].concat();
        request.sends(two).unwrap();
        assert_eq!(limit.in_use(), 0);
        request.sends(begin(50_000, 1)[3..].to_vec()).unwrap();
        assert_eq!(limit.in_use(), 50_000);
        drop(request);
        assert_eq!(limit.in_use(), 0);
    }

    #[tokio::test(start_paused = true)]
    async fn a_stalled_message_is_refused_when_others_need_the_room() {
        let limit = PartialMessageLimit::new(LIMIT);
        let mut request = Request::new(&limit, 1);
        request.sends(begin(60_000, 1)).unwrap();
        let waiting = tokio::time::timeout(STALLED_AFTER * 3, poll_fn(|cx| request.body.as_mut().poll_frame(cx)));
        assert!(waiting.await.is_err(), "there is room for others");
        let mut others: Vec<Request> = (0..4).map(|_| Request::new(&limit, 2)).collect();
        others.iter_mut().for_each(|other| other.sends(begin(100_000, 1)).unwrap());
        let refused = poll_fn(|cx| request.body.as_mut().poll_frame(cx)).await;
        assert!(refused.is_some_and(|frame| frame.is_err_and(|status| is_refused(&status))));
    }
}
