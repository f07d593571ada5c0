//! Memory of answers, from the first row that is built until the last byte has left this process.
//!
//! Several clients may share one listing ([`crate::listing`]). Its bytes count once in the total, and once for each user who reads
//! them. A user's unread answers may not exceed the memory that is left for the others.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use muster_channel::{Holder, Peer};
use tokio::task::AbortHandle;

use crate::request::Refusal;

/// Bytes of all answers. A list of a million jobs has about 200 MB.
pub(crate) const ANSWER_BYTES_MAX: usize = 1 << 30;
/// Of these, reserved for administrators.
const RESERVED_BYTES: usize = ANSWER_BYTES_MAX / 4;
/// A connection is closed if its client does not read an answer within this time. Commands wait 20 s, and then ask again.
const READ_WITHIN: Duration = Duration::from_secs(60);
/// Smaller answers are not counted here: [`muster_channel::serve`] bounds their number.
pub(crate) const SMALL_BYTES: usize = 4 * 1024;

/// The memory that all answers share. Clones are the same memory.
#[derive(Clone, Debug)]
pub(crate) struct AnswerMemory {
    bytes_max: usize,
    reserved: usize,
    used: Arc<Mutex<Used>>,
}

#[derive(Debug, Default)]
struct Used {
    bytes: usize,
    unread: BTreeMap<Holder, usize>,
}

/// The memory of one answer, until it is dropped.
#[derive(Debug)]
pub(crate) struct ReservedMemory {
    answers: AnswerMemory,
    for_trusted: bool,
    bytes: usize,
    /// How many unread copies each holder has.
    readers: Mutex<BTreeMap<Holder, usize>>,
}

/// An answer on its way to a client, until its last byte is written.
#[derive(Debug)]
pub(crate) struct UnreadAnswer {
    memory: Arc<ReservedMemory>,
    holder: Holder,
    patience: AbortHandle,
}

impl Default for AnswerMemory {
    fn default() -> Self {
        Self::new(ANSWER_BYTES_MAX, RESERVED_BYTES)
    }
}

impl AnswerMemory {
    fn new(bytes_max: usize, reserved: usize) -> Self {
        Self { bytes_max, reserved, used: Arc::default() }
    }

    /// Memory for an answer that is about to be built. `for_trusted`: it may use the reserve.
    pub(crate) fn begin(&self, for_trusted: bool) -> ReservedMemory {
        ReservedMemory { answers: self.clone(), for_trusted, bytes: 0, readers: Mutex::default() }
    }

    /// Whether `holder` may have another answer. Asked before any work is done for it.
    pub(crate) fn has_room(&self, holder: Holder) -> bool {
        let used = self.used();
        let unread = used.unread.get(&holder).copied().unwrap_or(0);
        unread < self.left(&used, holder == Holder::Trusted)
    }

    /// `data` for `peer`, counted until it is written. `None`: this peer has too many unread answers.
    pub(crate) fn send(&self, peer: &Peer, data: Bytes) -> Option<Bytes> {
        Some(self.reserve(peer, data.len())?.hold(data))
    }

    /// Memory for an answer of so many bytes that only `peer` reads.
    pub(crate) fn reserve(&self, peer: &Peer, bytes: usize) -> Option<Arc<UnreadAnswer>> {
        let mut memory = self.begin(peer.holder() == Holder::Trusted);
        if memory.grow(bytes) { Arc::new(memory).read_by(peer) } else { None }
    }

    /// Memory of all answers, complete or being built.
    pub(crate) fn bytes(&self) -> usize {
        self.used().bytes
    }

    fn left(&self, used: &Used, for_trusted: bool) -> usize {
        let reserved = if for_trusted { 0 } else { self.reserved };
        self.bytes_max.saturating_sub(reserved + used.bytes)
    }

    fn used(&self) -> MutexGuard<'_, Used> {
        // The mutex protects counts only, which are valid even after a panic.
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ReservedMemory {
    /// Memory for a part of the same answer that is dropped by itself.
    pub(crate) fn another(&self) -> Self {
        self.answers.begin(self.for_trusted)
    }

    /// Takes `bytes` more. `false`: there is no memory left.
    pub(crate) fn grow(&mut self, bytes: usize) -> bool {
        let mut used = self.answers.used();
        if bytes > self.answers.left(&used, self.for_trusted) {
            return false;
        }
        used.bytes += bytes;
        self.bytes += bytes;
        true
    }

    /// Takes `bytes` more, or refuses the request.
    pub(crate) fn take(&mut self, bytes: usize) -> Result<(), Refusal> {
        match self.grow(bytes) {
            true => Ok(()),
            false => Err(Refusal::busy("answers that are not read yet take all the memory for them")),
        }
    }

    /// Returns what was only needed to build the answer.
    pub(crate) fn shrink_to(&mut self, bytes: usize) {
        let less = self.bytes.saturating_sub(bytes);
        self.answers.used().bytes -= less;
        self.bytes -= less;
    }

    /// Counts it among the unread answers of `peer`. `None`: this peer has too many. One answer is always allowed.
    pub(crate) fn read_by(self: &Arc<Self>, peer: &Peer) -> Option<Arc<UnreadAnswer>> {
        let holder = peer.holder();
        let mut readers = self.readers();
        if !readers.contains_key(&holder) {
            let mut used = self.answers.used();
            let left = self.answers.left(&used, false);
            let unread = used.unread.entry(holder).or_default();
            if *unread > 0 && *unread + self.bytes > left && holder != Holder::Trusted {
                return None;
            }
            *unread += self.bytes;
        }
        *readers.entry(holder).or_default() += 1;
        drop(readers);
        let slow = peer.clone();
        let patience = muster_channel::spawn(async move {
            tokio::time::sleep(READ_WITHIN).await;
            tracing::debug!(peer = slow.address, "a client did not read an answer in time: its connection is closed");
            slow.close();
        });
        Some(Arc::new(UnreadAnswer { memory: self.clone(), holder, patience: patience.abort_handle() }))
    }

    fn readers(&self) -> MutexGuard<'_, BTreeMap<Holder, usize>> {
        self.readers.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl UnreadAnswer {
    /// `data`, which keeps this object alive until it is written.
    pub(crate) fn hold(self: &Arc<Self>, data: Bytes) -> Bytes {
        Bytes::from_owner(HeldBytes { data, _reading: self.clone() })
    }
}

struct HeldBytes {
    data: Bytes,
    _reading: Arc<UnreadAnswer>,
}

impl AsRef<[u8]> for HeldBytes {
    fn as_ref(&self) -> &[u8] {
        &self.data
    }
}

impl Drop for ReservedMemory {
    fn drop(&mut self) {
        self.answers.used().bytes -= self.bytes;
    }
}

impl Drop for UnreadAnswer {
    fn drop(&mut self) {
        self.patience.abort();
        let mut readers = self.memory.readers();
        let Some(answers) = readers.get_mut(&self.holder) else { return };
        *answers -= 1;
        if *answers > 0 {
            return;
        }
        readers.remove(&self.holder);
        let mut used = self.memory.answers.used();
        let unread = used.unread.entry(self.holder).or_default();
        *unread -= self.memory.bytes;
        if *unread == 0 {
            used.unread.remove(&self.holder);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(host: u8) -> Peer {
        Peer::plain(format!("10.0.0.{host}:1"))
    }

    fn listing(answers: &AnswerMemory, bytes: usize) -> Arc<ReservedMemory> {
        let mut memory = answers.begin(false);
        assert!(memory.grow(bytes));
        Arc::new(memory)
    }

    #[tokio::test]
    async fn a_client_that_does_not_read_reaches_a_limit_while_others_are_served() {
        let answers = AnswerMemory::new(1_000, 200);
        let slow: Vec<_> = std::iter::from_fn(|| answers.send(&peer(1), vec![0; 50].into())).collect();
        assert_eq!((slow.len(), answers.bytes()), (8, 400));
        assert!(!answers.has_room(peer(1).holder()) && answers.has_room(peer(2).holder()));
        assert!(answers.send(&peer(2), vec![0; 200].into()).is_some());
        drop(slow);
        assert!(answers.has_room(peer(1).holder()));
        assert!(answers.bytes() == 0 && answers.used().unread.is_empty());
    }

    #[tokio::test]
    async fn a_shared_listing_counts_once_for_all_and_once_for_each_of_its_readers() {
        let answers = AnswerMemory::new(1_000, 0);
        let shared = listing(&answers, 300);
        let readers: Vec<_> = (0..100).map(|number| shared.read_by(&peer(number % 5)).unwrap()).collect();
        assert_eq!((answers.bytes(), answers.used().unread.values().sum::<usize>()), (300, 5 * 300));
        let part = readers[0].hold(vec![1, 2].into());
        drop((readers, shared));
        assert_eq!((&part[..], answers.bytes()), (&[1, 2][..], 300), "one part is not written yet");
        drop(part);
        assert_eq!(answers.bytes(), 0);
    }

    #[tokio::test]
    async fn administrators_have_a_reserve() {
        let answers = AnswerMemory::new(1_000, 200);
        let _users = listing(&answers, 800);
        assert!(!answers.begin(false).grow(1));
        assert!(answers.begin(true).grow(200));
    }
}
