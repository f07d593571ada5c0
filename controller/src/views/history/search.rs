//! Searches a long range of the history with two threads, if few of its rows are wanted.
//!
//! A read looks at a fixed number of rows. The next rows probably take a similar stretch of keys, so a second thread begins
//! behind that stretch. If the first thread does not get so far, the second one's result is dropped.

use std::thread;

use muster_model::cluster::KeyRange;
use muster_raft_store::FoundRows;

use crate::request::Refusal;
use crate::state::PART_RECORDS;

/// Reads at most [`PART_RECORDS`] wanted rows at the start of a range.
type Find<'a> = dyn Fn(&KeyRange) -> Result<FoundRows, Refusal> + Sync + 'a;

/// See the module.
#[derive(Default)]
pub(super) struct Search {
    /// The distance of keys that the last read has covered. `None`: its range has ended, or it has found enough.
    stretch: Option<u128>,
}

impl Search {
    /// The first wanted rows of `range`. It must continue the range of the last call, unless that one has ended.
    pub(super) fn read(&mut self, range: &KeyRange, find: &Find<'_>) -> Result<FoundRows, Refusal> {
        let Some(middle) = self.middle(range) else { return Ok(self.measured(range, find(range)?)) };
        let near = KeyRange { to: middle.clone(), ..range.clone() };
        let far = KeyRange { from: middle, ..range.clone() };
        let (of_near, of_far) = side_by_side(|| find(&near), || find(&far));
        let mut found = of_near?;
        if found.next.is_some() {
            return Ok(self.measured(&near, found));
        }
        let FoundRows { rows, next } = self.measured(&far, of_far?);
        found.rows.extend(rows);
        Ok(FoundRows { next, ..found })
    }

    /// Where the second thread begins. The first one gets a little less than a stretch, so that it seldom falls short.
    fn middle(&self, range: &KeyRange) -> Option<Vec<u8>> {
        let middle = position(&range.from).checked_add(self.stretch? / 8 * 7)?.to_be_bytes().to_vec();
        (range.from < middle && middle < range.to).then_some(middle)
    }

    fn measured(&mut self, range: &KeyRange, found: FoundRows) -> FoundRows {
        let next = found.next.as_ref().filter(|_| found.rows.len() < PART_RECORDS);
        self.stretch = next.map(|next| position(next) - position(&range.from));
        found
    }
}

/// The first 16 bytes of a key, as a number.
fn position(key: &[u8]) -> u128 {
    u128::from_be_bytes(std::array::from_fn(|at| key.get(at).copied().unwrap_or(0)))
}

/// The new thread has the low priority of this one. If the system has no thread to spare, this one does both.
fn side_by_side<T: Send>(first: impl FnOnce() -> T, second: impl Fn() -> T + Sync) -> (T, T) {
    thread::scope(|scope| {
        let helper = thread::Builder::new().spawn_scoped(scope, &second);
        let of_first = first();
        let of_second = match helper {
            Ok(helper) => helper.join().expect("a read does not panic"),
            Err(_) => second(),
        };
        (of_first, of_second)
    })
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use muster_model::cluster::Table;
    use proptest::prelude::*;

    use super::*;

    const ROWS_A_READ: usize = 16;

    fn key(number: u32) -> Vec<u8> {
        [&[1][..], &number.to_be_bytes(), &[7; 16]].concat()
    }

    /// Returns the keys that a search finds, and the number of its steps.
    fn search(keys: &BTreeSet<Vec<u8>>) -> (Vec<Vec<u8>>, usize) {
        let find = |range: &KeyRange| {
            let mut keys = keys.range(range.from.clone()..range.to.clone()).cloned();
            let rows = keys.by_ref().take(ROWS_A_READ).map(|key| (key, Vec::new())).collect();
            Ok(FoundRows { rows, next: keys.next() })
        };
        let (mut search, mut listed, mut steps) = (Search::default(), Vec::new(), 0);
        let mut next = Some(vec![1]);
        while let Some(from) = next {
            let found = search.read(&KeyRange { table: Table::History, from, to: vec![2] }, &find).unwrap();
            listed.extend(found.rows.into_iter().map(|(key, _)| key));
            (next, steps) = (found.next, steps + 1);
        }
        (listed, steps)
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn keys_in_clumps_come_once_and_in_order_and_take_no_more_steps(
            numbers in proptest::collection::vec((any::<u32>(), 0..32u32), 0..300),
        ) {
            let keys: BTreeSet<Vec<u8>> = numbers.into_iter().map(|(random, bits)| key(random >> bits)).collect();
            let (listed, steps) = search(&keys);
            prop_assert!(steps <= keys.len().div_ceil(ROWS_A_READ).max(1));
            prop_assert_eq!(listed, Vec::from_iter(keys));
        }
    }

    #[test]
    fn evenly_spread_keys_take_little_more_than_half_of_the_steps() {
        let (listed, steps) = search(&(0..1_600).map(|number| key(1_000 * number)).collect());
        assert_eq!(listed.len(), 1_600);
        assert!(steps < 60, "{steps} steps");
    }
}
