//! Rows of scripts and environments, and the storage that each user needs.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use muster_proto::blob::{NAME_BYTES, PART_BYTES_MAX};
use muster_proto::durable::{BlobRef, BlobRow};
use prost::Message;

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::changes::{Row, Table};
use crate::cluster::tables::past_blobs::PastBlobs;

const OWNER_BYTES: usize = size_of::<u32>();
const KEY_BYTES: usize = OWNER_BYTES + NAME_BYTES;

/// Size of a script or environment that the history keeps: Slurm's default of `max_script_size`.
const KEPT_BYTES_MAX: u64 = 4 << 20;
/// Scripts of the past that are deleted to keep a newer one.
const DISPLACED_MAX: usize = 8;

/// Key of a blob's row: owner and name. So a name alone gives no access.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct BlobKey([u8; KEY_BYTES]);

impl BlobKey {
    /// `None`: the name has the wrong length.
    pub fn new(owner: u32, name: &[u8]) -> Option<Self> {
        Self::from_bytes(&[&owner.to_be_bytes(), name].concat())
    }

    /// From a stored row.
    pub fn from_bytes(key: &[u8]) -> Option<Self> {
        key.try_into().ok().map(Self)
    }

    /// As stored.
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// The user whose jobs may use it.
    pub fn owner(&self) -> u32 {
        self.0.first_chunk().map_or(0, |owner| u32::from_be_bytes(*owner))
    }

    /// Hash of its bytes.
    pub fn name(&self) -> &[u8] {
        &self.0[OWNER_BYTES..]
    }
}

/// What one user has stored.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stored {
    /// Total size, including blobs that are not complete yet.
    pub(crate) bytes: u64,
    /// Blobs that no job refers to.
    pub(crate) unreferenced: usize,
}

/// See the module.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct BlobTable {
    rows: BTreeMap<BlobKey, BlobRow>,
    /// Derived: blobs that no job refers to, by the time when they were last sent.
    unreferenced: BTreeSet<(u64, BlobKey)>,
    /// Derived, by owner.
    stored: BTreeMap<u32, Stored>,
    /// Derived: blobs that only the history names. They count for no quota of new jobs.
    past: PastBlobs,
}

impl BlobTable {
    /// Size and references of a blob. Its bytes are on disk, in `Table::BlobBytes`.
    pub fn get(&self, key: &BlobKey) -> Option<&BlobRow> {
        self.rows.get(key)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&BlobKey, &BlobRow)> {
        self.rows.iter()
    }

    /// Whether the user has stored this blob completely.
    pub(crate) fn has(&self, owner: u32, reference: &BlobRef) -> bool {
        let row = BlobKey::new(owner, &reference.hash).and_then(|key| self.get(&key));
        row.is_some_and(|row| row.received == row.size && row.size == reference.size)
    }

    /// Adds or replaces a row.
    pub(crate) fn put(&mut self, key: BlobKey, row: BlobRow, changed: &mut ChangedRows) {
        changed.touch(Table::Blobs, key.bytes().to_vec());
        self.place(key, row);
    }

    /// Stores the next part of a blob. `chain` is the hash including this part.
    pub(crate) fn append(
        &mut self,
        key: BlobKey,
        mut row: BlobRow,
        (data, chain): (&Bytes, [u8; 32]),
        now_ms: u64,
        changed: &mut ChangedRows,
    ) {
        let part = part_key(&key, row.received);
        changed.write_to_disk(Row { table: Table::BlobBytes, key: part, value: Some(data.to_vec()) });
        row.chain = Bytes::copy_from_slice(&chain);
        row.received += data.len() as u64;
        row.touched_ms = now_ms;
        self.put(key, row, changed);
    }

    /// Deletes a blob and its bytes.
    pub(crate) fn remove(&mut self, key: &BlobKey, changed: &mut ChangedRows) {
        let Some(row) = self.take(key) else { return };
        for offset in (0..row.received).step_by(PART_BYTES_MAX) {
            changed.write_to_disk(Row { table: Table::BlobBytes, key: part_key(key, offset), value: None });
        }
        changed.touch(Table::Blobs, key.bytes().to_vec());
    }

    /// Counts a new reference from a job or step of `owner`.
    pub(crate) fn add_reference(&mut self, owner: u32, reference: &BlobRef, changed: &mut ChangedRows) {
        let Some(key) = BlobKey::new(owner, &reference.hash) else { return };
        if let Some(mut row) = self.get(&key).cloned() {
            row.references += 1;
            self.put(key, row, changed);
        }
    }

    /// Removes a reference. The blob is deleted with the last one, unless the history names it and there is room.
    pub(crate) fn drop_reference(&mut self, owner: u32, reference: &BlobRef, changed: &mut ChangedRows) {
        let Some(key) = BlobKey::new(owner, &reference.hash) else { return };
        let Some(mut row) = self.get(&key).cloned() else { return };
        row.references = row.references.saturating_sub(1);
        if row.references != 0 || (row.kept_ms != 0 && self.make_room(owner, row.size, changed)) {
            return self.put(key, row, changed);
        }
        self.remove(&key, changed);
    }

    /// The history names this blob of a job.
    pub(crate) fn keep(&mut self, owner: u32, reference: &BlobRef, now_ms: u64, changed: &mut ChangedRows) {
        let Some(key) = BlobKey::new(owner, &reference.hash).filter(|_| reference.size <= KEPT_BYTES_MAX) else {
            return;
        };
        if let Some(row) = self.get(&key).cloned() {
            self.put(key, BlobRow { kept_ms: now_ms.max(1), ..row }, changed);
        }
    }

    /// The history needs it no longer.
    pub(crate) fn let_go(&mut self, key: &BlobKey, changed: &mut ChangedRows) {
        match self.get(key).cloned().filter(|row| row.kept_ms != 0) {
            Some(row) if row.references != 0 => self.put(*key, BlobRow { kept_ms: 0, ..row }, changed),
            Some(_) => self.remove(key, changed),
            None => {}
        }
    }

    /// Deletes the oldest blobs of the past, until there is room for one more. Returns whether there is.
    fn make_room(&mut self, owner: u32, size: u64, changed: &mut ChangedRows) -> bool {
        for _ in 0..DISPLACED_MAX {
            let Some(oldest) = self.past.in_the_way(owner, size) else { return true };
            self.remove(&oldest, changed);
        }
        false
    }

    pub(super) fn encode(&self, key: &[u8]) -> Option<Vec<u8>> {
        Some(self.get(&BlobKey::from_bytes(key)?)?.encode_to_vec())
    }

    pub(super) fn load(&mut self, key: &[u8], value: &[u8]) -> Result<(), String> {
        let row = BlobRow::decode(value).map_err(|error| error.to_string())?;
        self.place(BlobKey::from_bytes(key).ok_or("key")?, row);
        Ok(())
    }

    /// All rows, as stored.
    pub(super) fn stored(&self) -> impl Iterator<Item = Row> {
        let row = |(key, row): (&BlobKey, &BlobRow)| Row {
            table: Table::Blobs,
            key: key.bytes().to_vec(),
            value: Some(row.encode_to_vec()),
        };
        self.rows.iter().map(row)
    }

    fn place(&mut self, key: BlobKey, row: BlobRow) {
        self.take(&key);
        if is_past(&row) {
            self.past.add(key, &row);
            return drop(self.rows.insert(key, row));
        }
        let stored = self.stored.entry(key.owner()).or_default();
        stored.bytes = stored.bytes.saturating_add(row.size);
        if row.references == 0 {
            stored.unreferenced += 1;
            self.unreferenced.insert((row.touched_ms, key));
        }
        self.rows.insert(key, row);
    }

    fn take(&mut self, key: &BlobKey) -> Option<BlobRow> {
        let row = self.rows.remove(key)?;
        if is_past(&row) {
            self.past.remove(key, &row);
            return Some(row);
        }
        let stored = self.stored.entry(key.owner()).or_default();
        stored.bytes = stored.bytes.saturating_sub(row.size);
        if row.references == 0 {
            stored.unreferenced -= 1;
            self.unreferenced.remove(&(row.touched_ms, *key));
        }
        if *stored == Stored::default() {
            self.stored.remove(&key.owner());
        }
        Some(row)
    }

    pub(crate) fn stored_by(&self, owner: u32) -> Stored {
        self.stored.get(&owner).copied().unwrap_or_default()
    }

    /// Blobs that no job refers to, oldest first, with the time when they were last sent.
    pub(crate) fn unreferenced(&self) -> impl Iterator<Item = (u64, BlobKey)> {
        self.unreferenced.iter().copied()
    }

    /// Whether the derived data matches the rows.
    pub(crate) fn is_consistent(&self) -> bool {
        let mut fresh = Self::default();
        self.iter().for_each(|(key, row)| fresh.place(*key, row.clone()));
        fresh == *self
    }
}

fn is_past(row: &BlobRow) -> bool {
    row.references == 0 && row.kept_ms != 0
}

/// Key of the part that begins at `offset`.
fn part_key(blob: &BlobKey, offset: u64) -> Vec<u8> {
    [blob.bytes(), &offset.to_be_bytes()].concat()
}
