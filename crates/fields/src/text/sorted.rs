//! Sorts a long listing without keeping its records.

/// The position of each record in an answer, and of one of its partitions.
pub type RecordPlace = (u32, u16);

/// For each record, its sort key and its place.
#[derive(Default)]
pub struct Sorted {
    keys: Vec<u8>,
    entries: Vec<Entry>,
}

struct Entry {
    key_start: usize,
    key_bytes: u32,
    at: u32,
}

impl Sorted {
    /// `add_key` appends the key. Records with equal keys keep the order in which they were pushed.
    pub fn push(&mut self, (at, part): RecordPlace, add_key: impl FnOnce(&mut Vec<u8>)) {
        let key_start = self.keys.len();
        add_key(&mut self.keys);
        self.keys.extend_from_slice(&part.to_be_bytes());
        self.entries.push(Entry { key_start, key_bytes: (self.keys.len() - key_start) as u32, at });
    }

    /// As if the records of `later` were pushed now.
    pub fn append(&mut self, later: Self) {
        let offset = self.keys.len();
        self.keys.extend_from_slice(&later.keys);
        let moved = |entry: Entry| Entry { key_start: entry.key_start + offset, ..entry };
        self.entries.extend(later.entries.into_iter().map(moved));
    }

    /// The places in the order of their keys.
    pub fn into_places(self) -> Vec<RecordPlace> {
        let Self { keys, mut entries } = self;
        let key = |entry: &Entry| &keys[entry.key_start..][..entry.key_bytes as usize];
        entries.sort_unstable_by(|a, b| key(a).cmp(key(b)).then(a.at.cmp(&b.at)));
        let part = |entry: &Entry| key(entry).last_chunk().map_or(0, |part| u16::from_be_bytes(*part));
        entries.into_iter().map(|entry| (entry.at, part(&entry))).collect()
    }
}
