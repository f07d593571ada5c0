//! Scripts and environments. Format 1 has one copy of the same bytes for all users, and format 2 one for each user.

use std::collections::BTreeMap;

use muster_model::cluster::{BlobKey, Row, Table};
use muster_proto::blob::NAME_BYTES;
use muster_proto::durable::{BlobRef, BlobRow};
use prost::Message;

/// The number of references, by the name of a blob and the uid of the job's user.
#[derive(Default)]
pub(crate) struct BlobOwners(BTreeMap<Vec<u8>, BTreeMap<u32, u64>>);

impl BlobOwners {
    /// Counts a reference from a job or a step of `owner`.
    pub(crate) fn add(&mut self, owner: u32, reference: Option<&BlobRef>) {
        if let Some(reference) = reference.filter(|reference| !reference.hash.is_empty()) {
            *self.0.entry(reference.hash.to_vec()).or_default().entry(owner).or_default() += 1;
        }
    }

    /// The row of a blob for each of its owners. A blob that no job needs has none.
    pub(crate) fn rows(&self, name: &[u8], old: &BlobRow) -> Vec<Row> {
        let row = |(key, references): (BlobKey, u64)| {
            let value = Some(BlobRow { references, ..old.clone() }.encode_to_vec());
            Row { table: Table::Blobs, key: key.bytes().to_vec(), value }
        };
        self.owners(name).map(row).collect()
    }

    /// A part of a blob for each of its owners. `key` is the blob's name and the offset of the part.
    pub(crate) fn parts(&self, key: &[u8], bytes: &[u8]) -> Vec<Row> {
        let Some((name, offset)) = key.split_at_checked(NAME_BYTES) else { return Vec::new() };
        let row = |(key, _): (BlobKey, u64)| Row {
            table: Table::BlobBytes,
            key: [key.bytes(), offset].concat(),
            value: Some(bytes.to_vec()),
        };
        self.owners(name).map(row).collect()
    }

    fn owners(&self, name: &[u8]) -> impl Iterator<Item = (BlobKey, u64)> {
        let owners = self.0.get(name).into_iter().flatten();
        owners.filter_map(|(owner, references)| Some((BlobKey::new(*owner, name)?, *references)))
    }
}
