//! Picks the records of a page from all records of a list, and counts those that match.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use serde_json::{Value as Json, json};

use super::cell::Cell;
use super::query::Selection;

/// Groups of `count_by`. Records of further groups are counted in one group without values.
const GROUPS_MAX: usize = 10_000;
/// So many records beyond twice the page are collected before the last ones are dropped.
const SLACK: usize = 1_024;

/// `T` stands for a record: its position, or its text.
pub(in crate::json) struct Picker<'a, T> {
    selection: &'a Selection,
    /// Each with the keys of its order. Records with equal keys keep their order.
    kept: Vec<(Vec<Cell>, T)>,
    total: usize,
    counts: BTreeMap<Vec<Cell>, usize>,
}

impl<'a, T> Picker<'a, T> {
    pub(in crate::json) fn new(selection: &'a Selection) -> Self {
        Self { selection, kept: Vec::new(), total: 0, counts: BTreeMap::new() }
    }

    /// `cell`: the record's value at a path.
    pub(in crate::json) fn offer(&mut self, cell: impl Fn(&str) -> Cell, record: impl FnOnce() -> T) {
        let Selection { filters, sort, count_by, offset, limit, .. } = self.selection;
        if !filters.iter().all(|filter| filter.matches(&cell(&filter.path))) {
            return;
        }
        self.total += 1;
        if !count_by.is_empty() {
            let group: Vec<Cell> = count_by.iter().map(|path| cell(path).into_key()).collect();
            let has_room = self.counts.len() < GROUPS_MAX || self.counts.contains_key(&group);
            *self.counts.entry(if has_room { group } else { Vec::new() }).or_default() += 1;
        }
        if *limit > 0 && (!sort.is_empty() || self.total <= offset + limit) {
            self.kept.push((sort.iter().map(|(path, _)| cell(path).into_key()).collect(), record()));
        }
        if self.kept.len() > 2 * (offset + limit) + SLACK {
            self.keep_first();
        }
    }

    /// The records of the page, and the member `page` of the document.
    pub(in crate::json) fn finish(mut self) -> (Vec<T>, Json) {
        self.keep_first();
        let group = |(values, count): (&Vec<Cell>, &usize)| json!({ "values": values.iter().map(Cell::text).collect::<Json>(), "count": count });
        let (counts, offset) = (self.counts.iter().map(group).collect::<Json>(), self.selection.offset);
        let page = json!({ "total": self.total, "offset": offset, "counts": counts });
        (self.kept.into_iter().skip(offset).map(|(_, record)| record).collect(), page)
    }

    fn keep_first(&mut self) {
        let Selection { sort, offset, limit, .. } = self.selection;
        self.kept.sort_by(|(one, _), (other, _)| {
            let mut orders = one
                .iter()
                .zip(other)
                .zip(sort)
                .map(|((a, b), (_, descends))| if *descends { b.cmp(a) } else { a.cmp(b) });
            orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
        });
        self.kept.truncate(offset + limit);
    }
}
