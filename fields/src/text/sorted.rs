//! Sorts a long listing without keeping its records.

use std::ops::Range;

/// For each record, its sort key and what is needed to print it.
#[derive(Default)]
pub struct Sorted {
    bytes: Vec<u8>,
    entries: Vec<Entry>,
}

struct Entry {
    start: usize,
    key_bytes: u32,
    rest_bytes: u32,
}

impl Sorted {
    /// `add_key` appends the key.
    pub fn push(&mut self, add_key: impl FnOnce(&mut Vec<u8>), rest: &[u8]) {
        let start = self.bytes.len();
        add_key(&mut self.bytes);
        let key_bytes = (self.bytes.len() - start) as u32;
        self.bytes.extend_from_slice(rest);
        self.entries.push(Entry { start, key_bytes, rest_bytes: rest.len() as u32 });
    }

    /// As if the records of `later` were pushed now.
    pub fn append(&mut self, later: Self) {
        let offset = self.bytes.len();
        self.bytes.extend_from_slice(&later.bytes);
        self.entries.extend(later.entries.into_iter().map(|entry| Entry { start: entry.start + offset, ..entry }));
    }

    /// What was pushed, by its key. Equal ones keep their order.
    pub fn in_order(&mut self) -> impl Iterator<Item = &[u8]> {
        let Self { bytes, entries } = self;
        entries.sort_by(|a, b| bytes[a.key()].cmp(&bytes[b.key()]));
        entries.iter().map(|entry| &bytes[entry.key().end..][..entry.rest_bytes as usize])
    }
}

impl Entry {
    fn key(&self) -> Range<usize> {
        self.start..self.start + self.key_bytes as usize
    }
}
