//! The log entries that each peer has acknowledged to this leader, and the peers that lost such entries.
//!
//! A follower syncs entries before it acknowledges them, and it never removes an acknowledged entry under the same
//! leader. So if it later lacks one, its disk has lost synced data. Only the leader can notice that: the follower
//! itself starts normally if its watermark is older than the loss. openraft must not see the answer of such a follower.
//! It treats the answer as a bug of its own and panics, or searches an empty range.
//!
//! Only acknowledgements from before a frame was sent count against the answer to that frame, because an answer from
//! before the loss may arrive late. A new leader has no acknowledgements yet, so ordinary conflicts after an election
//! are no evidence.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::{LogId, Vote};

/// The acknowledgements of all peers, each in the newest leadership of this replica.
#[derive(Debug, Default)]
pub(crate) struct PeerAcknowledgements(Mutex<BTreeMap<u64, PeerState>>);

#[derive(Debug)]
struct PeerState {
    /// The leadership in which the peer acknowledged.
    vote: Vote,
    up_to: Option<LogId>,
    lost_entries: bool,
}

impl PeerState {
    fn new(vote: Vote) -> PeerState {
        PeerState { vote, up_to: None, lost_entries: false }
    }
}

impl PeerAcknowledgements {
    fn peers(&self) -> MutexGuard<'_, BTreeMap<u64, PeerState>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The last entry that `peer` has acknowledged to the leader of `vote`.
    pub(super) fn up_to(&self, peer: u64, vote: &Vote) -> Option<LogId> {
        self.peers().get(&peer).filter(|known| known.vote == *vote)?.up_to
    }

    /// `peer` acknowledged all entries up to `up_to`. A late answer to an earlier leadership changes nothing.
    pub(super) fn note(&self, peer: u64, vote: &Vote, up_to: Option<LogId>) {
        let mut peers = self.peers();
        let known = peers.entry(peer).or_insert_with(|| PeerState::new(*vote));
        if *vote < known.vote {
            return;
        }
        if known.vote != *vote {
            *known = PeerState::new(*vote);
        }
        known.up_to = known.up_to.max(up_to);
    }

    /// `peer` answered that it lacks the entry at `missing`. `before` is what it had acknowledged when the request was
    /// sent. Returns true if this is the first evidence that the peer lost entries. From then on it is distrusted.
    pub(super) fn note_missing(&self, peer: u64, vote: &Vote, missing: LogId, before: Option<LogId>) -> bool {
        let mut peers = self.peers();
        let known = peers.get_mut(&peer).filter(|known| known.vote == *vote);
        let lost = before.is_some_and(|before| missing.index <= before.index);
        known.is_some_and(|known| lost && !std::mem::replace(&mut known.lost_entries, true))
    }

    /// Whether `peer` does not count in the leadership of `vote`.
    pub(super) fn is_distrusted(&self, peer: u64, vote: &Vote) -> bool {
        self.peers().get(&peer).is_some_and(|known| known.vote == *vote && known.lost_entries)
    }

    /// The peers that do not count in the leadership of `term`, and the last index that each has acknowledged.
    pub(crate) fn distrusted(&self, term: u64) -> Vec<(u64, u64)> {
        let peers = self.peers();
        let of_term = peers.iter().filter(|(_, known)| known.lost_entries && known.vote.leader_id.term == term);
        of_term.map(|(peer, known)| (*peer, known.up_to.map_or(0, |id| id.index))).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn id(term: u64, index: u64) -> LogId {
        LogId::new(openraft::vote::leader_id_std::CommittedLeaderId::new(term), index)
    }

    #[test]
    fn a_peer_that_lacks_an_acknowledged_entry_is_distrusted_until_the_next_leadership() {
        let (known, vote) = (PeerAcknowledgements::default(), Vote::new_committed(3, 1));
        known.note(2, &vote, Some(id(2, 7)));
        known.note(2, &vote, Some(id(2, 5)));
        let before = known.up_to(2, &vote);
        assert_eq!(before, Some(id(2, 7)), "the newest counts");
        assert!(!known.note_missing(2, &vote, id(3, 8), before), "it never had that entry");
        assert!(!known.is_distrusted(2, &vote));
        assert!(known.note_missing(2, &vote, id(2, 7), before), "the first evidence");
        assert!(!known.note_missing(2, &vote, id(2, 7), before), "known already");
        assert!(known.is_distrusted(2, &vote) && !known.is_distrusted(3, &vote));
        assert_eq!(known.distrusted(3), [(2, known.up_to(2, &vote).unwrap().index)]);
        assert_eq!(known.distrusted(4), []);
        let later = Vote::new_committed(4, 1);
        assert!(!known.is_distrusted(2, &later) && known.up_to(2, &later).is_none());
        known.note(2, &later, Some(id(2, 5)));
        assert!(!known.is_distrusted(2, &later) && known.distrusted(3).is_empty());
    }

    #[test]
    fn a_late_answer_to_an_earlier_leadership_does_not_restore_the_trust() {
        let known = PeerAcknowledgements::default();
        let vote = Vote::new_committed(5, 1);
        known.note(2, &vote, Some(id(5, 9)));
        assert!(known.note_missing(2, &vote, id(5, 9), Some(id(5, 9))));
        known.note(2, &Vote::new_committed(3, 1), Some(id(3, 7)));
        assert!(known.is_distrusted(2, &vote));
        assert_eq!(known.up_to(2, &vote), Some(id(5, 9)));
    }

    #[test]
    fn acknowledgements_that_came_after_the_request_are_no_evidence() {
        let (known, vote) = (PeerAcknowledgements::default(), Vote::new_committed(3, 1));
        let before = known.up_to(2, &vote);
        known.note(2, &vote, Some(id(2, 7)));
        assert!(!known.note_missing(2, &vote, id(2, 6), before));
        assert!(known.distrusted(3).is_empty());
    }
}
