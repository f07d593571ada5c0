//! A table that needs no index except its key.

use std::collections::BTreeMap;
use std::ops::Range;

use muster_proto::durable::{
    AdoptionRow, ArrayMailRow, AutomationRow, CallRow, ConfigRow, CrontabRow, FenceProbeRow, FenceRow, JoinTokenRow,
    OutboxRow, PartitionRow, PowerRule, RecordRow, ReplicaRow, ReservationRow, TriggerRow, Trust, WorkRow,
};
use prost::Message;

use crate::cluster::tables::changed_rows::ChangedRows;
use crate::cluster::tables::changes::{Row, Table};

/// A row that is the same in memory and on disk.
pub trait StoredRow: Message + Default + Clone + PartialEq {
    /// Its table.
    const TABLE: Table;
    /// Its key in this table.
    type Key: RowKey;
}

/// A key. Its bytes have the same order as the keys.
pub trait RowKey: Ord + Clone {
    /// As stored.
    fn bytes(&self) -> Vec<u8>;
    /// `None`: not a valid key.
    fn parse(bytes: &[u8]) -> Option<Self>;
}

impl RowKey for u64 {
    fn bytes(&self) -> Vec<u8> {
        self.to_be_bytes().to_vec()
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(u64::from_be_bytes)
    }
}

impl RowKey for u32 {
    fn bytes(&self) -> Vec<u8> {
        self.to_be_bytes().to_vec()
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        bytes.try_into().ok().map(u32::from_be_bytes)
    }
}

impl RowKey for String {
    fn bytes(&self) -> Vec<u8> {
        self.as_bytes().to_vec()
    }

    fn parse(bytes: &[u8]) -> Option<Self> {
        String::from_utf8(bytes.to_vec()).ok()
    }
}

macro_rules! stored {
    ($($row:ty: $table:ident by $key:ty),* $(,)?) => {
        $(impl StoredRow for $row {
            const TABLE: Table = Table::$table;
            type Key = $key;
        })*
    };
}

stored! {
    ConfigRow: Config by u64,
    ReplicaRow: Replicas by u64,
    JoinTokenRow: JoinTokens by String,
    PartitionRow: Partitions by String,
    WorkRow: Work by u64,
    AdoptionRow: Adoptions by u64,
    OutboxRow: Outbox by u64,
    RecordRow: Records by u64,
    FenceRow: Fences by u64,
    FenceProbeRow: FenceProbes by String,
    CrontabRow: Crontabs by u32,
    TriggerRow: Triggers by u64,
    ArrayMailRow: ArrayMails by u64,
    CallRow: Calls by u64,
    ReservationRow: Reservations by String,
    PowerRule: PowerRules by String,
    Trust: Trust by String,
    AutomationRow: Automation by String,
}

/// See the module.
#[derive(Clone, Debug, PartialEq)]
pub struct Rows<R: StoredRow>(BTreeMap<R::Key, R>);

impl<R: StoredRow> Default for Rows<R> {
    fn default() -> Self {
        Self(BTreeMap::new())
    }
}

impl<R: StoredRow> Rows<R> {
    /// One row.
    pub fn get(&self, key: &R::Key) -> Option<&R> {
        self.0.get(key)
    }

    /// All rows, by key.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &R> {
        self.0.values()
    }

    /// The rows with these keys.
    pub(crate) fn range(&self, keys: Range<R::Key>) -> impl DoubleEndedIterator<Item = &R> {
        self.0.range(keys).map(|(_, row)| row)
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    pub(crate) fn first_key(&self) -> Option<R::Key> {
        self.0.keys().next().cloned()
    }

    pub(crate) fn last_key(&self) -> Option<R::Key> {
        self.0.keys().next_back().cloned()
    }

    /// Adds or replaces a row.
    pub(crate) fn put(&mut self, key: R::Key, row: R, changed: &mut ChangedRows) {
        changed.touch(R::TABLE, key.bytes());
        self.0.insert(key, row);
    }

    pub(crate) fn remove(&mut self, key: &R::Key, changed: &mut ChangedRows) -> Option<R> {
        let row = self.0.remove(key)?;
        changed.touch(R::TABLE, key.bytes());
        Some(row)
    }

    /// Changes a row, if it exists, and returns it.
    pub(crate) fn edit(&mut self, key: &R::Key, changed: &mut ChangedRows, change: impl FnOnce(&mut R)) -> Option<&R> {
        let row = self.0.get_mut(key)?;
        changed.touch(R::TABLE, key.bytes());
        change(row);
        Some(row)
    }

    /// The stored bytes of a row; `None`: it does not exist.
    pub(super) fn encode(&self, key: &[u8]) -> Option<Vec<u8>> {
        Some(self.0.get(&R::Key::parse(key)?)?.encode_to_vec())
    }

    /// Loads a stored row.
    pub(super) fn load(&mut self, key: &[u8], value: &[u8]) -> Result<&R, String> {
        let key = R::Key::parse(key).ok_or("key")?;
        let row = R::decode(value).map_err(|error| error.to_string())?;
        Ok(self.0.entry(key).insert_entry(row).into_mut())
    }

    /// All rows, as stored.
    pub(super) fn stored(&self) -> impl Iterator<Item = Row> {
        let row =
            |(key, row): (&R::Key, &R)| Row { table: R::TABLE, key: key.bytes(), value: Some(row.encode_to_vec()) };
        self.0.iter().map(row)
    }
}
