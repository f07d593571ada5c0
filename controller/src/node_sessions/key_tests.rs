//! Which nodes can read the leader's credentials (docs/internals/nodes.md#testing-the-key).
//!
//! A node that refuses a sample shows only that two hosts differ. All nodes test the same samples, so their majority
//! tells whether this node is wrong, or the leader.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Mutex, MutexGuard};

use muster_proto::wire::{KeySample, KeyTest, KeyVerdict};

/// Rounds that are kept. The results of a sample arrive within two rounds, and are needed for one more.
const ROUNDS_MAX: usize = 4;

/// The last rounds, newest first.
#[derive(Debug, Default)]
pub(crate) struct KeyTests(Mutex<VecDeque<Round>>);

/// One interval of heartbeats.
#[derive(Debug, Default)]
struct Round {
    /// `None`: the leader's munged has not answered.
    sample: Option<KeySample>,
    /// By node index.
    verdicts: BTreeMap<u32, KeyVerdict>,
    /// How many of the verdicts are `Accepted`.
    accepted: usize,
}

impl KeyTests {
    pub(crate) fn begin_round(&self, sample: Option<KeySample>) {
        let mut rounds = self.rounds();
        rounds.push_front(Round { sample, ..Round::default() });
        rounds.truncate(ROUNDS_MAX);
    }

    /// The sample that nodes get now.
    pub(crate) fn sample(&self) -> Option<KeySample> {
        self.rounds().front()?.sample.clone()
    }

    /// Ignores the result for an old sample, or for one of another leader.
    pub(crate) fn record(&self, node: u32, test: KeyTest) {
        let mut rounds = self.rounds();
        let has_sample = |round: &&mut Round| round.sample.as_ref().is_some_and(|it| it.number == test.sample);
        let Some(round) = rounds.iter_mut().find(has_sample) else { return };
        let earlier = round.verdicts.insert(node, test.verdict());
        // A node that has restarted tests the same sample again, perhaps with another key.
        round.accepted += usize::from(test.verdict() == KeyVerdict::Accepted);
        round.accepted -= usize::from(earlier == Some(KeyVerdict::Accepted));
    }

    /// The newest result of `node`.
    pub(crate) fn verdict(&self, node: u32) -> KeyVerdict {
        self.rounds().iter().find_map(|round| round.verdicts.get(&node).copied()).unwrap_or(KeyVerdict::Untested)
    }

    /// Whether `node` has refused its last two samples, and at least half of the nodes have accepted the older one.
    /// The results for the newer one are still arriving.
    pub(crate) fn is_outvoted(&self, node: u32) -> bool {
        let rounds = self.rounds();
        let mut tested = rounds.iter().filter(|round| round.verdicts.contains_key(&node));
        let (Some(newer), Some(older)) = (tested.next(), tested.next()) else { return false };
        let has_refused = |round: &Round| round.verdicts[&node] != KeyVerdict::Accepted;
        has_refused(newer) && has_refused(older) && older.accepted * 2 >= older.verdicts.len()
    }

    /// This controller no longer leads.
    pub(crate) fn clear(&self) {
        self.rounds().clear();
    }

    fn rounds(&self) -> MutexGuard<'_, VecDeque<Round>> {
        self.0.lock().expect("no holder of this lock panics")
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// Returns the nodes that were outvoted at any time. A round has a letter for each node: it accepts (y), refuses (n)
    /// or says nothing (-). An empty round has no sample.
    fn outvoted(rounds: &[&str]) -> Vec<u32> {
        let tests = KeyTests::default();
        let mut found = BTreeSet::new();
        for (number, letters) in (1..).zip(rounds) {
            tests.begin_round(if letters.is_empty() { None } else { Some(KeySample { number, signed: None }) });
            for (node, letter) in (0..).zip(letters.chars()).filter(|(_, letter)| *letter != '-') {
                let verdict = if letter == 'y' { KeyVerdict::Accepted } else { KeyVerdict::OtherKey };
                // Two heartbeats may have the same result.
                for _ in 0..2 {
                    tests.record(node, KeyTest { sample: number, verdict: verdict.into() });
                }
                if tests.is_outvoted(node) {
                    found.insert(node);
                }
            }
        }
        found.into_iter().collect()
    }

    #[test]
    fn a_node_that_keeps_differing_from_the_leader_and_half_of_the_nodes_is_outvoted() {
        assert_eq!(outvoted(&["yn", "yn"]), [1]);
        assert_eq!(outvoted(&["nyy", "", "nyy"]), [0]);
        assert_eq!(outvoted(&["yn---", "yn---"]), [1], "nodes without a verdict do not vote");
        assert_eq!(outvoted(&["yyyy", "nnnn", "ynnn", "yyyn", "yyyn"]), [3], "a rotation has missed it");
    }

    #[test]
    fn no_node_is_blamed_for_the_leader_or_for_a_rotation() {
        for (what, rounds) in [
            ("the leader has another key", &["yyy", "nnn", "nnn", "nnn", "yyy"][..]),
            ("one node shares its munged", &["yyy", "ynn", "ynn", "ynn", "yyy"]),
            ("its munged hangs", &["yyn", "", "", "", "yyn"]),
            ("a rotation begins with the leader", &["yyyy", "nnnn", "ynnn", "yyyn", "yyyy"]),
            ("it begins with the nodes", &["yyyy", "nnny", "nnnn", "nnnn", "yyyy"]),
        ] {
            assert!(outvoted(rounds).is_empty(), "{what}");
        }
    }

    #[test]
    fn a_node_that_changes_its_verdict_votes_once() {
        let tests = KeyTests::default();
        let (accepted, refused) = (KeyVerdict::Accepted, KeyVerdict::OtherKey);
        for (sample, verdicts) in [(1, [accepted, refused]), (2, [refused, refused])] {
            tests.begin_round(Some(KeySample { number: sample, signed: None }));
            for verdict in verdicts {
                (0..3).for_each(|node| tests.record(node, KeyTest { sample, verdict: verdict.into() }));
            }
        }
        assert!(!tests.is_outvoted(0));
    }

    #[test]
    fn only_a_result_for_a_recent_sample_counts() {
        let tests = KeyTests::default();
        let accepted = |sample| KeyTest { sample, verdict: KeyVerdict::Accepted.into() };
        tests.begin_round(Some(KeySample { number: 7, signed: None }));
        tests.record(0, accepted(7));
        tests.record(1, accepted(6));
        assert_eq!([tests.verdict(0), tests.verdict(1)], [KeyVerdict::Accepted, KeyVerdict::Untested]);
        for _ in 0..ROUNDS_MAX {
            tests.begin_round(None);
        }
        assert_eq!((tests.sample(), tests.verdict(0)), (None, KeyVerdict::Untested));
    }
}
