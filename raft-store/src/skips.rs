//! The log entries that were skipped on this replica. Replicas that skipped different entries have different states, so
//! they must never form a majority together. Each frame begins with the sender's mark, and a frame with another mark is
//! refused.
//!
//! The mark is a sum over the skipped indices, so their order does not matter. It is 0 if no entry was skipped. An
//! empty replica adopts the mark of the first leader that sends it entries or a snapshot.
//!
//! The lift of a store counts as a skipped entry, because it changes the state outside the log too. Every release checks
//! the mark, so lifted stores and others stay apart whichever program runs them.

use std::collections::BTreeSet;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use futures::future::{BoxFuture, FutureExt};
use futures::stream::{BoxStream, StreamExt};
use muster_model::cluster::FEATURE_LEVEL_MIN;
use prost::Message;

use crate::appender::{Appender, Effect};
use crate::encoding::{LogRecord, SkipsRecord};
use crate::errors::{JOIN_ANEW, OLDER_RELEASES_PAGE};
use crate::identity::Peer;
use crate::splitmix64;
use crate::store::{Fact, LogOp, Store, failure};
use crate::transport::{PeerExchange, RaftKind, Transport, Unreachable};

/// Length of the mark at the beginning of a frame.
const MARK_BYTES: usize = 8;
/// DURABLE: the index that stands for the lift to this level. No log becomes so long.
pub(crate) const LIFT: u64 = u64::MAX - FEATURE_LEVEL_MIN as u64;

/// The mark after `index` was skipped too.
pub(crate) fn add(mark: u64, index: u64) -> u64 {
    mark.wrapping_add(splitmix64::mix(index))
}

/// Reads the record of skipped entries.
pub(crate) fn read_record(store: &dyn Store) -> io::Result<SkipsRecord> {
    let record = store.log().fact(Fact::Skips)?;
    record.map_or(Ok(SkipsRecord::default()), |bytes| SkipsRecord::decode(&bytes[..]).map_err(failure))
}

/// Reads entry `index`. `None`: the log does not have it.
pub(crate) fn read_entry(store: &dyn Store, index: u64) -> io::Result<Option<LogRecord>> {
    store.log().read(index, index + 1, 1)?.pop().map(LogRecord::decode).transpose().map_err(failure)
}

/// The mark of this replica. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct SkipMark {
    mark: Arc<AtomicU64>,
    /// Refused peers that were logged.
    logged: Arc<Mutex<BTreeSet<u64>>>,
}

impl SkipMark {
    pub(crate) fn read(store: &dyn Store) -> io::Result<SkipMark> {
        let mark = read_record(store)?.mark;
        Ok(SkipMark { mark: Arc::new(AtomicU64::new(mark)), logged: Arc::default() })
    }

    /// Sets the mark of an empty replica to that of its leader.
    pub(crate) async fn adopt(&self, mark: u64, log: &Appender) -> io::Result<()> {
        let record = SkipsRecord { mark, indices: Vec::new() };
        log.write(vec![LogOp::Set(Fact::Skips, record.encode_to_vec())], Effect::Fact).await?;
        self.mark.store(mark, Ordering::SeqCst);
        Ok(())
    }

    fn add_to(&self, body: &Bytes) -> Bytes {
        let mut frame = BytesMut::with_capacity(MARK_BYTES + body.len());
        frame.put_u64_le(self.mark.load(Ordering::SeqCst));
        frame.extend_from_slice(body);
        frame.freeze()
    }

    /// The body of a frame. `Err`: the sender has another mark, which is returned.
    pub(crate) fn remove_from(&self, frame: &Bytes) -> Result<Bytes, u64> {
        let mark = frame.first_chunk::<MARK_BYTES>().map_or(0, |mark| u64::from_le_bytes(*mark));
        if frame.len() < MARK_BYTES || mark != self.mark.load(Ordering::SeqCst) {
            return Err(mark);
        }
        Ok(frame.slice(MARK_BYTES..))
    }

    /// Whether this store was lifted, and that of a peer with the mark `other` was not.
    pub(crate) fn is_lifted_without(&self, other: u64) -> bool {
        add(other, LIFT) == self.mark.load(Ordering::SeqCst)
    }

    /// Why frames of `peer`, which has the mark `other`, are refused. The first refusal of a peer is logged.
    pub(crate) fn refusal(&self, peer: u64, other: u64) -> String {
        let why = if self.is_lifted_without(other) {
            format!(
                "muster-migrate has raised this store to feature level {FEATURE_LEVEL_MIN}, and not that of replica \
                 {peer}. If the other controllers run below that level, stop them and convert their stores too. \
                 Otherwise {JOIN_ANEW}. See {OLDER_RELEASES_PAGE}"
            )
        } else if add(self.mark.load(Ordering::SeqCst), LIFT) == other {
            format!(
                "muster-migrate has converted the store of replica {peer}, and not this one. See {OLDER_RELEASES_PAGE}"
            )
        } else {
            format!(
                "replica {peer} and this one did not skip the same log entries: run \"muster-controller --skip-entry\" \
                 on both, or empty the state directory of the one that is wrong"
            )
        };
        if self.logged.lock().unwrap_or_else(PoisonError::into_inner).insert(peer) {
            tracing::error!(why, "a controller was refused");
        }
        why
    }
}

/// A transport that puts the mark before each frame.
pub(crate) struct MarkingTransport {
    pub(crate) mark: SkipMark,
    pub(crate) inner: Arc<dyn Transport>,
}

struct MarkingExchange {
    mark: SkipMark,
    inner: Arc<dyn PeerExchange>,
}

impl PeerExchange for MarkingExchange {
    fn call(&self, kind: RaftKind, body: Bytes, timeout: Duration) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        self.inner.call(kind, self.mark.add_to(&body), timeout)
    }
}

impl Transport for MarkingTransport {
    fn call(
        &self,
        to: &Peer,
        kind: RaftKind,
        body: Bytes,
        timeout: Duration,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        self.inner.call(to, kind, self.mark.add_to(&body), timeout)
    }

    fn exchange(&self, to: &Peer, timeout: Duration) -> BoxFuture<'static, Result<Arc<dyn PeerExchange>, Unreachable>> {
        let (mark, opening) = (self.mark.clone(), self.inner.exchange(to, timeout));
        async move { Ok(Arc::new(MarkingExchange { mark, inner: opening.await? }) as Arc<dyn PeerExchange>) }.boxed()
    }

    /// The mark is a frame of its own before the chunks.
    fn stream(
        &self,
        to: &Peer,
        kind: RaftKind,
        chunks: BoxStream<'static, Bytes>,
    ) -> BoxFuture<'static, Result<Bytes, Unreachable>> {
        let mark = futures::stream::once(std::future::ready(self.mark.add_to(&Bytes::new())));
        self.inner.stream(to, kind, mark.chain(chunks).boxed())
    }
}
