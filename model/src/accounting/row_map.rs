//! A table that copies of the accounts share, apart from the pages that one of them has changed.

use std::borrow::Borrow;
use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::ops::Index;
use std::sync::Arc;

/// See the module. Copies also share the rows that neither has replaced. No page is empty.
#[derive(Clone, Debug, PartialEq)]
pub struct RowMap<K, R>(Arc<Shared<u32, Shared<K, R>>>);

type Shared<K, V> = BTreeMap<K, Arc<V>>;

/// The key of a row.
pub trait Paged: Ord {
    /// A higher key never has a lower page.
    fn page(&self) -> u32;
}

/// A row that was added, replaced or removed.
pub(crate) struct RowChange<'a, K, R> {
    pub(crate) key: &'a K,
    pub(crate) before: Option<&'a R>,
    pub(crate) after: Option<&'a R>,
}

impl<K: Clone + Paged, R> RowMap<K, R> {
    /// One row.
    pub fn get<Q: Paged + ?Sized>(&self, key: &Q) -> Option<&Arc<R>>
    where
        K: Borrow<Q>,
    {
        self.0.get(&key.page())?.get(key)
    }

    /// Whether there is such a row.
    pub fn contains_key<Q: Paged + ?Sized>(&self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        self.get(key).is_some()
    }

    /// By key.
    pub fn iter(&self) -> impl Iterator<Item = (&K, &Arc<R>)> {
        self.0.values().flat_map(|page| page.iter())
    }

    /// Ascending.
    pub fn keys(&self) -> impl Iterator<Item = &K> {
        self.iter().map(|(key, _)| key)
    }

    /// By key.
    pub fn values(&self) -> impl Iterator<Item = &Arc<R>> {
        self.iter().map(|(_, row)| row)
    }

    /// The number of rows.
    pub fn len(&self) -> usize {
        self.0.values().map(|page| page.len()).sum()
    }

    /// Whether it has no row.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(crate) fn insert(&mut self, key: K, row: R) {
        Arc::make_mut(Arc::make_mut(&mut self.0).entry(key.page()).or_default()).insert(key, Arc::new(row));
    }

    pub(crate) fn remove<Q: Paged + ?Sized>(&mut self, key: &Q) -> Option<Arc<R>>
    where
        K: Borrow<Q>,
    {
        self.get(key)?;
        let pages = Arc::make_mut(&mut self.0);
        let page = Arc::make_mut(pages.get_mut(&key.page())?);
        let row = page.remove(key);
        if page.is_empty() {
            pages.remove(&key.page());
        }
        row
    }

    /// The rows that this version does not share with an older one, by key.
    pub(crate) fn changes<'a>(&'a self, old: &'a Self) -> Vec<RowChange<'a, K, R>> {
        if Arc::ptr_eq(&self.0, &old.0) {
            return Vec::new();
        }
        let pages = not_shared(Some(&old.0), Some(&self.0));
        pages.into_iter().flat_map(|page| not_shared(page.before, page.after)).collect()
    }
}

fn not_shared<'a, K: Ord, V>(old: Option<&'a Shared<K, V>>, new: Option<&'a Shared<K, V>>) -> Vec<RowChange<'a, K, V>> {
    let mut changes = Vec::new();
    let [mut olds, mut news] = [old, new].map(|all| all.into_iter().flatten().peekable());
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

impl<K: Clone + Paged + Borrow<Q>, Q: Paged + ?Sized, R> Index<&Q> for RowMap<K, R> {
    type Output = Arc<R>;

    fn index(&self, key: &Q) -> &Arc<R> {
        self.get(key).expect("the caller has a key of this table")
    }
}

impl Paged for u32 {
    fn page(&self) -> u32 {
        self / 64
    }
}

/// By the first two bytes.
impl Paged for str {
    fn page(&self) -> u32 {
        u16::from_be_bytes([0, 1].map(|at| self.as_bytes().get(at).copied().unwrap_or(0))).into()
    }
}

impl Paged for String {
    fn page(&self) -> u32 {
        self.as_str().page()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::collection::vec;
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn changes_are_the_rows_that_were_added_replaced_or_removed(
            first in vec("[abé]{0,3}", 0..20),
            edits in vec(("[abé]{0,3}", any::<bool>()), 0..20),
        ) {
            let mut old = RowMap::default();
            first.iter().for_each(|key| old.insert(key.clone(), 'a'));
            let before: BTreeMap<_, _> = first.iter().map(|key| (key, 'a')).collect();
            let (mut new, mut after) = (old.clone(), before.clone());
            for (key, is_put) in &edits {
                if *is_put {
                    new.insert(key.clone(), 'b');
                    after.insert(key, 'b');
                } else {
                    prop_assert_eq!(new.remove(key).map(|row| *row), after.remove(key));
                }
            }
            for (table, rows) in [(&old, &before), (&new, &after)] {
                prop_assert_eq!(Vec::from_iter(table.iter().map(|(key, row)| (key, **row))), Vec::from_iter(rows.clone()));
                prop_assert_eq!((table.len(), table.is_empty()), (rows.len(), rows.is_empty()));
            }
            let keys = BTreeSet::from_iter(before.keys().chain(after.keys())).into_iter();
            let expected = keys.map(|key| (*key, before.get(key), after.get(key))).filter(|(_, was, is)| was != is);
            let changes = new.changes(&old).into_iter().map(|it| (it.key, it.before, it.after));
            prop_assert_eq!(Vec::from_iter(changes), Vec::from_iter(expected));
        }
    }

    #[test]
    fn a_change_copies_one_page() {
        let mut old = RowMap::default();
        (0..5_000_u32).for_each(|id| old.insert(id, 'a'));
        let mut new = old.clone();
        new.insert(700, 'b');
        assert_eq!(not_shared(Some(&old.0), Some(&new.0)).len(), 1);
    }
}
