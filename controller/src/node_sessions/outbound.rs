//! Messages on their way to one node.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use futures::stream::{BoxStream, StreamExt};
use muster_proto::wire::{ToNode, to_node};
use prost::Message;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

/// Messages that wait for one node. Orders beyond that are dropped, and derived again later.
const MESSAGES_WAITING_MAX: usize = 256;
/// Bytes that wait for one node, because an order may carry a script and its environment. A single larger order may wait alone.
const WAITING_BYTES_MAX: usize = 64 * 1024 * 1024;

/// Sends messages to one node, in order.
#[derive(Clone, Debug)]
pub(crate) struct Outbound {
    /// With their sizes, bytes.
    messages: mpsc::Sender<(ToNode, usize)>,
    waiting_bytes: Arc<AtomicUsize>,
}

/// The session has ended.
#[derive(Debug)]
pub(crate) struct Closed;

impl Outbound {
    /// The sender, and the messages to send.
    pub(crate) fn open() -> (Self, BoxStream<'static, Result<ToNode, Status>>) {
        let (messages, sent) = mpsc::channel(MESSAGES_WAITING_MAX);
        let outbound = Self { messages, waiting_bytes: Arc::default() };
        let waiting_bytes = outbound.waiting_bytes.clone();
        let take = move |(message, bytes)| {
            waiting_bytes.fetch_sub(bytes, Ordering::Relaxed);
            Ok(message)
        };
        (outbound, ReceiverStream::new(sent).map(take).boxed())
    }

    /// Sends `message`. Waits until there is room for it.
    pub(crate) async fn send(&self, message: ToNode) -> Result<(), Closed> {
        let room = self.messages.reserve().await.map_err(|_| Closed)?;
        let bytes = message.encoded_len();
        self.waiting_bytes.fetch_add(bytes, Ordering::Relaxed);
        room.send((message, bytes));
        Ok(())
    }

    /// Sends `message` if there is room for it. Returns whether there was.
    pub(crate) fn try_send(&self, message: ToNode) -> bool {
        let (waiting, bytes) = (self.waiting_bytes.load(Ordering::Relaxed), message.encoded_len());
        if waiting > 0 && waiting + bytes > WAITING_BYTES_MAX {
            return false;
        }
        let Ok(room) = self.messages.try_reserve() else { return false };
        self.waiting_bytes.fetch_add(bytes, Ordering::Relaxed);
        room.send((message, bytes));
        true
    }

    /// Messages that wait to be sent.
    pub(crate) fn waiting(&self) -> usize {
        self.messages.max_capacity() - self.messages.capacity()
    }
}

/// A message for a node.
pub(crate) fn message(body: to_node::Body) -> ToNode {
    ToNode { body: Some(body) }
}

#[cfg(test)]
mod tests {
    use muster_proto::wire::{LaunchStep, Order, order};

    use super::*;

    #[test]
    fn a_message_takes_little_room_in_the_queue_of_each_node() {
        assert!(size_of::<ToNode>() <= 256, "{}", size_of::<ToNode>());
    }

    #[tokio::test]
    async fn large_orders_are_bounded_by_bytes() {
        let (outbound, mut messages) = Outbound::open();
        let order = |bytes: usize| {
            let launch = LaunchStep { script: vec![0; bytes].into(), ..LaunchStep::default() };
            message(to_node::Body::Order(Box::new(Order {
                body: Some(order::Body::LaunchStep(launch)),
                ..Order::default()
            })))
        };
        assert!(outbound.try_send(order(WAITING_BYTES_MAX + 1)), "alone");
        assert!(!outbound.try_send(order(1)));
        messages.next().await.expect("the first").expect("no error");
        assert!(outbound.try_send(order(WAITING_BYTES_MAX - 100)) && !outbound.try_send(order(100)));
        assert_eq!(outbound.waiting(), 1);
    }
}
