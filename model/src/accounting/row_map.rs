//! A table that copies of the accounts share until one of them changes it.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

/// See the module. Copies also share the rows that neither has replaced.
#[derive(Clone, Debug, PartialEq)]
pub struct RowMap<K, R>(Arc<BTreeMap<K, Arc<R>>>);

/// A row that was added, replaced or removed.
pub(crate) struct RowChange<'a, K, R> {
    pub(crate) key: &'a K,
    pub(crate) before: Option<&'a R>,
    pub(crate) after: Option<&'a R>,
}

impl<K: Clone + Ord, R> RowMap<K, R> {
    pub(crate) fn insert(&mut self, key: K, row: R) {
        Arc::make_mut(&mut self.0).insert(key, Arc::new(row));
    }

    pub(crate) fn remove<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<Arc<R>>
    where
        K: Borrow<Q>,
    {
        if self.0.contains_key(key) { Arc::make_mut(&mut self.0).remove(key) } else { None }
    }

    /// The rows that this version does not share with an older one, by key.
    pub(crate) fn changes<'a>(&'a self, old: &'a Self) -> Vec<RowChange<'a, K, R>> {
        let mut changes = Vec::new();
        if Arc::ptr_eq(&self.0, &old.0) {
            return changes;
        }
        let (mut olds, mut news) = (old.iter().peekable(), self.iter().peekable());
        loop {
            let order = match (olds.peek(), news.peek()) {
                (Some((one, _)), Some((other, _))) => one.cmp(other),
                (Some(_), None) => Ordering::Less,
                (None, _) => Ordering::Greater,
            };
            match (olds.next_if(|_| order.is_le()), news.next_if(|_| order.is_ge())) {
                (None, None) => return changes,
                (Some((_, before)), Some((_, after))) if Arc::ptr_eq(before, after) => {}
                (before @ Some((key, _)), after) | (before, after @ Some((key, _))) => {
                    let [before, after] = [before, after].map(|it| it.map(|(_, row)| &**row));
                    changes.push(RowChange { key, before, after });
                }
            }
        }
    }
}

impl<K, R> RowChange<'_, K, R> {
    /// Whether the row is new, is gone, or has another value there.
    pub(crate) fn alters<'a, T: PartialEq>(&'a self, part: impl Fn(&'a R) -> T) -> bool {
        self.before.map(&part) != self.after.map(&part)
    }

    /// The row before and after, as far as it exists.
    pub(crate) fn rows(&self) -> impl Iterator<Item = &R> {
        self.before.into_iter().chain(self.after)
    }
}

impl<K, R> Default for RowMap<K, R> {
    fn default() -> Self {
        Self(Arc::default())
    }
}

impl<K, R> Deref for RowMap<K, R> {
    type Target = BTreeMap<K, Arc<R>>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn changes_are_the_rows_that_were_added_replaced_or_removed() {
        let mut old = RowMap::default();
        [1, 2, 3, 5].into_iter().for_each(|key| old.insert(key, 'a'));
        let mut new = old.clone();
        assert!(new.changes(&old).is_empty());
        new.remove(&1);
        new.remove(&5);
        [0, 3, 4].into_iter().for_each(|key| new.insert(key, 'b'));
        let changes: Vec<_> = new.changes(&old).iter().map(|it| (*it.key, it.before, it.after)).collect();
        let (a, b) = (Some(&'a'), Some(&'b'));
        assert_eq!(changes, [(0, None, b), (1, a, None), (3, a, b), (4, None, b), (5, a, None)]);
    }
}
