//! Which links are cut now.

use std::sync::{Arc, Mutex};
use std::task::{Context, Poll, Waker};

use crate::oracle::Oracle;
use crate::oracle::links::{Cut, Loss};

/// A message of more bytes needs a full-sized packet.
const SMALL_BYTES_MAX: usize = 1_200;

/// The cuts are those of the oracle's record. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Links {
    oracle: Oracle,
    /// The tasks that wait for a link.
    waiting: Arc<Mutex<Vec<Waker>>>,
}

impl Links {
    pub(crate) fn new(oracle: &Oracle) -> Self {
        Self { oracle: oracle.clone(), waiting: Arc::default() }
    }

    /// Returns the number of the cut.
    pub(crate) fn cut(&self, from: String, to: String, loss: Loss, now_ms: u64) -> usize {
        let cuts = &mut self.oracle.seen().links.cuts;
        cuts.push(Cut { from, to, loss, began_ms: now_ms, over_ms: None });
        cuts.len() - 1
    }

    pub(crate) fn repair(&self, cut: usize, now_ms: u64) {
        self.oracle.seen().links.cuts[cut].over_ms = Some(now_ms);
        let waiting = std::mem::take(&mut *self.waiting.lock().expect("no holder of this lock panics"));
        waiting.into_iter().for_each(Waker::wake);
    }

    /// Ready if a message of so many bytes passes.
    pub(super) fn poll_passes(&self, from: &str, to: &str, bytes: usize, cx: &Context<'_>) -> Poll<()> {
        let loses = |cut: &Cut| {
            let is_too_large = cut.loss == Loss::All || bytes > SMALL_BYTES_MAX;
            cut.over_ms.is_none() && cut.from == from && cut.to == to && is_too_large
        };
        if !self.oracle.seen().links.cuts.iter().any(loses) {
            return Poll::Ready(());
        }
        self.waiting.lock().expect("no holder of this lock panics").push(cx.waker().clone());
        Poll::Pending
    }

    /// Waits until the small packets that open a connection pass in both directions.
    pub(crate) async fn until_connects(&self, one: &str, other: &str) {
        std::future::poll_fn(|cx| {
            std::task::ready!(self.poll_passes(one, other, 0, cx));
            self.poll_passes(other, one, 0, cx)
        })
        .await;
    }
}
