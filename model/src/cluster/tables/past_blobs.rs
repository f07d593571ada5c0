//! The scripts and environments that only the history names (`AccountingStoreFlags`), by age. Derived, never stored.

use std::collections::{BTreeMap, BTreeSet};

use muster_proto::durable::BlobRow;

use crate::cluster::tables::blobs::BlobKey;

/// Scripts and environments of past jobs. Every controller keeps a row for each in memory.
const PAST_BLOBS_MAX: usize = 200_000;
/// Their size. Every snapshot has them.
const PAST_BYTES_MAX: u64 = 2 << 30;
/// One user may have this part of both.
const PARTS_OF_USER: u16 = 10;

/// See the module.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct PastBlobs {
    all: Shelf,
    by_owner: BTreeMap<u32, Shelf>,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Shelf {
    by_age: BTreeSet<(u64, BlobKey)>,
    bytes: u64,
}

impl PastBlobs {
    pub(super) fn add(&mut self, key: BlobKey, row: &BlobRow) {
        for shelf in [&mut self.all, self.by_owner.entry(key.owner()).or_default()] {
            shelf.by_age.insert((row.kept_ms, key));
            shelf.bytes += row.size;
        }
    }

    pub(super) fn remove(&mut self, key: &BlobKey, row: &BlobRow) {
        for shelf in [&mut self.all, self.by_owner.entry(key.owner()).or_default()] {
            shelf.by_age.remove(&(row.kept_ms, *key));
            shelf.bytes -= row.size;
        }
        if self.by_owner.get(&key.owner()).is_some_and(|own| own.by_age.is_empty()) {
            self.by_owner.remove(&key.owner());
        }
    }

    /// The blob that has to go before `owner` may keep another one of this size. `None`: there is room.
    pub(super) fn in_the_way(&self, owner: u32, size: u64) -> Option<BlobKey> {
        let own = self.by_owner.get(&owner).and_then(|own| own.oldest_if_full(size, PARTS_OF_USER));
        own.or_else(|| self.all.oldest_if_full(size, 1))
    }
}

impl Shelf {
    fn oldest_if_full(&self, more_bytes: u64, parts: u16) -> Option<BlobKey> {
        let is_full = self.by_age.len() >= PAST_BLOBS_MAX / usize::from(parts)
            || self.bytes + more_bytes > PAST_BYTES_MAX / u64::from(parts);
        self.by_age.first().filter(|_| is_full).map(|(_, key)| *key)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_displaces_own_scripts_first_and_those_of_others_only_when_all_is_full() {
        let (mut past, size) = (PastBlobs::default(), PAST_BYTES_MAX / u64::from(PARTS_OF_USER));
        let key = |owner| BlobKey::new(owner, &[7; 32]).unwrap();
        let row = |owner: u32| BlobRow { size, kept_ms: 100 - u64::from(owner), ..BlobRow::default() };
        (0..9).for_each(|owner| past.add(key(owner), &row(owner)));
        assert_eq!((past.in_the_way(3, 1), past.in_the_way(9, size)), (Some(key(3)), None));
        past.add(key(9), &row(9));
        assert_eq!(past.in_the_way(10, size), Some(key(9)));
        (0..10).for_each(|owner| past.remove(&key(owner), &row(owner)));
        assert_eq!(past, PastBlobs::default());
    }
}
